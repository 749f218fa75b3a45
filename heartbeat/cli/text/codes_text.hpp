// `inquest health codes`: the catalogue of findings. The manual's page is made from its JSON.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/health/row.hpp"

#include <string>

namespace inquest::cli {

std::string codes_text(const Screen& screen);
Json codes_json();

/// False for an item that stands for a whole list which this node cannot get.
bool can_be_muted(const health::Row& row);

}  // namespace inquest::cli
