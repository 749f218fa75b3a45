#include "heartbeat/incidents/vm_history.hpp"

#include "heartbeat/base/printable.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <sstream>
#include <utility>

namespace inquest::incidents {
namespace {

constexpr std::size_t history_line_bytes_max = 700;
/// Clocks that differ by less are taken for the same.
constexpr Duration history_skew_max = std::chrono::minutes(2);
constexpr const char* gap_end_name = "gap";
constexpr std::size_t note_bytes_max = 500;

using NoteKind = HistoryNote::Kind;

std::string note_head(NoteKind kind, const std::string& subject) {
    return fmt::format("\t{}\t{}\t", static_cast<char>(kind), mask_controls(subject));
}

/// It looks like the mark of a VM that is not guarded, which release 0.5 passes on and ignores.
VmMark mark_of(const HistoryNote& note) {
    const std::string head = note_head(note.kind, note.subject);
    const std::string text = head + note.state + '\t' + mask_controls(note.detail);
    return {history_hash(head), text.substr(0, note_bytes_max), "unguarded", note.since};
}

std::string mark_text(std::uint64_t key, const VmHistory::Record& record) {
    const VmMark& mark = record.mark;
    return fmt::format("{} {} {} {} {} {}", key, record.written.time_since_epoch().count(),
                       mark.since.time_since_epoch().count(), mark.vm, mark.state, mark.name);
}

bool is_note(const VmMark& mark) {
    return mark.name.size() >= 3 && mark.name[0] == '\t' && !mark.is_wanted();
}

/// The coordinator saw the VM run until `seen` began, so a wrong clock has dated `last`.
bool is_misdated(const VmMark& last, const VmMark& seen, const VmSurvey& survey) {
    // A guest without its network still runs, so it can fail later.
    if (last.state == "network") return false;
    return last.is_down() && seen.is_down() && seen.since - last.since > history_skew_max &&
           survey.time - seen.since + std::chrono::seconds(1) < survey.watched;
}

}  // namespace

std::uint64_t history_hash(std::string_view bytes) {
    std::uint64_t hash = 0xcbf29ce484222325;
    for (const char byte : bytes) hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3U;
    return hash;
}

std::optional<HistoryNote> note_in(const VmMark& mark) {
    if (!is_note(mark)) return std::nullopt;
    HistoryNote note{.kind = static_cast<NoteKind>(mark.name[1]), .since = mark.since};
    std::istringstream fields(mark.name.substr(3));
    for (std::string* field : {&note.subject, &note.state, &note.detail})
        std::getline(fields, *field, '\t');
    return note;
}

std::string history_line(std::uint64_t key, const VmHistory::Record& record) {
    return fmt::format("{} {}\n", record.hash, mark_text(key, record));
}

std::vector<const VmHistory::Records::value_type*> VmHistory::counted(Wall now) const {
    std::vector<const Records::value_type*> kept, behind;
    for (const auto& one : records_) {
        const Wall written = one.second.written;
        if (written > now + history_skew_max) continue;
        const auto lag_after = [&](const auto& marks) {
            return marks.empty() ? Duration::zero() : marks.back()->second.written - written;
        };
        if (lag_after(kept) > history_skew_max) {
            if (lag_after(behind) <= history_skew_max) behind.push_back(&one);
            continue;
        }
        // A clock that runs up to the kept marks writes just before them. One that is set skips
        // that.
        if (!behind.empty() && lag_after(kept) > history_skew_max / 2) {
            while (!kept.empty() && kept.back()->second.written > behind.front()->second.written)
                kept.pop_back();
            kept.insert(kept.end(), behind.begin(), behind.end());
        }
        behind.clear();
        kept.push_back(&one);
    }
    return kept;
}

const VmMark& VmHistory::append(const VmMark& mark, Wall now) {
    auto key = static_cast<std::uint64_t>(now.time_since_epoch().count());
    if (!records_.empty()) key = std::max(key, records_.rbegin()->first + 1);
    Record& added = records_[key] = {mark, 0, now};
    added.hash = history_hash(mark_text(key, added));
    hash_ += added.hash;
    ++revision_;
    return added.mark;
}

void VmHistory::record_own(const HistoryNote& note, Wall now) {
    const VmMark mark = mark_of(note);
    const auto found = std::find_if(records_.rbegin(), records_.rend(),
                                    [&](const auto& one) { return one.second.mark.vm == mark.vm; });
    const auto last = found == records_.rend() ? std::nullopt : note_in(found->second.mark);
    if (records_.empty() || (last && last->state == note.state)) return;
    // A run that never had a quorum does not date the node's absence.
    const bool had_quorum = last && (last->state == "present" || last->state == "isolated");
    if (note.kind == NoteKind::presence && note.state != "present" && !had_quorum) return;
    append(mark, now);
    trim();
}

/// If the newest mark does not count, a new one shows all readers where this clock stands.
void VmHistory::mark_begin(const VmSurvey& survey) {
    const auto marks = counted(survey.time);
    if (!marks.empty() && survey.follows_gap)
        mark_gap(survey);
    else if (marks.empty() || marks.back()->first != records_.rbegin()->first)
        append({0, "-", "unguarded", survey.time}, survey.time);
}

/// The VMs that ran before the gap are in doubt, until a survey shows what has become of them.
void VmHistory::mark_gap(const VmSurvey& survey) {
    Latest latest;
    std::optional<Wall> away;
    for (const auto* one : counted(survey.time)) {
        latest[one->second.mark.vm] = &one->second.mark;
        const auto note = note_in(one->second.mark);
        if (!note || note->kind != NoteKind::presence || note->subject != survey.node) continue;
        away = note->state == "present" ? std::nullopt : std::optional(away.value_or(note->since));
    }
    if (!away || *away > survey.time) {
        append({0, gap_end_name, "unguarded", survey.time}, survey.time);
        return;
    }
    append(mark_of({NoteKind::gap, "", wall_text(*away), "", survey.time}), survey.time);
    for (const auto& [vm, last] : latest) {
        if (last->state == "running")
            append({vm, last->name, "unknown", std::max(last->since, *away)}, survey.time);
    }
    // A coordinator that has booted may lack the first mark of a VM.
    for (const VmMark& vm : survey.vms) {
        const auto last = latest.find(vm.vm);
        if (vm.is_wanted() && (last == latest.end() || last->second->state == "unguarded"))
            append({vm.vm, vm.name, "unknown", *away}, survey.time);
    }
}

/// Returns the VMs that have been halted, or that run in another epoch.
std::set<std::uint64_t> VmHistory::record_notes(const VmSurvey& survey, Latest& latest) {
    std::set<std::uint64_t> halted = survey.halted, told;
    for (const HistoryNote& note : survey.notes) {
        const VmMark mark = mark_of(note);
        const VmMark*& last = latest[mark.vm];
        told.insert(mark.vm);
        if (last != nullptr && last->name == mark.name) continue;
        if (last != nullptr && note.kind == NoteKind::place) halted.insert(vm_of(note));
        last = &append(mark, survey.time);
    }
    for (const auto& [id, last] : latest) {
        const auto note = told.contains(id) ? std::nullopt : note_in(*last);
        if (!note || note->state.empty()) continue;
        if (note->kind == NoteKind::verdict || note->kind == NoteKind::part)
            append(mark_of({note->kind, note->subject, "", "", survey.time}), survey.time);
    }
    return halted;
}

void VmHistory::record(const VmSurvey& survey) {
    mark_begin(survey);
    Latest latest;
    for (const auto* one : counted(survey.time)) latest[one->second.mark.vm] = &one->second.mark;
    const std::set<std::uint64_t> halted = record_notes(survey, latest);
    const VmMark* const gap = latest[history_hash(note_head(NoteKind::gap, ""))];
    // The coordinator has not seen the begin of such a downtime, so its own figures do not count.
    const auto spans_gap = [&](const VmMark* last) {
        return last != nullptr && gap != nullptr && last->since < gap->since &&
               (last->state == "unknown" || last->state == "node");
    };
    const auto add = [&](const VmMark& mark) { latest[mark.vm] = &append(mark, survey.time); };
    const auto withdraw = [&](const VmMark& down) {
        add({down.vm, down.name, "running", down.since});
    };
    const auto add_watched = [&](VmMark mark) {
        mark.since = survey.time - std::min<Duration>(survey.time - mark.since, survey.watched);
        add(mark);
    };
    for (const VmMark& ended : survey.ended) {
        const VmMark* last = latest[ended.vm];
        if (spans_gap(last)) continue;
        const bool has_length = ended.since < survey.time;
        if (last != nullptr &&
            (has_length ? is_misdated(*last, ended, survey) : last->state == ended.state))
            withdraw(*last);
        if (has_length) add_watched(ended);
    }
    for (VmMark vm : survey.vms) {
        const VmMark* const& last = latest[vm.vm];
        if (spans_gap(last) && vm.is_down()) vm.state.clear();
        if (spans_gap(last) && last->state == "unknown") {
            if (halted.contains(vm.vm))
                add({vm.vm, vm.name, "node", last->since});
            else if (vm.state == "running")
                withdraw(*last);
        }
        if (last != nullptr && !vm.state.empty() && is_misdated(*last, vm, survey)) withdraw(*last);
        if (vm.state.empty())
            vm.state = last != nullptr && last->is_down() ? last->state : "running";
        if (last == nullptr || last->state != vm.state || last->name != vm.name) add_watched(vm);
        latest.erase(vm.vm);
    }
    for (const auto& [vm, last] : latest) {
        if (last != nullptr && last->state != "unguarded")
            add({vm, last->name, "unguarded", survey.time});
    }
    trim();
}

void VmHistory::merge(std::string_view lines) {
    std::istringstream all{std::string(lines)};
    for (std::string line; std::getline(all, line);) {
        std::istringstream fields(line);
        Record read;
        std::uint64_t key = 0;
        std::int64_t written = 0, since = 0;
        fields >> read.hash >> key >> written >> since >> read.mark.vm >> read.mark.state;
        std::getline(fields.ignore(), read.mark.name);
        read.mark.since = Wall(Duration(since));
        read.written = Wall(Duration(written));
        if (written < 0 || since < 0 || line.size() > history_line_bytes_max ||
            read.hash != history_hash(mark_text(key, read)))
            continue;
        // If two coordinators have used one key, every node keeps the same of their marks.
        const auto [place, is_new] = records_.try_emplace(key, read);
        if (!is_new && place->second.hash >= read.hash) continue;
        hash_ += read.hash - (is_new ? 0 : place->second.hash);
        place->second = std::move(read);
        ++revision_;
    }
    trim();
}

VmHistory::Share VmHistory::share_of(const VmMark& mark) {
    if (!is_note(mark)) return Share::vms;
    const auto kind = static_cast<NoteKind>(mark.name[1]);
    const bool is_fault =
        kind == NoteKind::verdict || kind == NoteKind::fence || kind == NoteKind::part;
    return is_fault ? Share::faults : Share::vms;
}

std::uint64_t VmHistory::first_kept(Share share) const {
    if (records_.size() <= marks_max_) return 0;
    std::size_t count = 0;
    std::uint64_t first = 0;
    for (auto one = records_.rbegin(); one != records_.rend(); ++one) {
        if (share_of(one->second.mark) != share) continue;
        if (++count > marks_max_) return first;
        first = one->first;
    }
    return 0;
}

/// No fault outlasts the record of the VMs, since its incident would lack the downtimes.
void VmHistory::trim() {
    const std::uint64_t first = first_kept(Share::vms);
    std::set<std::uint64_t> seen;
    auto old = records_.lower_bound(std::max(first, first_kept(Share::faults)));
    while (old != records_.begin()) {
        const VmMark& mark = (--old)->second.mark;
        if (old->first >= first && share_of(mark) == Share::vms) continue;
        const bool is_gone = mark.vm != 0 && mark.state == "unguarded";
        if (seen.insert(mark.vm).second && !is_gone) continue;
        hash_ -= old->second.hash;
        old = records_.erase(old);
    }
}

std::optional<Wall> VmHistory::begin_time(Wall now) const {
    const std::uint64_t first = first_kept(Share::vms);
    for (const auto* one : counted(now)) {
        if (one->first >= first) return one->second.mark.since;
    }
    return std::nullopt;
}

std::vector<Wall> VmHistory::gap_ends(Wall since, Wall now) const {
    std::vector<Wall> ends;
    for (const auto* one : counted(now)) {
        const VmMark& mark = one->second.mark;
        if (mark.vm == 0 && mark.name == gap_end_name && mark.since >= since)
            ends.push_back(mark.since);
    }
    return ends;
}

std::string VmHistory::text() const {
    std::string lines;
    for (const auto& [key, known] : records_) lines += history_line(key, known);
    return lines;
}

}  // namespace inquest::incidents
