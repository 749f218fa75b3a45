#include "heartbeat/cli/vm_file/plan.hpp"

#include "heartbeat/cli/vm_file/checks.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace inquest::cli::vm_file {
namespace {

/// Keeps a copy of the cluster as it is after the steps so far.
class Planner {
 public:
    explicit Planner(Cluster cluster) : cluster_(std::move(cluster)) {}

    /// A VM stops before those that it needs.
    void stop(const Vms& ordered) {
        std::for_each(ordered.rbegin(), ordered.rend(),
                      [&](const Vm& vm) { set_state(vm, "stopped", Action::stop); });
    }

    void start(const Vm& vm) {
        if (!incomplete_.contains(vm.name)) set_state(vm, "started", Action::start);
    }

    /// Pre: those of its `after` are done, so no step closes a cycle with an old order.
    void configure(Vm vm) {
        const bool is_new = !cluster_.guarded.contains(vm.name);
        if (is_new && !can_guard(vm)) return;
        drop_unguarded_dependencies(vm);
        if (is_new) {
            vm.set("state", {cluster_.unguarded.at(vm.name).is_running ? "started" : "stopped"});
            cluster_.guarded[vm.name] = {.vm = {.name = vm.name}};
        } else {
            vm.set("state", current(vm.name).list("state"));
            if (vm.options == current(vm.name).options) return;
        }
        resolve_group_conflicts(vm);
        add(is_new ? Action::guard : Action::change, vm);
    }

    void unguard(const std::string& name) {
        const CurrentVm& now = cluster_.guarded.at(name);
        if (!now.owner.empty() && now.owner != cluster_.self)
            defer(name, now.owner,
                  "stays guarded, since it runs on " + now.owner + "; apply the file there");
        else if (now.is_in_transit)
            defer(name, now.owner,
                  "stays guarded until it runs or is stopped; apply the file again then");
        else
            add(Action::unguard, {.name = name});
    }

    Plan plan;

 private:
    Vm& current(const std::string& name) { return cluster_.guarded.at(name).vm; }

    void add(Action action, const Vm& after) {
        plan.steps.push_back({action, std::exchange(current(after.name), after), after});
    }

    void defer(const std::string& vm, const std::string& node, const std::string& why) {
        plan.pending.push_back({vm, node, vm + " " + why});
    }

    void set_state(const Vm& vm, const std::string& state, Action action) {
        if (vm.get("state") != state || !cluster_.guarded.contains(vm.name)) return;
        Vm after = current(vm.name);
        if (after.get("state") == state) return;
        after.set("state", {state});
        add(action, after);
    }

    bool can_guard(const Vm& vm) {
        const Location& found = cluster_.unguarded.at(vm.name);
        if (found.node.empty())
            defer(vm.name, "",
                  "is not guarded, and " + cluster_.self +
                      " has no such VM; apply the file on the node that has it");
        else if (found.node != cluster_.self)
            defer(vm.name, found.node,
                  "is not guarded, since it is on " + found.node + "; apply the file there");
        else if (!found.may_run_on.empty())
            defer(vm.name, cluster_.self,
                  "is not guarded, since it is stopped here and may run on " +
                      join(found.may_run_on, " or ") + "; apply the file there first");
        else
            return true;
        return false;
    }

    /// The VM is protected at once. The node that guards its dependency later completes `after`.
    void drop_unguarded_dependencies(Vm& vm) {
        Values guarded, missing;
        for (const std::string& name : vm.list("after")) {
            (cluster_.guarded.contains(name) ? guarded : missing).push_back(name);
            if (!missing.empty() || incomplete_.contains(name)) incomplete_.insert(vm.name);
        }
        vm.set("after", guarded);
        if (!missing.empty())
            defer(vm.name, "",
                  "gets its start order when the file has guarded " + listing(missing));
    }

    /// Where two VMs swap their groups, the daemon would refuse whichever came first.
    void resolve_group_conflicts(const Vm& vm) {
        for (const auto& [name, other] : cluster_.guarded) {
            if (!groups_conflict(vm, other.vm)) continue;
            Vm apart = other.vm;
            apart.set("together", {});
            add(Action::change, apart);
        }
    }

    Cluster cluster_;
    std::set<std::string> incomplete_;  ///< a start would be out of order
};

}  // namespace

tl::expected<Plan, config::Complaints> make_plan(Vms declared, const Cluster& cluster,
                                                 Unlisted unlisted) {
    Planner planner(cluster);
    for (const auto& [name, current] : cluster.guarded) {
        if (std::ranges::find(declared, name, &Vm::name) != declared.end()) continue;
        planner.plan.unlisted.push_back(name);
        if (unlisted == Unlisted::keep) declared.push_back(current.vm);
    }
    const auto ordered = check_and_order(declared, cluster);
    if (!ordered) return tl::unexpected(ordered.error());
    // `on_isolation` changes only after a stop, and a new VM stops only once it is guarded.
    planner.stop(*ordered);
    for (const Vm& vm : *ordered) planner.configure(vm);
    planner.stop(*ordered);
    for (const Vm& vm : *ordered) planner.start(vm);
    // Last, so that a run which fails has taken no protection away.
    if (unlisted == Unlisted::unguard) {
        for (const std::string& name : planner.plan.unlisted) planner.unguard(name);
    }
    return std::move(planner.plan);
}

}  // namespace inquest::cli::vm_file
