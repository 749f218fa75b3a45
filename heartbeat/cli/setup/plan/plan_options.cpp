#include "heartbeat/cli/setup/plan/plan_options.hpp"

#include "heartbeat/cli/commands/one_switch.hpp"
#include "heartbeat/cli/setup/plan/plan_paths.hpp"
#include "heartbeat/cli/setup/steps/lease_choice.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/defaults.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>

namespace inquest::cli::setup {
namespace {

bool is_on_in(const std::vector<Option>& options, const std::string& key) {
    const auto found = std::ranges::find(options, key, &Option::key);
    return found != options.end() && found->is_on;
}

class OptionList {
 public:
    explicit OptionList(const Plan& plan) : plan_(plan) {
        add_fencing();
        if (plan.is_for_witness()) return;
        add_watchdogs();
        add_recovery();
        add_detours();
        add_timing();
        add_guests();
    }

    std::vector<Option> all;

 private:
    bool any_node(bool Facts::*fact) const {
        return std::ranges::any_of(plan_.nodes,
                                   [&](const PlannedNode& node) { return node.facts.*fact; });
    }

    bool uses(PathKind kind) const {
        return std::ranges::any_of(plan_.paths, [&](const PlannedPath& path) {
            return path.is_used && path.kind == kind;
        });
    }

    void add(Option option, bool is_proposed) {
        const auto chosen = plan_.choices.find(option.key);
        option.is_on = chosen == plan_.choices.end() ? is_proposed : chosen->second;
        all.push_back(std::move(option));
    }

    bool is_default(const Option& option) const {
        return plan_.is_first_setup() && config::is_proposed(option.key);
    }

    void add_setting(const Option& option) { add(option, option.was_on || is_default(option)); }

    /// The node that has made the token has already chosen the cluster's policy.
    void add_policy(const Option& option) {
        const bool is_chosen = !plan_.token.empty() && plan_.state.recovery;
        add(option, option.was_on || (!is_chosen && is_default(option)));
    }

    /// The plan of one node cannot see the features of the others.
    bool is_default_feature(const Option& option) const {
        if (!plan_.is_for_one_node) return is_default(option);
        if (!plan_.is_unfinished(plan_.nodes.front())) return false;
        if (option.key == "mend_bonds" && plan_.state.members.size() > 1 && plan_.state.recovery)
            return plan_.state.recovery->mend_bonds;
        if (option.key == "ceph" && !plan_.is_first_setup())
            return plan_.state.device(ceph_device) != nullptr;
        return config::is_proposed(option.key);
    }

    /// What one node has set up is proposed for the new ones too.
    void add_feature(Option option, bool suits_hosts = true) {
        std::set<bool> found;
        for (const PlannedNode& node : plan_.nodes) {
            if (node.facts.features.contains(option.key))
                found.insert(node.facts.features.at(option.key));
        }
        if (found.empty()) return;
        option.was_on = option.is_fixed = !found.contains(false);
        for (const PlannedNode& node : plan_.nodes) {
            const auto own = node.facts.features.find(option.key);
            const bool differs =
                found.size() > 1 && own != node.facts.features.end() && !own->second;
            if (differs && !plan_.is_unfinished(node) && !plan_.choices.contains(option.key))
                option.left_out.push_back(node.name());
        }
        add(option, found.contains(true) || (suits_hosts && is_default_feature(option)));
    }

    void add_fencing() {
        add_feature({"ceph", Topic::fencing, "block a lost node in Ceph",
                     "Ceph's blocklist fences a node without its BMC. It stops every Ceph client "
                     "of that node until the node has rebooted."});
        if (is_on_in(all, "ceph"))
            add_feature(
                {"ceph_timers", Topic::fencing, "shorten Ceph's timers",
                 "All guests on Ceph pause when a node is lost. Shorter timers end that sooner, "
                 "but an overloaded Ceph may repeat its elections. See "
                 "docs/reference/storage.md."});
        add_panics();
    }

    /// A node that cannot announce its own panic still listens for those of the others.
    void add_panics() {
        Option option{"announce_panics", Topic::fencing, "fence at once after a kernel panic",
                      "netconsole broadcasts the kernel's crash messages unencrypted. The host "
                      "is then switched off before kdump can finish."};
        if (plan_.is_for_witness()) {
            option.label = "listen for the kernel panics of the other nodes";
            return add_feature(std::move(option));
        }
        Names able;
        std::map<std::string, Names> unable;
        for (const PlannedNode& node : plan_.nodes) {
            const std::string obstacle = panic_obstacle(plan_, node);
            (obstacle.empty() ? able : unable[obstacle]).push_back(node.name());
        }
        for (const auto& [obstacle, names] : unable)
            option.explanation += " It cannot work on " + listing(names) + ": " + obstacle + ".";
        if (able.empty())
            option.label = "use netconsole (it cannot work here)";
        else if (!unable.empty())
            option.label += " of " + listing(able) + " only";
        // A member that setup has seen, and that lacks it, has declined it. `init` and `join` give
        // a node neither a watchdog nor fencing levels.
        const bool is_undecided = std::ranges::all_of(plan_.nodes, [&](const PlannedNode& node) {
            return node.is_new() ||
                   (node.facts.watchdog.name == "none" && plan_.member(node)->fence.levels.empty());
        });
        add_feature(std::move(option),
                    is_undecided && !able.empty() && !any_node(&Facts::has_kdump));
    }

    void add_trust(const Option& option) {
        const auto needs_it = [&](const Watchdog& one) {
            return one.needs_trust && trust_key(one) == option.key;
        };
        const auto was_denied = [&](const PlannedNode& node) {
            return needs_it(node.facts.watchdog);
        };
        if (std::ranges::any_of(plan_.nodes, needs_it, &PlannedNode::watchdog))
            add(option,
                config::is_proposed(option.key) && std::ranges::none_of(plan_.nodes, was_denied));
    }

    void add_watchdogs() {
        add_trust({"trust_watchdog", Topic::watchdogs,
                   "trust the mux (a late reset may run a VM twice)",
                   "With a trusted watchdog, VMs fail over even if no BMC answers. But "
                   "watchdog-mux resets late if the clock is set back, or if the host freezes "
                   "and resumes."});
        add_trust({"forbid_sleep", Topic::watchdogs,
                   "rely on the board's watchdog, and mask sleep.target",
                   "A suspended machine's watchdog stands still, so the other nodes rely on it "
                   "only if the machine cannot sleep."});
    }

    void add_recovery() {
        const RecoveryPolicy policy = recovery_policy(plan_.state);
        add_policy({"recover_storage", Topic::recovery, "restart VMs that lose their storage",
                    "A VM restarts on a node that still has its storage. A host whose storage "
                    "hangs is fenced.",
                    policy.on_storage_loss == OnStorageLoss::recover});
        add_policy({"recover_network", Topic::recovery, "recover from a lost uplink",
                    "A VM whose bridge loses its uplink moves, by a restart if need be.",
                    policy.on_network_loss == OnNetworkLoss::recover});
        if (std::ranges::any_of(plan_.nodes, [&](const PlannedNode& node) {
                return will_have_power_device(plan_, node);
            }))
            add_policy({"power_on", Topic::recovery, "power fenced hosts on",
                        "A host that was fenced is powered on again, after one failure a day.",
                        policy.power_on});
        if (plan_.state.founded() || uses(PathKind::l2))
            add_feature({"mend_bonds", Topic::recovery, "mend bonds",
                         "A bond changes to its spare leg if the active one drops frames. The "
                         "switch ports must allow one more MAC address; see docs/hardware.md."});
        if (uses(PathKind::rdma) && policy.migration_path.empty() &&
            !any_node(&Facts::has_migration_network))
            add_policy({"migrate_over_rdma", Topic::guests, "migrate over RDMA",
                        "Live migrations take the InfiniBand or RoCE path while it works."});
    }

    void add_detours() {
        const StandIns found = planned_stand_ins(plan_);
        const Names before = recovery_policy(plan_.state).detour_over;
        const auto were_on = [&](const Names& paths) {
            return std::ranges::find_first_of(paths, before) != paths.end();
        };
        if (!found.plain.empty())
            add_policy({"detours", Topic::recovery, "take detours over " + listing(found.plain),
                        "When a network fails, the nodes route their traffic to each other over "
                        "another one. See docs/reference/detours.md.",
                        were_on(found.plain)});
        if (found.exposing.empty()) return;
        const std::string shared = listing(found.exposing);
        add_policy({.key = "detour_storage",
                    .topic = Topic::recovery,
                    .label = "detour storage traffic (NOT encrypted) over " + shared,
                    .explanation = "If the storage network fails, a detour over " + shared +
                                   " keeps the guests' disks working. Without it they stall. But "
                                   "guests share that network, and storage traffic is not "
                                   "encrypted.",
                    .was_on = were_on(found.exposing),
                    .has_own_row = true});
    }

    void add_timing() {
        const ClusterState& state = plan_.state;
        if (state.founded() && !may_choose_lease(state)) return;
        if (state.members.size() < 2 && !has_timing(state, slow_timing) &&
            any_node(&Facts::is_virtual))
            add_setting({"timing", Topic::timing, "use slow timing for virtual nodes",
                         "Virtual machines pause more often than servers. Slow timing waits 30 s "
                         "instead of 10 s before it fences a silent node."});
        // The last node's setup knows all paths and fence devices, so it chooses the lease.
        if (awaits_other_runs(plan_) || member_count(plan_) < 2) return;
        const bool has_other_device =
            state.founded() && lease_for(state, state.timing.lease).lease == switch_reboot_lease;
        if (has_one_switch(wired_state(plan_)) && (is_on_in(all, "ceph") || has_other_device))
            add_setting(
                {"long_lease", Topic::timing, "outlast a switch reboot (4m lease)",
                 "All guarded VMs stop if the only switch is away for longer than the lease. But "
                 "after a power cut, a VM that neither Ceph nor a power strip frees waits that "
                 "long. And a guest that is only cut from Ceph may answer on the network that "
                 "long."});
        if (suits_short_lease())
            add_setting({"short_lease", Topic::timing, "shorten the lease", short_lease_terms});
    }

    /// With watchdog-mux a reset takes minutes. A short lease would save only seconds of that, and
    /// would still stop VMs after a shorter outage of the network.
    bool suits_short_lease() const {
        const auto gains = [&](const Watchdog& one) {
            return one.timeouts > 0 &&
                   (one.counts || (one.needs_trust && is_on_in(all, trust_key(one))));
        };
        return !has_timing(plan_.state, slow_timing) && !is_on_in(all, "timing") &&
               std::ranges::all_of(plan_.nodes, gains, &PlannedNode::watchdog) &&
               std::ranges::all_of(plan_.nodes, &Facts::bears_short_lease, &PlannedNode::facts) &&
               has_independent_paths(wired_state(plan_));
    }

    void add_guests() {
        add_feature(
            {"live_migration", Topic::guests, "migrate live by TLS",
             "Without it, a move restarts the VM. With it, any holder of the cluster key can "
             "control libvirt through TCP port 16514. Setting it up restarts libvirtd once."});
        const auto migration = std::ranges::find(all, "live_migration", &Option::key);
        if (migration != all.end() && migration->is_on && !migration->was_on)
            migration->label += " (libvirtd restarts once)";
        add_feature({"guard_by_tag", Topic::guests, "guard by the tag `inquest`",
                     "Everybody who may edit a guest's tags can then guard it."});
        add_feature(
            {"proxmox_page", Topic::guests, "serve the page to Proxmox's users",
             "Each node serves the read-only status page by HTTPS to everybody who is logged in "
             "to Proxmox VE with Sys.Audit and VM.Audit. The datacenter's Notes link to it."});
    }

    const Plan& plan_;
};

}  // namespace

std::vector<Option> options_of(const Plan& plan) { return OptionList(plan).all; }

bool is_on(const Plan& plan, const std::string& key) { return is_on_in(options_of(plan), key); }

std::string trust_key(const Watchdog& watchdog) {
    return watchdog.name == "watchdog-mux" ? "trust_watchdog" : "forbid_sleep";
}

bool watchdog_counts(const Plan& plan, const PlannedNode& node) {
    return node.watchdog.counts ||
           (node.watchdog.needs_trust && is_on(plan, trust_key(node.watchdog)));
}

Timing timing_of(const Plan& plan) {
    Timing timing = plan.state.founded() ? plan.state.timing : Timing::founding();
    if (is_on(plan, "timing")) timing = for_hosts_of(plan.state, slow_timing);
    if (is_on(plan, "short_lease")) timing = for_hosts_of(plan.state, short_lease_timing);
    if (is_on(plan, "long_lease")) timing.lease = switch_reboot_lease;
    return with_boot_grace(timing, value_in(plan.answers, "boot_grace", ""));
}

bool awaits_other_runs(const Plan& plan) {
    return std::ranges::any_of(plan.invited,
                               [](const PlannedNode& one) { return one.role != Role::witness; });
}

bool changes_only_bmcs(const Plan& plan) {
    const auto sets_bmc = [](const PlannedNode& node) { return !node.bmc.empty(); };
    const auto is_unfinished = [&](const PlannedNode& node) { return plan.is_unfinished(node); };
    const auto stays = [](const Option& one) {
        return one.is_on == one.was_on || !one.left_out.empty();
    };
    return std::ranges::any_of(plan.nodes, sets_bmc) && plan.invited.empty() &&
           !plan.opens_firewall && std::ranges::none_of(plan.nodes, is_unfinished) &&
           std::ranges::all_of(options_of(plan), stays);
}

std::string arming_gap(const Plan& plan) {
    if (!plan.absent.empty()) return plan.absent.front() + " was not reached";
    if (plan.is_for_witness()) return "a node that runs VMs arms it";
    for (const PlannedNode& node : plan.invited) {
        if (node.needs_token) return node.name() + " has to join first";
    }
    for (const PlannedNode& node : plan.nodes) {
        if (node.watchdog.name == "none") return node.name() + " has no watchdog";
        const bool has_ceph = node.facts.features.contains("ceph") && is_on(plan, "ceph");
        if (!will_have_power_device(plan, node) && !has_ceph)
            return node.name() + " has no fence device";
    }
    if (member_count(plan) == 1) return "one node has no other to fail over to";
    // A token does not know the nodes that were invited after it.
    if (member_count(plan) == 2 && plan.token.empty()) return "two nodes need a witness (line 11)";
    if (has_one_switch(wired_state(plan)) && timing_of(plan).lease < switch_reboot_lease)
        return switch_reboot_harm;
    return "";
}

bool ends_armed(const Plan& plan) {
    if (plan.state.armed == Armed::yes) return true;
    if (plan.choices.contains("arm")) return plan.choices.at("arm");
    return plan.is_first_setup() && arming_gap(plan).empty();
}

}  // namespace inquest::cli::setup
