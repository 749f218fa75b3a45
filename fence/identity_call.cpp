#include "fence/identity_call.hpp"

#include "heartbeat/core/settings/ipmi_agent.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <strings.h>
#include <utility>

namespace inquest::fence {
namespace {

using IpmiOptions = std::map<std::string, std::string_view>;
using NamePair = std::pair<const char*, const char*>;

constexpr NamePair ipmi_aliases[] = {{"ipaddr", "ip"},
                                     {"login", "username"},
                                     {"passwd", "password"},
                                     {"passwd_script", "password_script"},
                                     {"port", "plug"}};
constexpr NamePair ipmitool_flags[] = {
    {"ip", "-H"},     {"ipport", "-p"},  {"username", "-U"},        {"auth", "-A"},
    {"cipher", "-C"}, {"privlvl", "-L"}, {"ipmitool_timeout", "-N"}};

/// As the agents' library reads its input: the last line of a name wins, and quotes are dropped.
void read_as_agent(const std::vector<FenceOption>& lines, IpmiOptions& options) {
    for (const FenceOption& line : lines) {
        std::string name = line.name;
        std::ranges::replace(name, '-', '_');
        for (const auto& [alias, usual] : ipmi_aliases) {
            if (name == alias) name = usual;
        }
        std::string_view value = line.value;
        value = value.substr(0, value.find_last_not_of(' ') + 1);
        if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"'))
            value = value.substr(1, value.size() - 2);
        options[name] = value;
    }
}

bool uses_lanplus(const std::string& agent, const std::string& option) {
    const auto is = [&](const char* text) { return ::strcasecmp(option.c_str(), text) == 0; };
    if (is("1") || is("yes") || is("on") || is("true")) return true;
    if (is("0") || is("no") || is("off") || is("false")) return false;
    return agent.starts_with("fence_ilo") || agent == "fence_ipmilanplus";
}

IdentityCall get_system_guid(IdentityCall login) {
    login.arguments.insert(login.arguments.end(), {"raw", "0x06", "0x37"});
    return login;
}

}  // namespace

IdentityCall host_identity_call() { return get_system_guid({.arguments = {"-I", "open"}}); }

tl::expected<IdentityCall, std::string> identity_call(const wire::AgentCall& call,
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

    IdentityCall login{.arguments = {"-I", uses_lanplus(agent, std::string(options["lanplus"]))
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
    return get_system_guid(std::move(login));
}

Conclude identity_result(const ProcessEnd& end) {
    if (!end.was_good()) return {wire::AgentOutcome::failed, described("ipmitool", end)};
    std::string bytes = end.output;
    std::erase_if(bytes, [](char letter) { return letter == ' ' || letter == '\n'; });
    return {wire::AgentOutcome::done, bytes};
}

}  // namespace inquest::fence
