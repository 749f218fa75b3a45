#include "heartbeat/cli/commands/proxmox_host.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/proxmox/config/survey.hpp"
#include "vmguard/proxmox/config/task_record.hpp"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <sstream>
#include <vector>

namespace inquest::cli {
namespace {

bool is_running(const std::string& name) {
    std::error_code ignored;
    for (const auto& process : std::filesystem::directory_iterator("/proc", ignored)) {
        if (files::read_start(process.path() / "comm").value_or("") == name + "\n") return true;
    }
    return false;
}

/// A node stays active for ten minutes after its last resource has gone.
std::vector<std::string> nodes_with_ha(const proxmox::Survey& cluster) {
    std::vector<std::string> names;
    for (const auto& node : cluster.nodes) {
        const auto status =
            parse_reply(files::read_start("/etc/pve/nodes/" + node.first + "/lrm_status", 1 << 20)
                            .value_or(""));
        const auto is_there = [&](const std::string& id) {
            return cluster.guest(id).node == node.first;
        };
        if ((status && text_of(*status, "state") == "active") ||
            std::any_of(cluster.in_ha.begin(), cluster.in_ha.end(), is_there))
            names.push_back(node.first);
    }
    return names;
}

}  // namespace

std::string storage_warning(const service::ProgramOutput& status) {
    if (status.is_late) return "inactive here: a storage that does not answer";
    std::vector<std::string> names;
    std::istringstream lines(status.text);
    for (std::string name, type, state, rest; std::getline(lines >> name >> type >> state, rest);) {
        if (state == "inactive") names.push_back(name);
    }
    if (!names.empty()) return "inactive here: " + listing(names);
    return status.has_failed ? "pvesm has failed, so their state is not known" : "";
}

api::Checks proxmox_checks(const std::filesystem::path& etc, bool may_mount) {
    api::Checks checks;
    if (!proxmox::is_installed()) return checks;
    const proxmox::Surveyed cluster = proxmox::survey_in_time();
    const auto warn = [&](const char* name, const std::string& what, const std::string& remedy) {
        checks.push_back(api::Check{name, api::Check::warning, what, remedy});
    };
    if (!cluster)
        return {api::Check{"/etc/pve", api::Check::failed, cluster.error(),
                           "no VM starts here until this is fixed"}};
    // Health drops the item of this code when the guard is ready, which such a guard always is.
    const auto host = config::read_folder(etc);
    const bool starts_anyway = host && host->proxmox.start_without_quorum;
    if (cluster->is_quorate)
        checks.push_back(api::Check{"/etc/pve", api::Check::ok, "mounted and writable"});
    else
        checks.push_back({"/etc/pve", api::Check::warning,
                          "corosync has no quorum, so /etc/pve is read-only", "see `pvecm status`",
                          starts_anyway ? "" : "corosync-no-quorum"});
    const proxmox::Keys& own = cluster->nodes.at(cluster->self);
    if (std::count_if(own.begin(), own.end(),
                      [](const auto& key) { return key.first.starts_with("ring"); }) == 1)
        warn("corosync", "corosync has one link, so one switch can stop all starts",
             "`cp /etc/pve/corosync.conf{,.new}`; there give each node a ring1_addr and raise "
             "config_version; `mv /etc/pve/corosync.conf{.new,}`");
    if (!is_running("qmeventd"))
        warn("qmeventd", "not running, so stopped VMs are not cleaned up",
             "run `systemctl start qmeventd`");
    if (const auto names = nodes_with_ha(*cluster); !names.empty())
        warn("Proxmox HA",
             "Proxmox HA resets " + listing(names) +
                 ", with all guarded VMs, after 60 s without corosync's quorum",
             "run `inquest import proxmox`, or set every resource to `ignored`; then wait ten "
             "minutes");
    if (!may_mount) return checks;
    const auto status = service::output_of({"pvesm", "status"}, std::chrono::seconds(20));
    if (const std::string what = storage_warning(status); !what.empty())
        warn("storages", what, "see `pvesm status`");
    return checks;
}

std::string proxmox_id(const std::string& name) {
    if (name.empty() || domain::is_vm_id(name) || !proxmox::is_installed()) return name;
    std::vector<std::string> ids;
    for (const auto& [id, guest] : proxmox::survey_in_time().value_or(proxmox::Survey{}).guests) {
        if (guest.name() == name) ids.push_back(id);
    }
    return ids.size() == 1 ? ids.front() : name;
}

api::Checks missing_member_checks(const std::vector<std::string>& members) {
    if (!proxmox::is_installed()) return {};
    proxmox::Survey cluster = proxmox::survey_in_time().value_or(proxmox::Survey{});
    for (const std::string& member : members) cluster.nodes.erase(cluster.node_named(member));
    if (cluster.nodes.empty()) return {};
    std::vector<std::string> names;
    names.reserve(cluster.nodes.size());
    for (const auto& [name, keys] : cluster.nodes) names.push_back(name);
    return {api::Check{"Proxmox nodes", api::Check::warning,
                       "Inquest runs no guests on " + listing(names) +
                           ", so a guarded guest that you migrate there cannot start",
                       "install inquest and inquest-guardd there, and invite each such node with "
                       "`inquest setup`"}};
}

std::string proxmox_node_of(const std::string& id) {
    if (!proxmox::is_installed()) return "";
    std::string node = proxmox::survey_in_time().value_or(proxmox::Survey{}).guest(id).node;
    for (char& letter : node)
        letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    return node;
}

void cancel_start_at_boot(const std::string& id) {
    if (!proxmox::is_installed()) return;
    const proxmox::Surveyed cluster = proxmox::survey_in_time();
    if (!cluster || cluster->guest(id).bulk_stopped_on.empty()) return;
    std::error_code error;
    std::filesystem::remove(proxmox::bulk_stop_marks + id, error);
    if (error)
        say("warning: " + id +
            " may start at the next boot; stop it again once /etc/pve is writable\n");
}

}  // namespace inquest::cli
