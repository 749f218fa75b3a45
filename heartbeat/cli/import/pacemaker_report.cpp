#include "heartbeat/cli/import/pacemaker_report.hpp"

#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/settings/fence_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <map>

namespace inquest::cli::importing::pacemaker {
namespace {

std::string node_table(const Screen& screen, const ClusterState& cluster) {
    Column names{"NODE", {}}, addresses{"ADDRESSES", {}}, fencing{"FENCING", {}};
    for (const AgreedMember& member : cluster.members) {
        Words own;
        for (const PathAddress& one : member.addresses) own.push_back(one.address);
        names.cells.push_back(member.name);
        addresses.cells.push_back(join(own, " "));
        fencing.cells.push_back(inquest::describe(member.fence));
    }
    return table(screen, {names, addresses, fencing});
}

std::string vm_table(const Screen& screen, const Vms& vms) {
    if (vms.empty()) return "No VM is imported.\n";
    Column names{"VM", {}}, resources{"RESOURCE", {}}, options{"OPTIONS", {}};
    for (const vm_file::Vm& vm : declared_vms(vms)) {
        Words words;
        for (const auto& [key, values] : vm.options)
            words.push_back(clean(key + "=" + join(values, ",")));
        names.cells.push_back(clean(vm.name));
        resources.cells.push_back(clean(vm.comment));
        options.cells.push_back(join(words, " "));
    }
    return table(screen, {names, resources, options});
}

/// The notes about the same ids share a paragraph if there is a `separator`.
std::string notes_text(const Screen& screen, const std::string& title, const Notes::List& notes,
                       const char* separator = nullptr) {
    if (notes.empty()) return "";
    std::map<std::string, Words> by_subject;
    for (const auto& [text, ids] : notes) {
        Words cleaned;
        for (const std::string& id : ids) cleaned.push_back(clean(id));
        by_subject[join(cleaned, ", ") + ": "].push_back(clean(text));
    }
    std::string all = "\n" + paint(screen, Tone::strong, title) + "\n";
    for (const auto& [subject, texts] : by_subject) {
        for (const std::string& text : separator == nullptr ? texts : Words{join(texts, separator)})
            all += paragraph("- ", subject + text, screen.width);
    }
    return all;
}

Json notes_json(const Notes::List& notes) {
    Json all = Json::array();
    for (const auto& [text, ids] : notes) all.push_back({{"ids", ids}, {"text", text}});
    return all;
}

}  // namespace

vm_file::Vms declared_vms(const Vms& vms) {
    vm_file::Vms all;
    for (const auto& [id, vm] : vms) {
        vm_file::Vm declared{.name = vm.name, .comment = id};
        // Never "started": a switch starts nothing that Pacemaker has kept down.
        if (vm.failback) declared.set("failback", {"on"});
        declared.set("priority", {std::to_string(vm.priority)});
        declared.set("nodes", vm.nodes);
        declared.set("prefer", vm.prefer);
        declared.set("group", {vm.group});
        declared.set("spread", {vm.spread});
        declared.set("together", {vm.together});
        declared.set("after", vm.after);
        declared.set("max_restarts", {vm.max_restarts});
        declared.set("shutdown_timeout", {vm.shutdown_timeout});
        declared.set("migration_timeout", {vm.migration_timeout});
        all.push_back(declared);
    }
    return all;
}

std::string conversion_text(const Screen& screen, const Conversion& result) {
    return node_table(screen, result.cluster) + "\n" + vm_table(screen, result.vms) +
           notes_text(screen, "No counterpart", result.notes.omissions, "; ") +
           notes_text(screen, "Works differently", result.notes.differences) +
           notes_text(screen, "To do before the switch", result.notes.tasks);
}

Json conversion_json(const Conversion& result) {
    Json nodes = Json::array(), vms = Json::array();
    for (const AgreedMember& member : result.cluster.members) {
        Words levels;
        for (const FenceLevel& level : member.fence.levels) levels.push_back(inquest::text(level));
        nodes.push_back({{"name", member.name}, {"levels", levels}});
    }
    for (const vm_file::Vm& vm : declared_vms(result.vms))
        vms.push_back({{"name", vm.name}, {"resource", vm.comment}, {"options", vm.options}});
    return {{"nodes", nodes},
            {"vms", vms},
            {"omissions", notes_json(result.notes.omissions)},
            {"differences", notes_json(result.notes.differences)},
            {"tasks", notes_json(result.notes.tasks)}};
}

}  // namespace inquest::cli::importing::pacemaker
