// What other programs answer: inquestd and its peers, pvedaemon, BMCs, mail and web servers.
#include "dashboards/webd/login_answer.hpp"
#include "heartbeat/api/findings.hpp"
#include "heartbeat/api/json.hpp"
#include "heartbeat/api/status.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/notify/daemon/server_words.hpp"
#include "heartbeat/wire/bus/health_report.hpp"
#include "heartbeat/wire/bus/history_message.hpp"
#include "heartbeat/wire/bus/released_sentences.hpp"
#include "heartbeat/wire/local/fence_identity.hpp"
#include "tests/fuzz/formats.hpp"

#include <tuple>

namespace inquest::fuzz {
namespace {

template <typename Reply>
void check_json(Input input) {
    if (const auto reply = api::parse<Reply>(input))
        INQUEST_ASSERT(api::parse<Reply>(api::to_json(*reply)).has_value());
}

/// Form feeds separate the messages of the bus.
void check_pieces(Input input) {
    wire::HealthReportReader reader;
    for (Input piece, rest = input; !rest.empty();) {
        std::tie(piece, rest) = split(rest, '\f');
        if (const auto text = reader.take(bytes_of(piece)))
            INQUEST_ASSERT(text->size() <= wire::health_report_bytes_max);
        if (const auto text = wire::decode_history_message(bytes_of(piece)))
            INQUEST_ASSERT(*text == piece.substr(1));
    }
}

/// A fence device's reply travels as a sentence.
void check_sentence(Input input) {
    INQUEST_ASSERT(released_sentence(wire::power_reply_of(input), std::string(input)) == input);
}

void check_login(Input input) {
    for (const web::Privilege& needed : web::page_privileges) {
        INQUEST_ASSERT(web::access_in(200, input, needed) != web::Access::no_login);
        INQUEST_ASSERT(web::access_in(500, input, needed) == web::Access::unchecked);
    }
}

void check_guid(Input input) {
    INQUEST_ASSERT(wire::guid_digest(input) == 0 || input.size() >= 32);
}

/// A target's URL, a form feed, its server's answer.
void check_server(Input input) {
    const auto [url, answer] = split(input, '\f');
    INQUEST_ASSERT(
        !has_control(notify::server_words(std::string(answer), notify::url_secrets(url))));
}

constexpr Format formats[]{
    {"status", check_json<api::Status>},
    {"vms", check_json<api::Vms>},
    {"report", check_json<api::HostReport>},
    {"pieces", check_pieces},
    {"sentence", check_sentence},
    {"login", check_login},
    {"guid", check_guid},
    {"server", check_server},
};

}  // namespace
}  // namespace inquest::fuzz

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls it by this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
