#include "rdma/selftest.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/threads/apart.hpp"
#include "rdma/card_path.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <poll.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>
#include <utility>
#include <vector>

namespace inquest::rdma {
namespace {

using namespace std::chrono_literals;

constexpr Duration meeting_max = 60s;
constexpr Duration answer_max = 200ms;
constexpr Duration turn_max = 10ms;
constexpr Duration reading_for = 3s;
constexpr Duration read_every = 5ms;
constexpr Duration stopped_for = 3s;
constexpr Duration closing_max = 20s;
constexpr Duration conversation_max = 5min;
constexpr std::size_t trips = 1000;

/// What a datagram of the asking end says; the other one sends it back.
enum class Word : std::uint8_t { echo = 'e', stop = 's', end = 'x' };

struct Talk {
    Word word = Word::echo;
    std::uint64_t number = 0;
};

std::array<std::byte, sizeof(Talk)> bytes_of(const Talk& talk) {
    std::array<std::byte, sizeof talk> bytes{};
    std::memcpy(bytes.data(), &talk, sizeof talk);
    return bytes;
}

std::optional<Talk> talk_of(std::span<const std::byte> bytes) {
    Talk talk;
    if (bytes.size() != sizeof talk) return std::nullopt;
    std::memcpy(&talk, bytes.data(), sizeof talk);
    return talk;
}

SelftestTimes times_of(std::vector<Duration> all, std::size_t asked) {
    std::sort(all.begin(), all.end());
    if (all.empty()) return {.asked = asked};
    return {asked, all.size(), all[all.size() / 2], all[all.size() * 99 / 100]};
}

tl::expected<CardPath, std::string> open(const CardOptions& here, const CardPeer& peer) {
    CardPath path(here, {.patience = answer_max, .pulse_every = 1s});
    if (const auto opened = path.open(); !opened) return tl::unexpected(opened.error().message());
    CardPeers peers;
    peers.push_back(peer);
    path.set_peers(peers);
    return path;
}

// ---- The asking end ----------------------------------------------------------------------------

class Asking {
 public:
    Asking(CardPath path, MemberId peer) : path_(std::move(path)), peer_(peer) {}

    /// Until the other end answers. Empty: it does.
    std::string meet() {
        const Instant late = boot_now() + meeting_max;
        while (!trip()) {
            if (boot_now() < late) continue;
            const CardState state = path_.state(boot_now());
            return state.good() ? "the other end does not answer: is the selftest begun there?"
                                : state.reason;
        }
        return "";
    }

    SelftestTimes round_trips() {
        std::vector<Duration> all;
        for (std::size_t i = 0; i < trips; ++i) {
            if (const auto length = trip()) all.push_back(*length);
        }
        return times_of(std::move(all), trips);
    }

    /// All reads that come within `length`.
    std::vector<Duration> reads(Duration length) {
        std::vector<Duration> all;
        path_.update_from({.patience = answer_max, .pulse_every = read_every});
        path_.drain_pulses([](const PulseRead&) {});
        const Instant begin = boot_now();
        while (boot_now() < begin + length) {
            path_.wait(turn_max);
            path_.drain_pulses([&](const PulseRead& read) {
                if (read.begun > begin) all.push_back(read.ended - read.begun);
            });
        }
        return all;
    }

    void say(Word word) { path_.send(bytes_of({word, ++number_}), boot_now(), peer_); }

    /// How long it took from now on.
    std::optional<Duration> closed() {
        const Instant begin = boot_now();
        std::optional<Duration> after;
        while (!after && boot_now() < begin + closing_max) {
            path_.wait(turn_max);
            path_.drain_closed([&](MemberId, Instant when) { after = when - begin; });
        }
        return after;
    }

    const std::string& device() const { return path_.device(); }

 private:
    /// One datagram there and back; nothing: it did not come in time.
    std::optional<Duration> trip() {
        const Instant begin = boot_now();
        say(Word::echo);
        std::optional<Duration> length;
        while (!length && boot_now() < begin + answer_max) {
            path_.wait(turn_max);
            path_.drain([&](std::span<const std::byte> datagram, Instant arrived) {
                const auto talk = talk_of(datagram);
                if (talk && talk->number == number_) length = arrived - begin;
            });
        }
        return length;
    }

    CardPath path_;
    MemberId peer_;
    std::uint64_t number_ = 0;
};

// ---- The answering end -------------------------------------------------------------------------

/// The process that shows its memory, and may have to stand still or die. Its parent does that.
[[noreturn]] void answer(CardPath path, MemberId peer, int orders) {
    for (std::uint64_t turns = 1;; ++turns) {
        std::array<std::byte, wire::pulse_bytes> shown{};
        std::memcpy(shown.data(), &turns, sizeof turns);
        path.show(shown);
        path.drain([&](std::span<const std::byte> datagram, Instant) {
            const auto talk = talk_of(datagram);
            if (!talk) return;
            path.send(datagram, boot_now(), peer);
            if (talk->word != Word::echo && ::write(orders, &talk->word, 1) != 1) ::_exit(1);
        });
        path.wait(turn_max);
    }
}

/// The next order; nothing: none came in time, or the other process has ended.
std::optional<Word> next_order(int orders) {
    pollfd waited{orders, POLLIN, 0};
    const auto most = std::chrono::duration_cast<std::chrono::milliseconds>(conversation_max);
    Word word{};
    if (::poll(&waited, 1, static_cast<int>(most.count())) != 1) return std::nullopt;
    if (::read(orders, &word, 1) != 1) return std::nullopt;
    return word;
}

}  // namespace

tl::expected<SelftestReport, std::string> ask_selftest(const CardOptions& here,
                                                       const CardPeer& peer,
                                                       const Progress& progress) {
    auto path = open(here, peer);
    if (!path) return tl::unexpected(std::move(path.error()));
    Asking asking(std::move(*path), peer.id);
    progress("waits for the other end");
    if (std::string why = asking.meet(); !why.empty()) return tl::unexpected(std::move(why));
    SelftestReport report{.device = asking.device()};
    progress("sends datagrams there and back");
    report.round_trips = asking.round_trips();
    progress("reads the other end's memory");
    std::vector<Duration> reads = asking.reads(reading_for);
    const std::size_t count = reads.size();
    report.reads = times_of(std::move(reads), count);
    progress("has the other process stand still, and reads on");
    asking.say(Word::stop);
    // What was read within the first moments may have been read before it stood still.
    std::this_thread::sleep_for(stopped_for / 4);
    report.stopped_for = stopped_for;
    report.stopped_reads = asking.reads(stopped_for / 2).size();
    std::this_thread::sleep_for(stopped_for / 2);
    progress("has it killed, and waits until the card tells");
    asking.say(Word::end);
    report.closed_after = asking.closed();
    return report;
}

tl::expected<void, std::string> answer_selftest(const CardOptions& here, const CardPeer& peer,
                                                const Progress& progress) {
    std::array<int, 2> pipe{};
    if (::pipe(pipe.data()) != 0) return tl::unexpected(std::string(std::strerror(errno)));
    const pid_t child = ::fork();
    if (child < 0) return tl::unexpected(std::string(std::strerror(errno)));
    if (child == 0) {
        ::close(pipe[0]);
        auto path = open(here, peer);
        if (!path) ::_exit(1);
        answer(std::move(*path), peer.id, pipe[1]);
    }
    ::close(pipe[1]);
    progress("answers; begin the selftest at the other end");
    std::optional<Word> order;
    while ((order = next_order(pipe[0])) == Word::stop) {
        progress("stands still for a moment");
        ::kill(child, SIGSTOP);
        std::this_thread::sleep_for(stopped_for);
        ::kill(child, SIGCONT);
    }
    ::kill(child, SIGKILL);
    ::waitpid(child, nullptr, 0);
    ::close(pipe[0]);
    if (!order) return tl::unexpected(std::string("nobody asked, or the card could not be opened"));
    return {};
}

}  // namespace inquest::rdma
