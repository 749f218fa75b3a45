#include "heartbeat/core/detector/matrix.hpp"

#include <algorithm>
#include <utility>

namespace inquest {

Testimony testimony(const FixedVector<PathStatus, paths_max>& cells) {
    bool late = false;
    bool silent = false;
    for (const PathStatus& status : cells) {
        switch (status.state) {
            case PathState::fresh: return Testimony::hears;
            case PathState::late: late = true; break;
            case PathState::silent:
            case PathState::frozen: silent = true; break;
            case PathState::blind: break;
        }
    }
    if (late) return Testimony::doubts;
    return silent ? Testimony::silent : Testimony::none;
}

namespace {

/// Does this cell say anything of the path, rather than of its observer's state of mind?
bool counts(const PathStatus& status, Unheard unheard) {
    if (status.state != PathState::blind) return true;
    switch (status.reason) {
        case BlindReason::off:
        case BlindReason::stall: return false;
        case BlindReason::overrun:
        case BlindReason::not_heard_yet: return unheard == Unheard::counted;
        case BlindReason::none:
        case BlindReason::link_down: return true;
    }
    return true;
}

/// Does the row only bring a newer age to what was claimed before?
bool repeats(const PeerRow& row, std::size_t paths, const PeerObservation& before) {
    return before.made && before.incarnation == row.incarnation && before.relayed == row.relayed &&
           before.left == row.left && row.age_ms != age_unknown_ms && row.cells.size() == paths &&
           before.cells == row.cells;
}

/// The place of the peer's row, looked for from `expected` on and around the end.
std::optional<std::size_t> find_row(const Beat& beat, MemberId peer, std::size_t expected) {
    const std::size_t rows = beat.row.size();
    for (std::size_t i = 0; i < rows; ++i) {
        const std::size_t index = expected + i < rows ? expected + i : expected + i - rows;
        if (beat.row[index].peer == peer) return index;
    }
    return std::nullopt;
}

}  // namespace

PeerObservation observation_of(const PeerRow& row, std::size_t paths, Instant sent_at,
                               Unheard unheard) {
    PeerObservation made;
    made.made = true;
    made.incarnation = row.incarnation;
    if (row.age_ms != age_unknown_ms)
        made.heard_at = sent_at - std::chrono::milliseconds(row.age_ms);
    made.relayed = row.relayed;
    made.left = row.left;
    bool all_fresh = true;
    for (std::size_t i = 0; i < std::min(paths, row.cells.size()); ++i) {
        const PathStatus status = row.cells[i];
        made.cells.push_back(status);
        if (counts(status, unheard)) all_fresh = all_fresh && status.state == PathState::fresh;
    }
    made.testimony = testimony(made.cells);
    made.all_fresh = all_fresh && made.testimony == Testimony::hears;
    return made;
}

Matrix::Matrix(const Roster& roster, Duration view_limit)
    : view_limit_(view_limit),
      self_(roster.self()),
      paths_(roster.path_count()),
      views_(roster.size()) {
    for (std::size_t i = 0; i < roster.size(); ++i) ids_.push_back(roster.id(i));
    views_[self_].present = true;
}

void Matrix::heard(std::size_t observer, const Beat& beat, Instant arrived) {
    View& view = views_[observer];
    const bool same_session =
        view.present && view.incarnation == beat.incarnation && view.session == beat.session;
    if (same_session && beat.sequence < view.sequence) return;
    view.present = true;
    view.left = beat.goodbye;
    view.stalled = beat.stalled;
    view.stranded = beat.stranded;
    view.incarnation = beat.incarnation;
    view.session = beat.session;
    view.sequence = beat.sequence;
    view.via = beat.via;
    view.received = arrived;
    view.counted_from = arrived;
    // A sender with another configuration may speak of more paths than there are here.
    const std::size_t paths = std::min<std::size_t>(beat.paths, paths_);
    // Rows come in the roster's order, as a rule; so the search for the next begins behind the
    // last.
    std::size_t expected = 0;
    for (std::size_t peer = 0; peer < ids_.size(); ++peer) {
        const std::optional<std::size_t> found = find_row(beat, ids_[peer], expected);
        if (found) expected = *found + 1;
        PeerObservation& made = view.of[peer];
        if (found && repeats(beat.row[*found], paths, made)) {
            made.heard_at = arrived - std::chrono::milliseconds(beat.row[*found].age_ms);
            continue;
        }
        const PeerObservation before = made;
        made = found ? observation_of(beat.row[*found], paths, arrived, Unheard::excused)
                     : PeerObservation{};
        // An age too long to be said grows no shorter: its instant is known from before.
        if (same_session && !made.heard_at && made.incarnation == before.incarnation)
            made.heard_at = before.heard_at;
    }
}

void Matrix::extend(Duration stall, Instant now) {
    for (View& view : views_) view.counted_from = std::min(view.counted_from + stall, now);
}

void Matrix::update_from(const Roster& roster, const PreviousIndexes& before) {
    std::vector<View> views(roster.size());
    for (std::size_t observer = 0; observer < views.size(); ++observer) {
        if (!before[observer]) continue;
        View& view = views[observer];
        const View& kept = views_[*before[observer]];
        view = kept;
        view.of = {};
        for (std::size_t peer = 0; peer < views.size(); ++peer) {
            if (before[peer]) view.of[peer] = kept.of[*before[peer]];
        }
        if (view.via != no_member_id && !roster.index_of(view.via)) view.via = no_member_id;
    }
    views_ = std::move(views);
    self_ = roster.self();
    paths_ = roster.path_count();
    ids_.clear();
    for (std::size_t i = 0; i < roster.size(); ++i) ids_.push_back(roster.id(i));
}

bool Matrix::current(std::size_t observer, Instant now) const {
    if (observer == self_) return true;
    const View& view = views_[observer];
    return view.present && !view.left && now - view.counted_from < view_limit_;
}

Instant Matrix::next_deadline(Instant now) const {
    Instant next = never;
    for (std::size_t i = 0; i < views_.size(); ++i) {
        if (i == self_ || !views_[i].present) continue;
        const Instant ends = views_[i].counted_from + view_limit_;
        if (ends > now) next = std::min(next, ends);
    }
    return next;
}

bool Matrix::isolated(std::size_t observer) const {
    bool misses_somebody = false;
    for (std::size_t peer = 0; peer < views_.size(); ++peer) {
        if (peer == observer) continue;
        const PeerObservation& made = views_[observer].of[peer];
        const bool heard = made.relayed || made.testimony == Testimony::hears ||
                           made.testimony == Testimony::doubts;
        if (heard) return false;
        misses_somebody = misses_somebody || made.testimony == Testimony::silent;
    }
    return misses_somebody;
}

Testimony Matrix::says(std::size_t observer, std::size_t peer, Incarnation newest,
                       Instant now) const {
    const View& view = views_[observer];
    const PeerObservation& made = view.of[peer];
    if (made.testimony == Testimony::silent && isolated(observer)) return Testimony::none;
    if (made.testimony != Testimony::hears || observer == self_) return made.testimony;
    // Own stalls have put off the view's end; they put off the wearing off by the same length.
    const Instant stale = made.heard_at
                              ? *made.heard_at + (view.counted_from - view.received) + view_limit_
                              : view.counted_from + view_limit_;
    // A doubt would be more than it said, and would tarnish a third member when its observer is
    // lost.
    if (now >= stale) return Testimony::none;
    return made.incarnation < newest ? Testimony::doubts : Testimony::hears;
}

int Matrix::partition_votes(const Roster& roster, Incarnation own, Instant now) const {
    int votes = roster.votes(self_) ? 1 : 0;
    const auto hears = [](const PeerObservation& observation) {
        return observation.relayed || observation.testimony == Testimony::hears ||
               observation.testimony == Testimony::doubts;
    };
    for (std::size_t i = 0; i < views_.size(); ++i) {
        if (i == self_ || !roster.votes(i) || !current(i, now)) continue;
        // A current view is not enough: a node that is blind on all paths hears no peer.
        const PeerObservation& of_me = views_[i].of[self_];
        const bool together =
            hears(views_[self_].of[i]) && hears(of_me) && of_me.incarnation == own;
        votes += together ? 1 : 0;
    }
    return votes;
}

}  // namespace inquest
