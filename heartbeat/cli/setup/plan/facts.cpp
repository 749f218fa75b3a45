#include "heartbeat/cli/setup/plan/facts.hpp"

#include "heartbeat/wire/bus/ledger_backup.hpp"

#include <nlohmann/json.hpp>

namespace inquest::cli::setup {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Network, name, address, netmask, fate, device, is_rdma,
                                   is_recommended, cards, panic_obstacle, remark)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Watchdog, name, counts, needs_trust, reset_seconds, timeouts)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Facts, name, cluster, id, obstacle, networks, addresses, disks,
                                   bmc, watchdog, watchdogs, features, firewall, missing_packages,
                                   fence_secrets, notify_secrets, corosync_wait_ms, is_virtual,
                                   has_kdump, bears_short_lease, has_ceph_monitor, has_mailer,
                                   has_migration_network, can_notify_proxmox, has_firewall_rules,
                                   guest_addresses, ceph_addresses, heard, bad_disks,
                                   failed_devices)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Secrets, fence, notify)

namespace {

std::string on_own_line(const nlohmann::json& json) {
    return "\n" + json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

nlohmann::json last_line_of(const std::string& output) {
    return nlohmann::json::parse(output.substr(output.rfind("\n{") + 1));
}

}  // namespace

std::string encode_facts(const Facts& facts, const std::string& backup) {
    nlohmann::json json = facts;
    json["format"] = survey_format;
    json["backup"] = backup;
    return on_own_line(json);
}

std::string encode_secrets(const Secrets& secrets) { return on_own_line(secrets); }

std::optional<Facts> decode_facts(const std::string& output) {
    try {
        const nlohmann::json json = last_line_of(output);
        if (json.at("format").get<int>() != survey_format) return std::nullopt;
        auto facts = json.get<Facts>();
        const auto written = json.at("backup").get<std::string>();
        if (written.empty()) return facts;
        auto backup = wire::decode_backup(written);
        if (!backup) return std::nullopt;
        facts.state = std::move(backup->state);
        return facts;
    } catch (const nlohmann::json::exception&) {
        return std::nullopt;
    }
}

std::optional<Secrets> decode_secrets(const std::string& output) {
    try {
        return last_line_of(output).get<Secrets>();
    } catch (const nlohmann::json::exception&) {
        return std::nullopt;
    }
}

}  // namespace inquest::cli::setup
