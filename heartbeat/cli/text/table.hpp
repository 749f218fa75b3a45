// Columns that line up.
#pragma once

#include "heartbeat/cli/text/screen.hpp"

#include <string>
#include <vector>

namespace inquest::cli {

struct Column {
    std::string title;
    std::vector<std::string> cells;  ///< may be painted
};

/// One line a row, two spaces between columns, none at a line's end. The last column wraps within
/// the screen's width, or goes below its row where little room is left; an empty column is left
/// out. A cell of the last column may have several lines. `below` has lines to follow each row.
std::string table(const Screen& screen, const std::vector<Column>& all_columns,
                  const std::vector<std::string>& below = {});

}  // namespace inquest::cli
