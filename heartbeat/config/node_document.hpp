// Parses node.toml, which may be TOML only without the lines that `inquest init` wrote.
//
// `init` and `join` write `interface.PATH = 'NAME'`. Scripts for release 0.1, which wrote no such
// lines, append an [interface] table or the same keys, and TOML allows neither. Such a file is read
// as two documents, and what was appended wins.
#pragma once

#include "heartbeat/config/complaint.hpp"
#include "heartbeat/config/document.hpp"

#include <string_view>

namespace inquest::config {

/// Like parse_document(). Adds a warning for each path that is given two different interfaces.
tl::expected<Value, SyntaxError> parse_node_document(std::string_view text, Complaints& complaints);

}  // namespace inquest::config
