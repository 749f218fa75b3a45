// One overload of `on` for each row of the table in README.md. Every other pair changes nothing.
#include "vmguard/rules/vm_phase.hpp"

#include "vmguard/domain/restart_reason.hpp"

#include <concepts>
#include <utility>

namespace inquest::vmguard {
namespace {

using namespace phase;
using namespace event;

template <typename P, typename... Ones>
concept OneOf = (std::same_as<P, Ones> || ...);

/// The VM has a process that the guard has not asked to end.
template <typename P>
concept Alive = OneOf<P, Running, Migrating, MoveFailed>;
template <typename P>
concept Off = OneOf<P, Stopped, Waiting, Saved, MigratedOutside>;

template <typename P, typename E>
Phase on(P phase, const E&) {
    return phase;
}

// ---- The ledger ---------------------------------------------------------------------------------

template <Off P>
Phase on(P, const NewOwnership&) {
    return Stopped{};
}
Phase on(MoveFailed, const NewOwnership&) { return Running{}; }
Phase on(ShuttingDown down, const NewOwnership&) {
    down.is_cancelled = true;
    return down;
}

Phase on(MoveFailed, const DesiredChanged&) { return Running{}; }
Phase on(Migrating migrating, const DesiredChanged&) {
    migrating.is_abandoned = migrating.is_of_old_move = true;
    return migrating;
}
Phase on(ShuttingDown down, const DesiredChanged& change) {
    down.is_cancelled = down.is_cancelled || change.shall_run;
    return down;
}

// ---- Listings -----------------------------------------------------------------------------------

template <Off P>
Phase on(P, const SeenActive&) {
    return Running{};
}
Phase on(Running running, const SeenActive&) {
    running.is_confirmed = true;
    return running;
}

template <Alive P>
Phase on(P, const SeenEnded& ended) {
    return ended.next;
}
Phase on(ShuttingDown down, const SeenEnded&) {
    if (down.move_error == domain::container_restart_reason) return Stopped{};
    const bool has_restarted = !down.move_error.empty() && !down.is_cancelled;
    return Stopped{has_restarted ? "shut down, as live migration failed: " + down.move_error : ""};
}
Phase on(PoweringOff off, const SeenEnded&) { return Stopped{std::move(off.how)}; }

template <OneOf<Stopped, Starting, Running, Migrating, MoveFailed> P>
Phase on(P, const SeenSaved&) {
    return Saved{};
}
template <OneOf<Running, Migrating, MoveFailed, ShuttingDown, PoweringOff> P>
Phase on(P, const SeenMigrated&) {
    return Stopped{};
}
template <OneOf<Running, Migrating, MoveFailed, ShuttingDown> P>
Phase on(P, const SeenMigratedOutside&) {
    return MigratedOutside{};
}
Phase on(PoweringOff, const SeenMigratedOutside&) { return Stopped{}; }

// ---- Starts -------------------------------------------------------------------------------------

template <Off P>
Phase on(P, const StartRequested&) {
    return Starting{.restores = std::same_as<P, Saved>};
}
template <OneOf<Starting, Waiting, Saved> P>
Phase on(P, const Started& started) {
    return Running{.has_skipped_hook = started.has_skipped_hook};
}
Phase on(Starting, const StartFailed& failed) { return failed.next; }

// ---- Moves --------------------------------------------------------------------------------------

Phase on(Running, const MigrationRequested& requested) { return Migrating{requested.now}; }
Phase on(MoveFailed failed, const MigrationRequested& requested) {
    return Migrating{requested.now, failed.tries + 1};
}
Phase on(Migrating migrating, const AbortRequested& requested) {
    migrating.abort = migrating.abort.value_or(requested.why);
    return migrating;
}
Phase on(Migrating migrating, const MigrationUnanswered& lost) {
    migrating.is_abandoned = true;
    migrating.abort = migrating.abort.value_or(lost.error);
    return migrating;
}
Phase on(Migrating migrating, const MigrationFailed& failed) {
    return MoveFailed{migrating.abort.value_or(failed.error), failed.now, migrating.tries};
}
Phase on(Migrating, const MigrationEnded&) { return Running{}; }
template <OneOf<Running, MoveFailed> P>
Phase on(P, const MoveGivenUp& given_up) {
    return MoveFailed{.error = given_up.error, .when = given_up.now, .is_final = true};
}

// ---- Ends ---------------------------------------------------------------------------------------

template <OneOf<Running, MoveFailed> P>
Phase on(P, const ShutdownRequested& requested) {
    return ShuttingDown{requested.now,
                        requested.is_pressed ? std::optional(requested.now) : std::nullopt,
                        requested.move_error};
}
Phase on(ShuttingDown down, const ShutdownRequested& requested) {
    if (down.is_cancelled) return on(Running{}, requested);
    if (requested.is_pressed) down.pressed = requested.now;
    return down;
}
template <OneOf<Starting, Running, Migrating, MoveFailed, ShuttingDown> P>
Phase on(P, const PowerOffRequested& requested) {
    return PoweringOff{requested.how};
}

Phase on(Waiting, const TimedOut&) { return Stopped{}; }
template <OneOf<ShuttingDown, PoweringOff> P>
Phase on(P, const TimedOut&) {
    return Running{};
}

}  // namespace

Phase next_phase(Phase phase, const VmEvent& event) {
    return std::visit([](auto& from, const auto& what) { return on(std::move(from), what); }, phase,
                      event);
}

bool is_expected_to_run(const Phase& phase) {
    return std::visit([]<typename P>(const P&) { return Alive<P>; }, phase);
}

}  // namespace inquest::vmguard
