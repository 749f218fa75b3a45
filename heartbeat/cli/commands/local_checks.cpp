#include "heartbeat/cli/commands/local_checks.hpp"

#include "heartbeat/cli/client/permissions.hpp"
#include "heartbeat/cli/commands/fence_check.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/config/here.hpp"
#include "heartbeat/config/program_file.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <cstddef>
#include <utility>

namespace inquest::cli {
namespace {

using config::Complaint;
using config::Complaints;
using config::Severity;

void append(Complaints& complaints, Complaints more) {
    complaints.insert(complaints.end(), more.begin(), more.end());
}

/// The keys are tried, not only looked at, so that what the daemon would refuse shows here.
Complaints key_complaints(const std::filesystem::path& etc, const std::string& cluster) {
    if (is_ordinary_user(etc)) return {};
    config::Text text = config::read_keys(etc);
    if (!text) return {text.error()};
    const auto keys = wire::parse_keys(*text, wire::cluster_tag(cluster));
    wire::wipe(*text);
    if (keys) return {};
    return {{Severity::error, "keys/cluster.keys", static_cast<int>(keys.error().line), "",
             keys.error().what, keys.error().remedy}};
}

Complaints placement_complaints(const config::HostConfig& config) {
    const auto here = config::addresses_here();
    if (here) return config::misplaced(config, *here);
    return {{Severity::warning, "node.toml", 0, "",
             "this host's addresses cannot be listed: " + here.error().message(),
             "compare them with cluster.toml by hand"}};
}

/// A broken notify program cannot report its own failure, so it is checked here.
Complaints notify_complaints(const config::HostConfig& config) {
    if (is_denied(config.notify)) return {};
    const auto fault = config.notify.empty() ? std::nullopt : config::program_fault(config.notify);
    if (!fault) return {};
    return {
        {Severity::error, "node.toml", 0, "alerts.notify",
         config.notify + ": " + fault->what + ", so alerts would not be delivered",
         fault->remedy.empty() ? "name an existing program, or remove [alerts]" : fault->remedy}};
}

std::string counted(std::size_t count, const std::string& what) {
    return std::to_string(count) + " " + what + (count == 1 ? "" : "s");
}

/// A lost node is known when its paths are silent and the others have said so, one beat later.
std::string summary(const ClusterConfig& cluster) {
    return counted(cluster.members.size(), "node") + ", " + counted(cluster.paths.size(), "path") +
           ", detects a lost node in about " +
           text(cluster.timing.path_limit + cluster.timing.beat_interval) +
           ", and fences a silent one after " + text(cluster.timing.condemn_after);
}

const char* word(Severity severity) { return severity == Severity::error ? "error" : "warning"; }

std::string listed(const Screen& screen, const Findings& findings, Severity severity,
                   const std::string& title) {
    std::string text;
    for (const Complaint& complaint : findings.complaints) {
        if (complaint.severity == severity) text += clean(to_string(complaint)) + "\n";
    }
    const Tone tone = severity == Severity::error ? Tone::bad : Tone::warning;
    return text.empty() ? "" : paint(screen, tone, title) + "\n" + text;
}

std::map<std::string, std::string> devices_without_secrets(const ClusterConfig& cluster,
                                                           const std::filesystem::path& etc) {
    std::map<std::string, std::string> names;
    for (std::size_t i = 0; i < cluster.devices.size(); ++i) {
        const FenceDevice& device = cluster.devices[i];
        std::error_code error;
        if (!device.secrets.empty() &&
            !std::filesystem::exists(etc / "fence" / device.secrets, error) && !error)
            names["fence.device." + std::to_string(i + 1)] = device.name;
    }
    return names;
}

api::Check complaint_check(Complaint complaint, const Findings& findings) {
    const bool is_error = complaint.severity == Severity::error;
    api::Check row{.name = "configuration",
                   .state = is_error ? api::Check::failed : api::Check::warning,
                   .remedy = std::exchange(complaint.remedy, {})};
    row.what = to_string(complaint);
    const auto device = findings.without_secrets.find(complaint.key);
    if (is_error && device != findings.without_secrets.end()) {
        row.public_what =
            findings.node + " lacks its secrets file, which `inquest setup` there writes";
        return std::move(row).coded("fence-password-missing", device->second);
    }
    // An error may quote a line of a file with secrets.
    if (is_error) row.public_what = "`inquest config check` finds an error in " + complaint.file;
    if (is_error || complaint.file != config::cluster_file) return row;
    if (complaint.key == "node") return std::move(row).coded("quorum-no-reserve");
    return std::move(row).coded("config-advice", complaint.file);
}

}  // namespace

Findings check_folder(const std::filesystem::path& etc) {
    Findings findings;
    const auto config = config::read_folder(etc);
    if (config) {
        findings.complaints = config->warnings;
        findings.without_secrets = devices_without_secrets(config->cluster, etc);
        findings.node = config->member(config->self).name;
        append(findings.complaints, placement_complaints(*config));
        append(findings.complaints, fence_complaints(*config, etc, Severity::warning));
        append(findings.complaints, notify_complaints(*config));
    } else {
        findings.complaints = config.error();
    }
    append(findings.complaints, key_complaints(etc, config ? config->cluster.name : ""));
    sort_by_place(findings.complaints);
    if (config && !has_error(findings.complaints)) findings.summary = summary(config->cluster);
    return findings;
}

std::string findings_text(const Screen& screen, const std::filesystem::path& etc,
                          const Findings& findings) {
    std::string text =
        listed(screen, findings, Severity::error,
               "Errors (inquestd does not start, or could not fence or send alerts):") +
        listed(screen, findings, Severity::warning, "Warnings (inquestd starts):");
    if (findings.summary.empty()) return text;
    text += text.empty() ? "" : "\n";
    return text + clean(etc.string()) +
           (findings.complaints.empty() ? " is valid: " : " can be used: ") + findings.summary +
           "\n";
}

Json findings_json(const Findings& findings) {
    Json list = Json::array();
    for (const Complaint& complaint : findings.complaints) {
        list.push_back({{"severity", word(complaint.severity)},
                        {"file", complaint.file},
                        {"line", complaint.line},
                        {"key", complaint.key},
                        {"what", complaint.what},
                        {"remedy", complaint.remedy}});
    }
    return list;
}

wire::Exit findings_exit(const Findings& findings) {
    if (has_error(findings.complaints)) return wire::Exit::failed;
    return findings.complaints.empty() ? wire::Exit::healthy : wire::Exit::degraded;
}

api::Checks findings_checks(const Findings& findings) {
    api::Checks checks;
    for (const Complaint& complaint : findings.complaints)
        checks.push_back(complaint_check(complaint, findings));
    if (checks.empty()) {
        checks.push_back(api::Check{"configuration", api::Check::ok, findings.summary});
    }
    return checks;
}

}  // namespace inquest::cli
