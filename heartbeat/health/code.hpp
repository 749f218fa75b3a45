// Makes a finding of a code, and finds the row of a finding.
#pragma once

#include "heartbeat/health/catalogue.hpp"

#include <string>
#include <string_view>

namespace inquest::health {

/// Null if the catalogue lacks the code.
constexpr const Row* find_row(std::string_view code) {
    for (const Row& row : catalogue) {
        if (row.code == code) return &row;
    }
    return nullptr;
}

/// A literal that compiles only if the catalogue has it.
struct Code {
    // NOLINTNEXTLINE(google-explicit-constructor)
    consteval Code(const char* literal) : text(find_row(literal)->code) {}

    std::string_view text;
};

/// A code of a later release gets the defaults of a host's finding.
const Row& row_of(const Finding& finding);

/// Adds the code and its severity, and makes sentences of a remedy that is a clause.
Finding finding_of(Code code, Finding finding);
Finding finding_of_any(std::string_view code, Finding finding);

bool has_code(const Finding& finding, Code code);

/// "node:n3".
std::string topic_of(const Finding& finding);

}  // namespace inquest::health
