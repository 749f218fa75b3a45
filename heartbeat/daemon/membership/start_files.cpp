// The formats of STATE/begin and STATE/recover.
#include "heartbeat/daemon/membership/bootstrap.hpp"
#include "heartbeat/daemon/membership/recovering.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"

#include <fmt/format.h>

#include <sstream>

namespace inquest::daemon {

tl::expected<Begin, std::string> parse_begin(std::string_view text) {
    std::istringstream words{std::string(text)};
    std::string verb;
    words >> verb;
    if (verb == "found") {
        std::string hex;
        words >> hex;
        if (const auto uuid = wire::from_hex<ClusterUuid>(hex)) return BeginFounding{*uuid};
        return tl::unexpected<std::string>("`found` needs 32 hexadecimal digits");
    }
    if (verb == "join") {
        unsigned member = 0;
        std::string hex;
        words >> member >> hex;
        const auto secret = wire::from_hex<wire::Secret>(hex);
        if (member >= 1 && member <= 0xffff && secret)
            return BeginJoining{MemberId(static_cast<std::uint16_t>(member)), *secret};
        return tl::unexpected<std::string>(
            "`join` needs a member's number and 32 hexadecimal digits");
    }
    if (verb == "restore") {
        BeginRestoring restoring;
        if (words >> restoring.wall_seconds >> restoring.user) return restoring;
        return tl::unexpected<std::string>("`restore` needs a time and who confirmed it");
    }
    return tl::unexpected<std::string>("it begins with neither `found`, `join` nor `restore`");
}

std::string recovery_text(const ConfirmedRecovery& confirmed) {
    return fmt::format("recover {} {} {} {} {} {} {} {}\n", confirmed.generation,
                       confirmed.term.value, confirmed.vote.value, confirmed.last.value,
                       confirmed.incarnation.value, confirmed.boot_tag, confirmed.wall_seconds,
                       confirmed.user);
}

tl::expected<ConfirmedRecovery, std::string> parse_recovery(std::string_view text) {
    std::istringstream words{std::string(text)};
    std::string verb;
    ConfirmedRecovery read;
    words >> verb >> read.generation >> read.term.value >> read.vote.value >> read.last.value >>
        read.incarnation.value >> read.boot_tag >> read.wall_seconds >> read.user;
    if (verb != "recover" || !words || recovery_text(read) != text)
        return tl::unexpected<std::string>("its contents are invalid");
    return read;
}

}  // namespace inquest::daemon
