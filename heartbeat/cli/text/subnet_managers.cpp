#include "heartbeat/cli/text/subnet_managers.hpp"

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <cstddef>
#include <set>
#include <sstream>
#include <utility>

namespace inquest::cli {
namespace {

/// Each costs a query, and more of them do not change the result.
constexpr std::size_t subnet_managers_max = 4;

/// The values of all lines like "EndPortLid..............1".
std::vector<std::string> record_values(const std::string& records, const std::string& field) {
    std::vector<std::string> values;
    std::istringstream stream(records);
    for (std::string row; std::getline(stream >> std::ws, row);) {
        const std::size_t value = row.find_first_not_of('.', field.size());
        if (row.starts_with(field + ".") && value != std::string::npos)
            values.push_back(clean(row.substr(value)));
    }
    return values;
}

struct SubnetManagers {
    std::vector<std::string> names;  ///< one for each card or switch
    std::set<std::string> guids;
    bool is_in_switch = false;

    void add(const std::string& lid, const std::string& node_record) {
        const auto field = [&](const char* name) {
            const std::vector<std::string> values = record_values(node_record, name);
            return values.empty() ? "LID " + lid : values.front();
        };
        is_in_switch = is_in_switch || field("node_type") == "Switch";
        if (guids.insert(field("sys_guid")).second) names.push_back(field("NodeDescription"));
    }
};

api::Check check_subnet(const std::string& name, const std::string& device, const std::string& port,
                        const Saquery& saquery) {
    const auto hung = [&] {
        return api::Check{name, api::Check::warning,
                          "`saquery` does not finish, so the subnet manager may hang",
                          "see `sminfo`, and restart opensm"};
    };
    const auto managers = saquery({"-C", device, "-P", port, "-s"});
    if (!managers) return hung();
    const std::string& answer = *managers;
    if (answer.empty())
        return api::Check{name, api::Check::ok,
                          "not checked: that needs `saquery` from infiniband-diags"};
    std::vector<std::string> lids =
        record_values(answer.substr(0, answer.find("IsSMdisabled")), "EndPortLid");
    const bool is_unanswered = answer.find("Connection timed out") != std::string::npos ||
                               answer.find("No SM/SA found") != std::string::npos;
    if (lids.empty() && is_unanswered)
        return api::Check{name, api::Check::warning,
                          "none answers, so a node that reboots cannot use this path",
                          "run opensm on two nodes"};
    if (lids.empty())
        return api::Check{name, api::Check::warning, "not checked, because `saquery -s` has failed",
                          "load ib_umad, and run this as root"};
    lids.resize(std::min(lids.size(), subnet_managers_max));
    SubnetManagers found;
    for (const std::string& lid : lids) {
        const auto record = saquery({"-C", device, "-P", port, "NR", lid});
        if (!record) return hung();
        found.add(lid, *record);
    }
    if (found.is_in_switch || found.names.size() > 1)
        return api::Check{name, api::Check::ok, "runs on " + listing(found.names)};
    return api::Check{name, api::Check::warning,
                      "runs only on " + found.names.front() +
                          "; while that host is down, a node that reboots cannot use this path",
                      "run opensm on a second node"};
}

}  // namespace

api::Checks subnet_manager_checks(const api::Paths& paths, const Saquery& saquery) {
    api::Checks checks;
    std::set<std::pair<std::string, std::string>> asked;
    for (const api::Path& path : paths.paths) {
        const api::Hca card = path.local.hca.value_or(api::Hca{});
        if (card.layer != "InfiniBand" || !card.up) continue;
        const std::string& device = card.device;
        const std::string port = std::to_string(card.port);
        if (asked.emplace(device, port).second)
            checks.push_back(check_subnet("subnet manager of " + path.name, device, port, saquery));
    }
    return checks;
}

}  // namespace inquest::cli
