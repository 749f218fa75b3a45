#include "heartbeat/vm_options/rules.hpp"

#include "heartbeat/config/duration.hpp"
#include "heartbeat/core/cluster/health_check.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::vm_options {

std::vector<Objection> conflicts_in(const Chosen& vm, const std::string& rival, Spelling spelling) {
    const auto spelled = [&](const char* name) {
        return spelling == Spelling::flags ? option_named(name).flag() : fmt::format("`{}`", name);
    };
    const auto value = [&](const char* name) {
        return option_named(name).text_for(values_in(vm, name));
    };
    std::vector<Objection> all;
    for (const std::string& node : values_in(vm, "prefer")) {
        if (!allows_node(vm, node))
            all.push_back({"prefer", fmt::format("{} is not among its {}", node, spelled("nodes")),
                           "add it there"});
    }
    if (vm.contains("failback") && !vm.contains("prefer"))
        all.push_back({"failback", "needs preferred nodes",
                       "add " + spelled("prefer") + ", or set " + spelled("failback") + " to off"});
    if (vm.contains("together") && value("spread") == value("together"))
        all.push_back({"together", "names the same group as " + spelled("spread"),
                       "set one of them to none"});
    if (!rival.empty())
        all.push_back({"together",
                       "includes " + rival + ", which " + spelled("group") + " keeps apart",
                       "change one of the two"});
    const auto health = parse_health_check(value("health"));
    if (health && health->kind == HealthCheck::Kind::tcp && health->target.empty() &&
        !vm.contains("probe"))
        all.push_back({"health", "needs the guest's address",
                       "add " + spelled("probe") + ", or write tcp:ADDRESS:PORT"});
    const auto delay = config::parse_duration(value("after_delay"));
    const auto timeout = config::parse_duration(value("after_timeout"));
    if (vm.contains("after") && delay && timeout && *delay >= *timeout)
        all.push_back({"after_delay", "is not shorter than " + value("after_timeout"),
                       "raise " + spelled("after_timeout")});
    return all;
}

bool groups_conflict(const Chosen& a, const Chosen& b) {
    const auto share = [&](const char* name) {
        return a.contains(name) && values_in(a, name) == values_in(b, name);
    };
    return share("together") && share("group");
}

bool allows_node(const Chosen& vm, const std::string& node) {
    return !vm.contains("nodes") || std::ranges::count(values_in(vm, "nodes"), node) > 0;
}

}  // namespace inquest::vm_options
