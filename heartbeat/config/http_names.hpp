// `http_names` of node.toml: the host names under which the status page answers.
#pragma once

#include "heartbeat/config/complaint.hpp"
#include "heartbeat/config/document.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace inquest::config {

/// `root` is node.toml.
std::vector<std::string> read_http_names(const Value& root, Complaints& complaints);

/// The same for the node.toml of a folder that read_folder() has accepted.
std::vector<std::string> http_names(const std::filesystem::path& folder);

}  // namespace inquest::config
