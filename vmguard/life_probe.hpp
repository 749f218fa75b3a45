// Checks before a start whether the guest still answers elsewhere. It probes the guest's addresses
// a few times within half a second. An answer vetoes the start; silence proves nothing.
#pragma once

#include <boost/asio/io_context.hpp>

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace inquest::vmguard {

/// `done` is called once: with the reason for a veto, or with nothing after silence.
void probe_life(boost::asio::io_context& io, const std::vector<std::string>& addresses,
                std::function<void(const std::optional<std::string>&)> done);

}  // namespace inquest::vmguard
