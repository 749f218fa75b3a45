// The matrix of a status reply as a picture's parts: listeners, speakers, and a mark for each path.
#pragma once

#include "heartbeat/api/status.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace inquest::cli {

enum class Mark : std::uint8_t { fresh, some, late, silent, frozen, blind, off, unknown, self };

struct Cell {
    Mark mark = Mark::unknown;
    std::string reason;
};

/// One listener's row: what it says of every speaker, on every path.
struct View {
    bool known = false;
    bool current = false;
    std::string age;                       ///< in words, empty where unknown
    std::vector<std::vector<Cell>> cells;  ///< [speaker][path]
};

struct Picture {
    std::vector<std::string> members;
    std::vector<std::string> paths;
    std::vector<View> views;  ///< [listener], in the order of members
};

/// Whatever the reply says of views that cannot be, the picture has members x members x paths
/// cells.
Picture picture_of(const api::PathMatrix& matrix);

/// One sentence for each fault in the picture that the summary of `status` does not name.
std::vector<std::string> findings(const api::Status& status, const Picture& picture);

}  // namespace inquest::cli
