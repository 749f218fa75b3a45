// One guarded VM as this node knows it: what shall be (`duty`), what is (`domain`), what is on the
// guard's disk (`note`), and its phase. decision.hpp has the rule that looks at them.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/guard_line.hpp"
#include "vmguard/rules/hypervisor.hpp"
#include "vmguard/rules/last_writes.hpp"
#include "vmguard/rules/note.hpp"
#include "vmguard/rules/vm_phase.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace inquest::vmguard {

/// A VM that was resumed after an I/O error and runs for this long has disks that answer.
inline constexpr Duration storage_settles = std::chrono::seconds(5);

enum class ShutOut : std::uint8_t { no, yes };

/// What a VM is started from, as far as it has come.
struct StartText {
    std::uint64_t domain = 0;  ///< its digest
    std::vector<std::string> probes;
    std::string definition;
    bool complete = false;
};

/// What the rest of the guard knows against a step of the VM; an empty text: nothing.
struct Holds {
    std::string start;
    std::string release;  ///< holds a move too
    std::string second_writer;
    bool unsure = false;  ///< which disks are its newest
};

/// The I/O errors that have paused the VM.
struct StorageErrors {
    std::string disks;  ///< that did not answer last
    Instant seen;       ///< when a listing showed that last
    Instant resumed;    ///< the last try
    bool is_checking_images = false;
    int shut_out = 0;  ///< checks in a row that have found it shut out by Ceph
};

/// The calls to the hypervisor that have not returned, with the time of their order.
class PendingActions {
 public:
    void begin(VmAction action, Instant now) { since_[static_cast<std::size_t>(action)] = now; }
    void end(VmAction action) { since_[static_cast<std::size_t>(action)].reset(); }
    bool has(VmAction action) const { return since_[static_cast<std::size_t>(action)].has_value(); }
    /// Could one of them still start, end, pause or move the VM?
    bool may_change_state() const;
    /// One that has passed its deadline. A migration has none, since its abort has.
    std::optional<VmAction> overdue(Instant now) const;

 private:
    std::array<std::optional<Instant>, vm_actions> since_{};
};

/// False for the actions that change only a definition.
constexpr bool changes_state(VmAction action) {
    return action != VmAction::secure && action != VmAction::unmark;
}

struct LocalVm {
    VmUuid uuid{};
    std::string name;

    std::optional<wire::VmDuty> duty;  ///< nothing: no Duty has named it
    Instant owned_since;               ///< when the guard first heard of this ownership
    Instant wished_since;              ///< and of this part, or of this move
    Instant target_was_ready;          ///< the last Duty that said so of its move's target
    StartText text;
    Holds holds;

    std::optional<ListedVm> domain;  ///< nothing: the hypervisor has none of that uuid
    Instant listed;                  ///< when that listing was asked for
    Instant changed;                 ///< a listing from before says nothing any more
    Instant seen_running;            ///< the last listing in which the guest executed
    bool has_crashed = false;        ///< the last listing of its process has shown that
    LastWrites writes;
    StorageErrors storage;

    std::optional<Note> note;    ///< on this node's disk
    std::optional<Note> noting;  ///< on its way there

    Phase phase;
    PendingActions pending;

    void apply(const VmEvent& event) { phase = next_phase(std::move(phase), event); }
    template <typename P>
    const P* in() const {
        return std::get_if<P>(&phase);
    }

    /// All that it is started from is here.
    bool has_text() const { return duty && text.complete && text.domain == duty->domain; }
    /// The Duty comes from a ledger that lags: a newer ownership is noted here.
    bool is_duty_old() const {
        return duty && note && duty->since > 0 && note->since > duty->since;
    }
    bool is_known() const { return listed > changed; }
    bool was_listed() const { return listed > Instant(); }
    bool is_active() const { return domain && vmguard::is_active(domain->is); }
    /// True if the ledger lists the VM or its definition carries our mark.
    bool is_guarded() const { return duty || (domain && domain->marked); }
    /// What is unknown counts as running.
    bool may_have_process() const {
        return pending.has(VmAction::start) || !is_known() || is_active();
    }
    /// Its process is gone, and its writes may not have ended.
    bool is_draining() const { return !may_have_process() && writes.may_land(); }
    bool may_run() const { return may_have_process() || is_draining(); }
    /// Is that noted for the present ownership? Pre: it has a duty.
    bool is_noted(Noted what) const {
        return note && note->since == duty->since && note->what == what;
    }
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

}  // namespace inquest::vmguard
