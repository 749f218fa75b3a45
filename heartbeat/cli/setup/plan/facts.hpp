// What one node reports to the node that makes the plan. Pure.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::cli::setup {

using Names = std::vector<std::string>;

/// Raise it when the facts or the parts change.
inline constexpr int survey_format = 4;

/// A PathProposal with its subnet.
struct Network {
    std::string name{};
    std::string address{};  ///< as `inquest invite` takes it
    std::string netmask{};
    std::string fate{};
    std::string device{};
    bool is_rdma = false;
    bool is_recommended = true;
    Names cards{};
    std::string panic_obstacle{};  ///< why it could carry no panic message
    std::string remark{};
};

struct Watchdog {
    std::string name = "none";
    bool counts = false;             ///< the other nodes rely on it
    bool needs_trust = false;        ///< they do so only if the administrator agrees
    std::int64_t reset_seconds = 0;  ///< at Timing::founding()
    std::int64_t timeouts = 0;       ///< as in WatchdogOffer
};

struct Facts {
    std::string name{};
    std::string cluster{};   ///< of its files, or else of Proxmox VE
    std::uint16_t id = 0;    ///< of its files; 0: the node is bare
    std::string obstacle{};  ///< why it cannot be set up, and the remedy
    std::vector<Network> networks{};
    Names addresses{};    ///< of all its interfaces, also those that are not proposed
    Names disks{};        ///< unused ones of a storage network
    std::string bmc{};    ///< as the host reports it
    Watchdog watchdog{};  ///< of node.toml
    std::vector<Watchdog> watchdogs{};
    /// The answer keys that apply to this node, and whether it has each set up.
    std::map<std::string, bool> features{};
    std::string firewall{};  ///< empty: none is on
    Names missing_packages{};
    std::set<std::string> fence_secrets{};  ///< the names of its files
    std::set<std::string> notify_secrets{};
    std::int64_t corosync_wait_ms = 0;
    bool is_virtual = false;
    bool has_kdump = false;
    bool has_ceph_monitor = false;  ///< asked only until the node is fenced through Ceph
    bool bears_short_lease = true;
    bool has_mailer = false;
    bool has_migration_network = false;
    bool can_notify_proxmox = false;
    bool has_firewall_rules = false;
    std::set<std::string> guest_addresses{};  ///< its own, on networks that guests share
    std::set<std::string> ceph_addresses{};   ///< of all monitors and OSDs
    // These come from its inquestd.
    std::set<std::string> heard{};
    std::set<std::string> bad_disks{};       ///< the peers whose state disk fails
    std::set<std::string> failed_devices{};  ///< that fence this node, and work for no other
    std::optional<ClusterState> state{};
};

struct Secrets {
    /// By the names of the files, which need not be in UTF-8.
    std::map<std::string, std::vector<char>> fence{};
    std::map<std::string, std::string> notify{};  ///< by target
};

/// `backup` is the text of the ledger's backup, from which decode_facts() takes `state`.
std::string encode_facts(const Facts& facts, const std::string& backup);
std::string encode_secrets(const Secrets& secrets);

/// Both read the last line, since a login script may print something first.
std::optional<Facts> decode_facts(const std::string& output);
std::optional<Secrets> decode_secrets(const std::string& output);

}  // namespace inquest::cli::setup
