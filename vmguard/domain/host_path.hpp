// A path of the host that a definition names, and what a start does with it. Pure.
#pragma once

#include "vmguard/domain/defect.hpp"

#include <cstdint>
#include <string>

namespace inquest::domain {

struct HostPath {
    enum class Use : std::uint8_t {
        opened,    ///< the start fails without it
        executed,  ///< the same, also if it is not executable
        created,   ///< the start needs only its folder
        optional,  ///< the start may succeed without it
        unknown,   ///< Inquest does not know its key
    };
    std::string key;  ///< its place in the definition, for a person
    std::string path;
    Use use = Use::opened;

    bool is_needed() const { return use != Use::optional && use != Use::unknown; }

    friend auto operator<=>(const HostPath&, const HostPath&) = default;
};

/// What must exist before the start. Empty if the hypervisor makes the folder too.
std::string prerequisite_of(const HostPath& file);

/// The warning of `inquest vm guard` about a path under an unknown key.
Defect unknown_path_warning(const HostPath& file);

}  // namespace inquest::domain
