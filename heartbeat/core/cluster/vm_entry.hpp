// The ledger's entries about guarded VMs. vm_rules.hpp decides when each is accepted.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

namespace inquest {

/// A VM's definition does not fit one entry, so its parts precede VmGuarded, in order. A later
/// transfer may evict an unfinished one.
struct DefinitionPart {
    VmDefinition whole;  ///< digest and size only
    std::uint32_t offset = 0;
    std::string text;  ///< at most definition_part_bytes_max

    friend bool operator==(const DefinitionPart&, const DefinitionPart&) = default;
};
inline constexpr std::size_t definition_part_bytes_max = 900;

/// Guards a VM, or replaces its settings. The ledger has its definition from earlier parts, or from
/// a guarded VM. From level 3 on the entry may rename the VM.
struct VmGuarded {
    /// The node on which the VM runs at the time of this entry.
    struct Running {
        MemberId member;  ///< the proposer
        Incarnation incarnation;

        friend constexpr bool operator==(const Running&, const Running&) = default;
    };
    VmUuid uuid{};
    std::string name;
    VmSettings settings;
    /// That boot becomes the owner. If empty, the VM stays stopped until a start is requested.
    std::optional<Running> running{};
    /// Refers to the ExtendedSettings with the disks, options and evidence, which are then empty
    /// in `settings`.
    std::optional<VmDefinition> extended{};
    /// Only the options of a guarded VM change. Its name, definition, size and disks stay.
    bool keeps_definition = false;
    /// From level 4 on: settings_digest() of the VM as the proposer knew it. The ledger refuses the
    /// entry if the VM has changed since, because the entry would undo that change.
    std::optional<std::uint64_t> based_on{};

    friend bool operator==(const VmGuarded&, const VmGuarded&) = default;
};

/// Stops guarding a VM. If its owner proposes this, the VM keeps running unguarded.
struct VmUnguarded {
    VmUuid uuid{};
    MemberId owner = no_member_id;  ///< the proposer; no_member_id: the VM has no owner
    /// The one node that keeps a definition of it; no_member_id: every node keeps what it has.
    MemberId keep_node = no_member_id;

    friend bool operator==(const VmUnguarded&, const VmUnguarded&) = default;
};

/// That node has cleaned up its definition of an unguarded VM (UnguardedVm).
struct VmUnguardDone {
    VmUuid uuid{};
    std::uint64_t unguarded = 0;  ///< the index of that entry
    MemberId member;

    friend bool operator==(const VmUnguardDone&, const VmUnguardDone&) = default;
};

/// Starts, stops or moves a VM: sets its target role, as in Pacemaker, and its destination.
struct VmTargetSet {
    VmUuid uuid{};
    TargetRole target_role = TargetRole::running;
    MemberId destination = no_member_id;  ///< no_member_id: any node
    /// An administrator's override: start from the stored definition although the VM has drifted.
    bool discard_drift = false;
    /// A drain or a shutdown moves the VM only while it should still run on this owner, so that it
    /// never undoes a stop. `no_member_id`: no such condition.
    MemberId from = no_member_id;
    bool is_live_only = false;  ///< as in VmMove
    bool is_external = false;   ///< as in VmMove
    /// The coordinator stops the VM only while it still stops with the cluster; from level 4 on.
    bool is_cluster_stop = false;
    bool discards_memory = false;  ///< `--restart` gives its saved memory up; from level 5 on

    friend bool operator==(const VmTargetSet&, const VmTargetSet&) = default;
};

/// `inquest cluster stop` marks the VMs that should run, and the coordinator stops them in order.
/// `inquest cluster start` starts the marked ones.
struct ClusterTargetSet {
    TargetRole target_role = TargetRole::running;

    friend constexpr bool operator==(const ClusterTargetSet&, const ClusterTargetSet&) = default;
};

/// The coordinator moves a VM for a cause of its own. recovery_rules.hpp has the budget.
struct VmMoveOrdered {
    VmUuid uuid{};
    std::uint64_t epoch = 0;  ///< of the ownership that it is to leave
    AutomaticMove move;
    bool may_restart = false;  ///< for a lost uplink, if the VM cannot migrate; from level 4 on

    friend bool operator==(const VmMoveOrdered&, const VmMoveOrdered&) = default;
};

/// Makes that boot of a member the VM's only owner.
struct VmAssigned {
    VmUuid uuid{};
    MemberId member;
    Incarnation incarnation;
    std::uint64_t epoch = 0;  ///< the one after the last
    /// The VM is on that member already, so maintenance mode and `allowed` do not apply.
    bool has_copy = false;
    /// It starts although a VM of its `--after` is not up.
    bool is_early = false;
    /// From level 5 on: that member asks for the VM, to cover a QEMU that its guard has not
    /// started, such as that of a backup. The VM may be stopped, and is released when that QEMU has
    /// ended.
    bool is_claim = false;

    friend bool operator==(const VmAssigned&, const VmAssigned&) = default;
};

/// The owner reports that the VM's process is gone and its last write is done. It has recorded that
/// on disk first, and never starts the VM again in this epoch.
struct VmReleased {
    VmUuid uuid{};
    MemberId member;
    Incarnation incarnation;
    std::uint64_t epoch = 0;
    std::string how{};  ///< GuardedVm::last_stop, from level 1 on
    /// As in CompletedMigration; no_member_id: the VM has stopped.
    MemberId migrated_to = no_member_id;
    bool is_paused = false;

    friend bool operator==(const VmReleased&, const VmReleased&) = default;
};

/// The owner reports that no migration of that move runs any more, and that it has kept the VM.
struct VmMoveFailed {
    VmUuid uuid{};
    MemberId member;
    Incarnation incarnation;
    std::uint64_t epoch = 0;
    std::uint64_t move = 0;  ///< VmMove::index
    FailedMove::Cause cause = FailedMove::Cause::error;
    std::string why{};

    friend bool operator==(const VmMoveFailed&, const VmMoveFailed&) = default;
};

/// One step of a hand-over. The proposer's guard has recorded an offer or a release first.
struct VmHandover {
    VmUuid uuid{};
    MemberId member;
    Incarnation incarnation;
    std::uint64_t epoch = 0;  ///< of the owner
    HandoverStep step = HandoverStep::offer;
    std::uint64_t move = 0;  ///< of an offer: VmMove::index
    std::string task{};      ///< of an offer, for display: the hypervisor's task and its user

    friend bool operator==(const VmHandover&, const VmHandover&) = default;
};

/// The share of a host's memory by which automatic placement may overcommit it.
struct OvercommitSet {
    std::uint16_t percent = 0;

    friend constexpr bool operator==(const OvercommitSet&, const OvercommitSet&) = default;
};

/// The owner reports that the VM failed to start, or stopped. It remains the owner.
struct VmFailed {
    VmUuid uuid{};
    MemberId member;
    Incarnation incarnation;
    std::uint64_t epoch = 0;
    VmFailure::What what = VmFailure::What::start_failed;
    std::int64_t wall_seconds = 0;  ///< since 1970, by the owner's clock
    std::string why{};              ///< the hypervisor's reason, from level 1 on

    friend bool operator==(const VmFailed&, const VmFailed&) = default;
};

/// The owner reports a changed definition, which later starts use. The definition's parts precede
/// this entry. The administrator's settings (VmGuarded) stay.
struct VmRedefined {
    VmUuid uuid{};
    MemberId member;
    Incarnation incarnation;
    std::uint64_t epoch = 0;
    std::uint32_t memory_mib = 0;
    std::uint16_t vcpus = 0;
    VmDefinition definition;
    std::vector<AgreedDisk> disks;
    std::optional<VmDefinition> extended{};  ///< names the text that has `disks`
    std::string name{};                      ///< its new name; empty: unchanged
    std::vector<DiskEvidence> evidence{};    ///< travels only in `extended`

    friend bool operator==(const VmRedefined&, const VmRedefined&) = default;
};

/// The owner reports that other nodes cannot start the VM with its current disks, or can again.
struct VmDrifted {
    VmUuid uuid{};
    MemberId member;
    Incarnation incarnation;
    std::uint64_t epoch = 0;
    VmDrift::What what = VmDrift::What::none;
    std::string about;

    friend bool operator==(const VmDrifted&, const VmDrifted&) = default;
};

/// The owner reports how far the guest has come, or that it starts again. The ledger keeps that
/// through a migration, a hung hypervisor and a restart of the owner's programs.
struct VmProgressed {
    VmUuid uuid{};
    MemberId member;
    Incarnation incarnation;
    std::uint64_t epoch = 0;
    std::optional<StartProgress> progress{};

    friend bool operator==(const VmProgressed&, const VmProgressed&) = default;
};

/// A node reports what the VM's platform says now. A stopped VM has no owner, so any node may.
struct VmStartupChanged {
    VmUuid uuid{};
    VmStartup startup{};

    friend bool operator==(const VmStartupChanged&, const VmStartupChanged&) = default;
};

/// Covers the VM's name, definition and options; 0 for a VM that is not guarded. All members must
/// compute the same digest, so a change of this function needs a level.
std::uint64_t settings_digest(const GuardedVm* vm);

/// The text that an entry names, from a finished transfer or from a guarded VM. If there is
/// neither, the result has no text.
VmDefinition known_text(const GuardedVms& vms, const VmDefinition& named);

/// The next entry to propose for `request`: the parts of its definition, those of its
/// ExtendedSettings if it needs them, and then `request` itself. Call it until the state shows the
/// VM. Pre: the definition has its text.
std::variant<DefinitionPart, VmGuarded> next_to_guard(const GuardedVms& vms,
                                                      const VmGuarded& request);
/// The same for a changed definition.
std::variant<DefinitionPart, VmRedefined> next_to_redefine(const GuardedVms& vms,
                                                           const VmRedefined& request);

}  // namespace inquest
