#include "heartbeat/cli/import/pacemaker/vm_relations.hpp"

#include "heartbeat/core/cluster/service_options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace inquest::cli::importing::pacemaker {
namespace {

using Ids = std::set<std::string>;
using Graph = std::map<std::string, Ids>;
using Pairs = std::vector<Relation>;

/// What one or more edges lead to from `start`. The search does not go on beyond `ends`.
Ids reachable(Graph& graph, const std::string& start, const Vms& ends = {}) {
    Ids found;
    for (Words open{start}; !open.empty();) {
        const Ids& next = graph[open.back()];
        open.pop_back();
        for (const std::string& id : next) {
            if (found.insert(id).second && !ends.contains(id)) open.push_back(id);
        }
    }
    return found;
}

Graph undirected(const Pairs& pairs) {
    Graph graph;
    for (const Relation& pair : pairs) {
        graph[pair.dependent].insert(pair.primary);
        graph[pair.primary].insert(pair.dependent);
    }
    return graph;
}

/// Reports the pair unless both are VMs.
bool is_between_vms(const Relation& pair, const Vms& vms, Notes& notes) {
    if (vms.contains(pair.dependent) && vms.contains(pair.primary)) return true;
    if (vms.contains(pair.dependent) && pair.score > 0)
        notes.task(pair.dependent, "It depends on " + pair.primary +
                                       ", which is not imported. Provide that "
                                       "on all of the VM's nodes, from their boot on.");
    notes.omit(pair.id, "relation to a resource that is not imported");
    return false;
}

/// A VM has one group, and avoids all its other VMs. So only VMs that all avoid each other share
/// one: a larger group could keep a VM down. Returns the pairs that no group covers.
Pairs form_groups(const Pairs& pairs, std::string Vm::*option, const char* prefix, Vms& vms) {
    Graph avoids = undirected(pairs);
    const auto group_of = [&](const std::string& id) -> std::string& { return vms.at(id).*option; };
    Pairs rest;
    int count = 0;
    for (const Relation& pair : pairs) {
        if (group_of(pair.dependent) != group_of(pair.primary)) rest.push_back(pair);
        if (!group_of(pair.dependent).empty() || !group_of(pair.primary).empty()) continue;
        Ids members{pair.dependent, pair.primary};
        for (const std::string& id : avoids[pair.primary]) {
            if (group_of(id).empty() && std::ranges::includes(avoids[id], members))
                members.insert(id);
        }
        ++count;
        for (const std::string& id : members) group_of(id) = fmt::format("{}-{}", prefix, count);
    }
    return rest;
}

void keep_apart(const Pairs& mandatory, const Pairs& advisory, Vms& vms, Notes& notes) {
    Pairs wishes = form_groups(mandatory, &Vm::group, "apart", vms);
    for (const Relation& pair : wishes)
        notes.task(
            pair.id,
            fmt::format("{} and {} may come to share a node, because a VM has only one `group`. "
                        "Separate them with `nodes` if they must not.",
                        pair.dependent, pair.primary));
    wishes.insert(wishes.end(), advisory.begin(), advisory.end());
    for (const Relation& pair : form_groups(wishes, &Vm::spread, "spread", vms))
        notes.omit(pair.id, "a second `spread` for one VM");
}

void keep_together(const Pairs& pairs, Vms& vms, Notes& notes) {
    Graph graph = undirected(pairs);
    Ids seen;
    int count = 0;
    for (const auto& first : vms) {
        if (seen.contains(first.first)) continue;
        Ids members = reachable(graph, first.first), groups;
        std::erase_if(members, [&](const std::string& id) { return !vms.contains(id); });
        if (members.size() < 2) continue;
        seen.insert(members.begin(), members.end());
        ++count;
        for (const std::string& id : members) {
            Vm& vm = vms.at(id);
            if (!vm.group.empty() && !groups.insert(vm.group).second) {
                notes.differs(id, "It gets no `together`, because it must avoid one of those VMs.");
                continue;
            }
            vm.together = fmt::format("together-{}", count);
            if (std::exchange(vm.failback, false))
                notes.differs(id,
                              "It does not fail back, since that could take it from its partners.");
            notes.differs(id,
                          "`together` is a wish. The VMs migrate to one node if they can, and else "
                          "run apart.");
        }
    }
}

void order_starts(const Pairs& pairs, Vms& vms, Notes& notes) {
    Graph wanted, accepted;
    for (const Relation& pair : pairs) {
        is_between_vms(pair, vms, notes);
        wanted[pair.dependent].insert(pair.primary);
    }
    for (auto& [id, vm] : vms) {
        const Ids followers = reachable(accepted, id);
        for (const std::string& first : reachable(wanted, id, vms)) {
            if (!vms.contains(first) || first == id) continue;
            if (followers.contains(first)) {
                notes.task(id, "It does not wait for " + first +
                                   ", because the orders form a cycle. Check `after` in vms.toml.");
            } else if (vm.after.size() == start_dependencies_max) {
                notes.task(id,
                           fmt::format(
                               "It can wait for only {} VMs. Choose them with `after` in vms.toml.",
                               start_dependencies_max));
            } else {
                accepted[first].insert(id);
                vm.after.push_back(vms.at(first).name);
                notes.differs(id,
                              "`after` delays a start by 5m at most. It neither stops nor "
                              "restarts a VM with another.");
            }
        }
    }
}

}  // namespace

void apply_relations(const Cib& cib, const Relations& relations, Vms& vms, Notes& notes) {
    Pairs mandatory, advisory, together;
    for (const Relation& pair : relations.colocations) {
        if (is_between_vms(pair, vms, notes) && pair.score < 0)
            (pair.score == -infinity ? mandatory : advisory).push_back(pair);
        // Two VMs that need one file system share its node, unless it is a clone.
        if (pair.score > 0 && !cib.primitives.at(pair.dependent).is_cloned &&
            !cib.primitives.at(pair.primary).is_cloned)
            together.push_back(pair);
    }
    keep_apart(mandatory, advisory, vms, notes);
    keep_together(together, vms, notes);
    order_starts(relations.orders, vms, notes);
}

}  // namespace inquest::cli::importing::pacemaker
