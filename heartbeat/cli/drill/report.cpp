#include "heartbeat/cli/drill/report.hpp"

#include "heartbeat/cli/text/screen.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <set>
#include <tuple>

namespace inquest::cli::drill {
namespace {

const char* grade_word(Grade grade) {
    switch (grade) {
        case Grade::proven: return "proven";
        case Grade::partial: return "partial";
        case Grade::failed: return "failed";
        case Grade::untested: return "untested";
    }
    return "?";
}

std::ptrdiff_t tests_with(const DrillReport& report, Grade grade) {
    return std::ranges::count_if(
        report.tests, [&](const TestRecord& test) { return test.assessment.grade == grade; });
}

Json record_json(const TestRecord& test) {
    const Assessment& found = test.assessment;
    Json miswired = Json::array();
    for (const Miswiring& one : found.miswirings)
        miswired.push_back({{"node", one.node}, {"expected", one.expected}, {"found", one.found}});
    return {{"part", test.part},
            {"subject", test.subject},
            {"result", grade_word(found.grade)},
            {"detail", found.detail},
            {"detection_ms",
             found.detection ? Json(*found.detection / std::chrono::milliseconds(1)) : Json()},
            {"miswired", miswired}};
}

}  // namespace

std::vector<std::string> swapped_cables(const DrillReport& report) {
    std::set<std::tuple<std::string, std::string, std::string>> all;
    for (const TestRecord& test : report.tests) {
        for (const Miswiring& one : test.assessment.miswirings)
            all.emplace(one.node, one.expected, one.found);
    }
    std::vector<std::string> swaps;
    for (const auto& [node, first, second] : all) {
        if (first < second && all.contains({node, second, first}))
            swaps.push_back(
                fmt::format("The cables of {} and {} are swapped on {}.", first, second, node));
    }
    return swaps;
}

std::string assessment_text(const Assessment& assessment) {
    return paragraph(fmt::format("  {:<10}", grade_word(assessment.grade)), assessment.detail,
                     report_columns);
}

std::string conclusion_text(const DrillReport& report) {
    std::string shown =
        fmt::format("{} proven, {} partial, {} failed, {} untested.\n",
                    tests_with(report, Grade::proven), tests_with(report, Grade::partial),
                    tests_with(report, Grade::failed), tests_with(report, Grade::untested));
    std::vector<std::string> notes = swapped_cables(report);
    if (!report.stopped.empty()) notes.push_back("The drill stopped: " + report.stopped + ".");
    if (!report.to_restore.empty()) notes.push_back(report.to_restore);
    if (report.is_in_maintenance)
        notes.push_back(
            fmt::format("{0} is in maintenance mode. When done, run `inquest maintenance off {0}`.",
                        report.node));
    if (report.is_disarmed)
        notes.emplace_back(
            "The cluster is disarmed. After the last test, `inquest arm` enables failover.");
    for (const std::string& note : notes) shown += paragraph("", note, report_columns);
    return shown;
}

std::string drill_text(const DrillReport& report) {
    std::string shown = fmt::format("Drill of cluster {} on {}, {}\n\n{}", report.cluster,
                                    report.node, report.time, conclusion_text(report));
    for (const TestRecord& test : report.tests)
        shown += "\nTest of " + test.subject + "\n" + assessment_text(test.assessment);
    return shown;
}

Json drill_json(const DrillReport& report) {
    Json tests = Json::array();
    for (const TestRecord& test : report.tests) tests.push_back(record_json(test));
    return {{"cluster", report.cluster},
            {"node", report.node},
            {"time", report.time},
            {"tests", tests},
            {"swapped", swapped_cables(report)},
            {"stopped", report.stopped.empty() ? Json() : Json(report.stopped)},
            {"to_restore", report.to_restore.empty() ? Json() : Json(report.to_restore)}};
}

wire::Exit drill_exit(const DrillReport& report) {
    if (!report.stopped.empty() || tests_with(report, Grade::failed) > 0) return wire::Exit::failed;
    const bool is_proven =
        !report.tests.empty() && tests_with(report, Grade::proven) == std::ssize(report.tests);
    return is_proven ? wire::Exit::healthy : wire::Exit::degraded;
}

}  // namespace inquest::cli::drill
