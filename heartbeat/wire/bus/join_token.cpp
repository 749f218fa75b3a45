#include "heartbeat/wire/bus/join_token.hpp"

#include "heartbeat/base/saved_text.hpp"
#include "heartbeat/base/trimmed.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "heartbeat/wire/bus/token_note.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "heartbeat/wire/bytes/keys.hpp"
#include "heartbeat/wire/bytes/seal.hpp"

#include <sodium.h>

#include <algorithm>
#include <optional>
#include <span>

namespace inquest::wire {
namespace {

constexpr std::string_view token_mark = "inquest-join-";
constexpr std::string_view token_version = "2.";
constexpr std::string_view version_with_keys = "1.";

template <typename Pack>
void head(Pack& pack, typename Pack::template Of<JoinToken>& token) {
    pack.number(token.member);
    pack.fixed(token.secret);
    pack.number(token.expires_seconds);
}

constexpr std::size_t token_head_bytes = 2 + sizeof(Secret) + 8;

/// A join needs a cluster and the invited member.
bool is_invitation(const JoinToken& token) {
    const ClusterState& cluster = token.cluster;
    return cluster.founded() && cluster.member(token.member) != nullptr;
}

std::optional<JoinToken> decode_fields(std::span<const std::byte> bytes) {
    if (bytes.size() < token_head_bytes) return std::nullopt;
    JoinToken token;
    Reader reader(bytes.first(token_head_bytes));
    head(reader, token);
    auto cluster = decode_state(bytes.subspan(token_head_bytes));
    if (!reader.complete() || !cluster) return std::nullopt;
    token.cluster = std::move(*cluster);
    if (!is_invitation(token)) return std::nullopt;
    return token;
}

/// `body`: what follows the version.
std::string_view note_in(std::string_view body) {
    const std::size_t end = body.find('.');
    return body.substr(0, end == std::string_view::npos ? 0 : end);
}

Seal seal_with_note(std::span<const std::byte> fields, std::string_view note) {
    Bytes bytes(fields.size() + note.size());
    std::ranges::copy(std::as_bytes(std::span(note)), std::ranges::copy(fields, bytes.begin()).out);
    const Seal seal = seal_of(bytes);
    sodium_memzero(bytes.data(), bytes.size());
    return seal;
}

tl::expected<JoinToken, TokenRefusal> decode_token_line(std::string_view text) {
    if (!text.starts_with(token_mark)) return tl::unexpected(TokenRefusal::no_token);
    text.remove_prefix(token_mark.size());
    if (token_version.starts_with(text)) return tl::unexpected(TokenRefusal::truncated);
    const bool holds_keys = text.starts_with(version_with_keys);
    if (!holds_keys && !text.starts_with(token_version))
        return tl::unexpected(TokenRefusal::version);
    text.remove_prefix(token_version.size());
    const std::string_view note = note_in(text);
    if (!note.empty()) text.remove_prefix(note.size() + 1);
    const auto bytes = from_base64(text);
    if (!bytes || bytes->size() < sizeof(Seal)) return tl::unexpected(TokenRefusal::truncated);
    const auto fields = std::span(*bytes).first(bytes->size() - sizeof(Seal));
    const Seal seal = seal_with_note(fields, note);
    if (!std::equal(seal.begin(), seal.end(), bytes->end() - sizeof(Seal)))
        return tl::unexpected(TokenRefusal::truncated);
    auto token = decode_fields(fields);
    if (!token) return tl::unexpected(TokenRefusal::malformed);
    if (holds_keys) return tl::unexpected(TokenRefusal::outdated);
    return std::move(*token);
}

}  // namespace

std::string_view word(TokenRefusal refusal) {
    switch (refusal) {
        case TokenRefusal::no_token: return "no-token";
        case TokenRefusal::version: return "version";
        case TokenRefusal::truncated: return "truncated";
        case TokenRefusal::malformed: return "malformed";
        case TokenRefusal::outdated: return "outdated";
    }
    return "?";
}

std::string encode(const JoinToken& token) { return encode_with_note(token, ""); }

std::string encode_with_note(const JoinToken& token, std::string_view note) {
    Bytes bytes;
    Writer writer(bytes);
    head(writer, token);
    const Bytes cluster = encode(token.cluster);
    bytes.insert(bytes.end(), cluster.begin(), cluster.end());
    const Seal seal = seal_with_note(bytes, note);
    bytes.insert(bytes.end(), seal.begin(), seal.end());
    std::string text(token_mark);
    text += token_version;
    if (!note.empty()) text.append(note).append(".");
    text += base64(bytes);
    sodium_memzero(bytes.data(), bytes.size());
    return text;
}

tl::expected<JoinToken, TokenRefusal> decode_token(std::string_view text) {
    if (trimmed(text).size() > token_text_max) return tl::unexpected(TokenRefusal::no_token);
    std::string line = without_layout(text);
    auto token = decode_token_line(line);
    wipe(line);
    return token;
}

std::string note_of_token(std::string_view text) {
    std::string line = without_layout(text);
    std::string note(
        note_in(std::string_view(line).substr(token_mark.size() + token_version.size())));
    wipe(line);
    return note;
}

SecretDigest digest(const Secret& secret) { return seal_of(secret); }

}  // namespace inquest::wire
