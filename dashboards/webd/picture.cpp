#include "dashboards/webd/picture.hpp"

#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/health/assess.hpp"

#include <array>
#include <utility>

namespace inquest::web {
namespace {

using namespace std::chrono_literals;

constexpr auto fresh_for = 900ms;
constexpr Duration picture_patience = 5s;

struct Part {
    wire::Verb verb;
    std::string ReplyTexts::*text;
};
/// `status` comes last, because the assessment takes its time for the present.
constexpr std::array parts{
    Part{wire::Verb::health, &ReplyTexts::counters},
    Part{wire::Verb::findings, &ReplyTexts::findings}, Part{wire::Verb::vms, &ReplyTexts::vms},
    Part{wire::Verb::paths, &ReplyTexts::paths}, Part{wire::Verb::status, &ReplyTexts::status}};

std::string present_time() {
    return wall_phrase(std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now()));
}

}  // namespace

wire::ErrorReply invalid_reply(std::string why) {
    return {{"invalid reply from inquestd", std::move(why),
             "run the same version of inquestd and inquest-webd"},
            wire::Exit::failed};
}

Shown picture_of(ReplyTexts texts) {
    auto status = api::parse<api::Status>(texts.status);
    auto paths = api::parse<api::Paths>(texts.paths);
    auto vms = api::parse<api::Vms>(texts.vms);
    const auto findings = api::parse<api::Findings>(texts.findings);
    if (!status || status->node.empty() || !paths || !vms || !findings)
        return tl::unexpected(invalid_reply("it is not the expected JSON"));
    api::Health list = health::assess({*status, *vms, *paths, *findings}).list;
    return std::make_shared<const Picture>(Picture{
        std::move(texts), std::move(*status), std::move(*paths), std::move(*vms), std::move(list)});
}

std::string Pictures::health_json(const Shown& shown) const {
    if (shown) return api::to_json((**shown).health);
    api::Health list = health::assess_silence(node_, silent_since_, shown.error().error).list;
    list.time = present_time();
    return api::to_json(list);
}

void Pictures::look(std::function<void(Shown)> show) {
    if (newest_ && std::chrono::steady_clock::now() - taken_ < fresh_for) return show(newest_);
    waiting_.push_back(std::move(show));
    if (taking_) return;
    taking_ = ReplyTexts{};
    take(0);
}

void Pictures::take(std::size_t part) {
    if (part == parts.size()) return show(picture_of(std::move(*taking_)));
    ask(io_, run_, {.verb = parts[part].verb}, picture_patience, [this, part](Message message) {
        if (message) {
            (*taking_).*parts[part].text = std::move(*message);
            take(part + 1);
        } else {
            show(tl::unexpected(std::move(message.error())));
        }
        return More::no;
    });
}

void Pictures::show(const Shown& shown) {
    taking_.reset();
    newest_ = shown ? *shown : nullptr;
    taken_ = std::chrono::steady_clock::now();
    if (shown)
        silent_since_.clear();
    else if (silent_since_.empty())
        silent_since_ = present_time();
    for (const auto& look : std::exchange(waiting_, {})) look(shown);
}

}  // namespace inquest::web
