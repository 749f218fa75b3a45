// A cluster of three nodes on which ha-manager is at rest.
#pragma once

#include "heartbeat/cli/import/plan/ha_plan.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

namespace inquest::cli::importing {

struct TestCluster {
    /// Each guest is on n1, and in the state that its resource asks for.
    explicit TestCluster(const std::string& resources, const std::string& groups = "",
                         const std::string& rules = "") {
        ha.resources = parse_ha_file(HaFile::resources, resources);
        ha.groups = parse_ha_file(HaFile::groups, groups);
        ha.rules = parse_ha_file(HaFile::rules, rules);
        ha.survey.is_quorate = true;
        ha.survey.storages =
            proxmox::parse_sections("lvm: san\n\tvgname san\n\tshared 1\n\ndir: local\n");
        for (const char* node : {"n1", "n2", "n3"}) {
            ha.survey.online.insert(node);
            ha.survey.nodes[node];
            inquest.hosts[node];
        }
        for (const Section& resource : ha.resources.sections) {
            const std::string& id = resource.name;
            ha.survey.guests[id] = {
                "n1",
                resource.type == "ct",
                {{resource.type == "ct" ? "rootfs" : "scsi0", "san:vm-" + id + "-disk-0"}}};
            const bool runs = ha.requested_state(id) == "started";
            if (ha.manages(id))
                ha.status.services[resource.type + ":" + id] = {runs ? "started" : "stopped", "n1",
                                                                runs};
        }
    }

    proxmox::Keys& settings(const std::string& id) { return ha.survey.guests.at(id).settings; }

    void place(const std::string& id, const std::string& node) {
        ha.survey.guests.at(id).node = ha.status.services.at("vm:" + id).node = node;
    }

    void guard(const std::string& id) { inquest.vms[id] = {"n1", api::VmState::running, true}; }

    static Item find(const Plan& plan, const std::string& id) {
        const auto found = std::ranges::find(plan.items, id, &Item::vm);
        REQUIRE(found != plan.items.end());
        return *found;
    }
    Item item(const std::string& id) const { return find(plan_import(ha, inquest), id); }
    Item undone(const std::string& id) const { return find(plan_undo(ha, inquest), id); }

    std::string options(const std::string& id) const {
        Words all = item(id).options;
        return join(all, " ");
    }
    std::string notes(const std::string& id) const { return join(item(id).notes, "\n"); }
    std::string warnings() const { return join(plan_import(ha, inquest).warnings, "\n"); }

    HaCluster ha;
    InquestView inquest{.is_known = true};
};

inline bool mentions(const std::string& text, const std::string& part) {
    return text.find(part) != text.npos;
}

}  // namespace inquest::cli::importing
