#include "heartbeat/cli/import/pacemaker/conversion.hpp"

#include "heartbeat/cli/import/pacemaker/cib.hpp"
#include "heartbeat/cli/import/pacemaker/domains.hpp"
#include "heartbeat/cli/import/pacemaker/fence_levels.hpp"
#include "heartbeat/cli/import/pacemaker/locations.hpp"
#include "heartbeat/cli/import/pacemaker/members.hpp"
#include "heartbeat/cli/import/pacemaker/relations.hpp"
#include "heartbeat/cli/import/pacemaker/vm_relations.hpp"
#include "heartbeat/config/agreed.hpp"
#include "heartbeat/config/reader.hpp"

#include <fmt/format.h>

namespace inquest::cli::importing::pacemaker {
namespace {

void report_other_resources(const Cib& cib, Notes& notes) {
    for (const auto& [id, resource] : cib.primitives) {
        if (resource.standard == "stonith" || resource.type == "VirtualDomain") continue;
        if (is_one_of(resource.type, {"controld", "lvmlockd", "clvm", "clvmd", "o2cb"}))
            notes.task(id,
                       "Do not switch while the VMs' storage uses this lock manager. It needs "
                       "corosync and Pacemaker's fencing.");
        else
            notes.task(id,
                       fmt::format("Inquest manages only VMs. Start this resource ({}) in another "
                                   "way, if you still need it.",
                                   resource.type));
    }
}

void report_properties(Cib& cib, Notes& notes) {
    // Pacemaker writes these itself.
    for (const char* name : {"dc-version", "cluster-infrastructure", "last-lrm-refresh"})
        cib.properties.take(name);
    report_rest(cib.properties, "property", "crm_config", notes);
    if (cib.operation_defaults.take("timeout", parse_time))
        notes.differs("op_defaults", "The timeout applies only to shutdowns and migrations.");
    report_rest(cib.operation_defaults, "default", "op_defaults", notes);
}

/// Reads the file back as `config push` does.
void render_settings(const Sources& sources, Conversion& result) {
    const std::string rendered = config::render(result.cluster);
    result.cluster_toml =
        "# Written by `inquest import pacemaker`." + rendered.substr(rendered.find("\n\n"));
    const auto read = config::read_cluster_alone(result.cluster_toml);
    for (const config::Complaint& complaint : read ? read->warnings : read.error()) {
        if (complaint.severity == config::Severity::error)
            reject(sources.corosync.name, 0, "nodelist", complaint.what,
                   "correct it, or run `inquest setup` before the import");
        const std::string text = complaint.what + "; " + complaint.remedy + ".";
        if (complaint.key.ends_with(".fence.levels"))
            result.notes.task("cluster.toml", text);
        else
            result.notes.differs("cluster.toml", text);
    }
}

}  // namespace

tl::expected<Conversion, config::Complaint> convert(const Sources& sources) {
    try {
        Conversion result;
        Notes& notes = result.notes;
        Cib cib(sources.cib, notes);
        import_members(sources, cib, result);
        const Relations relations = read_relations(cib, notes);
        const Locations locations = read_locations(cib, relations, notes);
        result.vms = import_domains(sources, cib, locations, notes);
        apply_relations(cib, relations, result.vms, notes);
        import_fencing(cib, locations, result);
        report_other_resources(cib, notes);
        report_properties(cib, notes);
        render_settings(sources, result);
        return result;
    } catch (const InputError& error) {
        return tl::unexpected(error.complaint);
    }
}

}  // namespace inquest::cli::importing::pacemaker
