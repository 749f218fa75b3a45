// Any bytes as the files of pve-ha-manager, with a form feed between two files. A plan follows from
// all of them, and it never guards a VM that ha-manager is working on.
#include "heartbeat/base/assert.hpp"
#include "heartbeat/cli/import/plan/ha_plan.hpp"
#include "vmguard/proxmox/config/node_request.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <sstream>
#include <string>

namespace {

using namespace inquest::cli::importing;

HaCluster cluster_of(const std::string& input) {
    std::array<std::string, 6> files;
    std::istringstream parts(input);
    for (std::string& file : files) std::getline(parts, file, '\f');
    const auto& [resources, groups, rules, status, startup, record] = files;
    HaCluster ha{.resources = parse_ha_file(HaFile::resources, resources),
                 .groups = parse_ha_file(HaFile::groups, groups),
                 .rules = parse_ha_file(HaFile::rules, rules),
                 .status = parse_manager_status(status).value_or(ManagerStatus{})};
    parse_lrm_status(status);
    inquest::proxmox::is_maintenance_requested(status, "n1");
    ha.survey.online = {"n1", "n2"};
    ha.survey.nodes = {{"n1", {}}, {"n2", {}}, {"n3", {}}};
    std::istringstream startups(startup);
    for (const char* id : {"101", "102", "103"}) {
        ha.survey.guests[id].node = "n1";
        std::getline(startups, ha.survey.guests[id].settings["startup"]);
    }
    if (const auto read = ha.records["103"] = parse_record(record))
        INQUEST_ASSERT(parse_record(to_text(*read)) == read);
    return ha;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const HaCluster ha = cluster_of({reinterpret_cast<const char*>(data), size});
    const InquestView inquest{true, {{"n1", ""}, {"n2", ""}}};
    for (const Item& item : plan_import(ha, inquest).items) {
        INQUEST_ASSERT(item.options.size() % 2 == 0);
        for (const std::string& one : item.options) INQUEST_ASSERT(!one.empty());
        if (item.action != Action::guard || !ha.manages(item.vm)) continue;
        const std::string& state = ha.status.services.at(item.resource).state;
        INQUEST_ASSERT(state == "started" || state == "stopped");
    }
    plan_undo(ha, inquest);
    return 0;
}
