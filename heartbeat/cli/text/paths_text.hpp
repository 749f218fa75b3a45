// `inquest paths`: each path, its local half, and every peer on it.
#pragma once

#include "heartbeat/api/paths.hpp"
#include "heartbeat/cli/text/screen.hpp"

#include <string>

namespace inquest::cli {

std::string paths_text(const Screen& screen, const api::Paths& reply);

}  // namespace inquest::cli
