// VMs that are no longer guarded. The node that keeps one hands it back to its hypervisor. Every
// other node removes its definition, which could start a second copy. Until then the hook refuses.
#include "vmguard/rules/reconciler.hpp"

#include <fmt/format.h>

#include <optional>

namespace inquest::vmguard {
namespace {

constexpr Duration hand_back_retry = std::chrono::seconds(2);

}  // namespace

void Reconciler::hand_back(const Clocks& now, Tasks& tasks) {
    if (!desired_) return;
    for (const wire::HandBack& unguarded : desired_->hand_backs) {
        Entry& entry = this->entry(unguarded.uuid);
        if (entry.handed_back == unguarded.index) continue;
        // The record of its edits is needed until this is done.
        entry.forgotten.reset();
        LocalVm& vm = entry.vm;
        const bool is_kept = unguarded.keeper == desired_->node;
        const VmAction action = is_kept ? VmAction::hand_back : VmAction::undefine;
        const bool is_busy = vm.pending.has(VmAction::start) || vm.pending.has(VmAction::secure) ||
                             vm.pending.has(VmAction::hand_back) ||
                             vm.pending.has(VmAction::undefine);
        if (is_busy || !vm.is_known() || now.now < after(entry.refused, hand_back_retry)) continue;
        if (!is_kept && vm.may_run()) continue;
        ActionRequest request{.action = action, .uuid = unguarded.uuid, .epoch = unguarded.index};
        const bool is_edited_here = vm.actual && entry.follower.definition().unagreed;
        if (is_kept && !is_edited_here && !vm.is_active())
            request.definition = unguarded.definition;
        request.replaces = vm.actual ? vm.actual->defined : "";
        entry.handing_back = unguarded.index;
        vm.pending.begin(action, now.now);
        tasks.requests.push_back(std::move(request));
    }
}

std::vector<std::uint64_t> Reconciler::handed_back() const {
    std::vector<std::uint64_t> done;
    if (!desired_) return done;
    for (const wire::HandBack& unguarded : desired_->hand_backs) {
        const auto found = entries_.find(unguarded.uuid);
        if (found != entries_.end() && found->second.handed_back == unguarded.index)
            done.push_back(unguarded.index);
    }
    return done;
}

std::optional<std::string> Reconciler::hand_back_refusal(const VmUuid& uuid) const {
    if (!desired_) return std::nullopt;
    const auto found = entries_.find(uuid);
    for (const wire::HandBack& unguarded : desired_->hand_backs) {
        if (unguarded.uuid != uuid ||
            (found != entries_.end() && found->second.handed_back == unguarded.index))
            continue;
        if (unguarded.keeper == desired_->node)
            return "it is being handed back: try again in a moment";
        return fmt::format("it was unguarded, and {} keeps it",
                           unguarded.keeper.empty() ? "a node that has left" : unguarded.keeper);
    }
    return std::nullopt;
}

}  // namespace inquest::vmguard
