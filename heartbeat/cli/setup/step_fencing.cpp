// Makes this node's BMC a fence device, and tests the BMCs. It only asks for the power state.
#include "heartbeat/cli/client/fence_line.hpp"
#include "heartbeat/cli/setup/hardware.hpp"
#include "heartbeat/cli/setup/steps.hpp"
#include "heartbeat/config/ceph_device.hpp"
#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/fence_text.hpp"
#include "heartbeat/files/own_file.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace inquest::cli::setup {
namespace {

constexpr const char* ipmi_agent = "fence_ipmilan";
constexpr const char* common_secrets = "bmc";

/// fence_ceph comes with Inquest, and needs ceph-common.
bool has_agent(const std::string& agent) {
    if (agent == config::ceph_agent) return std::filesystem::exists("/usr/bin/ceph");
    return std::filesystem::exists("/usr/sbin/" + agent);
}

std::filesystem::path secrets_file(const Session& session, const FenceDevice& device) {
    return session.command.etc / "fence" / device.secrets;
}

std::string bmc_name(const AgreedMember& member) {
    const std::string name = "bmc-" + member.name;
    return name.size() <= fence_name_bytes_max ? name : "bmc-" + std::to_string(member.id.value);
}

std::string password_key(const FenceDevice& device) {
    return device.secrets == common_secrets ? "bmc.password" : "password." + device.secrets;
}

/// False: the person gives none.
bool ask_password(const Session& session, const FenceDevice& device, const std::string& key,
                  const char* proposal) {
    const std::string password = session.ask(
        {key, "Password of " + (device.secrets == common_secrets ? "the BMCs" : device.name),
         proposal});
    if (password == proposal) return false;
    write_secrets(session, device, "password=" + password + "\n");
    return true;
}

enum class Reported : std::uint8_t { on, off, nothing };

wire::AgentReport test_bmc(const Session& session, const FenceDevice& device,
                           const AgreedMember& node) {
    tell("Asking " + device.name + " for the power state of " + node.name + "...");
    return must(must(FenceLine::connect(session.command.run))
                    .rehearse(wire::call_of(device, node.id, node.name)));
}

bool reports_off(const wire::AgentReport& answer) {
    return std::any_of(answer.steps.begin(), answer.steps.end(), [](const wire::FenceStep& step) {
        return wire::power_reply_of(step.why) == wire::PowerReply::off;
    });
}

/// The node runs, so a BMC that reports "off" belongs to another machine.
Reported show_power_state(const wire::AgentReport& answer) {
    const bool is_off = reports_off(answer);
    if (answer.answer != wire::AgentOutcome::ready)
        tell("FAILED: " + answer.why);
    else
        tell(is_off ? "FAILED: it reports off. Is it the BMC of another machine?"
                    : "OK: it reports on. Nothing was switched.");
    if (is_off) return Reported::off;
    return answer.answer == wire::AgentOutcome::ready ? Reported::on : Reported::nothing;
}

Reported power_state(const Session& session, const FenceDevice& device, const AgreedMember& node) {
    return show_power_state(test_bmc(session, device, node));
}

std::string usual_user(const ClusterState& state) {
    for (const FenceDevice& device : state.devices) {
        for (const FenceOption& option : device.options) {
            if (device.agent == ipmi_agent && option.name == "username") return option.value;
        }
    }
    return "";
}

/// Older BMCs know only cipher suite 3, newer ones only 17. Without one ipmitool negotiates, which
/// takes some BMCs ten seconds.
Reported find_cipher(const Session& session, FenceDevice& device, const AgreedMember& self) {
    wire::AgentReport answer;
    for (const std::string suite : {"3", "17"}) {
        FenceDevice tried = device;
        tried.options.insert(tried.options.begin(), {"cipher", suite});
        if (suite != "3") tell("Cipher suite 3 does not work. Trying cipher suite " + suite + ".");
        answer = test_bmc(session, tried, self);
        if (answer.answer != wire::AgentOutcome::ready && !reports_off(answer)) continue;
        device = tried;
        break;
    }
    return show_power_state(answer);
}

std::optional<Error> taken_address(const ClusterState& state, const std::string& address) {
    const auto [host, port] = host_and_port(address);
    for (const FenceDevice& device : state.devices) {
        std::map<std::string, std::string> options{{"ipport", "623"}};
        for (const FenceOption& option : device.options) options[option.name] = option.value;
        if (options["ip"] == host && options["ipport"] == (port.empty() ? "623" : port))
            return Error{"that is the address of " + device.name};
    }
    return std::nullopt;
}

/// `is_other`: this host names another address for its BMC.
bool is_accepted(const Session& session, Reported power, bool is_other) {
    if (power == Reported::off) return false;
    if (power == Reported::on && !is_other) return true;
    tell(is_other ? "This host reports another address for its BMC. A wrong BMC would power off "
                    "the wrong machine."
                  : "Check the address, the login, and that IPMI over LAN is enabled. A BMC that "
                    "shares a port with its host often answers only other hosts.");
    return session.confirms({"bmc.keep_untested", "Keep this address?", "no"});
}

std::optional<FenceDevice> ask_own_bmc(const Session& session, const ClusterState& state,
                                       const AgreedMember& self) {
    FenceDevice device{
        .name = bmc_name(self), .agent = ipmi_agent, .run_by = all_but_witnesses(state)};
    const std::string found = find_bmc();
    std::string address = session.is_scripted() && !session.has_answer("bmc.password") ? "" : found;
    std::string user = usual_user(state);
    for (;;) {
        address = session.ask(
            {"bmc.address", "Address of this node's BMC", address.empty() ? "none" : address,
             [&](const std::string& typed) { return taken_address(state, typed); }});
        if (address == "none") return std::nullopt;
        if (!has_agent(ipmi_agent))
            stop("fence_ipmilan is not installed", "run `apt install fence-agents ipmitool`");
        user = session.ask({"bmc.user", "IPMI user", user});
        const auto [host, port] = host_and_port(address);
        device.options = {{"ip", host},
                          {"ipport", port.empty() ? "623" : port},
                          {"lanplus", "1"},
                          {"power_wait", "0"},
                          {"privlvl", "operator"},
                          {"username", user}};
        device.secrets =
            session.confirms({"bmc.same_password", "Do all BMCs have the same password?", "yes"})
                ? common_secrets
                : device.name;
        const bool is_in_use =
            std::any_of(state.devices.begin(), state.devices.end(),
                        [&](const FenceDevice& other) { return other.secrets == device.secrets; });
        if (!is_in_use || !std::filesystem::exists(secrets_file(session, device)))
            ask_password(session, device, "bmc.password", "");
        if (is_accepted(session, find_cipher(session, device, self),
                        !found.empty() && found != host))
            return device;
        if (session.is_scripted())
            stop("the BMC fails its test", "correct bmc.address, bmc.user or bmc.password");
    }
}

/// Other devices may rely on the stored password, so only one that works replaces it.
void try_other_passwords(const Session& session, const FenceDevice& device,
                         const AgreedMember& node) {
    FenceDevice trial = device;
    trial.secrets = "setup-trial";
    while (ask_password(session, trial, password_key(device), "keep")) {
        if (power_state(session, trial, node) != Reported::nothing)
            return std::filesystem::rename(secrets_file(session, trial),
                                           secrets_file(session, device));
        std::filesystem::remove(secrets_file(session, trial));
        if (session.is_scripted()) return;
    }
}

void test_other_bmcs(const Session& session, const ClusterState& state, MemberId self) {
    for (const AgreedMember& member : state.members) {
        const auto& levels = member.fence.levels;
        const FenceDevice* device =
            levels.empty() ? nullptr : state.device(levels.front().front().device);
        if (member.id == self || device == nullptr || device->agent != ipmi_agent ||
            !may_run_device(*device, self))
            continue;
        if (power_state(session, *device, member) == Reported::nothing && !device->secrets.empty())
            try_other_passwords(session, *device, member);
    }
}

/// Beside a witness the wizard lists the nodes that run its devices; a new node adds itself.
bool is_left_out(const FenceDevice& device, const config::HostConfig& host) {
    const auto& members = host.cluster.members;
    const MemberConfig& self = host.member(host.self);
    return device.name.starts_with("bmc-") && !may_run_device(device, self.id) &&
           self.role != Role::witness && self.fence.levels.empty() &&
           std::any_of(members.begin(), members.end(),
                       [](const MemberConfig& one) { return one.role == Role::witness; });
}

void run_devices_here(const Session& session) {
    const config::HostConfig host = session.host();
    for (FenceDevice device : session.state().devices) {
        if (!is_left_out(device, host)) continue;
        device.run_by.insert(
            std::upper_bound(device.run_by.begin(), device.run_by.end(), host.self), host.self);
        session.change(FenceDeviceSet{device});
    }
}

/// A witness without agents would otherwise count as a node from which fencing fails.
void excuse_witness(const Session& session) {
    const ClusterState state = session.state();
    for (FenceDevice device : state.devices) {
        if (has_agent(device.agent) || !device.run_by.empty() || all_but_witnesses(state).empty())
            continue;
        tell("This witness has no " + device.agent + ", so the other nodes run " + device.name +
             ".");
        device.run_by = all_but_witnesses(state);
        session.change(FenceDeviceSet{device});
    }
}

/// Ceph joins a first level that switches the power, and is the last device to be tried alone.
std::vector<FenceLevel> recommended_levels(const ClusterState& state, const AgreedMember& member) {
    const FencePart ceph{.device = ceph_device}, itself{.kind = FencePart::Kind::self_fencing};
    const bool adds_ceph =
        has_ceph_plug(state, member.id) && !config::names_device(member.fence, ceph_device);
    std::vector<FenceLevel> levels = member.fence.levels;
    if (levels.empty()) {
        if (state.device(bmc_name(member)) != nullptr)
            levels.push_back({{.device = bmc_name(member)}});
        if (!levels.empty() || adds_ceph) levels.push_back({itself});
    }
    if (!adds_ceph) return levels;
    if (levels.size() < fence_levels_max && has_device(levels.front()) &&
        levels.front().size() < fence_parts_max) {
        levels.insert(levels.begin(), FenceLevel(levels.front()));
        levels.front().push_back(ceph);
    }
    // keep-running needs a power device in each level.
    if (levels.size() < fence_levels_max && !owns_one_that_keeps_running(state, member.id))
        levels.insert(std::find_if_not(levels.begin(), levels.end(), has_device), FenceLevel{ceph});
    return levels;
}

}  // namespace

std::vector<MemberId> all_but_witnesses(const ClusterState& state) {
    std::vector<MemberId> members;
    for (const AgreedMember& member : state.members) {
        if (member.role != Role::witness) members.push_back(member.id);
    }
    if (members.size() == state.members.size() || members.size() < 2) members.clear();
    return members;
}

void write_secrets(const Session& session, const FenceDevice& device, const std::string& text) {
    const std::filesystem::path file = secrets_file(session, device);
    if (std::filesystem::create_directory(file.parent_path()))
        std::filesystem::permissions(file.parent_path(), std::filesystem::perms::owner_all);
    write(file, text, files::Readers::owner);
}

void ask_fence_passwords(const Session& session) {
    const config::HostConfig host = session.host();
    for (const FenceDevice& device : host.cluster.devices) {
        const bool is_needed = device.agent == ipmi_agent && has_agent(ipmi_agent) &&
                               !device.secrets.empty() &&
                               (may_run_device(device, host.self) || is_left_out(device, host));
        if (is_needed && !std::filesystem::exists(secrets_file(session, device)))
            ask_password(session, device, password_key(device), "later");
    }
}

void set_up_fencing(const Session& session) {
    run_devices_here(session);
    const ClusterState state = session.state();
    const AgreedMember& self = *state.member(session.host().self);
    if (self.role == Role::witness) return excuse_witness(session);
    heading("Fencing");
    test_other_bmcs(session, state, self.id);
    if (!self.fence.levels.empty() || state.device(bmc_name(self)) != nullptr)
        return tell("Fencing of this node is configured.");
    tell("The other nodes power this node off through its BMC before they start its VMs.");
    if (const auto device = ask_own_bmc(session, state, self))
        session.change(FenceDeviceSet{*device});
}

void set_fence_levels(const Session& session) {
    const ClusterState state = session.state();
    if (state.members.size() < 2) return;
    for (const AgreedMember& member : state.members) {
        FencePlan plan = member.fence;
        plan.levels = recommended_levels(state, member);
        // The first node's wizard may have ended before it had another node.
        if (plan == member.fence || (member.id != session.host().self && state.armed == Armed::yes))
            continue;
        session.change(FencePlanSet{member.id, plan});
        tell("The other nodes fence " + member.name + " by " + describe(plan) + ".");
    }
}

}  // namespace inquest::cli::setup
