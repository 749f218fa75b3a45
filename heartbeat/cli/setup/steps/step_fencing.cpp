// Makes this node's BMC a fence device, and tests the BMCs. It only asks for the power state.
#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/cli/commands/bmc_port.hpp"
#include "heartbeat/cli/setup/steps/bmc_login.hpp"
#include "heartbeat/cli/setup/steps/fence_passwords.hpp"
#include "heartbeat/cli/setup/steps/hardware.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/cli/setup/steps/stored_bmc.hpp"
#include "heartbeat/config/ceph_device.hpp"
#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/settings/fence_text.hpp"

#include <tl/expected.hpp>

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace inquest::cli::setup {
namespace {

constexpr const char* trial_secrets = "setup-trial";

/// A device that is being replaced takes no address and no password away from its successor.
ClusterState state_without(const Session& session, const std::string& device) {
    ClusterState state = session.state();
    std::erase_if(state.devices, [&](const FenceDevice& one) { return one.name == device; });
    return state;
}

/// An empty `port` is the usual one of either protocol. `system` is the machine at a Redfish BMC;
/// empty: the whole BMC; nothing: it is not known yet, and may differ from those in use.
std::optional<Error> taken_address(const ClusterState& state, const std::string& host,
                                   const std::string& port,
                                   const std::optional<std::string>& system = std::nullopt) {
    for (const FenceDevice& device : state.devices) {
        const std::string theirs = config::redfish_system(device);
        if (!theirs.empty() && system != "" && system != theirs) continue;
        const std::string usual = usual_port(device);
        if (host_and_port(option_of(device, "ip")).first == host &&
            option_of(device, "ipport", usual) == (port.empty() ? usual : port))
            return Error{"that is the address of " + device.name};
    }
    return std::nullopt;
}

/// Empty if the BMC manages one machine. Of several, fence_redfish would take the last.
std::string systems_uri(const Session& session) {
    if (session.has_answer("bmc.systems_uri")) return session.answer("bmc.systems_uri");
    if (!session.says_yes("bmc.one_machine"))
        stop("the BMC may manage several machines", "set bmc.systems_uri or bmc.one_machine");
    return "";
}

/// Uses Redfish if the answers have a port for it, or if another node has this BMC too, and
/// otherwise IPMI. Fails if another device controls that machine.
tl::expected<Reported, Error> test_answered_bmc(const Session& session, const AgreedMember& self,
                                                const std::string& address, const std::string& user,
                                                FenceDevice& device) {
    const ClusterState others = state_without(session, device.name);
    const auto [host, usual] = host_and_port(address);
    const bool is_shared = taken_address(others, host, usual, "").has_value();
    const std::string shared_port = usual.empty() ? https_port : usual;
    const std::string port = session.answer("bmc.redfish_port", is_shared ? shared_port : "none");
    if (port == "none") {
        if (is_shared)
            return tl::unexpected(Error{"only Redfish can select one of this BMC's machines"});
        if (!has_agent(ipmi_agent))
            stop("fence_ipmilan is not installed",
                 "run `apt install " + package_of_agent(ipmi_agent) + " ipmitool`");
        return test_login(session, device, self, DeviceOrigin::typed);
    }
    device.agent = redfish_agent;
    // The agent puts the address into a URL unchanged.
    device.options = {{"ip", host.find(':') == std::string::npos ? host : "[" + host + "]"},
                      {"ipport", port}};
    if (const std::string uri = systems_uri(session); !uri.empty())
        device.options.push_back({"systems_uri", uri});
    device.options.push_back({"username", user});
    if (const auto taken = taken_address(others, host, port, config::redfish_system(device)))
        return tl::unexpected(*taken);
    return test_login(session, device, self, DeviceOrigin::typed);
}

/// `is_other`: this host names another address for its BMC.
bool is_accepted(const Session& session, Reported power, bool is_other) {
    if (power == Reported::off) return false;
    if (power == Reported::on && !is_other) return true;
    tell(is_other ? "This host reports another address for its BMC. A wrong BMC would power off "
                    "the wrong machine."
                  : "Check the address, the login, and that IPMI over LAN or Redfish is on. A BMC "
                    "that shares a port with its host often answers only other hosts.");
    return session.says_yes("bmc.keep_untested");
}

/// A secrets file that one of the `others` uses is never replaced.
void store_own_password(const Session& session, const ClusterState& others,
                        const FenceDevice& before, FenceDevice& device) {
    const bool replaces = session.says_yes("bmc.replace");
    const bool had_own = !before.secrets.empty() && before.secrets != common_secrets;
    device.secrets = had_own ? before.secrets : device.name;
    if (replaces) device.secrets = bmc_name(*others.member(session.host().self));
    if (means_yes(session.answer("bmc.same_password", had_own || replaces ? "no" : "yes")))
        device.secrets = common_secrets;
    if (!std::filesystem::exists(secrets_file(session, device)))
        store_password(session, device, "bmc.password", "");
    else if (std::ranges::count(others.devices, device.secrets, &FenceDevice::secrets) == 0)
        store_password(session, device, "bmc.password",
                       device.secrets == before.secrets ? "keep" : "");
}

std::vector<FenceOption> ipmi_options(const std::string& address, const std::string& user) {
    const auto [host, port] = host_and_port(address);
    return {{"ip", host},
            {"ipport", port.empty() ? ipmi_port : port},
            {"lanplus", "1"},
            {"power_wait", "0"},
            {"privlvl", "operator"},
            {"username", user}};
}

/// In a plan, a new password takes no option away, such as an administrator's `privlvl`. The cipher
/// suite is searched again, since the board may be another one.
void keep_options(const FenceDevice& before, FenceDevice& device) {
    const auto is_other_login = [&](const FenceOption& one) {
        return (one.name == "ip" || one.name == "ipport" || one.name == "username") &&
               option_of(before, one.name, one.name == "ipport" ? ipmi_port : "") != one.value;
    };
    if (before.agent != device.agent || std::ranges::any_of(device.options, is_other_login)) return;
    device.options = before.options;
    std::erase_if(device.options, [](const FenceOption& one) { return one.name == "cipher"; });
}

/// The result has the name, the runners and the timeout of `before`.
std::optional<FenceDevice> answered_bmc(const Session& session, const AgreedMember& self,
                                        const FenceDevice& before) {
    const ClusterState others = state_without(session, before.name);
    const std::string found = find_bmc();
    const auto check = [&](const std::string& typed) {
        const auto [host, port] = host_and_port(typed);
        return taken_address(others, host, port);
    };
    const std::string address = session.answer(
        "bmc.address", found.empty() || !session.has_answer("bmc.password") ? "none" : found,
        check);
    if (address == "none") return std::nullopt;
    const std::string user = session.answer("bmc.user", usual_user(session.state()));
    FenceDevice device{.name = before.name,
                       .agent = ipmi_agent,
                       .options = ipmi_options(address, user),
                       .run_by = before.run_by,
                       .timeout = before.timeout};
    if (session.is_part()) keep_options(before, device);
    store_own_password(session, others, before, device);
    const auto power = test_answered_bmc(session, self, address, user, device);
    if (!power) stop(power.error().message, "correct bmc.address or bmc.systems_uri");
    if (!is_accepted(session, *power, !found.empty() && found != host_and_port(address).first))
        stop("the BMC fails its test", "correct bmc.address, bmc.user or bmc.password");
    if (*power != Reported::on)
        tell("Keeping it, with " + device.agent +
             ". Run `inquest setup` on another node afterwards, which tests it and completes its "
             "settings.");
    return device;
}

void review_own_bmc(const Session& session, const ClusterState& state, const AgreedMember& self,
                    const FenceDevice& stored) {
    const StoredBmc verdict = judge_stored_bmc(session, state, self, stored);
    if (verdict == StoredBmc::keep) return;
    const auto device =
        verdict == StoredBmc::replace ? answered_bmc(session, self, stored) : std::nullopt;
    if (!device) return remove_stored_bmc(session, self.id, stored);
    if (*device == stored) return;
    session.change(FenceDeviceSet{*device});
    tell("Stored the new settings of " + device->name + ".");
}

/// Levels that an administrator has chosen get a BMC only if nothing in them switches the power.
bool has_room_for_bmc(const ClusterState& state, const AgreedMember& self) {
    return self.fence.levels.size() < fence_levels_max &&
           std::ranges::none_of(state.devices, [&](const FenceDevice& device) {
               return device.name == bmc_name(self) ||
                      (device.proves == FenceProof::power &&
                       config::names_device(self.fence, device.name));
           });
}

void add_own_bmc(const Session& session, const ClusterState& state, const AgreedMember& self) {
    FenceTopology plan = self.fence;
    if (!plan.levels.empty()) {
        const std::string written = session.written_answer("bmc.address");
        if (written.empty() || written == "none")
            return tell("Fencing of this node is configured.");
        if (!has_room_for_bmc(state, self))
            return tell("Warning: bmc.address is not used, because this node is fenced by " +
                        describe(plan) + ". Change that with `inquest config push`.");
    }
    const auto device =
        answered_bmc(session, self, {.name = bmc_name(self), .run_by = all_but_witnesses(state)});
    if (!device) return;
    session.change(FenceDeviceSet{*device});
    if (plan.levels.empty()) return;
    plan.levels.insert(plan.levels.begin(), FenceLevel{{.device = device->name}});
    if (config::names_device(self.fence, ceph_device) && plan.levels.size() < fence_levels_max)
        plan.levels.insert(plan.levels.begin(),
                           FenceLevel{{.device = device->name}, {.device = ceph_device}});
    session.change(FencePlanSet{self.id, plan});
}

bool has_logged_in(Reported power) { return power == Reported::on || power == Reported::off; }

/// Secrets files are not replicated, so any other node that runs the device would lack a new one.
bool may_get_own_secrets(const ClusterState& state, const FenceDevice& device, MemberId self,
                         MemberId target) {
    const auto runs_it_too = [&](const AgreedMember& member) {
        return member.id != self && member.id != target && may_run_device(device, member.id);
    };
    return device.plugs.empty() && std::ranges::none_of(state.members, runs_it_too) &&
           std::ranges::count(state.devices, device.name, &FenceDevice::secrets) == 0;
}

/// Only a password that works is stored, in the secrets file `file`.
Reported try_other_password(const Session& session, FenceDevice& device, const AgreedMember& node,
                            const std::string& file) {
    FenceDevice trial = device;
    trial.secrets = trial_secrets;
    if (!store_password(session, trial, password_key(device), "keep")) return Reported::nothing;
    const Reported power = test_login(session, trial, node, DeviceOrigin::stored);
    if (!has_logged_in(power)) {
        std::filesystem::remove(secrets_file(session, trial));
        return Reported::nothing;
    }
    device.secrets = file;
    std::filesystem::rename(secrets_file(session, trial), secrets_file(session, device));
    device.options = trial.options;
    return power;
}

/// Stores what a successful test has changed in the device.
void store_tested_bmc(const Session& session, const FenceDevice& stored,
                      const FenceDevice& device) {
    // With plugs the device stands for several BMCs, whose suites may differ.
    if (device == stored || !device.plugs.empty()) return;
    // The test can take minutes, and another node's wizard may have changed the device.
    const ClusterState state = session.state();
    if (std::ranges::count(state.devices, stored) == 0) return;
    session.change(FenceDeviceSet{device});
    if (device.secrets != stored.secrets)
        tell("Stored the password of " + device.name + " in " +
             secrets_file(session, device).string() + ".");
    if (device.options != stored.options)
        tell((device.agent == redfish_agent ? "Stored ssl_insecure for "
                                            : "Stored the cipher suite of ") +
             device.name + ".");
}

/// Tests the BMCs of other nodes. A secrets file that works for one of them is never replaced.
class OtherBmcs {
 public:
    OtherBmcs(const Session& session, MemberId self) : session_(session), self_(self) {}

    /// False: another password may help.
    bool test(const FenceDevice& stored, const AgreedMember& node) {
        FenceDevice device = stored;
        const Reported power = test_login(session_, device, node, DeviceOrigin::stored);
        take(power, stored, device);
        return power != Reported::nothing || stored.secrets.empty();
    }

    /// Pre: all BMCs are tested.
    void repair(const FenceDevice& stored, const AgreedMember& node) {
        if (replaced_.contains(stored.secrets) && test(stored, node)) return;
        std::string file = stored.secrets;
        if (const auto user = passed_.find(file); user != passed_.end()) {
            tell("The password in " + secrets_file(session_, stored).string() + " works for " +
                 user->second + ", so it stays.");
            if (!may_get_own_secrets(session_.state(), stored, self_, node.id))
                return tell("If the BMC of " + node.name +
                            " has another one, give its device a `secrets` file of its own on "
                            "every node that runs it (docs/reference/fencing.md).");
            file = stored.name;
        }
        FenceDevice device = stored;
        const Reported power = try_other_password(session_, device, node, file);
        if (has_logged_in(power))
            replaced_.insert(file);
        else
            unrepaired.push_back(stored);
        take(power, stored, device);
    }

    std::vector<FenceDevice> unrepaired;

 private:
    void take(Reported power, const FenceDevice& stored, const FenceDevice& device) {
        if (has_logged_in(power)) passed_.try_emplace(device.secrets, device.name);
        if (power == Reported::on) store_tested_bmc(session_, stored, device);
    }

    const Session& session_;
    MemberId self_;
    std::map<std::string, std::string> passed_;  ///< by secrets file: a device that accepts it
    std::set<std::string> replaced_;             ///< secrets files
};

void run_devices_here(const Session& session) {
    const config::HostConfig host = session.host();
    for (FenceDevice device : session.state().devices) {
        if (!is_left_out(device, host)) continue;
        device.run_by.insert(
            std::upper_bound(device.run_by.begin(), device.run_by.end(), host.self), host.self);
        session.change(FenceDeviceSet{device});
    }
}

/// A witness without an agent or its key would otherwise count as a node from which fencing fails.
void excuse_witness(const Session& session) {
    const ClusterState state = session.state();
    for (FenceDevice device : state.devices) {
        const bool lacks_key =
            device.agent == config::ceph_agent && !device.secrets.empty() &&
            !std::filesystem::exists(session.command.etc / "fence" / device.secrets);
        if ((has_agent(device.agent) && !lacks_key) || !device.run_by.empty() ||
            all_but_witnesses(state).empty())
            continue;
        tell("This witness has no " + (lacks_key ? "key of Ceph" : device.agent) +
             ", so the other nodes run " + device.name + ".");
        device.run_by = all_but_witnesses(state);
        session.change(FenceDeviceSet{device});
    }
}

}  // namespace

std::string bmc_name(const AgreedMember& member) {
    const std::string name = "bmc-" + member.name;
    return name.size() <= fence_name_bytes_max ? name : "bmc-" + std::to_string(member.id.value);
}

std::vector<MemberId> all_but_witnesses(const ClusterState& state) {
    std::vector<MemberId> members;
    for (const AgreedMember& member : state.members) {
        if (member.role != Role::witness) members.push_back(member.id);
    }
    if (members.size() == state.members.size() || members.size() < 2) members.clear();
    return members;
}

std::vector<FenceDevice> test_other_bmcs(const Session& session) {
    run_devices_here(session);
    const ClusterState state = session.state();
    const MemberId self = session.host().self;
    OtherBmcs bmcs(session, self);
    std::vector<std::pair<const FenceDevice*, const AgreedMember*>> failed;
    for (const AgreedMember& member : state.members) {
        if (session.has_answer("plan.node") && session.written_answer("plan.node") != member.name)
            continue;
        for (const FenceDevice& device : state.devices) {
            const bool is_its_own = member.fence.levels.empty()
                                        ? device.name == bmc_name(member)
                                        : config::names_device(member.fence, device.name);
            if (member.id == self || !is_its_own || !is_bmc(device) ||
                !may_run_device(device, self))
                continue;
            if (!device.secrets.empty() && !std::filesystem::exists(secrets_file(session, device)))
                tell("This node has no password for " + device.name +
                     " yet. Run `inquest setup` again when you have it.");
            else if (!bmcs.test(device, member))
                failed.emplace_back(&device, &member);
        }
    }
    for (const auto& [device, member] : failed) bmcs.repair(*device, *member);
    return bmcs.unrepaired;
}

wire::Exit try_bmc(const Session& session, const AgreedMember& node) {
    const std::vector<FenceDevice> stored = stored_bmcs(session, session.state(), node);
    const std::string address = session.answer("bmc.address");
    const std::string user = session.answer("bmc.user", usual_user(session.state()));
    FenceDevice device{.name = stored.empty() ? bmc_name(node) : stored.front().name,
                       .agent = ipmi_agent,
                       .options = ipmi_options(address, user),
                       .secrets = trial_secrets};
    if (!stored.empty()) keep_options(stored.front(), device);
    const ClusterState others = state_without(session, device.name);
    const auto [host, port] = host_and_port(address);
    if (const auto taken = taken_address(others, host, port)) {
        tell("FAILED: " + taken->message + ".");
        return wire::Exit::failed;
    }
    store_password(session, device, "bmc.password", "");
    try {
        const auto power = test_answered_bmc(session, node, address, user, device);
        std::filesystem::remove(secrets_file(session, device));
        if (!power) tell("FAILED: " + power.error().message + ".");
        if (power == Reported::nothing) return wire::Exit::degraded;
        return power == Reported::on ? wire::Exit::healthy : wire::Exit::failed;
    } catch (const Stop&) {
        std::filesystem::remove(secrets_file(session, device));
        throw;
    }
}

void set_up_fencing(const Session& session) {
    run_devices_here(session);
    const ClusterState state = session.state();
    const AgreedMember& self = *state.member(session.host().self);
    if (self.role == Role::witness) return excuse_witness(session);
    heading("Fencing");
    if (!session.is_part() && !session.says_yes("bmc.replace")) test_other_bmcs(session);
    if (const std::string shared = bmc_port_here(session.command); !shared.empty())
        tell("On this node " + shared +
             ". If that cable fails, fencing needs a later level, such as the watchdog.");
    const std::vector<FenceDevice> stored = stored_bmcs(session, state, self);
    if (stored.empty()) return add_own_bmc(session, state, self);
    review_own_bmc(session, state, self, stored.front());
    for (std::size_t i = 1; i < stored.size(); ++i) test_unchanged(session, stored[i], self);
}

}  // namespace inquest::cli::setup
