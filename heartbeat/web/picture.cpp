#include "heartbeat/web/picture.hpp"

#include <array>
#include <utility>

namespace inquest::web {
namespace {

using namespace std::chrono_literals;

constexpr auto fresh_for = 900ms;
constexpr Duration picture_patience = 5s;

struct Part {
    wire::Verb verb;
    std::string Picture::*text;
};
constexpr std::array parts{
    Part{wire::Verb::status, &Picture::status}, Part{wire::Verb::paths, &Picture::paths},
    Part{wire::Verb::vms, &Picture::vms}, Part{wire::Verb::health, &Picture::health}};

}  // namespace

void Pictures::look(std::function<void(Shown)> show) {
    if (newest_ && std::chrono::steady_clock::now() - taken_ < fresh_for) return show(newest_);
    waiting_.push_back(std::move(show));
    if (taking_) return;
    taking_ = std::make_shared<Picture>();
    take(0);
}

void Pictures::take(std::size_t part) {
    if (part == parts.size()) {
        newest_ = std::exchange(taking_, nullptr);
        taken_ = std::chrono::steady_clock::now();
        return show(newest_);
    }
    ask(io_, run_, {.verb = parts[part].verb}, picture_patience, [this, part](Message message) {
        if (message) {
            (*taking_).*parts[part].text = std::move(*message);
            take(part + 1);
        } else {
            taking_ = nullptr;
            newest_ = nullptr;
            show(tl::unexpected(std::move(message.error())));
        }
        return More::no;
    });
}

void Pictures::show(const Shown& shown) {
    for (const auto& look : std::exchange(waiting_, {})) look(shown);
}

}  // namespace inquest::web
