#include "vmguard/rules/disk_note.hpp"

#include "heartbeat/wire/local/awaited_node.hpp"
#include "vmguard/rules/driver_traits.hpp"
#include "vmguard/rules/vm_record.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>

namespace inquest::vmguard {
namespace {

/// The first line: `<?inquest n1 7 DISK STORAGE ... ?>`, with the node and its epoch.
constexpr std::string_view note_head = "<?inquest";
constexpr std::string_view note_head_end = "?>";

struct Note {
    std::string node;
    std::uint64_t epoch = 0;
    std::vector<AgreedDisk> disks;
    std::string_view definition;
};

std::string_view take_word(std::string_view& line) {
    line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
    const std::string_view word = line.substr(0, line.find(' '));
    line.remove_prefix(word.size());
    return word;
}

bool take_number(std::string_view& line, std::uint64_t& number) {
    const std::string_view digits = take_word(line);
    return std::from_chars(digits.data(), digits.data() + digits.size(), number).ec == std::errc();
}

std::optional<Note> parse_note(std::string_view text) {
    const std::size_t end = text.find(note_head_end);
    if (!text.starts_with(note_head) || end == text.npos || end < note_head.size())
        return std::nullopt;
    std::string_view line = text.substr(note_head.size(), end - note_head.size());
    Note note{.node = std::string(take_word(line))};
    if (!take_number(line, note.epoch)) return std::nullopt;
    for (AgreedDisk disk; take_number(line, disk.disk) && take_number(line, disk.storage);) {
        disk.shareable = take_word(line) == "1";
        note.disks.push_back(disk);
    }
    note.definition = text.substr(end + note_head_end.size());
    return note;
}

/// A storage cut has freed the VM only from the storages of its agreed disks.
bool lies_on_agreed_storages(const Note& note, const std::vector<AgreedDisk>& agreed) {
    return std::ranges::all_of(note.disks, [&](const AgreedDisk& disk) {
        return std::ranges::count(agreed, disk.storage, &AgreedDisk::storage) > 0;
    });
}

/// An owner in between may have followed the note, and may have been cut off before it wrote its
/// own.
bool is_from_last_owner(const Note& note, const NoteOwner& owner) {
    return note.epoch + 1 == owner.epoch;
}

/// For the node that wrote the note. A local file has another identity after each boot.
bool are_own_disks(const Note& note, const std::vector<domain::Disk>& disks,
                   const domain::Identify& identify) {
    return std::ranges::all_of(disks, [&](const domain::Disk& disk) {
        if (!disk.is_written()) return true;
        const domain::Identity identity = identify(disk.source);
        return identity.kind == domain::Identity::Kind::local_file ||
               domain::is_agreed(identity, note.disks);
    });
}

}  // namespace

std::string note_name(const NoteOwner& owner) {
    return fmt::format("{}.{}.xml", uuid_text(owner.uuid), owner.disks_chosen_at);
}

std::string note_text(const NoteOwner& owner, const std::vector<AgreedDisk>& disks,
                      std::string_view definition) {
    std::string text = fmt::format("{} {} {}", note_head, owner.node, owner.epoch);
    for (const AgreedDisk& disk : disks)
        text += fmt::format(" {} {} {:d}", disk.disk, disk.storage, disk.shareable);
    return fmt::format("{} {}\n{}", text, note_head_end, definition);
}

bool binds(std::string_view note, const NoteOwner& owner) {
    const std::optional<Note> read = parse_note(note);
    return !note.empty() && !(read && read->node == owner.node && read->epoch + 1 >= owner.epoch);
}

tl::expected<ActionRequest, ActionError> follow_note(const DriverTraits& format,
                                                     ActionRequest start, std::string_view note,
                                                     const domain::Identify& identify) {
    if (!start.note_owner || !binds(note, *start.note_owner)) return start;
    const Note read = parse_note(note).value_or(Note{.node = "a node"});
    const std::vector<domain::Disk> disks = format.disks_of(read.definition);
    // Without agreed disks, a person has defined the note's here. No cut has freed those.
    const bool may_be_written =
        start.disks.empty() && std::ranges::count(start.condemned_nodes, read.node) >
                                   std::ranges::count(start.off_nodes, read.node);
    if (!read.disks.empty() && !may_be_written &&
        format.differing_disks(start.definition, read.definition).empty())
        return start;
    const bool is_own = read.node == start.note_owner->node;
    const std::vector<AgreedDisk> found = domain::agreed_disks(disks, identify, read.disks);
    const bool is_last = is_from_last_owner(read, *start.note_owner);
    // The guest of a node that is off has ended on every storage.
    const bool are_free = lies_on_agreed_storages(read, start.disks) ||
                          (is_last && std::ranges::count(start.off_nodes, read.node) > 0);
    const bool has_them = is_own ? !found.empty() && are_own_disks(read, disks, identify)
                                 : found == read.disks && are_free;
    if (read.disks.empty() || !has_them) {
        // The nodes take turns after such a failure, so the VM gets back to the note's node.
        if (!read.disks.empty() && std::ranges::count(start.ready_peers, read.node) > 0)
            return tl::unexpected(
                ActionError{ActionError::Kind::wrong_disk, "its newest disks are on " + read.node});
        const bool is_condemned = std::ranges::count(start.condemned_nodes, read.node) > 0;
        if (!read.disks.empty() && is_condemned && is_last && found == read.disks)
            return tl::unexpected(
                ActionError{ActionError::Kind::outdated, wire::awaited_node_reason(read.node)});
        return tl::unexpected(
            ActionError{ActionError::Kind::outdated,
                        fmt::format("{} changed its disks; {}guard it with the XML in .inquest/, "
                                    "or use --from-agreed, which loses newer data",
                                    read.node, read.disks.empty() ? "" : "wait for it, ")});
    }
    start.definition = format.with_disks(start.definition, read.definition);
    start.disks = found;
    return start;
}

}  // namespace inquest::vmguard
