#include "heartbeat/bus/knet_worker.hpp"

#include "heartbeat/bus/calm_thread.hpp"

#include <cerrno>
#include <cstdint>
#include <system_error>
#include <utility>

namespace inquest::bus {
namespace {

constexpr std::chrono::milliseconds reading_interval{200};
constexpr std::chrono::seconds reading_age_max{5};

}  // namespace

KnetWorker::~KnetWorker() {
    if (!thread_.joinable()) return;
    ending_ = true;
    wake_.ring();
    thread_.join();
}

Result<void> KnetWorker::start() {
    if (!wake_.is_open()) return failed(EMFILE);
    read_links();
    Result<void> started;
    const Result<void> ran = run_calmly([&] {
        try {
            thread_ = std::thread([this] { run(); });
        } catch (const std::system_error& error) {
            started = tl::unexpected(error.code());
        }
    });
    return ran ? started : ran;
}

void KnetWorker::set_peers(std::span<const Peer> peers) {
    wanted_peers_.place().assign(peers.begin(), peers.end());
    wanted_peers_.publish();
    wake_.ring();
}

/// The bus knows a key by its place, so the copy needs no true ids.
void KnetWorker::set_keys(const wire::Keyring& keyring) {
    std::vector<wire::Mac> marks;
    marks.reserve(keyring.size());
    for (std::size_t place = 0; place < keyring.size(); ++place)
        marks.push_back(mark_of(keyring, place));
    if (std::exchange(ordered_marks_, marks) == marks) return;
    wire::Keyring& copy = wanted_keys_.place().keyring.emplace(keyring.cluster());
    for (std::size_t place = 0; place < keyring.size(); ++place) {
        const wire::KeyId id(static_cast<std::uint8_t>(place + 1));
        static_cast<void>(copy.add(id, keyring.key(place)));
    }
    wanted_keys_.place().number = ++keys_ordered_;
    if (!wanted_keys_.publish()) wanted_keys_.place().keyring.reset();
    wake_.ring();
}

std::vector<LinkState> KnetWorker::links() {
    if (const Reading* reading = readings_.take()) last_reading_ = *reading;
    if (std::chrono::steady_clock::now() - last_reading_.at > reading_age_max) {
        for (LinkState& link : last_reading_.links) link.carrying = Carrying::down;
    }
    return last_reading_.links;
}

void KnetWorker::run() {
    while (!ending_) {
        load_keys();
        if (const std::vector<Peer>* peers = wanted_peers_.take()) {
            for (std::string& problem : links_.update_from(*peers, handle_))
                complain(std::move(problem));
        }
        read_links();
        wake_.wait(reading_interval);
    }
}

void KnetWorker::load_keys() {
    const KeyOrder* const fresh = wanted_keys_.take();
    if (fresh != nullptr) open_order_ = {std::exchange(fresh->keyring, {}), fresh->number};
    if (!open_order_.keyring) return;
    if (auto problem = keys_.update_from(*open_order_.keyring, handle_)) {
        if (fresh != nullptr) complain(std::move(*problem));
        return;
    }
    open_order_.keyring.reset();
    keys_loaded_ = open_order_.number;
}

void KnetWorker::read_links() {
    Reading& reading = readings_.place();
    links_.read_states(handle_, reading.links);
    reading.at = std::chrono::steady_clock::now();
    readings_.publish();
}

void KnetWorker::complain(std::string complaint) {
    if (complaints_.push(std::move(complaint))) news_.ring();
}

}  // namespace inquest::bus
