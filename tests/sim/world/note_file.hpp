// Where a world keeps the note of a VM's disks.
#pragma once

#include "tests/sim/world/images.hpp"
#include "vmguard/rules/disk_note.hpp"

#include <string>

namespace inquest::sim {

/// A key of DiskNotes.
inline std::string note_file(const GuardedVm& vm, const Images& images) {
    return note_folder(images) + vmguard::note_name({vm.uuid, vm.disks_chosen_at});
}

}  // namespace inquest::sim
