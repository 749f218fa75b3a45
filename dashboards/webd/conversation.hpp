// Questions to inquestd, from an event loop that waits for nobody.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <boost/asio/io_context.hpp>
#include <tl/expected.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>

namespace inquest::web {

using Message = tl::expected<std::string, wire::ErrorReply>;

enum class More : std::uint8_t { no, yes };

/// Asks for no more than a look, over `run`/watch.sock. `hear` gets one message after the other
/// until it wants no more; an error is the last one, and comes when inquestd ends, refuses or says
/// nothing for `patience` (zero: it may).
void ask(boost::asio::io_context& io, const std::filesystem::path& run,
         const wire::Request& request, Duration patience, std::function<More(Message)> hear);

}  // namespace inquest::web
