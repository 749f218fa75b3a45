#include "heartbeat/wire/bus/ledger_backup.hpp"

#include "heartbeat/base/saved_text.hpp"
#include "heartbeat/base/trimmed.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "heartbeat/wire/bytes/seal.hpp"

#include <fmt/format.h>

#include <optional>
#include <span>

namespace inquest::wire {
namespace {

constexpr std::string_view backup_mark = "inquest-ledger-backup ";
constexpr std::string_view backup_version = "1\n";
constexpr std::string_view seal_mark = "seal ";

template <typename Pack>
void head(Pack& pack, typename Pack::template Of<LedgerBackup>& backup) {
    pack.text(backup.node, name_bytes_max);
    pack.number(backup.term);
    pack.text(backup.made, name_bytes_max);
}

Bytes packed(const LedgerBackup& backup) {
    Bytes head_bytes;
    Writer writer(head_bytes);
    head(writer, backup);
    // The state has no length of its own and takes all that is left, so the head's goes first.
    Bytes bytes;
    Writer(bytes).number(static_cast<std::uint16_t>(head_bytes.size()));
    bytes.insert(bytes.end(), head_bytes.begin(), head_bytes.end());
    const Bytes state = encode(backup.state);
    bytes.insert(bytes.end(), state.begin(), state.end());
    return bytes;
}

std::optional<LedgerBackup> unpacked(std::span<const std::byte> bytes) {
    constexpr std::size_t size_bytes = sizeof(std::uint16_t);
    if (bytes.size() < size_bytes) return std::nullopt;
    std::uint16_t size = 0;
    Reader(bytes.first(size_bytes)).number(size);
    bytes = bytes.subspan(size_bytes);
    if (size > bytes.size()) return std::nullopt;
    LedgerBackup backup;
    Reader reader(bytes.first(size));
    head(reader, backup);
    auto state = decode_state(bytes.subspan(size));
    if (!reader.complete() || !state || !state->founded()) return std::nullopt;
    backup.state = std::move(*state);
    return backup;
}

std::string seal_line(std::string_view above) {
    return fmt::format("{}{}\n", seal_mark, hex(seal_of(std::as_bytes(std::span(above)))));
}

/// The line of `text` that begins at `from`, without its end; moves on behind it.
std::string_view line_at(std::string_view text, std::size_t& from) {
    const std::size_t end = text.find('\n', from);
    const std::string_view line = text.substr(from, end - from);
    from = end == std::string_view::npos ? text.size() : end + 1;
    return line;
}

/// Puts the spaces and line ends of encode() back, because the seal covers them. `letters` follow
/// the version. Empty if a part is missing.
std::string with_backup_layout(std::string_view letters) {
    const std::size_t time_end = letters.find('Z', letters.find("made="));
    const std::size_t seal = letters.rfind(trimmed(seal_mark));
    if (seal == std::string_view::npos || time_end >= seal) return "";
    std::string heading(letters.substr(0, time_end + 1));
    for (const char* key : {"generation=", "term=", "entry=", "node=", "made="}) {
        if (const std::size_t at = heading.find(key); at != std::string::npos)
            heading.insert(at, " ");
    }
    return fmt::format("{}{}{}\n{}\n{}{}\n", backup_mark, backup_version, heading,
                       letters.substr(time_end + 1, seal - time_end - 1), seal_mark,
                       letters.substr(seal + trimmed(seal_mark).size()));
}

tl::expected<LedgerBackup, BackupRefusal> decode_exact_backup(std::string_view text) {
    std::size_t at = 0;
    line_at(text, at);
    line_at(text, at);
    const std::string_view fields = line_at(text, at);
    if (text.substr(at) != seal_line(text.substr(0, at)))
        return tl::unexpected(BackupRefusal::damaged);
    const auto bytes = from_base64(fields);
    auto backup = bytes ? unpacked(*bytes) : std::nullopt;
    if (!backup || encode(*backup) != text) return tl::unexpected(BackupRefusal::malformed);
    return std::move(*backup);
}

}  // namespace

std::string_view word(BackupRefusal refusal) {
    switch (refusal) {
        case BackupRefusal::no_backup: return "no-backup";
        case BackupRefusal::version: return "version";
        case BackupRefusal::damaged: return "damaged";
        case BackupRefusal::malformed: return "malformed";
    }
    return "?";
}

ClusterState without_secrets(ClusterState state) {
    state.keys.clear();
    state.key_waiting = {};
    state.token_keys.clear();
    state.notice_key.reset();
    state.requests.clear();
    for (AgreedMember& member : state.members) member.invitation = {};
    return state;
}

std::string summary(const LedgerBackup& backup) {
    return fmt::format("cluster={} generation={} term={} entry={} node={} made={}",
                       backup.state.name, backup.state.generation, backup.term, backup.state.index,
                       backup.node, backup.made);
}

std::string encode(const LedgerBackup& backup) {
    const std::string text = fmt::format("{}{}{}\n{}\n", backup_mark, backup_version,
                                         summary(backup), base64(packed(backup)));
    return text + seal_line(text);
}

tl::expected<LedgerBackup, BackupRefusal> decode_backup(std::string_view text) {
    constexpr std::size_t start_bytes = 1024;
    const std::string mark = without_layout(backup_mark);
    const std::string start = without_layout(text.substr(0, start_bytes));
    if (!start.starts_with(mark)) return tl::unexpected(BackupRefusal::no_backup);
    const std::string version =
        start.substr(0, start.find_first_not_of("0123456789", mark.size())).substr(mark.size());
    if (version.empty() || text.size() > backup_text_max)
        return tl::unexpected(BackupRefusal::damaged);
    if (version != trimmed(backup_version)) return tl::unexpected(BackupRefusal::version);
    auto backup = decode_exact_backup(text);
    if (backup || backup.error() != BackupRefusal::damaged) return backup;
    const std::string letters = without_layout(text);
    return decode_exact_backup(
        with_backup_layout(std::string_view(letters).substr(mark.size() + version.size())));
}

}  // namespace inquest::wire
