// What is wrong with a VM or with a node for that VM, and what a person can do about it.
#pragma once

#include <string>
#include <vector>

namespace inquest::domain {

struct Defect {
    std::string what{};
    std::string remedy{};

    std::string line() const { return what + "; " + remedy; }

    friend bool operator==(const Defect&, const Defect&) = default;
};

inline std::vector<std::string> defect_lines(const std::vector<Defect>& defects) {
    std::vector<std::string> lines;
    lines.reserve(defects.size());
    for (const Defect& defect : defects) lines.push_back(defect.line());
    return lines;
}

}  // namespace inquest::domain
