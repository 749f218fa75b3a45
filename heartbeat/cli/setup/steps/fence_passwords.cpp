#include "heartbeat/cli/setup/steps/fence_passwords.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/numbers.hpp"
#include "heartbeat/cli/setup/steps/bmc_login.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/ceph_device.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"

#include <algorithm>
#include <system_error>

namespace inquest::cli::setup {

/// fence_ceph comes with Inquest, and needs ceph-common.
bool has_agent(const std::string& agent) {
    if (agent == config::ceph_agent) return std::filesystem::exists("/usr/bin/ceph");
    return std::filesystem::exists("/usr/sbin/" + agent);
}

std::string package_of_agent(const std::string& agent, const std::string& version_file) {
    const auto release = leading_number<unsigned>(files::read_start(version_file).value_or(""));
    return release >= 13U ? "fence-agents-" + agent.substr(agent.find('_') + 1) : "fence-agents";
}

std::filesystem::path secrets_file(const Session& session, const FenceDevice& device) {
    return session.command.etc / "fence" / device.secrets;
}

std::string password_key(const FenceDevice& device) {
    return device.secrets == common_secrets ? "bmc.password" : "password." + device.secrets;
}

bool store_password(const Session& session, const FenceDevice& device, const std::string& key,
                    const char* fallback) {
    const std::string password = session.answer(key, fallback);
    if (password == fallback) return false;
    write_password(session, device.secrets, password);
    return true;
}

bool is_bmc(const FenceDevice& device) {
    return device.agent == ipmi_agent || device.agent == redfish_agent;
}

bool is_left_out(const FenceDevice& device, const config::HostConfig& host) {
    const auto& members = host.cluster.members;
    const MemberConfig& self = host.member(host.self);
    return device.name.starts_with("bmc-") && !may_run_device(device, self.id) &&
           self.role != Role::witness && self.fence.levels.empty() &&
           std::any_of(members.begin(), members.end(),
                       [](const MemberConfig& one) { return one.role == Role::witness; });
}

void write_password(const Session& session, const std::string& name, const std::string& password) {
    write_secrets(session, name, "password=" + password + "\n");
}

void write_secrets(const Session& session, const std::string& name, const std::string& text) {
    const std::filesystem::path file = session.command.etc / "fence" / name;
    std::error_code ignored;
    std::filesystem::create_directories(session.command.etc, ignored);
    if (std::filesystem::create_directory(file.parent_path()))
        std::filesystem::permissions(file.parent_path(), std::filesystem::perms::owner_all);
    write(file, text, files::Readers::owner);
}

std::vector<FenceDevice> bmcs_without_password(const Session& session,
                                               const std::vector<FenceDevice>& devices) {
    const config::HostConfig host = session.host();
    std::vector<FenceDevice> lacking;
    for (const FenceDevice& device : devices) {
        if (is_bmc(device) && has_agent(device.agent) && !device.secrets.empty() &&
            (may_run_device(device, host.self) || is_left_out(device, host)) &&
            !std::filesystem::exists(secrets_file(session, device)) &&
            std::ranges::count(lacking, device.secrets, &FenceDevice::secrets) == 0)
            lacking.push_back(device);
    }
    return lacking;
}

void store_fence_passwords(const Session& session) {
    for (const FenceDevice& device : bmcs_without_password(session, session.host().cluster.devices))
        store_password(session, device, password_key(device), "later");
}

void store_newer_passwords(const Session& session) {
    for (const FenceDevice& device : bmcs_without_password(session, session.state().devices)) {
        if (session.has_answer("password." + device.secrets))
            store_password(session, device, password_key(device), "later");
    }
}

void store_coming_passwords(const Session& session) {
    const ClusterState state = session.state();
    for (const AgreedMember& member : state.members) {
        const FenceDevice device{.name = bmc_name(member), .secrets = bmc_name(member)};
        if (member.role != Role::witness && session.has_answer(password_key(device)) &&
            std::ranges::count(state.devices, device.secrets, &FenceDevice::secrets) == 0)
            store_password(
                session, device, password_key(device),
                std::filesystem::exists(secrets_file(session, device)) ? "keep" : "later");
    }
}

bool lacks_password(const Session& session, const config::HostConfig& host,
                    const api::FenceProbe& probe) {
    const auto device = std::ranges::find(host.cluster.devices, probe.device, &FenceDevice::name);
    if (device == host.cluster.devices.end() || !is_bmc(*device) || device->secrets.empty())
        return false;
    if (probe.from == host.member(host.self).name)
        return !std::filesystem::exists(secrets_file(session, *device));
    // Of another node there is only the text of fence/secrets_file.cpp.
    const auto misses = [&](const std::string& path) {
        const auto error = std::make_error_code(std::errc::no_such_file_or_directory);
        return probe.why.find(path + ": " + error.message()) != std::string::npos;
    };
    return probe.ready == false && (misses("/fence") || misses("/fence/" + device->secrets));
}

}  // namespace inquest::cli::setup
