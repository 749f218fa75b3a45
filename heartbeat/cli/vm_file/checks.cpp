#include "heartbeat/cli/vm_file/checks.hpp"

#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/vm_options/rules.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace inquest::cli::vm_file {
namespace {

class Checker {
 public:
    Checker(const Vms& wanted, const Cluster& cluster) : cluster_(cluster) {
        for (const Vm& vm : wanted) wanted_[vm.name] = &vm;
    }

    /// A depth-first search, which appends a VM after those that it waits for.
    void visit(const Vm& vm) {
        if (!visited_.insert(vm.name).second) return;
        path_.push_back(vm.name);
        for (const std::string& name : vm.list("after")) {
            if (const auto first = std::ranges::find(path_, name); first != path_.end())
                complain(vm, "after",
                         "makes a cycle (" + join({first, path_.end()}, " after ") + " after " +
                             name + ")",
                         "remove one of these");
            else if (wanted_.contains(name))
                visit(*wanted_.at(name));
            else
                complain(vm, "after", name + " is not in the file",
                         "add a table for that VM, or remove it here");
        }
        path_.pop_back();
        ordered.push_back(vm);
        check(vm);
    }

    Vms ordered;
    config::Complaints complaints;

 private:
    void check(const Vm& vm) {
        const auto current = cluster_.guarded.find(vm.name);
        const bool is_guarded = current != cluster_.guarded.end();
        // An export must apply, even if it names a node that has left since.
        if (is_guarded && have_same_options(current->second.vm, vm)) return;
        check_nodes(vm);
        check_conflicts(vm);
        check_names(vm);
        if (is_guarded && !current->second.owner.empty() && vm.get("state") != "stopped" &&
            current->second.vm.get("on_isolation") != vm.get("on_isolation"))
            complain(vm, "on_isolation", "cannot change while the VM runs",
                     "stop it first with `inquest vm stop`");
    }

    void check_nodes(const Vm& vm) {
        const Values& hosts = cluster_.hosts;
        for (const char* key : {"nodes", "prefer"}) {
            for (const std::string& node : vm.list(key)) {
                if (std::ranges::count(hosts, node) == 0)
                    complain(vm, key, node + " is not a node that runs VMs",
                             "use one of " + join(hosts, ", "));
            }
        }
        const auto found = cluster_.unguarded.find(vm.name);
        if (found != cluster_.unguarded.end() && found->second.is_running &&
            !vm_options::allows_node(vm.options, found->second.node))
            complain(vm, "nodes", "lacks " + found->second.node + ", where the VM runs",
                     "add that node, or move the VM first");
    }

    void check_conflicts(const Vm& vm) {
        const auto is_rival = [&](const auto& other) { return groups_conflict(vm, *other.second); };
        const auto rival =
            vm.list("together").empty() ? wanted_.end() : std::ranges::find_if(wanted_, is_rival);
        for (const vm_options::Objection& objection :
             vm_options::conflicts_in(vm.options, rival == wanted_.end() ? "" : rival->first,
                                      vm_options::Spelling::keys))
            complain(vm, objection.option, objection.what, objection.remedy);
    }

    void check_names(const Vm& vm) {
        if (vm.get("group") == "none")
            complain(vm, "group", "would make a group named none", "leave the key out");
        const Values& after = vm.list("after");
        if (after.size() > 1 && join(after, "").find(',') != std::string::npos)
            complain(vm, "after", "has a name with a comma among others", "list that VM alone");
    }

    void complain(const Vm& vm, const std::string& key, std::string what, std::string remedy) {
        complaints.push_back(complaint_about(vm, key, std::move(what), std::move(remedy)));
    }

    const Cluster& cluster_;
    std::map<std::string, const Vm*> wanted_;
    std::set<std::string> visited_;
    Values path_;
};

}  // namespace

tl::expected<Vms, config::Complaints> check_and_order(const Vms& wanted, const Cluster& cluster) {
    Checker checker(wanted, cluster);
    for (const Vm& vm : wanted) checker.visit(vm);
    if (!checker.complaints.empty()) return tl::unexpected(std::move(checker.complaints));
    return std::move(checker.ordered);
}

bool groups_conflict(const Vm& a, const Vm& b) {
    return a.name != b.name && vm_options::groups_conflict(a.options, b.options);
}

}  // namespace inquest::cli::vm_file
