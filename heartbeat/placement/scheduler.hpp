// The one answer to "can this VM run on that node, and if not, why not". The planner, moves,
// drains, `capacity`, `explain` and `doctor` all ask here.
//
// Filtering (`obstacles`) is apart from ranking (`best`). A caller that places several VMs calls
// `reserve` after each. The ledger's rules (vm_rules.hpp) still judge every entry.
#pragma once

#include "heartbeat/core/cluster/entry_refusal.hpp"
#include "heartbeat/placement/host_report.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace inquest::placement {

/// More starts at once on one node hinder each other.
inline constexpr std::size_t starts_at_once_max = 4;

struct Obstacle {
    /// Ordered from the most permanent to the most transient.
    enum class Kind : std::uint8_t {
        rules,       ///< the ledger would refuse the node as an owner: `refusal`
        going_down,  ///< the shutdown of the node `text` would take the VM's lease or disks
        silent,      ///< the node has sent no report lately
        not_ready,   ///< its hypervisor does not answer, its hook is untested, or it has no lease
        wrong_disk,
        no_answer,
        group,   ///< `text` names the other VM
        memory,  ///< `free_mib` is available
        missing,
        backing_off,
        overcommit,  ///< `free_mib` is not committed to other VMs
        busy,        ///< other VMs are starting there
    };
    Kind kind = Kind::rules;
    EntryRefusal refusal = EntryRefusal::none;
    std::string_view text{};  ///< of the finding; valid as long as the Scheduler
    std::int64_t free_mib = 0;
    std::uint32_t page_kib = 0;
};
using Obstacles = std::vector<Obstacle>;

/// Which obstacles may be overridden.
enum class Purpose : std::uint8_t {
    automatic,  ///< none
    requested,  ///< an administrator has chosen the start or the node: `overcommit`
};

/// How the VM would get to a node.
enum class Transfer : std::uint8_t {
    start,
    live,  ///< counts as `start` if the VM has no owner, or cannot migrate there
};

/// `busy` only delays a start, and never blocks.
bool blocks(const Obstacle& obstacle, Purpose purpose);
/// True if a person may start the VM on a node of their choice that has too little free memory. The
/// hypervisor allows that too, since a guest takes ordinary pages only as it uses them.
bool may_exceed_free_memory(const ClusterState& state, const GuardedVm& vm, std::uint32_t page_kib);
/// The hardest obstacle that blocks; nullptr: the VM fits.
const Obstacle* first_block(const Obstacles& obstacles, Purpose purpose);

/// The rest of a sentence that begins with the node's name: "is in maintenance".
std::string describe(const Obstacle& obstacle, const GuardedVm& vm, const AgreedMember& member);

class Scheduler {
 public:
    /// `state` must outlive it. Each move that is under way has reserved its resources.
    Scheduler(const ClusterState& state, const Hosts& hosts);

    /// All obstacles, the most permanent first.
    Obstacles obstacles(const GuardedVm& vm, MemberId member,
                        Transfer transfer = Transfer::start) const;
    bool fits(const GuardedVm& vm, MemberId member, Purpose purpose,
              Transfer transfer = Transfer::start) const {
        return first_block(obstacles(vm, member, transfer), purpose) == nullptr;
    }
    /// Ranks by the requested node, disks that answer, no failed move, no failed start, working
    /// storage and network, live migration, what a start reads, the wishes --together, --spread
    /// and --prefer, its last node, free processors, and free memory.
    /// Returns `no_member_id` if there are no candidates.
    MemberId best(const GuardedVm& vm, const std::vector<MemberId>& candidates) const;
    /// The nodes other than its owner's that fit.
    std::vector<MemberId> destinations(const GuardedVm& vm,
                                       Transfer transfer = Transfer::start) const;
    /// True if that member lacks something that only a start of the VM reads.
    bool lacks_for_start(const GuardedVm& vm, MemberId member) const;
    void reserve(const GuardedVm& vm, MemberId member);
    /// The same for a later start, which does not make the node busy.
    void keep_room(const GuardedVm& vm, MemberId member) { allocate(loads_.at(member), vm, true); }

    /// The member whose shutdown takes the VM down (going_down.hpp), or `no_member_id`.
    MemberId takes_down(const GuardedVm& vm) const;
    /// The ready member that has a copy of the VM without owning it, or `no_member_id`.
    MemberId holder_of_copy(const GuardedVm& vm) const;
    /// True if that member has checked the VM's prerequisites since it learned of the move.
    bool has_run_preflight(const GuardedVm& vm, MemberId member) const;
    /// Why the VM cannot migrate live to that member; empty if no reason is known.
    std::string restart_reason(const GuardedVm& vm, MemberId to) const;

    /// False if the VM's uplink is lost or in doubt there, or if that host has lost a storage.
    bool is_sound_for(const GuardedVm& vm, MemberId member) const;
    /// The stricter test, for the move of a VM that is well where it is.
    bool is_proven_for(const GuardedVm& vm, MemberId member) const;
    /// True if a network of the VM has no uplink there, and its owner does not lack that one.
    bool would_lose_uplink(const GuardedVm& vm, MemberId member) const;
    /// How many other VMs of its `--spread` group run there.
    std::size_t spread_conflicts(const GuardedVm& vm, MemberId member) const;
    /// True while a host starts a VM of a higher priority.
    bool is_starting_above(std::uint16_t priority) const;
    /// The first of that member's findings of this kind about the VM; null: there is none.
    const Finding* finding(MemberId member, const GuardedVm& vm, Finding::Kind kind) const;
    std::vector<const Finding*> findings(MemberId member, const GuardedVm& vm,
                                         Finding::Kind kind) const;

    /// Null where that member has sent no report lately.
    const Host* host(MemberId member) const;
    /// The memory that automatic placement may still commit there; negative beyond the overcommit
    /// limit.
    std::int64_t uncommitted_mib(MemberId member) const;

 private:
    /// A host, with what is left of it after the reservations.
    struct HostLoad {
        Host host;
        std::int64_t vcpus = 0;        ///< negative: overcommitted
        std::set<VmUuid> allocated{};  ///< VMs that it owns, or has a reservation for
        std::multimap<std::string_view, const GuardedVm*> groups{};
        std::multimap<VmUuid, const Finding*> findings{};
        std::multimap<std::string, const GuardedVm*> spread{};
        std::multimap<std::string, const GuardedVm*> together{};
        bool has_lost_storage = false;
    };

    void allocate(HostLoad& load, const GuardedVm& vm, bool takes_memory);
    void reserve_moves(const Hosts& hosts);
    /// The memory of its `--together` group on that member, and whether the rest would fit there.
    std::pair<std::int64_t, bool> affinity(const GuardedVm& vm, MemberId member) const;
    std::uint32_t page_kib(const HostLoad& load, const GuardedVm& vm) const;
    bool has_copy(const GuardedVm& vm, MemberId member) const;
    void add_resource_obstacles(const HostLoad& load, const GuardedVm& vm, Obstacles& all) const;

    const ClusterState* state_;
    std::map<VmUuid, MemberId> going_down_;  ///< with the host that has announced it
    std::map<MemberId, HostLoad> loads_;
    std::map<std::string, std::int64_t> together_mib_;  ///< of each group's VMs that should run
};

}  // namespace inquest::placement
