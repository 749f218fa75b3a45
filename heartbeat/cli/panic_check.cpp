#include "heartbeat/cli/panic_check.hpp"

#include "heartbeat/config/files.hpp"
#include "heartbeat/config/netconsole_reader.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/netconsole/configfs.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace inquest::cli {
namespace {

constexpr const char* panic_check_name = "own panic";

api::Check targets_check(const netconsole::TargetPlan& plan, const std::filesystem::path& sys) {
    std::vector<std::string> enabled;
    std::vector<std::string> missing;
    for (const netconsole::Target& target : plan.targets)
        (netconsole::is_enabled(sys, target) ? enabled : missing).push_back(target.path);
    if (enabled.empty() && !missing.empty())
        return api::Check{panic_check_name, api::Check::warning,
                          "not announced, since netconsole has no target on " + join(missing, ", "),
                          "see `systemctl status inquest-netconsole`"};
    std::string what = enabled.empty() ? "not announced" : "announced on " + join(enabled, ", ");
    if (!missing.empty()) what += "; netconsole has no target on " + join(missing, ", ");
    for (const std::string& obstacle : plan.obstacles) what += "; " + obstacle;
    if (plan.targets.empty() && plan.obstacles.empty()) what += ", since this node has no IP path";
    return api::Check{panic_check_name, api::Check::ok, what};
}

api::Check unused_check(const std::string& obstacle) {
    return api::Check{
        "kernel panics", api::Check::ok,
        "this node neither announces nor hears them; " +
            (obstacle.empty() ? "`inquest setup` offers that, for a faster failover"
                              : "`inquest setup` can only make it listen: " + obstacle)};
}

}  // namespace

void add_panic_check(const std::filesystem::path& etc, api::Checks& checks) {
    const auto config = config::read_folder(etc);
    if (!config) return;
    const auto port = config::netconsole_port(etc);
    const netconsole::Host host = netconsole::this_host();
    const bool is_witness = config->member(config->self).role == Role::witness;
    if (!port)
        return checks.push_back(
            unused_check(is_witness ? "" : netconsole::why_unannounced(*config, host)));
    if (is_witness) return;
    checks.push_back(targets_check(netconsole::plan_targets(*config, *port, host), host.sys));
}

void add_listener_check(const std::filesystem::path& etc, api::Checks& checks) {
    constexpr const char* name = "panics of peers";
    const auto is_of_listener = [&](const api::Check& check) { return check.name == name; };
    if (!config::netconsole_port(etc) || std::any_of(checks.begin(), checks.end(), is_of_listener))
        return;
    // No warning: the cluster is only slower, and a warning would change the exit code.
    checks.push_back(api::Check{name, api::Check::ok,
                                "node.toml has [netconsole], but inquestd does not listen yet",
                                "run `systemctl restart inquestd`"});
}

}  // namespace inquest::cli
