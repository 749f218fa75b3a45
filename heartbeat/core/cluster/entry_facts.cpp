#include "heartbeat/core/cluster/entry_facts.hpp"

#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/event_facts.hpp"

#include <string_view>
#include <variant>

namespace inquest {
namespace {

class EntryFactWriter {
 public:
    explicit EntryFactWriter(const ClusterState& before) : before_(before) {}

    template <typename Body>
    std::string operator()(const Body& body) {
        if constexpr (requires { before_.member(body.member); }) add_node("node", body.member);
        if constexpr (requires { before_.vms.vm(body.uuid); }) vm_ = before_.vms.vm(body.uuid);
        if (vm_ != nullptr) vm_name_ = vm_->name;
        const EntryFact kind = take(body);
        add_fact(facts_, "vm", vm_name_);
        return fact_text("entry", word(kind)) + (facts_.empty() ? "" : " ") + facts_;
    }

 private:
    template <typename Body>
    static EntryFact take(const Body&) {
        return EntryFact::other;
    }
    static EntryFact take(const Removed&) { return EntryFact::removed; }
    static EntryFact take(const Acquitted&) { return EntryFact::acquitted; }
    static EntryFact take(const ConfirmedOff&) { return EntryFact::confirmed_off; }
    static EntryFact take(const FenceBegun&) { return EntryFact::fence_begun; }
    static EntryFact take(const FenceResultRecorded&) { return EntryFact::fence_result; }
    static EntryFact take(const SelfFenceElapsed&) { return EntryFact::self_fenced; }
    static EntryFact take(const PowerOnSet&) { return EntryFact::power_on; }
    static EntryFact take(const NotifyTarget&) { return EntryFact::notify_target; }
    static EntryFact take(const DefinitionPart&) { return EntryFact::definition_part; }

    /// An owner that has not released the VM was fenced, or has rebooted.
    EntryFact take(const VmAssigned&) {
        if (vm_ != nullptr && vm_->owner) add_node("from", vm_->owner->member);
        return EntryFact::vm_assigned;
    }
    EntryFact take(const Recovered& body) {
        add_node("node", body.survivor);
        return EntryFact::recovered;
    }
    EntryFact take(const IncarnationBegun& body) {
        const AgreedMember* member = before_.member(body.member);
        add_fact(facts_, "incarnation", std::to_string(body.incarnation.value));
        if (member != nullptr && member->condemnation) add_fact(facts_, "was", "condemned");
        return EntryFact::incarnation_begun;
    }
    EntryFact take(const Condemned& body) {
        add_fact(facts_, "incarnation", std::to_string(body.incarnation.value));
        return body.is_confirmed_off ? EntryFact::confirmed_off : EntryFact::condemned;
    }
    EntryFact take(const VmGuarded& body) {
        const bool adopts = body.running && (vm_ == nullptr || !is_owned(before_, *vm_));
        if (adopts) add_node("node", body.running->member);
        if (adopts || vm_ == nullptr) add_role(adopts ? TargetRole::running : TargetRole::stopped);
        if (vm_ == nullptr) vm_name_ = body.name;
        if (!body.keeps_definition && body.name != vm_name_) return rename_to(body.name);
        return adopts || vm_ == nullptr ? EntryFact::vm_guarded : EntryFact::other;
    }
    EntryFact take(const VmRedefined& body) {
        return body.name.empty() ? EntryFact::other : rename_to(body.name);
    }
    EntryFact take(const VmUnguarded&) {
        add_role(TargetRole::stopped);
        return EntryFact::vm_unguarded;
    }
    EntryFact take(const VmTargetSet& body) {
        add_node("to", body.destination);
        add_role(body.target_role);
        if (body.is_cluster_stop) add_fact(facts_, "with", "cluster");
        return EntryFact::vm_target_set;
    }
    static EntryFact take(const ClusterTargetSet& body) {
        return body.target_role == TargetRole::running ? EntryFact::cluster_started
                                                       : EntryFact::other;
    }
    EntryFact take(const VmReleased& body) {
        add_node("to", body.migrated_to);
        return body.migrated_to == no_member_id ? EntryFact::vm_released : EntryFact::vm_migrated;
    }
    EntryFact take(const VmHandover& body) {
        if (body.step == HandoverStep::recall) return EntryFact::vm_recalled;
        if (body.step == HandoverStep::release || vm_ == nullptr) return EntryFact::other;
        add_node("to", vm_->destination);
        return EntryFact::vm_migrating;
    }
    EntryFact take(const VmMoveOrdered& body) {
        add_node("node", body.move.from);
        add_node("to", body.move.to);
        return EntryFact::vm_move_ordered;
    }
    EntryFact take(const VmFailed& body) {
        using What = VmFailure::What;
        add_fact(facts_, "what", word(body.what));
        const bool stays_off = (body.what == What::shut_down || body.what == What::destroyed) &&
                               vm_ != nullptr && on_shutdown(vm_->settings) == OnShutdown::stay_off;
        if (stays_off || body.what == What::stopped) add_role(TargetRole::stopped);
        return EntryFact::vm_failed;
    }

    EntryFact rename_to(const std::string& name) {
        add_fact(facts_, "old_name", vm_name_);
        vm_name_ = name;
        return EntryFact::vm_renamed;
    }
    void add_role(TargetRole role) {
        add_fact(facts_, "wanted", word(role));
        add_fact(facts_, "was", word(vm_ == nullptr ? TargetRole::stopped : vm_->target_role));
    }
    void add_node(std::string_view key, MemberId id) {
        if (const AgreedMember* member = before_.member(id)) add_fact(facts_, key, member->name);
    }

    const ClusterState& before_;
    const GuardedVm* vm_ = nullptr;
    std::string vm_name_;
    std::string facts_;
};

}  // namespace

std::string entry_facts(const ClusterEntry& entry, const ClusterState& before) {
    return std::visit(EntryFactWriter(before), entry.body);
}

}  // namespace inquest
