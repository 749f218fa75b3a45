#include "tests/sim/judges/client_history.hpp"

#include "heartbeat/core/cluster/cluster_rules.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {

void ClientHistory::asked(const ClusterEntry& entry) {
    Request& request =
        requests_.try_emplace(entry.request, Request{.entry = entry, .floor = highest_})
            .first->second;
    ++request.askers;
    if (request.index != 0 || is_node_report(entry)) return;
    request.is_void = false;
    open_.insert(entry.request);
    note_possible(request);
}

void ClientHistory::note_possible(Request& request) const {
    request.entry.asked_after = state_.index;
    request.possible.insert(check(state_, request.entry));
}

void ClientHistory::answered(const agreement::Answered& answer, Faults& faults) {
    using Stage = agreement::RequestStatus::Stage;
    const auto known = requests_.find(answer.request);
    if (known == requests_.end())
        return faults.push_back(fmt::format("request {} was never made", answer.request.value));
    Request& request = known->second;
    const agreement::RequestStatus& handling = answer.status;
    if (handling.stage == Stage::handled) return judge_handled(answer.request, handling, faults);
    if (handling.stage == Stage::expired && handling.was_sent) return;
    if (handling.stage == Stage::refused) {
        // The daemon repeats its own report for as long as the state lacks it.
        if (is_node_report(request.entry)) return;
        judge_refusal(answer.request, handling.outcome, faults);
    } else if (--request.askers > 0 && handling.index == 0) {
        return;  // this member has not sent it, and another one may have
    }
    request.is_void = true;
    open_.erase(answer.request);
    if (request.index != 0 && request.outcome == EntryRefusal::none)
        faults.push_back(fmt::format("request {} is answered as not done, and was done at {}",
                                     answer.request.value, request.index));
}

void ClientHistory::judge_handled(RequestId id, const agreement::RequestStatus& handling,
                                  Faults& faults) {
    Request& request = requests_.at(id);
    if (request.index != handling.index || request.outcome != handling.outcome)
        return faults.push_back(fmt::format("request {} is answered as {} at {}, and was {} at {}",
                                            id.value, word(handling.outcome), handling.index,
                                            word(request.outcome), request.index));
    highest_ = std::max(highest_, request.index);
    if (request.acknowledged) return;
    request.acknowledged = true;
    ++acknowledged_;
}

void ClientHistory::judge_refusal(RequestId id, EntryRefusal refusal, Faults& faults) const {
    if (!requests_.at(id).possible.contains(refusal))
        faults.push_back(
            fmt::format("request {} is refused as {}, which was not so since it was made", id.value,
                        word(refusal)));
}

void ClientHistory::applied(const agreement::Applied& applied, Faults& faults) {
    if (applied.entry.request != RequestId{} && settles_request(applied.outcome))
        judge_turn(applied, faults);
    if (applied.index <= state_.index) return;
    apply(state_, applied.index, applied.entry, {});
    for (const RequestId id : open_) note_possible(requests_.at(id));
}

void ClientHistory::judge_turn(const agreement::Applied& applied, Faults& faults) {
    const ClusterEntry& entry = applied.entry;
    const std::uint64_t id = entry.request.value;
    const auto known = requests_.find(entry.request);
    if (known == requests_.end())
        return faults.push_back(fmt::format("request {} was never made", id));
    Request& request = known->second;
    const bool changes_nothing = std::holds_alternative<NoChange>(entry.body);
    if (!changes_nothing && !(request.entry.body == entry.body))
        faults.push_back(fmt::format("request {} says something else", id));
    if (request.index == 0) {
        request.index = applied.index;
        request.outcome = applied.outcome;
        open_.erase(entry.request);
        if (changes_nothing && applied.outcome != EntryRefusal::withdrawn)
            judge_refusal(entry.request, applied.outcome, faults);
        if (request.is_void && applied.outcome == EntryRefusal::none)
            faults.push_back(fmt::format("request {} is done at {}, and was answered as not done",
                                         id, applied.index));
    }
    if (request.index != applied.index || request.outcome != applied.outcome)
        faults.push_back(fmt::format("request {} is done twice, at {} and {}", id, request.index,
                                     applied.index));
    if (request.index <= request.floor)
        faults.push_back(fmt::format("request {} stands before one that was done before", id));
}

}  // namespace inquest::sim
