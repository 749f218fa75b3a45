// VMs that are no longer guarded. The node that keeps one hands it back to its hypervisor. Every
// other node removes its definition, which could start a second copy. Until then the hook refuses.
#include "vmguard/rules/reconciler.hpp"

#include <fmt/format.h>

namespace inquest::vmguard {
namespace {

constexpr Duration hand_back_retry = std::chrono::seconds(2);

}  // namespace

void Reconciler::hand_back(const Clocks& now, Tasks& tasks) {
    if (!duty_) return;
    for (const wire::HandBack& vm : duty_->hand_backs) {
        Care& care = this->care(vm.uuid);
        if (care.handed_back == vm.index) continue;
        // The record of its edits is needed until this is done.
        care.forgotten.reset();
        LocalVm& guest = care.guest;
        const bool is_kept = vm.keeper == duty_->node;
        const VmAction action = is_kept ? VmAction::hand_back : VmAction::undefine;
        const bool is_busy =
            guest.pending.has(VmAction::start) || guest.pending.has(VmAction::secure) ||
            guest.pending.has(VmAction::hand_back) || guest.pending.has(VmAction::undefine);
        if (is_busy || !guest.is_known() || now.now < after(care.refused, hand_back_retry))
            continue;
        if (!is_kept && guest.may_run()) continue;
        Order order{.action = action, .uuid = vm.uuid, .epoch = vm.index};
        const bool is_edited_here = guest.domain && care.follower.definition().unagreed;
        if (is_kept && !is_edited_here && !guest.is_active()) order.definition = vm.definition;
        order.replaces = guest.domain ? guest.domain->defined : "";
        care.handing_back = vm.index;
        guest.pending.begin(action, now.now);
        tasks.orders.push_back(std::move(order));
    }
}

std::vector<std::uint64_t> Reconciler::handed_back() const {
    std::vector<std::uint64_t> done;
    if (!duty_) return done;
    for (const wire::HandBack& vm : duty_->hand_backs) {
        const auto found = cares_.find(vm.uuid);
        if (found != cares_.end() && found->second.handed_back == vm.index)
            done.push_back(vm.index);
    }
    return done;
}

std::string Reconciler::hand_back_refusal(const VmUuid& uuid) const {
    if (!duty_) return "";
    const auto found = cares_.find(uuid);
    for (const wire::HandBack& vm : duty_->hand_backs) {
        if (vm.uuid != uuid || (found != cares_.end() && found->second.handed_back == vm.index))
            continue;
        if (vm.keeper == duty_->node) return "it is being handed back: try again in a moment";
        return fmt::format("it was unguarded, and {} keeps it",
                           vm.keeper.empty() ? "a node that has left" : vm.keeper);
    }
    return "";
}

}  // namespace inquest::vmguard
