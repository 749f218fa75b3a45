#include "heartbeat/cli/setup/survey.hpp"

#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/commands/ceph_host.hpp"
#include "heartbeat/cli/commands/migration_host.hpp"
#include "heartbeat/cli/commands/notify.hpp"
#include "heartbeat/cli/setup/plan/facts.hpp"
#include "heartbeat/cli/setup/steps/bmc_login.hpp"
#include "heartbeat/cli/setup/steps/fence_passwords.hpp"
#include "heartbeat/cli/setup/steps/lease_choice.hpp"
#include "heartbeat/cli/setup/steps/leg_paths.hpp"
#include "heartbeat/cli/setup/steps/node_facts.hpp"
#include "heartbeat/cli/setup/steps/path_proposals.hpp"
#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/here.hpp"
#include "heartbeat/config/netconsole_reader.hpp"
#include "heartbeat/config/proxmox_page.hpp"
#include "heartbeat/config/proxmox_table.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/netconsole/targets.hpp"
#include "heartbeat/watchdog/trust.hpp"
#include "heartbeat/wire/bus/ledger_backup.hpp"
#include "vmguard/ceph/asking.hpp"
#include "vmguard/proxmox/config/corosync_timers.hpp"

#include <algorithm>
#include <unistd.h>

namespace inquest::cli::setup {
namespace {

void add_identity(const Traces& found, Facts& facts) {
    const bool has_files = !found.node.empty();
    facts.name = has_files ? found.node : short_host_name();
    facts.cluster = has_files ? found.cluster : lower_case(proxmox_cluster().cluster);
    if (has_files) facts.id = found.self.value;
    if (has_files && found.member && !found.removed) return;
    const bool is_joining = found.begun == Traces::Begun::joining;
    if (const auto why = occupied(found, is_joining ? found.begun : Traces::Begun::founding))
        facts.obstacle = why->why + ": " + why->remedy;
}

bool asks_for_trust(const WatchdogOffer& offer) {
    return offer.needs_sleep_masked ||
           (offer.name == "watchdog-mux" && !watchdog::is_softdog(WatchdogKind::shared));
}

void add_watchdogs(const Session& session, Facts& facts) {
    for (const WatchdogOffer& one : watchdog_offers())
        facts.watchdogs.push_back({one.name, one.counts && !asks_for_trust(one),
                                   one.counts && asks_for_trust(one),
                                   one.reset / std::chrono::seconds(1), one.timeouts});
    if (facts.id == 0) return;
    const config::HostConfig host = session.host();
    if (!host.watchdog) return;
    facts.bears_short_lease = bears_short_lease(host.watchdog);
    const WatchdogOffer own = configured_watchdog(*host.watchdog);
    facts.watchdog = {own.name, own.counts, !own.counts && asks_for_trust(own),
                      own.reset / std::chrono::seconds(1), own.timeouts};
}

/// What node.toml switches off is not offered again.
void add_features(const Command& command, Facts& facts) {
    auto& features = facts.features;
    features["announce_panics"] = config::netconsole_port(command.etc).has_value();
    if (has_ceph_configuration()) features["ceph"] = features["ceph_timers"] = false;
    const std::string migration = text_of(migration_report(command), "setup");
    if (!migration.empty() && migration != "own") features["live_migration"] = migration != "none";
    if (!proxmox::is_installed()) return;
    const std::optional<bool> by_tag = config::proxmox_table_of(command.etc).guard_by_tag;
    if (by_tag.value_or(true)) features["guard_by_tag"] = by_tag.has_value();
    const auto page = config::proxmox_page(command.etc);
    if (!page.is_set || page.endpoint) features["proxmox_page"] = page.is_set;
}

void add_panic_obstacles(Facts& facts) {
    const netconsole::Host host = netconsole::this_host();
    facts.has_kdump = netconsole::has_kdump(host);
    const auto of_host = netconsole::host_obstacle(host);
    for (Network& network : facts.networks)
        network.panic_obstacle =
            of_host.value_or(netconsole::interface_obstacle(network.device, host).value_or(""));
}

void add_ceph_daemons(Facts& facts) {
    if (!facts.features.contains("ceph")) return;
    const auto cluster = ceph::ask_cluster({}, std::chrono::seconds(10));
    if (!cluster) return;
    facts.ceph_addresses = cluster->servers;
    if (facts.features.at("ceph")) return;
    const auto is_own = [&](const std::string& address) { return cluster->own.contains(address); };
    for (const auto& [name, addresses] : cluster->daemons) {
        if (name.starts_with("mon.") && std::ranges::any_of(addresses, is_own))
            facts.has_ceph_monitor = true;
    }
}

void add_machine(Facts& facts) {
    facts.bmc = find_bmc();
    facts.firewall = active_firewall();
    facts.is_virtual = is_virtual_machine();
    facts.has_mailer = ::access(notify::sendmail_program, X_OK) == 0;
    facts.has_migration_network = !proxmox_cluster().migration_network.empty();
    facts.corosync_wait_ms =
        proxmox::corosync_wait(proxmox_cluster()).current / std::chrono::milliseconds(1);
    facts.can_notify_proxmox = can_notify_proxmox();
    if (!has_agent(ipmi_agent)) {
        const std::set packages{package_of_agent(ipmi_agent), package_of_agent(redfish_agent)};
        facts.missing_packages.assign(packages.begin(), packages.end());
    }
    if (::access("/usr/bin/ipmitool", X_OK) != 0) facts.missing_packages.emplace_back("ipmitool");
}

void add_membership(const Session& session, const ClusterState& state, const netmon::Table& network,
                    Facts& facts) {
    const api::Status status = session.status();
    for (const api::Peer& peer : status.peers) {
        if (is_up(peer)) facts.heard.insert(peer.name);
        if (!peer.state_disk.empty() && peer.state_disk != wire::StateDisk::ok)
            facts.bad_disks.insert(peer.name);
    }
    std::set<std::string> working;
    for (const api::FenceProbe& probe : status.fence) {
        if (probe.node != facts.name || !probe.ready) continue;
        (*probe.ready || probe.slow == true ? working : facts.failed_devices).insert(probe.device);
    }
    for (const std::string& device : working) facts.failed_devices.erase(device);
    const std::filesystem::path& etc = session.command.etc;
    const AgreedMember* self = state.member(MemberId(facts.id));
    if (self == nullptr) return;
    facts.has_firewall_rules = has_firewall_rules(session, facts.firewall);
    if (has_ceph_plug(state, self->id)) facts.features["ceph"] = true;
    if (const auto legs = leg_paths(state, *self, network); !legs.empty())
        facts.features["mend_bonds"] =
            recovery_policy(state).mend_bonds && std::ranges::all_of(legs, &LegPath::is_set_up);
    if (state.notify_targets.empty()) return;
    for (const auto& [name, target] : must(notify_targets(session.command))) {
        if (read_secret(etc, name, target)) facts.notify_secrets.insert(name);
    }
}

}  // namespace

void add_networks(const Hardware& hardware, const std::vector<config::LocalAddress>& local,
                  Facts& facts) {
    for (const config::LocalAddress& one : local) facts.addresses.push_back(one.address);
    facts.guest_addresses = guest_addresses(hardware.network);
    for (const PathProposal& path : propose_paths(hardware)) {
        if (path.address.starts_with("slot-")) continue;
        const netmon::Link* link = hardware.network.link(path.device);
        if (link != nullptr && is_mendable_leg(hardware.network, *link))
            facts.features["mend_bonds"] = false;
        const auto own =
            std::ranges::find(local, path.plain_address(), &config::LocalAddress::address);
        facts.networks.push_back({.name = path.name,
                                  .address = path.plain_address() + path.tag,
                                  .netmask = own == local.end() ? "" : own->netmask,
                                  .fate = path.fate,
                                  .device = path.device,
                                  .is_rdma = path.address.starts_with("rdma:"),
                                  .is_recommended = path.is_recommended,
                                  .cards = path.cards,
                                  .remark = path.remark});
    }
}

std::string survey_text(const Session& session) {
    Facts facts;
    add_identity(traces(folders(session.command)), facts);
    const Hardware hardware = find_hardware();
    add_networks(hardware, config::addresses_here().value_or(std::vector<config::LocalAddress>{}),
                 facts);
    for (Network& network : facts.networks) {
        if (!corosync_link(network.address).empty()) network.remark.insert(0, "(corosync) ");
    }
    facts.disks = hardware.disks;
    add_watchdogs(session, facts);
    add_features(session.command, facts);
    add_machine(facts);
    add_panic_obstacles(facts);
    std::error_code ignored;
    for (const auto& file :
         std::filesystem::directory_iterator(session.command.etc / "fence", ignored))
        facts.fence_secrets.insert(file.path().filename());
    const Json reply = ask(session.command, {.verb = wire::Verb::backup}).value_or(Json::object());
    const std::string written = long_text_of(reply, "backup");
    const auto backup = wire::decode_backup(written);
    if (backup) add_membership(session, backup->state, hardware.network, facts);
    add_ceph_daemons(facts);
    return encode_facts(facts, backup ? written : "");
}

}  // namespace inquest::cli::setup
