// `inquest config keys`. The manual's tables of keys are made from its JSON.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"

#include <string>

namespace inquest::cli {

std::string config_keys_text(const Screen& screen);
Json config_keys_json();

}  // namespace inquest::cli
