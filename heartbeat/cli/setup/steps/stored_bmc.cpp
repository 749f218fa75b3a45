#include "heartbeat/cli/setup/steps/stored_bmc.hpp"

#include "heartbeat/cli/setup/steps/bmc_login.hpp"
#include "heartbeat/cli/setup/steps/hardware.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/contradiction_text.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace inquest::cli::setup {
namespace {

std::pair<std::string, std::string> stored_address(const FenceDevice& device, MemberId self) {
    std::string host = option_of(device, "ipaddr", option_of(device, "ip"));
    for (const FencePlug& plug : device.plugs) {
        if (plug.member == self) host = plug.plug;
    }
    return {host_and_port(host).first, option_of(device, "ipport", usual_port(device))};
}

/// True if the answer file names the machine that the device switches.
bool has_written_address(const Session& session, const FenceDevice& device, MemberId self) {
    auto [host, port] = host_and_port(session.written_answer("bmc.address"));
    if (device.agent == redfish_agent) {
        FenceDevice written = device;
        written.options = {{"systems_uri", session.written_answer("bmc.systems_uri")}};
        const std::string system = config::redfish_system(written);
        if (!system.empty() && system != config::redfish_system(device)) return false;
        port = session.written_answer("bmc.redfish_port");
    }
    const auto stored = stored_address(device, self);
    return !host.empty() && host == stored.first && (port.empty() || port == stored.second);
}

bool asks_for_another(const Session& session, const FenceDevice& device, MemberId self) {
    const std::string written = session.written_answer("bmc.address");
    if (!session.says_yes("bmc.replace"))
        return !written.empty() && written != "none" && !has_written_address(session, device, self);
    if (written.empty()) stop("bmc.replace needs bmc.address", "give the address, or none");
    return true;
}

/// The host reports an IPv4 address, which says nothing about a host name.
bool host_names_another_bmc(const std::string& stored_host) {
    if (stored_host.find_first_not_of("0123456789.") != std::string::npos) return false;
    const std::string found = find_bmc();
    if (found.empty() || found == stored_host) return false;
    tell("This host reports " + found + " as the address of its BMC.");
    return true;
}

}  // namespace

std::vector<FenceDevice> stored_bmcs(const Session& session, const ClusterState& state,
                                     const AgreedMember& self) {
    std::vector<FenceDevice> found;
    for (const FenceDevice& device : state.devices) {
        const bool is_own = self.fence.levels.empty()
                                ? device.name == bmc_name(self)
                                : config::names_device(self.fence, device.name) &&
                                      kind_of_agent(device.agent) == AgentKind::controller;
        if (is_own)
            found.insert(
                has_written_address(session, device, self.id) ? found.begin() : found.end(),
                device);
    }
    return found;
}

bool may_be_inherited(const ClusterState& state, const AgreedMember& self) {
    return self.fence.levels.empty() &&
           std::ranges::any_of(state.tombstones,
                               [&](const auto& gone) { return gone.name == self.name; });
}

StoredBmc judge_stored_bmc(const Session& session, const ClusterState& state,
                           const AgreedMember& self, const FenceDevice& device) {
    const std::string written = session.written_answer("bmc.address");
    const std::string host = stored_address(device, self.id).first;
    const bool is_written = has_written_address(session, device, self.id);
    const bool is_inherited = may_be_inherited(state, self);
    const bool wants_another = asks_for_another(session, device, self.id);
    tell("The cluster has " + device.name + " at " + host + " as this node's BMC.");
    if (!device.plugs.empty()) {
        if (test_unchanged(session, device, self) == Reported::off || wants_another)
            tell("Warning: " + device.name +
                 " serves several nodes, so it stays as it is. Correct its plug with `inquest "
                 "config push`.");
        return StoredBmc::keep;
    }
    if (wants_another) return StoredBmc::replace;
    if (written == "none" && is_inherited) return StoredBmc::remove;

    const Reported power = test_unchanged(session, device, self);
    const bool is_elsewhere = !is_written && host_names_another_bmc(host);
    const Contradiction* known = contradiction_of(self, device.name);
    const bool is_unused = known != nullptr && !known->is_repaired;
    if (is_unused) tell("The cluster does not use it: " + contradiction_cause(self, *known) + ".");
    if (power == Reported::on && !is_unused && !is_elsewhere && (is_written || !is_inherited))
        return StoredBmc::keep;
    if (is_inherited) tell("It may be the BMC of the removed node " + self.name + ".");
    const bool is_wrong = is_unused || power == Reported::off || (is_inherited && is_elsewhere);
    if (is_inherited && (is_written || is_elsewhere) && session.has_answer("bmc.password"))
        return StoredBmc::replace;
    if (is_wrong && self.fence.levels.empty()) return StoredBmc::remove;
    if (is_inherited && !is_written && find_bmc() != host) return StoredBmc::remove;
    tell("Warning: nothing shows that " + device.name +
         " belongs to this machine. To change it, use line 3 of the plan, or set bmc.address.");
    return StoredBmc::keep;
}

void remove_stored_bmc(const Session& session, MemberId self, const FenceDevice& device) {
    const ClusterState state = session.state();
    bool is_needed = false;
    for (const AgreedMember& member : state.members) {
        FenceTopology plan = member.fence;
        std::erase_if(plan.levels, [&](const FenceLevel& level) {
            return std::ranges::count(level, device.name, &FenceMethod::device) > 0;
        });
        if (plan == member.fence) continue;
        if (member.id == self)
            session.change(FencePlanSet{self, plan});
        else
            is_needed = true;
    }
    if (!is_needed) session.change(FenceDeviceDropped{device.name});
    tell("Warning: " + device.name + " no longer fences this node.");
}

}  // namespace inquest::cli::setup
