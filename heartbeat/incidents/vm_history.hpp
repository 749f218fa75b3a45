// When each VM ran, was down or was stopped: the one record from which all nodes report.
//
// The coordinator adds marks, some of which carry notes (history_note.hpp), and the nodes exchange
// those that they lack (history_exchange.hpp). No mark ever changes, so the order of their arrival
// does not matter. Nothing decides by them.
//
// A coordinator overrules only the time that it has lived through. That limits the harm of a wrong
// clock, and of a node that was cut off.
#pragma once

#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/incidents/history_note.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::incidents {

inline constexpr std::size_t history_marks_max = 20'000;

/// inquestd keeps this file in its state folder, and a copy for `inquest report` beside its socket.
inline constexpr const char* vm_history_file = "vm-history";
inline constexpr std::size_t vm_history_bytes_max = std::size_t{32} << 20U;

/// From `since` on the VM is in this state, whatever earlier marks say of that time.
struct VmMark {
    std::uint64_t vm = 0;  ///< a hash of its UUID; 0: a coordinator begins to measure
    std::string name;
    std::string state;  ///< `running`, `stopped`, `unguarded`, or the cause of a downtime
    Wall since{};

    bool is_wanted() const { return state != "stopped" && state != "unguarded"; }
    bool is_down() const { return is_wanted() && state != "running"; }
};

/// What the coordinator sees at one moment.
struct VmSurvey {
    Wall time{};
    std::vector<VmMark> ended{};  ///< downtimes that end now; one without length was a false alarm
    std::vector<VmMark>
        vms{};  ///< all guarded ones; an empty state: it is to run, and may or may not
    Duration watched = Duration::max();  ///< for so long this node has measured without a gap
    bool follows_gap = false;            ///< it has seen no other coordinator measure before it
    std::string node{};                  ///< the coordinator
    std::vector<HistoryNote> notes{};    ///< with all verdicts and failed parts, oldest first
    std::set<std::uint64_t> halted{};    ///< the VMs that certainly did not run a moment ago
};

class VmHistory {
 public:
    struct Record {
        VmMark mark;
        std::uint64_t hash = 0;  ///< of its line
        Wall written{};          ///< by the coordinator's clock
    };
    /// The key orders the marks as they were written.
    using Records = std::map<std::uint64_t, Record>;

    /// It keeps so many marks, and of the older ones the last of each guarded VM. The notes on
    /// faults count apart, up to the same number, so that a verdict that flaps displaces only
    /// those.
    explicit VmHistory(std::size_t marks_max = history_marks_max) : marks_max_(marks_max) {}

    /// Adds a mark for all that differs from the history.
    void record(const VmSurvey& survey);
    /// Adds a node's note about itself, if it is news. It never begins a history.
    void record_own(const HistoryNote& note, Wall now);
    /// Adds the marks of another history's lines, and skips damaged lines.
    void merge(std::string_view lines);

    const Records& records() const { return records_; }
    /// The marks that count at `now`, in their order. Those from the future do not, nor those of a
    /// clock that went back, until that clock has run up to the marks before them.
    std::vector<const Records::value_type*> counted(Wall now) const;
    /// The ends of the times in which no coordinator measured, and whose begin is not known.
    std::vector<Wall> gap_ends(Wall since, Wall now) const;
    /// The sum of all marks' hashes.
    std::uint64_t hash() const { return hash_; }
    /// It rises with each new mark.
    std::uint64_t revision() const { return revision_; }
    bool is_full() const { return first_kept(Share::vms) != 0; }
    /// The record of the VMs is complete from this time on.
    std::optional<Wall> begin_time(Wall now) const;
    std::string text() const;

 private:
    enum class Share : std::uint8_t { vms, faults };
    using Latest = std::map<std::uint64_t, const VmMark*>;

    static Share share_of(const VmMark& mark);
    /// The oldest key that fits that share; 0 if all fit.
    std::uint64_t first_kept(Share share) const;
    const VmMark& append(const VmMark& mark, Wall now);
    void mark_begin(const VmSurvey& survey);
    void mark_gap(const VmSurvey& survey);
    std::set<std::uint64_t> record_notes(const VmSurvey& survey, Latest& latest);
    void trim();

    std::size_t marks_max_;
    Records records_;
    std::uint64_t revision_ = 0;
    std::uint64_t hash_ = 0;
};

/// Nothing for the mark of a VM.
std::optional<HistoryNote> note_in(const VmMark& mark);

/// "HASH KEY WRITTEN SINCE VM STATE NAME", with its newline.
std::string history_line(std::uint64_t key, const VmHistory::Record& record);

/// FNV-1a.
std::uint64_t history_hash(std::string_view bytes);

}  // namespace inquest::incidents
