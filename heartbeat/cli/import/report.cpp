#include "heartbeat/cli/import/report.hpp"

#include "heartbeat/base/words.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>

namespace inquest::cli::importing {
namespace {

std::string item_text(const Report& report, const Item& item) {
    const std::string options = join(item.options, " ");
    const bool is_imported = item.action == Action::done && item.why.empty() && !report.is_undo;
    Words lines;
    if (item.action == Action::guard || is_imported) {
        lines = {(is_imported ? "guarded" : "guard") + (options.empty() ? "" : " " + options)};
        if (!item.why.empty()) lines.push_back("note: " + item.why);
    } else if (item.action == Action::done) {
        lines = {item.why.empty() ? "given back" : item.why};
    } else {
        const std::string action(item.action == Action::give_back ? "give back"
                                                                  : word(item.action));
        lines = {action + (item.why.empty() ? "" : ": " + item.why)};
        if (!options.empty()) lines.push_back("would get " + options);
    }
    for (const std::string& note : item.notes) lines.push_back("note: " + note);
    for (std::string& one : lines) one = clean(one);
    return join(lines, "\n");
}

std::string items_text(const Screen& screen, const Report& report) {
    std::vector<Column> all{
        {"resource"}, {"name"}, {"node"}, {"managed by"}, {report.is_for_real ? "result" : "plan"}};
    for (const Item& item : report.plan.items) {
        if (!item.is_selected) continue;
        const bool is_sound = item.manager == Manager::other || item.manager == Manager::inquest ||
                              item.action == Action::stays;
        all[0].cells.push_back(clean(item.resource));
        all[1].cells.push_back(clean(item.name));
        all[2].cells.push_back(clean(item.node));
        all[3].cells.push_back(
            paint(screen, is_sound ? Tone::plain : Tone::bad,
                  item.manager == Manager::other ? report.manager : word(item.manager)));
        all[4].cells.push_back(item_text(report, item));
    }
    return table(screen, all);
}

template <typename Predicate>
Words resources_with(const Plan& plan, Predicate holds) {
    Words names;
    for (const Item& item : plan.items) {
        if (item.is_selected && holds(item)) names.push_back(item.resource);
    }
    return names;
}

Words unmanaged(const Plan& plan) {
    return resources_with(plan, [](const Item& item) {
        return item.manager == Manager::nobody && item.action != Action::stays;
    });
}

Words blocked(const Plan& plan) {
    return resources_with(plan, [](const Item& item) { return item.action == Action::blocked; });
}

std::string closing_text(const Report& report) {
    const Plan& plan = report.plan;
    Words sentences;
    if (const Words names = unmanaged(plan); !names.empty())
        sentences.push_back("Nobody restarts " + listing(names) + " until a switch is finished.");
    if (!plan.obstacles.empty())
        sentences.emplace_back("Nothing was changed. Remove the obstacles, and run this again.");
    else if (!report.is_for_real && std::ranges::any_of(plan.items, &Item::has_work))
        sentences.emplace_back("Nothing was changed. To switch, add --for-real.");
    else if (!blocked(plan).empty())
        sentences.emplace_back("Run this again when the blocked VMs are ready.");
    else if (!report.is_for_real)
        sentences.emplace_back("There is nothing to switch.");
    else if (!report.is_undo)
        sentences.push_back(
            "Now run `inquest doctor` on each node. The way back is `inquest import " +
            report.source + " --undo`.");
    return join(sentences, " ");
}

/// False if the report does not have the item.
bool update_from_json(const Json& report, Item& item) {
    for (const Json& found : list_of(report, "resources")) {
        if (text_of(found, "resource") != item.resource) continue;
        item.manager = from_word<Manager>(text_of(found, "managed_by")).value_or(Manager::unknown);
        item.action = from_word<Action>(text_of(found, "action")).value_or(Action::blocked);
        item.why = text_of(found, "why");
        for (const Json& note : list_of(found, "notes")) {
            if (note.is_string() && std::ranges::count(item.notes, note.get<std::string>()) == 0)
                item.notes.push_back(note.get<std::string>());
        }
        const Json& obstacles = list_of(report, "obstacles");
        if (!obstacles.empty() && obstacles.front().is_string() && item.has_work()) {
            item.action = Action::blocked;
            item.why = "on " + item.node + ", " + obstacles.front().get<std::string>();
        }
        return true;
    }
    return false;
}

}  // namespace

std::string report_text(const Screen& screen, const Report& report) {
    std::string text = items_text(screen, report);
    std::string below;
    for (const std::string& warning : report.plan.warnings)
        below += paragraph("warning: ", clean(warning), screen.width);
    for (const std::string& obstacle : report.plan.obstacles)
        below += paragraph("obstacle: ", clean(obstacle), screen.width);
    if (const std::string closing = closing_text(report); !closing.empty())
        below += paragraph("", closing, screen.width);
    return text + (text.empty() || below.empty() ? "" : "\n") + below;
}

Json report_json(const Report& report) {
    Json resources = Json::array();
    for (const Item& item : report.plan.items) {
        if (!item.is_selected) continue;
        resources.push_back({{"resource", item.resource},
                             {"vm", item.vm},
                             {"name", item.name},
                             {"node", item.node},
                             {"managed_by", word(item.manager)},
                             {"action", word(item.action)},
                             {"why", item.why},
                             {"options", item.options},
                             {"notes", item.notes}});
    }
    return {{"source", report.source},          {"undo", report.is_undo},
            {"for_real", report.is_for_real},   {"obstacles", report.plan.obstacles},
            {"warnings", report.plan.warnings}, {"resources", std::move(resources)}};
}

wire::Exit report_exit(const Report& report) {
    const Plan& plan = report.plan;
    if (plan.obstacles.empty() && unmanaged(plan).empty())
        return blocked(plan).empty() ? wire::Exit::healthy : wire::Exit::degraded;
    return report.is_for_real ? wire::Exit::failed : wire::Exit::degraded;
}

std::vector<Item*> merge_report(const Json& report, const std::string& node, Plan& plan) {
    std::vector<Item*> missing;
    for (Item& item : plan.items) {
        const bool is_expected = item.has_work() && item.node == node;
        if (update_from_json(report, item))
            item.is_selected = true;
        else if (is_expected)
            missing.push_back(&item);
    }
    return missing;
}

}  // namespace inquest::cli::importing
