// `inquest doctor`: the checks, what to do about those that failed, and the exit code.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <string>

namespace inquest::cli {

/// One check of a reply. `state`: ok, warning or failed.
Json doctor_check(const std::string& name, const char* state, const std::string& what,
                  const std::string& remedy = "");

/// Of `{"checks":[{"name","state","what","remedy"}],"refused":{..}}`.
std::string doctor_text(const Screen& screen, const Json& reply);

/// Failed where a check failed; degraded where one warns; else healthy.
wire::Exit doctor_exit(const Json& reply);

}  // namespace inquest::cli
