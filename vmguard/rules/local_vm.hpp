// One guarded VM as this node knows it, and the rule that says what is to be done about it now.
//
// The rule looks at what shall be (the newest Duty), what is (the newest Listing) and what is
// noted, never at how it came to be so. A step that was lost or failed is therefore found missing
// again, and a guard that has just been started goes on where the last one stopped.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/guard_line.hpp"
#include "vmguard/rules/format.hpp"
#include "vmguard/rules/hypervisor.hpp"
#include "vmguard/rules/last_writes.hpp"
#include "vmguard/rules/note.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace inquest::vmguard {

/// From the first request to shut down to the end of patience.
inline constexpr Duration shutdown_grace_default = std::chrono::seconds(60);
/// While the machine shuts down, a guest waits so long for a node to move to.
inline constexpr Duration destination_awaited = std::chrono::seconds(8);
/// A guest that was booting heard nothing, so it is asked again.
inline constexpr Duration shutdown_asked_again = std::chrono::seconds(10);
/// What the guest's addresses have said is true for so long.
inline constexpr Duration silence_lasts = std::chrono::seconds(10);
inline constexpr Duration veto_lasts = std::chrono::seconds(2);
/// Who has died over a move is condemned by then, or back.
inline constexpr Duration move_tried_again = std::chrono::seconds(5);
inline constexpr Duration storage_tried_again = std::chrono::seconds(10);
/// Who was resumed and runs for so long has disks that answer.
inline constexpr Duration storage_settles = std::chrono::seconds(5);

/// A guest that Ceph has shut out is ended after so many checks, with a resume between them.
inline constexpr int shut_out_checks = 2;

enum class ShutOut : std::uint8_t { no, yes };

/// What holds for all guests of this node.
struct Ground {
    const Format& format;
    Instant now;
    bool leased = false;
    bool condemned = false;
    bool in_touch = false;  ///< the hypervisor answers
    std::string unwritten;  ///< why nothing can be noted; empty: it can
    Duration shutdown_grace = shutdown_grace_default;
    bool attended = true;  ///< false: inquestd has gone since its last Duty, so nothing starts
    HookState::Is hook = HookState::Is::proven;
    bool is_held = false;  ///< the hypervisor starts nothing now
    /// Running VMs may run on without `leased`: inquestd has renewed the lease without a Duty, or
    /// the cluster is disarmed. No VM starts, resumes or moves on this ground.
    bool is_tolerated = false;

    bool is_isolated() const { return !leased && !is_tolerated; }
};

/// What a VM is started from, as far as it has come.
struct StartText {
    std::uint64_t domain = 0;  ///< its digest
    std::vector<std::string> probes;
    std::string definition;
    bool complete = false;
};

/// Why a guest waits for its disks or its definition (follower.hpp); empty: it does not.
struct Holds {
    std::string start;
    std::string release;  ///< holds a move too
    std::string second_writer;
    bool unsure = false;  ///< which disks are its newest
};

struct LocalVm {
    VmUuid uuid{};
    std::string name;
    std::optional<wire::VmDuty> duty;  ///< nothing: no Duty has named it
    /// The ledger that it comes from lags: a newer ownership is noted here.
    bool behind = false;
    StartText text;
    Holds holds;
    LastWrites writes;

    std::optional<ListedVm> domain;     ///< nothing: the hypervisor has none of that uuid
    Instant seen;                       ///< when it was asked
    Instant doubted;                    ///< what was seen before says nothing any more
    std::array<bool, deeds> in_hand{};  ///< [Deed] asked for, and no outcome yet
    std::optional<Note> note;           ///< on this node's disk
    std::optional<Note> noting;         ///< on its way there
    bool lives = false;                 ///< it was seen running, and we have not ended it since
    bool strayed = false;               ///< somebody has migrated it past us
    std::optional<Instant> move_again;  ///< it could not move as it runs, and is tried once more
    bool stays = false;                 ///< nor could it then
    bool past_hook = false;             ///< libvirt's hook did not ask when it was started

    Instant retry_at;     ///< after a failure
    std::string failure;  ///< the last one, while it is waited for a retry
    bool locked = false;  ///< it was that somebody holds its disk
    std::optional<Instant> shutdown_begun;
    Instant shutdown_asked;
    bool ignored_button = false;  ///< so its power was cut
    std::string move_failure;     ///< the hypervisor's reason
    /// The machine shuts down: since when this guest has waited for a destination, or an owner.
    std::optional<Instant> evicted;
    Instant resumed;      ///< last tried
    std::string storage;  ///< the disks that did not answer last
    Instant stuck;        ///< last seen so
    bool checking_images = false;
    int shut_out = 0;  ///< checks in a row that have found it so
    bool probing = false;
    std::optional<Instant> probed;
    std::string life_elsewhere;  ///< what the last probe found; empty: nothing answered

    /// All that it is started from is here.
    bool has_text() const { return duty && text.complete && text.domain == duty->domain; }
    bool is_in_hand(Deed deed) const { return in_hand[static_cast<std::size_t>(deed)]; }
    bool is_known() const { return seen > doubted; }
    bool was_listed() const { return seen > Instant(); }
    bool is_active() const { return domain && vmguard::is_active(domain->is); }
    /// By the ledger, or by its own mark. Of what runs and is neither nobody is told.
    bool is_guarded() const { return duty || (domain && domain->marked); }
    /// What is unknown counts as running.
    bool may_have_process() const { return is_in_hand(Deed::start) || !is_known() || is_active(); }
    /// Its process is gone, and its writes may not have ended.
    bool is_draining() const { return !may_have_process() && writes.may_land(); }
    bool may_run() const { return may_have_process() || is_draining(); }
    /// Once it has been decided nothing takes it back, not even before it is on the disk.
    bool is_ending(std::uint64_t since) const { return ends(noting, since) || has_ended(since); }
    bool has_ended(std::uint64_t since) const { return ends(note, since); }

 private:
    static bool ends(const std::optional<Note>& said, std::uint64_t since) {
        return said && said->since >= since && said->what == Noted::ended;
    }
};

/// This boot owns it, whatever shall become of it.
constexpr bool is_ours(const wire::VmDuty& duty) {
    return duty.part == wire::VmPart::run || duty.part == wire::VmPart::stop ||
           duty.part == wire::VmPart::leave;
}

/// How it stands, and what is missing for it to stand as it shall.
struct Judgement {
    wire::VmState state = wire::VmState::absent;
    std::string why;
    std::optional<Deed> deed;
    std::optional<Note> note;   ///< to be on the disk
    bool fetch = false;         ///< what it is started from is missing
    bool probe = false;         ///< are its addresses silent, and its RBD images unwatched?
    bool check_images = false;  ///< has Ceph shut it out?
    Instant again = never;      ///< the guard checks the VM again then, even without an event
};

/// From the power button to the power cut. Pre: the guest has a duty.
Duration shutdown_timeout(const LocalVm& guest, const Ground& ground);

Judgement judge(const LocalVm& guest, const Ground& ground);

/// Why a start of it is refused, whoever asks; empty: it is our own, and may go on.
std::string refusal_to_start(const LocalVm& guest, const Ground& ground);

}  // namespace inquest::vmguard
