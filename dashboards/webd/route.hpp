// Finds what the target of a request names. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace inquest::web {

struct Route {
    enum class Kind : std::uint8_t {
        no_path,
        unknown,
        file,
        metrics,
        health,
        status,
        paths,
        path_history,
        vms,
        events,
        incidents,
        explain
    };

    Kind kind = Kind::unknown;
    std::string name{};  ///< of the file, or of the node or VM to explain
    std::string query{};
};

Route route_of(std::string_view target);

}  // namespace inquest::web
