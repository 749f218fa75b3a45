// Any text as a join token: refused, or one that encodes to itself. The bytes are also tried as the
// inside of a token, sealed as one, because no fuzzer guesses a digest, and as a datagram of the
// key exchange.
#include "heartbeat/base/assert.hpp"
#include "heartbeat/base/saved_text.hpp"
#include "heartbeat/wire/bus/join_token.hpp"
#include "heartbeat/wire/bus/key_exchange.hpp"
#include "heartbeat/wire/bus/token_note.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"

#include <sodium.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace {

using namespace inquest::wire;

void try_text(std::string_view text) {
    const auto token = decode_token(text);
    if (!token) return;
    const std::string again = encode_with_note(*token, note_of_token(text));
    INQUEST_ASSERT(inquest::without_layout(text) == again);
    INQUEST_ASSERT(decode_token(again) == *token);
}

void try_datagram(std::span<const std::byte> datagram) {
    const auto request = decode_key_request(datagram);
    if (request) INQUEST_ASSERT(decode_key_request(encode(*request, {})) == request);
    const auto reply = decode_key_reply(datagram, {}, {std::byte{1}}, {});
    INQUEST_ASSERT(!reply || reply->outcome == KeyReply::Outcome::unknown);
}

std::string sealed(const std::uint8_t* data, std::size_t size) {
    Bytes bytes(size);
    for (std::size_t i = 0; i < size; ++i) bytes[i] = static_cast<std::byte>(data[i]);
    std::array<std::byte, 16> seal{};
    crypto_generichash(reinterpret_cast<unsigned char*>(seal.data()), seal.size(), data, size,
                       nullptr, 0);
    bytes.insert(bytes.end(), seal.begin(), seal.end());
    return "inquest-join-2." + base64(bytes);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    try_text({reinterpret_cast<const char*>(data), size});
    try_text(sealed(data, size));
    try_datagram(std::as_bytes(std::span(data, size)));
    return 0;
}
