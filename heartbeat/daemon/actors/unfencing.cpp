#include "heartbeat/daemon/actors/unfencing.hpp"

#include "heartbeat/daemon/actors/fence_probes.hpp"
#include "heartbeat/files/own_file.hpp"
#include "heartbeat/service/clocks.hpp"

#include <fmt/format.h>

#include <utility>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;

/// Of the file: each device of a plan is one line.
constexpr std::size_t file_bytes_max = 64 * 1024;

/// Where it cannot be read, the devices are asked again.
std::string kept_in(const std::filesystem::path& file, Journal& journal) {
    auto text = files::read_own_file(file, file_bytes_max);
    if (text) return text->value_or("");
    journal.say(Level::warning, "storage: retrying unfencing: " + text.error());
    return "";
}

}  // namespace

Unfencing::Unfencing(boost::asio::io_context& io, Fencing& fencing, Journal& journal, Parts parts)
    : fencing_(fencing),
      journal_(journal),
      parts_(std::move(parts)),
      cuts_(parts_.self, parts_.incarnation, kept_in(parts_.file, journal)),
      timer_(io) {
    timer_.on_ring([this] { parts_.look(); });
}

void Unfencing::consider(const StorageCuts::Surroundings& now) {
    const StorageCuts::Turn turn = cuts_.consider(now);
    for (const std::string& device : turn.give_up) {
        fencing_.give_up(orders_[device]);
        orders_.erase(device);
    }
    for (const FenceDevice& device : turn.ask) {
        const std::string& node = now.state.member(parts_.self)->name;
        orders_[device.name] =
            fencing_.let_in(device, parts_.self, node,
                            [this, name = device.name](bool done, const std::string& why) {
                                take(name, done, why);
                            });
    }
    for (const FenceDevice& device : turn.query) {
        fencing_.probe(device, parts_.self, now.state.member(parts_.self)->name,
                       [this, device](bool answers, const std::string& said) {
                           cuts_.queried(device,
                                         power_of(answers, said) == agreement::Power::on
                                             ? StorageCuts::Status::on
                                             : StorageCuts::Status::other,
                                         read_clocks().now);
                           parts_.look();
                       });
    }
    keep_answers();
    // Whether this boot may ask can change without a word of anybody.
    timer_.set(cuts_.all_lifted() ? never : now.now + 1s);
}

void Unfencing::take(const std::string& device, bool done, const std::string& why) {
    orders_.erase(device);
    cuts_.answered(device, done, why, read_clocks().now);
    if (done)
        journal_.say(Level::notice, fmt::format("storage: {} unfenced this node: {}", device, why));
    else if (const std::string trouble = cuts_.trouble(); trouble != trouble_)
        journal_.say(Level::error, "storage: no VM is placed on this node: " + trouble);
    trouble_ = cuts_.trouble();
    parts_.look();
}

void Unfencing::keep_answers() {
    std::string text = cuts_.lifted();
    if (text == kept_) return;
    kept_ = std::move(text);
    if (const auto problem = files::write_own_file(parts_.file, kept_, files::Readers::owner))
        journal_.say(Level::warning, *problem);
}

}  // namespace inquest::daemon
