#include "heartbeat/cli/import/pacemaker/domains.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/vm_options/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <limits>
#include <set>
#include <utility>

namespace inquest::cli::importing::pacemaker {
namespace {

class DomainReader {
 public:
    DomainReader(const Cib& cib, const std::string& id, const NodeScores& scores, Notes& notes)
        : cib_(cib), id_(id), resource_(cib.primitives.at(id)), scores_(scores), notes_(notes) {}

    /// Why the resource cannot become a guarded VM; empty: it can.
    std::string obstacle() {
        if (resource_.is_cloned) return "it is a clone, and a guarded VM runs once";
        if (!is_one_of(resource_.parameters.take("hypervisor"),
                       {"", "qemu:///system", "qemu+unix:///system"}))
            return "its hypervisor is not qemu:///system";
        if (resource_.parameters.get("config").empty()) return "it has no parameter config";
        if (resource_.parameters.take("stateless", parse_boolean) == true)
            return "it gets a new disk at each start";
        if (resource_.meta.take("is-managed", parse_boolean) == false ||
            resource_.meta.take("maintenance", parse_boolean) == true)
            return "it is unmanaged or in maintenance";
        return scores_.empty() ? "its constraints allow no node" : "";
    }

    Vm read(const Sources& sources) {
        const std::string file = resource_.parameters.take("config");
        Vm vm{domain_name(file, sources.domain_xml(file))};
        vm.is_stopped = is_one_of(resource_.meta.take("target-role"), {"stopped"});
        if (vm.is_stopped)
            notes_.differs(
                id_,
                "It is stopped, so libvirt may not know it. At the switch, run `virsh define " +
                    shell_word(file) + "`.");
        if (file.starts_with("/etc/libvirt/qemu/"))
            notes_.task(
                id_,
                "Its config is in libvirt's own folder, where Inquest's definitions replace and "
                "remove it. Keep a copy for the way back.");
        vm.priority = resource_.meta.take("priority", parse_score).value_or(0);
        read_placement(vm);
        read_timeouts(vm);
        read_restart_limit(vm);
        report_other_settings();
        return vm;
    }

 private:
    std::string domain_name(const std::string& file, const std::string& xml) {
        pugi::xml_document document;
        document.load_buffer(xml.data(), xml.size());
        std::string name = document.child("domain").child_value("name");
        if (!name.empty()) return name;
        notes_.task(
            id_,
            "Its config cannot be read here, so the VM is named after that file. Import on a "
            "node that has it, or compare the name with `virsh list`.");
        return std::filesystem::path(file).stem();
    }

    /// That of a group's members adds up.
    int take_stickiness() {
        constexpr const char* name = "resource-stickiness";
        const int usual =
            parse_score(cib_.properties.get("default-resource-stickiness")).value_or(0);
        int sum = resource_.meta.take(name, parse_score).value_or(usual);
        for (const std::string& other : cib_.primitives_of(resource_.group)) {
            if (other != id_)
                sum = add_scores(
                    sum, parse_score(cib_.primitives.at(other).meta.get(name)).value_or(usual));
        }
        return sum;
    }

    void read_placement(Vm& vm) {
        std::set<std::pair<int, std::string>> best_first;
        int lowest = infinity;
        for (const auto& [node, score] : scores_) {
            if (scores_.size() < cib_.nodes.size()) vm.nodes.push_back(node);
            best_first.emplace(-score, node);
            lowest = std::min(lowest, score);
        }
        const int stickiness = take_stickiness();
        // Failback takes a VM to any better node. It must not move one that Pacemaker left alone.
        bool always_returns = true;
        for (auto node = best_first.begin(); - node->first > lowest; ++node) {
            vm.prefer.push_back(node->second);
            if (-node->first <= add_scores(-std::next(node)->first, stickiness))
                always_returns = false;
        }
        if (vm.prefer.empty()) return;
        vm.failback = always_returns;
        if (!always_returns && -best_first.begin()->first > add_scores(lowest, stickiness))
            notes_.differs(id_,
                           "It does not fail back. Pacemaker moved it back from some nodes only.");
        if (vm.prefer.size() <= preferred_nodes_max) return;
        vm.prefer.resize(preferred_nodes_max);
        notes_.differs(id_,
                       fmt::format("Only its best {} nodes are preferred.", preferred_nodes_max));
    }

    std::string timeout_of(const std::string& operation, Duration reserve) {
        auto timeout = resource_.operations.take(operation + " timeout", parse_time);
        if (!timeout) timeout = parse_time(cib_.operation_defaults.get("timeout"));
        if (!timeout || *timeout == Duration::zero()) return "";
        const Duration bounded = std::clamp<Duration>(*timeout - reserve, 1s, shutdown_timeout_max);
        if (*timeout - reserve > bounded) notes_.differs(id_, "A timeout is shortened to 24h.");
        return config::duration_text(std::chrono::ceil<std::chrono::seconds>(bounded));
    }

    void read_timeouts(Vm& vm) {
        // VirtualDomain destroys the domain 5 s before its stop operation times out.
        vm.shutdown_timeout = timeout_of("stop", 5s);
        if (resource_.parameters.take("force_stop", parse_boolean) == true)
            notes_.differs(id_, "Inquest asks the guest to shut down first, despite force_stop.");
        if (resource_.meta.take("allow-migrate", parse_boolean) == true)
            vm.migration_timeout = timeout_of("migrate_to", 0s);
        else
            notes_.differs(
                id_, "A move is a live migration where possible, also without allow-migrate.");
    }

    void read_restart_limit(Vm& vm) {
        notes_.differs(id_,
                       "It stays down after more failures than `max_restarts` (default 3/1h). "
                       "Pacemaker counts for each node, and by default without a limit.");
        const int threshold = resource_.meta.take("migration-threshold", parse_score).value_or(0);
        if (threshold <= 0 || threshold == infinity) return;
        const Duration window = resource_.meta.take("failure-timeout", parse_time).value_or(0s);
        const std::size_t restarts = static_cast<std::size_t>(threshold) * scores_.size() - 1;
        vm.max_restarts = fmt::format(
            "{}/{}", std::min(restarts, vm_options::restarts_max),
            config::duration_text(
                window < 1s ? 1h : std::min<Duration>(window, vm_options::restart_window_max)));
    }

    void report_other_settings() {
        if (!resource_.meta.take("remote-node").empty())
            notes_.task(id_, "It is a guest node. Start the resources inside it in another way.");
        if (!resource_.parameters.take("monitor_scripts").empty())
            notes_.task(id_,
                        "monitor_scripts is not imported. Set `health` in vms.toml; see "
                        "docs/vms.md.");
        if (resource_.parameters.take("start_resources", parse_boolean) == true)
            notes_.task(
                id_,
                "Inquest does not start its pools and networks. Set their autostart on each node.");
        report_rest(resource_.parameters, "parameter", id_, notes_);
        report_rest(resource_.meta, "meta attribute", id_, notes_);
        report_rest(resource_.operations, "operation", id_, notes_);
    }

    const Cib& cib_;
    const std::string& id_;
    Primitive resource_;
    const NodeScores& scores_;
    Notes& notes_;
};

/// Pacemaker's priorities are scores. If one does not fit, their ranks keep the order.
void fit_priorities(Vms& vms, Notes& notes) {
    std::set<int> all{0};
    for (const auto& [id, vm] : vms) all.insert(vm.priority);
    if (*all.begin() == 0 && *all.rbegin() <= std::numeric_limits<std::uint16_t>::max()) return;
    for (auto& [id, vm] : vms) {
        vm.priority = static_cast<int>(std::distance(all.begin(), all.find(vm.priority)));
        notes.differs(id, "The priorities are numbered from 0, in the same order.");
    }
}

}  // namespace

Vms import_domains(const Sources& sources, const Cib& cib, const Locations& locations,
                   Notes& notes) {
    Vms vms;
    std::set<std::string> names;
    for (const auto& [id, resource] : cib.primitives) {
        if (resource.type != "VirtualDomain") continue;
        DomainReader reader(cib, id, locations.at(id), notes);
        std::string why = reader.obstacle();
        if (why.empty()) {
            const Vm vm = reader.read(sources);
            if (vm.name.empty() || vm.name.size() > vm_name_bytes_max)
                why = "Inquest does not accept the name of its domain";
            else if (!names.insert(vm.name).second)
                why = "another resource has a domain of the same name";
            else
                vms[id] = vm;
        }
        if (!why.empty())
            notes.task(id, "The VM and its constraints are left out, because " + why +
                               ". Nothing restarts it after the switch.");
    }
    if (vms.size() > guarded_vms_max)
        cib.fail(cib.section("resources"),
                 fmt::format("has {} VMs, and Inquest guards {}", vms.size(), guarded_vms_max),
                 "split the cluster");
    fit_priorities(vms, notes);
    return vms;
}

}  // namespace inquest::cli::importing::pacemaker
