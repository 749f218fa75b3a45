#include "tests/sim/cells/cell_run.hpp"

#include "heartbeat/base/random.hpp"
#include "heartbeat/core/node/node.hpp"
#include "tests/sim/cells/cell_network.hpp"
#include "tests/sim/cells/cell_router.hpp"

#include <algorithm>
#include <deque>
#include <functional>
#include <queue>
#include <utility>
#include <vector>

namespace inquest::sim {
namespace {

/// One host's part in one cell.
struct Seat {
    std::size_t host;
    std::size_t cell;
    Node node;
    std::set<std::size_t> condemns{};  ///< as of its last wake
};

/// Datagrams take no time, and no host's clock is wrong.
class CellRun {
 public:
    CellRun(const CellLayout& layout, const CellFaults& faults, std::uint64_t seed)
        : layout_(layout), network_(layout.hosts(), faults), seats_of_(layout.hosts()) {
        Random random(seed);
        for (std::size_t host = 0; host < layout.hosts(); ++host)
            routers_.emplace_back(layout, host, now_);
        for (std::size_t cell = 0; cell < layout.cells(); ++cell) {
            const ClusterConfig config = layout.config(cell, cell_timing);
            for (const std::size_t host : layout.members(cell))
                seat(config, host, cell, random.next());
        }
    }

    CellOutcome run() {
        while (alarms_.top().first.time_since_epoch() < cell_run_length) {
            const auto [due, place] = alarms_.top();
            alarms_.pop();
            now_ = due;
            network_.advance(now_.time_since_epoch());
            Seat& woken = seats_[place];
            const bool runs = network_.runs(woken.host);
            if (runs) wake(woken);
            alarms_.emplace(runs ? woken.node.next_deadline() : now_ + cell_timing.beat_interval,
                            place);
        }
        for (std::size_t host = 0; host < layout_.hosts(); ++host) {
            if (network_.runs(host) && !has_lease(host)) outcome_.without_lease.insert(host);
        }
        return outcome_;
    }

 private:
    using Alarm = std::pair<Instant, std::size_t>;

    void seat(const ClusterConfig& config, std::size_t host, std::size_t cell, std::uint64_t seed) {
        const Identity identity{.self = CellLayout::id_of(host),
                                .incarnation = Incarnation(1),
                                .session = Session(1),
                                .boot_tag = 1,
                                .seed = seed};
        Node& node = seats_.emplace_back(Seat{host, cell, Node(config, identity, now_)}).node;
        LedgerView told{.grants = CellLayout::votes(host), .armed = true};
        for (std::size_t voter = 0; voter < voters_max; ++voter)
            told.voters.push_back(CellLayout::id_of(voter));
        node.step(now_, told, unread_);
        seats_of_[host].push_back(&seats_.back());
        alarms_.emplace(node.next_deadline(), seats_.size() - 1);
    }

    /// Pre: the cell has the host.
    Seat& seat_of(std::size_t host, std::size_t cell) const {
        return *seats_of_[host][CellLayout::votes(host) ? cell : 0];
    }

    bool has_lease(std::size_t host) const {
        return std::any_of(seats_of_[host].begin(), seats_of_[host].end(), [&](const Seat* one) {
            return one->node.lease().remaining({now_, now_.time_since_epoch()}) > Duration::zero();
        });
    }

    void wake(Seat& woken) {
        actions_.clear();
        unread_.clear();
        woken.condemns.clear();
        woken.node.step(now_, Wake{now_.time_since_epoch()}, actions_);
        for (const Action& action : actions_) {
            if (const auto* own = std::get_if<SendBeat>(&action)) {
                const bool is_urgent = routers_[woken.host].is_unconfirmed(now_);
                spread({own->beat, woken.cell, is_urgent}, woken.host);
            } else if (const auto* relay = std::get_if<RelayBeat>(&action)) {
                send({relay->beat, woken.cell, false}, woken.host, CellLayout::host_of(relay->to),
                     relay->path);
            } else if (const auto* proposals = std::get_if<Proposals>(&action)) {
                for (const CondemnProposal& one : proposals->condemn)
                    woken.condemns.insert(CellLayout::host_of(one.member));
            }
        }
        if (network_.coordinator() == woken.host) decide(woken);
    }

    /// A voter is condemned only if no cell hears it.
    void decide(const Seat& woken) {
        const std::vector<Seat*>& all = seats_of_[woken.host];
        for (const std::size_t host : woken.condemns) {
            const auto agrees = [host](const Seat* one) { return one->condemns.contains(host); };
            if (!CellLayout::votes(host) || std::all_of(all.begin(), all.end(), agrees))
                outcome_.condemned.try_emplace(host, now_.time_since_epoch());
        }
    }

    /// From its sender, and on through every host that carries it. A carrier uses all paths.
    void spread(const CellBeat& sent, std::size_t sender) {
        std::deque<std::size_t> carriers;
        const auto send_on = [&](const CellBeat& one, std::size_t from, PathId path) {
            for (const std::size_t to : routers_[from].receivers(one, now_)) {
                if (to != from && to != sender && send(one, from, to, path) &&
                    routers_[to].take(one, from, now_))
                    carriers.push_back(to);
            }
        };
        send_on(sent, sender, sent.beat.path);
        if (!carriers.empty()) carried_ = sent.beat;
        for (; !carriers.empty(); carriers.pop_front()) {
            carried_.via = CellLayout::id_of(carriers.front());
            for (std::uint8_t path = 0; path < CellLayout::paths; ++path)
                send_on({carried_, sent.cell, sent.is_urgent}, carriers.front(), PathId(path));
        }
    }

    /// True: it has arrived.
    bool send(const CellBeat& sent, std::size_t from, std::size_t to, PathId path) {
        count(from);
        if (!network_.passes(from, to, path.value)) return false;
        if (layout_.has(sent.cell, to))
            seat_of(to, sent.cell).node.step(now_, BeatHeard{sent.beat, path, now_}, unread_);
        return true;
    }

    void count(std::size_t sender) {
        static_assert(cell_faults_begin == 1s);
        if (now_.time_since_epoch() >= cell_faults_begin) return;
        if (CellLayout::votes(sender))
            outcome_.voter_sends += 1.0 / voters_max;
        else
            outcome_.other_sends += 1.0 / static_cast<double>(layout_.hosts() - voters_max);
    }

    const CellLayout& layout_;
    CellNetwork network_;
    Instant now_{};
    std::vector<CellRouter> routers_;
    std::deque<Seat> seats_;
    std::vector<std::vector<Seat*>> seats_of_;  ///< by host, in the order of the cells
    std::priority_queue<Alarm, std::vector<Alarm>, std::greater<>> alarms_;
    Actions actions_;
    Actions unread_;  ///< transitions that arrivals tell
    Beat carried_;
    CellOutcome outcome_;
};

}  // namespace

CellOutcome run_cells(const CellLayout& layout, const CellFaults& faults, std::uint64_t seed) {
    return CellRun(layout, faults, seed).run();
}

}  // namespace inquest::sim
