// What pvedaemon's answer says of a ticket. Pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace inquest::web {

enum class Access : std::uint8_t { granted, no_login, no_privilege, unchecked };

/// `response` is the whole HTTP response to a request for the ticket's permissions.
Access access_in(std::string_view response);

}  // namespace inquest::web
