// The matrix: the views of all members that this node can reach (docs/internals/verdicts.md).
//
// A view is one node's testimony about all others, from its newest beat. The caller passes each
// beat to heard(), and refreshes own() before it computes verdicts. Views and their observations
// expire here, so an outdated "I hear n3" counts for nothing.
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/beat.hpp"
#include "heartbeat/core/detector/roster.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

namespace inquest {

/// What one observer says of one peer, from the evidence of all its paths.
enum class Testimony : std::uint8_t {
    hears,   ///< a path is fresh
    doubts,  ///< none is fresh, one is late
    silent,  ///< none is fresh or late, at least one is silent: "I do not hear it"
    none,    ///< blind on all: it does not testify
};

Testimony testimony(const FixedVector<PathStatus, paths_max>& cells);

/// What one view says of one peer.
struct PeerObservation {
    bool made = false;                ///< its observer knows the peer
    Incarnation incarnation;          ///< newest heard, 0 = never
    std::optional<Instant> heard_at;  ///< its newest direct beat, on this node's clock
    bool relayed = false;
    bool left = false;
    Testimony testimony = Testimony::none;
    bool all_fresh =
        false;  ///< every path on which its observer can testify is fresh, one at least
    FixedVector<PathStatus, paths_max> cells;
};

struct View {
    bool present = false;     ///< a beat of its observer was heard
    bool left = false;        ///< its observer said goodbye
    bool stalled = false;     ///< its observer has stalled, and cannot testify yet
    bool stranded = false;    ///< its observer has lost both the ledger and its storage
    Incarnation incarnation;  ///< of the observer
    Session session;
    Sequence sequence;
    MemberId via = no_member_id;  ///< the relaying member
    Instant received{};
    Instant counted_from{};                       ///< received, plus own stalls since
    std::array<PeerObservation, members_max> of;  ///< by the peer's index in the roster
};

/// Whether a path that was not heard yet counts as a fault. It does only for this node's own paths.
enum class Unheard : std::uint8_t { excused, counted };

/// Converts a row of a beat that was sent at `sent_at`.
PeerObservation observation_of(const PeerRow& row, std::size_t paths, Instant sent_at,
                               Unheard unheard);

class Matrix {
 public:
    Matrix(const Roster& roster, Duration view_limit);

    /// A beat's row becomes its sender's view. A beat older than the view is ignored.
    void heard(std::size_t observer, const Beat& beat, Instant arrived);
    /// This node's own view. The caller rewrites it before each evaluation.
    View& own() { return views_[self_]; }
    void extend(Duration stall, Instant now);
    /// Adopts a new roster. Only the views and observations of remaining members are kept.
    void update_from(const Roster& roster, const PreviousIndexes& before);
    /// Sets the age at which a view expires.
    void end_views_after(Duration view_limit) { view_limit_ = view_limit; }

    const View& view(std::size_t observer) const { return views_[observer]; }
    /// True for this node's own view, and for a recent one whose owner has not said goodbye.
    bool current(std::size_t observer, Instant now) const;
    /// When the next view stops being current.
    Instant next_deadline(Instant now) const;

    /// The testimony of a current view about a peer. An expired `hears` abstains, and one about an
    /// earlier incarnation is a doubt.
    Testimony says(std::size_t observer, std::size_t peer, Incarnation newest, Instant now) const;

    /// True if the observer misses a peer and hears none. It then testifies against no peer.
    bool isolated(std::size_t observer) const;

    /// The votes of this node and of the members that hear it and are heard by it.
    int partition_votes(const Roster& roster, Incarnation own, Instant now) const;

 private:
    Duration view_limit_;
    std::size_t self_;
    std::size_t paths_;
    std::vector<MemberId> ids_;
    std::vector<View> views_;
};

}  // namespace inquest
