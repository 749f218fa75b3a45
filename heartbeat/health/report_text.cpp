#include "heartbeat/health/report_text.hpp"

#include "heartbeat/wire/bus/health_report.hpp"

#include <algorithm>
#include <functional>

namespace inquest::health {

std::string report_text(api::HostReport report) {
    constexpr std::size_t onsets_min = 32;
    std::ranges::stable_sort(report.findings, std::greater<>(), &api::Finding::severity);
    std::ranges::stable_sort(report.onsets, {}, &api::Onset::since);
    for (;;) {
        std::string text = api::to_json(report);
        if (text.size() <= wire::health_report_bytes_max) return text;
        if (!report.lost_uplinks.empty())
            report.lost_uplinks.resize(report.lost_uplinks.size() / 2);
        else if (report.onsets.empty() && report.findings.empty())
            report.ends.clear();
        else if (report.onsets.size() > onsets_min || report.findings.empty())
            report.onsets.resize(report.onsets.size() / 2);
        else
            report.findings.resize(report.findings.size() * 7 / 8);
    }
}

}  // namespace inquest::health
