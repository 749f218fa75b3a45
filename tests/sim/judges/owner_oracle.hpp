// The judge of owners: that no VM runs twice, that each one is given away only when its former
// owner runs it no more, and that no ownership ends by anything but a release or a proof.
//
// What runs is what truly runs. What is agreed is told here once more, entry by entry, and the
// proofs are counted apart from the rules that the members go by.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "tests/sim/judges/outcome.hpp"
#include "tests/sim/world/watcher.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::sim {

class OwnerOracle : public Watcher {
 public:
    void woke(const World& world, std::size_t host) override;
    void heard(const World& world, std::size_t host, const BeatHeard& beat, Moment) override;
    void hypervisor_worked(const World& world, std::size_t host) override { woke(world, host); }
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;

    /// The first break of each of `one-owner`, `no-start-without-proof` and
    /// `ownership-ends-by-proof`.
    const std::vector<Violation>& violations() const { return violations_; }
    /// Those that come of a lie that no product could have seen through.
    const std::vector<Violation>& breaches() const { return breaches_; }

 private:
    /// A boot of which something has proven that it runs nothing any more.
    struct Proof {
        MemberId member;
        Incarnation incarnation;
        std::uint64_t condemnation = 0;  ///< 0: a newer kernel runs there
        /// Of a storage cut: it proves this only of VMs whose disks all lie on these storages.
        std::optional<std::vector<std::string>> storages{};
    };

    void note_silence(const World& world, std::size_t host, const ledger::Persist& persist);
    bool is_lie_unavoidable(const World& world, const AgreedMember& member) const;
    void take_proofs(const World& world, const ClusterState& before, const ClusterEntry& entry);
    void judge_owners(const World& world, const ClusterState& before, const ClusterEntry& entry);
    void take_identity(const World& world, const FenceResultRecorded& answered);
    void take_cut(const World& world, const FenceResultRecorded& answered);
    void judge_co_owner(const World& world, const GuardedVm& vm, const ClusterEntry& entry);
    bool is_proven(const GuardedVm& vm, const VmOwner& owner) const;
    Nodes writers(const World& world, const VmUuid& vm) const;
    bool is_lied_about(const World& world, const Nodes& places) const;
    void broken(const World& world, const Nodes& places, std::string rule, std::string what);

    ClusterState state_;  ///< as of the newest entry that anybody has told of
    std::vector<Proof> proofs_;
    std::map<std::pair<std::size_t, MemberId>, Moment> last_heard_;  ///< by listener and sender
    /// Of each member, at the coordinator that last wrote an entry about its power-off.
    std::map<MemberId, Duration> silence_;
    /// The devices whose last answer in that condemnation has shown the machine's identity.
    std::set<std::pair<std::uint64_t, std::string>> identified_;
    std::vector<MemberId> lied_about_;  ///< somebody has said that it is off, and it was on
    std::vector<Violation> violations_;
    std::vector<Violation> breaches_;
};

}  // namespace inquest::sim
