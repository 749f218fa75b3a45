// Reads a fixture as a command reads a reply, and draws it with the list that health::assess()
// makes.
#pragma once

#include "heartbeat/api/json.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/status_text.hpp"
#include "heartbeat/health/assess.hpp"

#include <string>

namespace inquest::cli::drawn {

inline api::Status status(const Json& reply) {
    return api::parse<api::Status>(line(reply)).value();
}
inline api::Vms vms(const Json& reply) { return api::parse<api::Vms>(line(reply)).value(); }
inline api::Vm vm(const Json& reply) { return api::parse<api::Vm>(line(reply)).value(); }
inline api::Paths paths(const Json& reply) { return api::parse<api::Paths>(line(reply)).value(); }

inline health::Assessment assessed(const Json& reply) {
    return health::assess({status(reply), {}, {}, {}});
}

inline wire::Exit status_exit(const Json& reply) { return assessed(reply).status_exit; }

inline std::string status_text(const Screen& screen, const Json& reply) {
    return cli::status_text(screen, status(reply), assessed(reply).list);
}

}  // namespace inquest::cli::drawn
