// The note beside a VM's disks: the definition that the VM runs with, while that names other disks
// than the agreed one. An owner that is cut off from the cluster still reaches its storage, so the
// next owner learns of a snapshot or a pivot from this note. From cluster level 5 on.
//
// A note is never older than the agreed definition: the owner proposes new disks only after it has
// brought the note up to date. A person's choice of disks voids it (GuardedVm::disks_chosen_at).
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"
#include "vmguard/domain/identity.hpp"

#include <tl/expected.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::vmguard {

class DriverTraits;
struct ActionError;
struct ActionRequest;

/// The owner that reads or writes a note.
struct NoteOwner {
    VmUuid uuid{};
    std::uint64_t disks_chosen_at = 0;
    std::string node;
    std::uint64_t epoch = 0;

    friend bool operator==(const NoteOwner&, const NoteOwner&) = default;
};

/// Brings the note up to date in the folders of all `definitions`.
struct NoteUpdate {
    NoteOwner owner;
    std::vector<std::string> definitions;  ///< from the agreed one to the current one
    std::string text;                      ///< empty: the VM needs no note
    bool has_run = false;  ///< false: a note that binds this owner stays for its start

    friend bool operator==(const NoteUpdate&, const NoteUpdate&) = default;
};

enum class NoteResult : std::uint8_t {
    written,   ///< where the next owner looks for it
    absent,    ///< it is not needed, or has no place; no outdated one is left
    outdated,  ///< an earlier one may be left
};

/// The name of its file.
std::string note_name(const NoteOwner& owner);
/// `virsh define` accepts the text. `disks`: the identities of the written disks; empty: they are
/// not known yet, or a block job may still pivot.
std::string note_text(const NoteOwner& owner, const std::vector<AgreedDisk>& disks,
                      std::string_view definition);
/// False without a note, and for the node that has just owned the VM: its libvirt knows better.
bool binds(std::string_view note, const NoteOwner& owner);

/// The start with the disks of the note, or why the VM needs another node or a person.
tl::expected<ActionRequest, ActionError> follow_note(const DriverTraits& format,
                                                     ActionRequest start, std::string_view note,
                                                     const domain::Identify& identify);

}  // namespace inquest::vmguard
