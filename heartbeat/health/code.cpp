#include "heartbeat/health/code.hpp"

#include <utility>

namespace inquest::health {

const Row& row_of(const Finding& finding) {
    static constexpr Row unknown{.code = "", .meaning = "", .source = Source::host};
    const Row* row = find_row(finding.code);
    return row == nullptr ? unknown : *row;
}

Finding finding_of(Code code, Finding finding) {
    return finding_of_any(code.text, std::move(finding));
}

Finding finding_of_any(std::string_view code, Finding finding) {
    finding.code = code;
    if (finding.severity == Severity::ok) finding.severity = row_of(finding).severity;
    std::string& remedy = finding.remedy;
    if (remedy.empty() || remedy.ends_with('.')) return finding;
    // A name such as "n1" or "inquest-guardd" keeps its case.
    const std::size_t end = remedy.find_first_not_of("abcdefghijklmnopqrstuvwxyz");
    if (end > 0 && end != std::string::npos && remedy[end] == ' ' &&
        remedy.substr(0, end) != finding.node)
        remedy.front() = static_cast<char>(remedy.front() - 'a' + 'A');
    remedy += '.';
    return finding;
}

bool has_code(const Finding& finding, Code code) { return finding.code == code.text; }

std::string topic_of(const Finding& finding) {
    const std::string_view topic = row_of(finding).topic;
    return (topic.empty() ? finding.code : std::string(topic)) + ":" + finding.subject;
}

}  // namespace inquest::health
