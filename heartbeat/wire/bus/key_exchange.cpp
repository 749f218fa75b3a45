#include "heartbeat/wire/bus/key_exchange.hpp"

#include "heartbeat/wire/bytes/keys.hpp"
#include "heartbeat/wire/bytes/seal.hpp"

#include <sodium.h>

#include <algorithm>
#include <stdexcept>

namespace inquest::wire {
namespace {

using ExchangeMagic = std::array<std::byte, 4>;
constexpr ExchangeMagic key_request_magic{std::byte{'I'}, std::byte{'N'}, std::byte{'K'},
                                          std::byte{1}};
constexpr ExchangeMagic key_reply_magic{std::byte{'I'}, std::byte{'N'}, std::byte{'L'},
                                        std::byte{1}};
constexpr std::size_t exchange_head_bytes = sizeof(ExchangeMagic) + 4 + 2 + sizeof(JoinPublicKey);

static_assert(sizeof(JoinSeed) == crypto_box_SEEDBYTES &&
              sizeof(JoinPublicKey) == crypto_box_PUBLICKEYBYTES &&
              sizeof(SecretDigest) >= crypto_generichash_KEYBYTES_MIN);

template <typename Pack>
void exchange_head(Pack& pack, typename Pack::template Of<ExchangeMagic>& magic,
                   typename Pack::template Of<KeyRequest>& request) {
    pack.fixed(magic);
    pack.number(request.cluster);
    pack.number(request.member);
    pack.fixed(request.public_key);
}

template <typename Pack>
void boxed_keys(Pack& pack, typename Pack::template Of<std::vector<AgreedKey>>& keys) {
    pack.list(keys, agreed_keys_max, [&](auto& key) {
        pack.number(key.number);
        pack.fixed(key.key);
    });
    pack.must(!keys.empty());
}

Bytes exchange_head_of(const ExchangeMagic& magic, const KeyRequest& request) {
    Bytes bytes;
    Writer writer(bytes);
    exchange_head(writer, magic, request);
    return bytes;
}

Mac exchange_mac(std::span<const std::byte> bytes, const SecretDigest& invitation) {
    Mac mac{};
    crypto_generichash(raw(mac.data()), mac.size(), raw(bytes.data()), bytes.size(),
                       raw(invitation.data()), invitation.size());
    return mac;
}

Bytes with_exchange_mac(Bytes bytes, const SecretDigest& invitation) {
    const Mac mac = exchange_mac(bytes, invitation);
    Writer(bytes).fixed(mac);
    return bytes;
}

struct JoinKeyPair {
    explicit JoinKeyPair(const JoinSeed& seed) {
        if (sodium_init() < 0) throw std::runtime_error("libsodium does not start");
        crypto_box_seed_keypair(raw(public_key.data()), secret_key.data(), raw(seed.data()));
    }

    JoinPublicKey public_key{};
    std::array<unsigned char, crypto_box_SECRETKEYBYTES> secret_key{};
};

std::optional<Bytes> seal_keys(const std::vector<AgreedKey>& keys, const JoinPublicKey& receiver) {
    Bytes plain;
    Writer writer(plain);
    boxed_keys(writer, keys);
    Bytes box(plain.size() + crypto_box_SEALBYTES);
    const int result =
        crypto_box_seal(raw(box.data()), raw(plain.data()), plain.size(), raw(receiver.data()));
    sodium_memzero(plain.data(), plain.size());
    return result == 0 ? std::optional(box) : std::nullopt;
}

std::optional<std::vector<AgreedKey>> open_keys(std::span<const std::byte> box,
                                                const JoinSeed& seed) {
    if (box.size() <= crypto_box_SEALBYTES) return std::nullopt;
    const JoinKeyPair pair(seed);
    Bytes plain(box.size() - crypto_box_SEALBYTES);
    if (crypto_box_seal_open(raw(plain.data()), raw(box.data()), box.size(),
                             raw(pair.public_key.data()), pair.secret_key.data()) != 0)
        return std::nullopt;
    std::vector<AgreedKey> keys;
    Reader reader(plain);
    boxed_keys(reader, keys);
    sodium_memzero(plain.data(), plain.size());
    return reader.complete() ? std::optional(keys) : std::nullopt;
}

}  // namespace

JoinSeed draw_join_seed() {
    JoinSeed seed{};
    randombytes_buf(seed.data(), seed.size());
    return seed;
}

JoinPublicKey public_key_of(const JoinSeed& seed) { return JoinKeyPair(seed).public_key; }

Bytes encode(const KeyRequest& request, const SecretDigest& invitation) {
    return with_exchange_mac(exchange_head_of(key_request_magic, request), invitation);
}

std::optional<KeyRequest> decode_key_request(std::span<const std::byte> datagram) {
    if (datagram.size() != exchange_head_bytes + mac_bytes) return std::nullopt;
    ExchangeMagic magic{};
    KeyRequest request;
    Reader reader(datagram.first(exchange_head_bytes));
    exchange_head(reader, magic, request);
    return magic == key_request_magic ? std::optional(request) : std::nullopt;
}

bool is_signed_with(std::span<const std::byte> datagram, const SecretDigest& invitation) {
    if (datagram.size() < mac_bytes) return false;
    const Mac mac = exchange_mac(datagram.first(datagram.size() - mac_bytes), invitation);
    return sodium_memcmp(mac.data(), datagram.last(mac_bytes).data(), mac_bytes) == 0;
}

Bytes encode(const KeyReply& reply, const KeyRequest& request, const SecretDigest& invitation) {
    Bytes bytes = exchange_head_of(key_reply_magic, request);
    bytes.push_back(static_cast<std::byte>(reply.outcome));
    if (reply.outcome == KeyReply::Outcome::granted) {
        const auto box = seal_keys(reply.keys, request.public_key);
        if (!box) return {};
        bytes.insert(bytes.end(), box->begin(), box->end());
    }
    const bool is_signed = reply.outcome != KeyReply::Outcome::unknown;
    return with_exchange_mac(std::move(bytes), is_signed ? invitation : SecretDigest{});
}

std::optional<KeyReply> decode_key_reply(std::span<const std::byte> datagram,
                                         const KeyRequest& request, const SecretDigest& invitation,
                                         const JoinSeed& seed) {
    using Outcome = KeyReply::Outcome;
    const Bytes head = exchange_head_of(key_reply_magic, request);
    if (datagram.size() <= head.size() + mac_bytes ||
        !std::ranges::equal(head, datagram.first(head.size())))
        return std::nullopt;
    const auto outcome = static_cast<Outcome>(datagram[head.size()]);
    if (outcome == Outcome::unknown) return KeyReply{outcome};
    if (outcome > Outcome::unknown || !is_signed_with(datagram, invitation)) return std::nullopt;
    if (outcome != Outcome::granted) return KeyReply{outcome};
    auto keys =
        open_keys(datagram.first(datagram.size() - mac_bytes).subspan(head.size() + 1), seed);
    if (!keys) return std::nullopt;
    return KeyReply{outcome, std::move(*keys)};
}

}  // namespace inquest::wire
