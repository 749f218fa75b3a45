// The VMs that do not run, and what inquestd has found on each VM.
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

namespace inquest::health {
namespace {

using api::VmState;

/// Some reasons of inquestd follow the VM's name, and so lack a subject.
std::string cause_of(const api::BriefVm& vm) {
    if (vm.why.empty())
        return vm.state == VmState::starting ? "it does not run yet" : "the cause is not known";
    const bool is_predicate =
        vm.why.starts_with("waits ") || vm.why.starts_with("has ") || vm.why.starts_with("is ");
    return (is_predicate ? "it " : "") + vm.why;
}

Finding of_vm(const api::BriefVm& vm, const std::string& predicate) {
    return {.subject = vm.name,
            .node = vm.owner.value_or(""),
            .what = label(vm) + " " + predicate,
            .cause = cause_of(vm),
            .remedy = "See `inquest explain " + shell_name(vm.name) + "`.",
            .vms = {vm.name}};
}

/// Proxmox VE knows its guests by their IDs.
std::string resume_remedy(const api::BriefVm& vm) {
    const std::string node = vm.owner.value_or("its node");
    const std::string resume =
        vm.name.find_first_not_of("0123456789") == std::string::npos
            ? fmt::format("`qm resume {0}` on {1}, or `pct resume {0}` for a container", vm.name,
                          node)
            : fmt::format("`virsh resume {}` on {}", shell_name(vm.name), node);
    return "If it should run, run " + resume + ".";
}

/// Leaves the finding as it is if no other sound node can take the VM.
void offer_move(const api::Vm& vm, const std::string& lead, Finding& finding) {
    const auto target = std::ranges::find_if(vm.fits, [&](const std::string& node) {
        return node != finding.node && std::ranges::count(vm.unsound, node) == 0;
    });
    if (target == vm.fits.end() || vm.moving_to) return;
    const char* options = has_code(finding, "vm-no-uplink") ? "--restart" : "";
    finding.command = "inquest vm move " + shell_name(vm.name, *target, options);
    finding.remedy = fmt::format("{} `{}`.", lead, finding.command);
}

/// For a lost uplink or storage, inquestd says only what becomes of the VM.
void complete_remedy(const api::Vm& vm, Finding& finding) {
    if (has_code(finding, "vm-group") || has_code(finding, "vm-outside-nodes")) {
        offer_move(vm, "Move it with", finding);
    } else if (has_code(finding, "vm-no-uplink")) {
        finding.remedy += " Check that cable and switch port of " + finding.node + ".";
        offer_move(vm, finding.remedy + " Or move it to a node that has the uplink, as with",
                   finding);
    } else if (has_code(finding, "vm-storage-lost")) {
        finding.remedy += " Restore the access of " + finding.node + " to that storage.";
    }
}

/// Of the VMs of one group on one node, the last may stay. So two of them are one item.
bool is_last_of_group(const api::Vms& all, const api::Vm& vm) {
    std::vector<std::string> names;
    for (const api::Vm& one : all.vms) {
        if (!vm.group.empty() && one.group == vm.group && one.owner == vm.owner)
            names.push_back(one.name);
    }
    return names.size() > 1 && vm.name == std::ranges::max(names);
}

/// inquestd names the last failure of a VM only if the hypervisor has given a reason.
std::string last_failure(const api::Vm* vm) {
    if (vm == nullptr || vm->owner || vm->failures.empty()) return "";
    const api::VmRecord& last = vm->failures.back();
    const auto what = last.what.known();
    if (!what || !last.why.empty()) return "";
    return fmt::format("; last time it {} on {}", predicate(*what), last.node);
}

bool is_saved(const api::Vm* vm) {
    return vm != nullptr && std::ranges::any_of(vm->actions, [](const api::VmRecord& action) {
               return action.what.known() == VmFailure::What::saved;
           });
}

/// Without a working guard the state of a node's VMs says nothing about them.
bool has_failed_on(const std::string& node, const api::Vms& all, const api::BriefVm& vm) {
    const api::Room* room = find_room(all, node);
    return vm.owner == node && room != nullptr && room->ready &&
           (vm.state == VmState::failed || vm.state == VmState::vetoed ||
            vm.state == VmState::unknown);
}

/// Nothing unless the VM waits for the leases from before `recover-quorum` to end.
std::optional<Duration> wait_for_old_leases(const api::Status& status, const api::BriefVm& vm) {
    if (vm.state != VmState::waiting || vm.owner || !status.recovered || !status.recovered->wait)
        return std::nullopt;
    const Duration passed = time_since(status, status.recovered->time).value_or(0s);
    return std::max<Duration>(*status.recovered->wait - passed, 0s);
}

Finding finding_of_state(const Replies& replies, const api::BriefVm& vm) {
    const api::Vm* full = find_vm(replies.vms, vm.name);
    Finding finding = of_vm(vm, vm.state == VmState::unknown ? "is not known to run" : "is down");
    if (vm.state == VmState::failed) {
        finding.cause += last_failure(full);
        finding.command = "inquest vm start " + shell_name(vm.name);
        finding.remedy = "Correct the cause, then run `" + finding.command + "`.";
    } else if (vm.state == VmState::paused) {
        finding.what = label(vm) + (vm.down ? " is down" : " is paused");
        // Any other paused guest may be a copy that is older than its disks.
        if (vm.why == "it was paused by hand")
            finding.remedy = resume_remedy(vm);
        else if (is_saved(full))
            finding.remedy = "`inquest vm start " + shell_name(vm.name) + "` restores it.";
    } else if (const auto wait = wait_for_old_leases(replies.status, vm)) {
        finding.cause = "a lease from before the recovery may still run";
        finding.remedy = "Nothing to do: that wait ends by itself " + countdown(*wait) + ".";
        finding.wait = wait;
        finding.severity = Severity::critical;
    } else if (vm.state == VmState::vetoed && full != nullptr &&
               full->reason == wire::VmReason::disk_locked) {
        finding.remedy =
            "If its last node has failed, the file server may still hold that node's lock. The VM "
            "starts by itself once the lock is gone. " +
            finding.remedy;
    } else if (vm.state == VmState::unknown && !vm.down && have_others_left(replies.status)) {
        finding.severity = Severity::advice;
    }
    return finding;
}

/// While the owner is only suspect, its own item stands for its VMs.
bool has_just_fallen_silent(const Replies& replies, const std::string& owner) {
    const api::Peer* peer = find_peer(replies.status, owner);
    const api::Room* room = find_room(replies.vms, owner);
    return peer != nullptr && peer->verdict == Verdict::suspect && room != nullptr && room->ready;
}

void check_state(const Replies& replies, const api::BriefVm& vm, Raised& raise) {
    const api::Vms& all = replies.vms;
    const api::Vm* full = find_vm(all, vm.name);
    const Finding finding = finding_of_state(replies, vm);
    // A container is `stopping` throughout a backup in stop mode.
    if (vm.down && vm.state == VmState::stopping)
        raise("vm-stopping", finding);
    else if (vm.down)
        raise("vm-down", finding);
    else if (vm.state == VmState::failed)
        raise("vm-failed", finding);
    else if (vm.state == VmState::paused)
        raise("vm-paused", finding);
    else if (vm.state == VmState::starting)
        raise("vm-starting", of_vm(vm, "is starting")).wait = Duration::zero();
    else if (vm.state == VmState::waiting && full != nullptr && full->awaits_order)
        raise("vm-starting", of_vm(vm, "waits for its turn to start")).wait = Duration::zero();
    else if (vm.state == VmState::waiting || vm.state == VmState::vetoed)
        raise("vm-waiting", finding);
    else if (vm.state != VmState::running && vm.state != VmState::stopped &&
             vm.state != VmState::stopping &&
             !has_just_fallen_silent(replies, vm.owner.value_or("")))
        raise("vm-unknown", finding);
    if (vm.down || has_failed_on(raise.self, all, vm)) raise.show_last("vm " + vm.name);
}

/// The kind `x` has the code `vm-x`.
Finding finding_of_kind(const api::Vm& vm, const api::VmFinding& found) {
    Finding finding = finding_of_any("vm-" + found.kind,
                                     {.subject = vm.name,
                                      .node = found.node,
                                      .what = label(vm) + " has the finding " + found.kind,
                                      .cause = found.what,
                                      .remedy = found.remedy,
                                      .vms = {vm.name},
                                      .severity = found.alert ? Severity::ok : Severity::advice});
    const Row& row = row_of(finding);
    if (!row.predicate.empty()) finding.what = fmt::format("{} {}", label(vm), row.predicate);
    complete_remedy(vm, finding);
    return finding;
}

/// A kind that the catalogue lacks and that does not alert is a remark, which only `doctor` shows.
void check_findings(const api::Vms& all, const api::Vm& vm, Raised& raise) {
    bool is_explained = false;
    for (const api::VmFinding& found : vm.findings) {
        // Snapshots are ordinary, and a node that has some is healthy.
        if (found.kind == "snapshots") {
            raise.checks.push_back({"vm " + vm.name, api::Check::ok, found.what, found.remedy});
            continue;
        }
        const Finding finding = finding_of_kind(vm, found);
        raise.show("vm " + vm.name, finding).what = found.what;
        if (!found.alert && find_row(finding.code) == nullptr) continue;
        if (has_code(finding, "vm-group") && is_last_of_group(all, vm)) continue;
        raise.all.push_back(finding);
        is_explained = is_explained || has_code(finding, "vm-storage-lost") ||
                       has_code(finding, "vm-storage-full");
    }
    if (vm.storage.empty() || is_explained) return;
    Finding& finding = raise("vm-storage-lost", of_vm(vm, "has lost its storage"));
    finding.cause = "its storage does not answer: " + vm.storage;
    finding.remedy = "Restore the access of " + finding.node + " to that storage.";
    if (vm.owner == raise.self) raise.show_last("vm " + vm.name);
}

void check_cluster_stop(const api::Status& status, Raised& raise) {
    std::vector<std::string> names;
    for (const api::BriefVm& vm : status.vms) {
        if (vm.stops_with_cluster) names.push_back(vm.name);
    }
    if (names.empty()) return;
    raise("cluster-stopped",
          {.what = "the cluster is stopped",
           .cause = "`inquest cluster stop` keeps " + vm_listing(status, names) + " off",
           .remedy = "Run `inquest cluster start`."});
}

}  // namespace

std::string vm_listing(const api::Status& status, const std::vector<std::string>& names) {
    constexpr std::size_t named_max = 5;
    std::vector<std::string> labels;
    for (const std::string& name : names) {
        if (names.size() > named_max && labels.size() == named_max - 1) break;
        const api::BriefVm* vm = find_vm(status, name);
        labels.push_back(vm == nullptr ? name : label(*vm));
    }
    if (labels.size() < names.size())
        labels.push_back(fmt::format("{} more", names.size() - labels.size()));
    return listing(labels);
}

void check_vms(const Replies& replies, Raised& raise) {
    check_cluster_stop(replies.status, raise);
    for (const api::BriefVm& vm : replies.status.vms) check_state(replies, vm, raise);
    for (const api::Vm& vm : replies.vms.vms) check_findings(replies.vms, vm, raise);
}

}  // namespace inquest::health
