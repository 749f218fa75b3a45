// The state in which the guard lists a container, from its processes, its file and its flags.
#pragma once

#include "vmguard/proxmox/rules/local_guest.hpp"

#include <optional>

namespace inquest::proxmox {

/// What the guard remembers of a container from one listing to the next.
struct KnownContainer {
    int monitor = 0;
    std::optional<Instant> had_processes;  ///< last, under that monitor
};

struct ContainerSight {
    GuestFile file;
    bool may_be_starting = false;  ///< is_orphan_starting(), asked before the look at the processes
    int monitor = 0;               ///< its process ID; 0: it has none
    bool has_processes = false;
    bool has_ended_unseen = false;  ///< the guard meets a monitor whose container has ended already
    bool is_frozen = false;

    bool runs() const { return may_be_starting || monitor != 0 || has_processes; }
};

/// True while the `pct start` of the last guard may still start the container.
bool is_orphan_starting(LocalGuest& guest);

/// False for a container that is off, and belongs to another node.
bool is_container_listed(LocalGuest& guest, const ContainerSight& sight);

/// These two complete `vm`, which has its name and its definition. `end` is how its init has ended.
void add_container_end(const LocalGuest& guest, vmguard::ListedVm::End end, vmguard::ListedVm& vm);
/// Pre: sight.runs().
void add_container_state(const LocalGuest& guest, const ContainerSight& sight,
                         KnownContainer& known, vmguard::ListedVm& vm);

}  // namespace inquest::proxmox
