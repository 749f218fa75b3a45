// The sentences about guarded VMs that members can agree on; vm_rules.hpp says when each of them
// is accepted.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

namespace inquest {

/// An entry has no room for a domain's definition: it comes before VmGuarded, in its order. What is
/// begun and not ended makes room for what is begun later.
struct DefinitionPart {
    VmDefinition whole;  ///< named only
    std::uint32_t offset = 0;
    std::string text;  ///< from there on, at most xml_part_bytes_max

    friend bool operator==(const DefinitionPart&, const DefinitionPart&) = default;
};
inline constexpr std::size_t definition_part_bytes_max = 900;

/// Guards a VM, or replaces its settings. The ledger has its definition from earlier parts, or from
/// a guarded VM. From level 3 on the entry may rename the VM.
struct VmGuarded {
    /// Where its guest is as this is said.
    struct Running {
        MemberId member;  ///< the one that says so
        Incarnation incarnation;

        friend constexpr bool operator==(const Running&, const Running&) = default;
    };
    VmUuid uuid{};
    std::string name;
    VmSettings settings;
    /// That boot owns it from now on. Nothing: it is stopped, and stays so until somebody wants it.
    std::optional<Running> running{};
    /// Names the text that has `settings.disks` and `settings.options`, which are then empty here.
    std::optional<VmDefinition> annex{};
    /// Only the options of a guarded VM change: its name, definition, size and disks stay as
    /// agreed.
    bool keeps_definition = false;

    friend bool operator==(const VmGuarded&, const VmGuarded&) = default;
};

/// Its owner may say so as well, and let the guest go on as nobody's.
struct VmUnguarded {
    VmUuid uuid{};
    MemberId owner = nobody;  ///< the one that says so; nobody: it has none
    /// The one node that keeps a definition of it; nobody: every node keeps what it has.
    MemberId keeper = nobody;

    friend bool operator==(const VmUnguarded&, const VmUnguarded&) = default;
};

/// That node has done its part for an unguarded VM (UnguardedVm).
struct VmHandedBack {
    VmUuid uuid{};
    std::uint64_t unguarded = 0;  ///< the index of that entry
    MemberId member;

    friend bool operator==(const VmHandedBack&, const VmHandedBack&) = default;
};

struct VmWanted {
    VmUuid uuid{};
    Wanted wanted = Wanted::running;
    MemberId at = nobody;  ///< next, if it can be; nobody: wherever it is or fits
    /// A person's word: start it as it is agreed, though it has gone on from there elsewhere.
    bool from_agreed = false;
    /// A drain or a shutdown moves the VM only while it is still wanted running on this owner, so
    /// that it never undoes a stop. Nobody: without that condition.
    MemberId from = nobody;
    bool is_live_only = false;  ///< as in VmMove

    friend bool operator==(const VmWanted&, const VmWanted&) = default;
};

/// That boot of a member owns it from now on, and nobody else.
struct VmGiven {
    VmUuid uuid{};
    MemberId member;
    Incarnation incarnation;
    std::uint64_t epoch = 0;  ///< the one after the last
    /// The guest is on that member already, so neither maintenance nor `allowed` stands against it.
    bool has_copy = false;

    friend bool operator==(const VmGiven&, const VmGiven&) = default;
};

/// The owner itself says that the guest is gone and its last write is done; it has noted so before,
/// and starts it no more under this epoch.
struct VmReleased {
    VmUuid uuid{};
    MemberId member;
    Incarnation incarnation;
    std::uint64_t epoch = 0;
    std::string how{};              ///< GuardedVm::last_stop, from level 1 on
    MemberId migrated_to = nobody;  ///< as in VmArrival; nobody: the guest has ended
    bool is_paused = false;

    friend bool operator==(const VmReleased&, const VmReleased&) = default;
};

/// The owner says that no migration of that move runs any more, and that it has kept the guest.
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

/// Automatic placement may promise the guests of a host this much more than its memory.
struct OvercommitSet {
    std::uint16_t percent = 0;

    friend constexpr bool operator==(const OvercommitSet&, const OvercommitSet&) = default;
};

/// The owner itself says that the guest did not start, or did not last. It owns it still.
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

/// The owner's guard has seen the VM run, or be defined, as this: it is started so from now on. Its
/// definition has come before. What a person says of it (VmGuarded) stays.
struct VmFollowed {
    VmUuid uuid{};
    MemberId member;
    Incarnation incarnation;
    std::uint64_t epoch = 0;
    std::uint32_t memory_mib = 0;
    std::uint16_t vcpus = 0;
    VmDefinition definition;
    std::vector<AgreedDisk> disks;
    std::optional<VmDefinition> annex{};  ///< names the text that has `disks`
    std::string name{};                   ///< its new name; empty: it keeps the one that it has

    friend bool operator==(const VmFollowed&, const VmFollowed&) = default;
};

/// The owner's guard has seen that other nodes cannot follow the VM, or can again.
struct VmDrifted {
    VmUuid uuid{};
    MemberId member;
    Incarnation incarnation;
    std::uint64_t epoch = 0;
    VmDrift::What what = VmDrift::What::none;
    std::string about;

    friend bool operator==(const VmDrifted&, const VmDrifted&) = default;
};

/// The text that an entry names: one that has arrived in parts, or that of a VM. Without a text
/// where there is neither.
VmDefinition known_text(const GuardedVms& vms, const VmDefinition& named);

/// What must be said next so that `wanted`, whose definition has its text, is guarded: its parts
/// one after the other, those of an annex if it needs one, and then itself. Asked for until the
/// state shows it.
std::variant<DefinitionPart, VmGuarded> next_to_guard(const GuardedVms& vms,
                                                      const VmGuarded& wanted);
/// The same for a definition that is to be followed.
std::variant<DefinitionPart, VmFollowed> next_to_follow(const GuardedVms& vms,
                                                        const VmFollowed& wanted);

}  // namespace inquest
