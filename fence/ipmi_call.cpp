#include "fence/ipmi_call.hpp"

#include "fence/secrets_file.hpp"
#include "fence/spawn.hpp"
#include "heartbeat/core/settings/ipmi_agent.hpp"
#include "heartbeat/wire/local/fence_identity.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <strings.h>
#include <utility>

namespace inquest::fence {
namespace {

using IpmiOptions = std::map<std::string, std::string_view>;
using NamePair = std::pair<const char*, const char*>;

constexpr NamePair ipmi_aliases[] = {{"ipaddr", "ip"},       {"login", "username"},
                                     {"passwd", "password"}, {"passwd_script", "password_script"},
                                     {"port", "plug"},       {"sudo", "use_sudo"}};
constexpr NamePair ipmitool_flags[] = {
    {"ip", "-H"},     {"ipport", "-p"},  {"username", "-U"},        {"auth", "-A"},
    {"cipher", "-C"}, {"privlvl", "-L"}, {"ipmitool_timeout", "-N"}};

std::string usual_name(std::string name) {
    std::ranges::replace(name, '-', '_');
    for (const auto& [alias, usual] : ipmi_aliases) {
        if (name == alias) name = usual;
    }
    return name;
}

/// As the agents' library reads its input: the last line of a name wins, and quotes are dropped.
void read_as_agent(const std::vector<FenceOption>& lines, IpmiOptions& options) {
    for (const FenceOption& line : lines) {
        std::string_view value = line.value;
        value = value.substr(0, value.find_last_not_of(' ') + 1);
        if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"'))
            value = value.substr(1, value.size() - 2);
        options[usual_name(line.name)] = value;
    }
}

bool uses_lanplus(const std::string& agent, const std::string& option) {
    const auto is = [&](const char* text) { return ::strcasecmp(option.c_str(), text) == 0; };
    if (is("1") || is("yes") || is("on") || is("true")) return true;
    if (is("0") || is("no") || is("off") || is("false")) return false;
    return agent.starts_with("fence_ilo") || agent == "fence_ipmilanplus";
}

IpmiCall get_system_guid(IpmiCall login) {
    login.arguments.insert(login.arguments.end(), {"raw", "0x06", "0x37"});
    return login;
}

tl::expected<IpmiCall, std::string> log_in(const wire::AgentCall& call,
                                           const std::vector<FenceOption>& secrets) {
    const std::string& agent = call.device.agent;
    if (!is_ipmi_agent(agent)) return tl::unexpected(agent + " does not use IPMI");
    IpmiOptions options;
    read_as_agent(call.device.options, options);
    read_as_agent(secrets, options);
    if (!call.plug.empty()) options["plug"] = call.plug;
    if (options.contains("port_as_ip") && options.contains("plug")) options["ip"] = options["plug"];
    if (options.contains("ipmitool_path") && options["ipmitool_path"] == ipmitool_file)
        options.erase("ipmitool_path");
    for (const std::string name :
         {"target", "ipmitool_path", "hexadecimal_kg", "password_script"}) {
        if (options.contains(name)) return tl::unexpected("it has the option " + name);
    }
    if (options["ip"].empty()) return tl::unexpected(std::string("it has no address"));

    IpmiCall login{.arguments = {"-I", uses_lanplus(agent, std::string(options["lanplus"]))
                                           ? "lanplus"
                                           : "lan"}};
    for (const auto& [name, flag] : ipmitool_flags) {
        if (!options[name].empty())
            login.arguments.insert(login.arguments.end(), {flag, std::string(options[name])});
    }
    login.input = options["password"];
    // ipmitool cannot read an empty password from a file.
    login.arguments.emplace_back(login.input.empty() ? "-P" : "-f");
    login.arguments.emplace_back(login.input.empty() ? "" : "/dev/stdin");
    return login;
}

std::string without_blanks(std::string bytes) {
    std::erase_if(bytes, [](char letter) { return letter == ' ' || letter == '\n'; });
    return bytes;
}

}  // namespace

IpmiCall host_identity_call() { return get_system_guid({.arguments = {"-I", "open"}}); }

tl::expected<IpmiCall, std::string> identity_call(const wire::AgentCall& call,
                                                  const std::vector<FenceOption>& secrets) {
    return log_in(call, secrets).map(get_system_guid);
}

Conclude identity_result(const ProcessEnd& end) {
    if (!end.was_good()) return {wire::AgentOutcome::failed, described("ipmitool", end)};
    return {wire::AgentOutcome::done, without_blanks(end.output)};
}

tl::expected<IpmiCall, std::string> identified_off_call(const wire::AgentCall& call,
                                                        const std::vector<FenceOption>& secrets) {
    auto session = log_in(call, secrets);
    if (!session) return session;
    session->arguments.emplace_back("exec");
    session->arguments.push_back(fmt::format("/dev/fd/{}", side_input_descriptor));
    session->side_input = "raw 0x06 0x37\nchassis power off\nchassis power status\n";
    return session;
}

std::optional<std::string> identified_off_result(const ProcessEnd& end) {
    constexpr std::string_view is_off = "Chassis Power Control: Down/Off\nChassis Power is off\n";
    if (!end.was_good() || !end.output.ends_with(is_off)) return std::nullopt;
    std::string guid = without_blanks(end.output.substr(0, end.output.size() - is_off.size()));
    if (wire::guid_digest(guid) == 0) return std::nullopt;
    return guid;
}

IpmiLogin take_login(std::vector<FenceOption>& options, std::vector<FenceOption>& secrets) {
    IpmiOptions given{{"ipmitool_path", ipmitool_file}};
    read_as_agent(options, given);
    read_as_agent(secrets, given);
    IpmiLogin login{std::string(given["ipmitool_path"]), std::string(given["password_script"]),
                    std::string(given["password"])};
    // inquest-fenced is root already, and sudo would hide the agent from the relay.
    constexpr std::string_view taken[] = {"ipmitool_path", "password_script", "password",
                                          "use_sudo"};
    const auto is_taken = [&](const FenceOption& one) {
        return std::ranges::count(taken, usual_name(one.name)) > 0;
    };
    for (FenceOption& secret : secrets) {
        if (is_taken(secret)) wipe(secret.value);
    }
    std::erase_if(options, is_taken);
    std::erase_if(secrets, is_taken);
    return login;
}

}  // namespace inquest::fence
