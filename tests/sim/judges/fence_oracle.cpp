#include "tests/sim/judges/fence_oracle.hpp"

#include "tests/sim/world/world.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

/// The kernel's boot that is agreed on: one that has lost its count begins with the same number.
std::uint32_t boot_of(const World& world, std::size_t host, MemberId member) {
    const ClusterState& state = world.host(host).scribe().agreement().state();
    const AgreedMember* found = state.member(member);
    return found == nullptr ? 0 : found->boot_tag;
}

bool has_lying_device(const World& world, std::size_t host) {
    return world.fences().lies(host, fmt::format("bmc-{}", host_name(world, host))) ||
           world.fences().lies(host, "");
}

}  // namespace

FenceOracle::Standing* FenceOracle::standing(std::uint64_t condemnation) {
    const auto found =
        std::find_if(condemned_.begin(), condemned_.end(),
                     [&](const Standing& each) { return each.index == condemnation; });
    return found == condemned_.end() ? nullptr : &*found;
}

/// Each entry as the first member tells of it.
void FenceOracle::agreed(const World& world, std::size_t host, const agreement::Action& action) {
    const auto* told = std::get_if<agreement::Applied>(&action);
    if (told == nullptr || told->outcome != EntryRefusal::none || told->index <= told_of_) return;
    told_of_ = told->index;
    const auto& body = told->entry.body;
    if (const auto* said = std::get_if<Condemned>(&body))
        condemned_.push_back({.member = said->member,
                              .boot_tag = boot_of(world, host, said->member),
                              .index = told->index,
                              .is_manual = !said->user.empty(),
                              .is_for_storage = said->cause == Cause::lost_storage});
    if (const auto* said = std::get_if<Acquitted>(&body))
        std::erase_if(condemned_,
                      [&](const Standing& each) { return each.index == said->condemnation; });
    if (const auto* said = std::get_if<HoldLifted>(&body)) {
        Standing* known = standing(said->condemnation);
        if (known != nullptr) known->hold_lifted = said->reason == HoldLifted::Reason::user;
    }
    if (const auto* said = std::get_if<FenceBegun>(&body)) {
        Standing* known = standing(said->condemnation);
        if (known == nullptr) return;
        known->attempt = told->index;
        known->begun[told->index] = *said;
    }
    if (const auto* said = std::get_if<FenceResultRecorded>(&body))
        judge_answer(world, host, *said);
    if (const auto* said = std::get_if<PowerOffChecked>(&body))
        judge_receipt(world, host, said->member);
}

/// No device of another machine gives a receipt.
void FenceOracle::judge_receipt(const World& world, std::size_t host, MemberId target) {
    const AgreedMember* member = world.host(host).scribe().agreement().state().member(target);
    const auto place = world.place(target);
    if (member == nullptr || !place || !member->condemnation ||
        member->condemnation->receipt != Receipt::power_off)
        return;
    const Host& machine = world.host(*place);
    if (machine.power() != Host::Power::off && machine.self() == member->id &&
        machine.boot_tag() == member->boot_tag && !has_lying_device(world, *place))
        broken(world, "receipt-is-true",
               fmt::format("{} counts as off, and it has power", host_name(world, *place)));
}

void FenceOracle::judge_answer(const World& world, std::size_t host,
                               const FenceResultRecorded& answered) {
    const Standing* known = standing(answered.condemnation);
    const auto place = world.place(answered.member);
    if (answered.result != FenceStatus::done || known == nullptr || !place) return;
    // A storage device leaves the power on; the owner oracle judges its cut.
    const std::uint8_t level = known->begun.at(answered.attempt).fence_level;
    const FenceMethod& part = world.cluster().members[*place].fence.levels[level][answered.task];
    if (world.founded().device(part.device)->proves == FenceProof::storage) return;
    const Host& machine = world.host(*place);
    const bool runs = machine.power() != Host::Power::off && machine.self() == answered.member &&
                      machine.boot_tag() == known->boot_tag;
    if (!runs) return;
    const std::string what =
        fmt::format("a device says that {} is off, and it has power", host_name(world, *place));
    // From level 5 on the answer is no receipt yet.
    const bool is_checked =
        world.host(host).scribe().agreement().state().level >= 5 &&
        world.fences().switched(*place, *world.founded().device(part.device)) != *place;
    if (is_checked) judge_receipt(world, host, answered.member);
    if (has_lying_device(world, *place) || is_checked)
        breaches_.push_back({world.now(), "devices-tell-the-truth", what});
    else
        broken(world, "receipt-is-true", what);
}

FenceOracle::Cut FenceOracle::cut_now(const World& world, std::uint64_t condemnation) {
    Cut cut{.condemnation = condemnation, .when = world.now()};
    for (std::size_t host = 0; host < world.size(); ++host)
        cut.runs.push_back(world.host(host).run());
    return cut;
}

/// A fast clock shortens the window. A daemon that has started after a fencing has only the clocks
/// of day to tell its age, so their steps shorten the window too.
bool FenceOracle::is_in_window(const World& world, const Cut& cut) const {
    const auto coordinator = world.coordinator();
    const bool has_seen_it =
        !coordinator || cut.runs[*coordinator] == world.host(*coordinator).run();
    const Duration age = world.now() - cut.when;
    const Duration error = age / 1'000'000 * fastest_ppm_ + (has_seen_it ? Duration{} : stepped_);
    return age + error < world.cluster().storm.window;
}

bool FenceOracle::is_back(const World& world, const Cut& cut) {
    const Standing* known = standing(cut.condemnation);
    const auto host = known == nullptr ? std::nullopt : world.place(known->member);
    return !host || world.host(*host).run() != cut.runs[*host];
}

/// A fence for lost storage counts only against other such fences, until its node is back: a dead
/// host must not wait for it.
void FenceOracle::fencing(const World& world, const FenceWork& work) {
    const std::uint64_t attempt = work.order.id.attempt;
    const auto known =
        std::find_if(condemned_.begin(), condemned_.end(), [&](const Standing& each) {
            return each.begun.contains(attempt) && world.place(each.member) == work.target;
        });
    const Host& machine = world.host(work.target);
    if (machine.power() == Host::Power::off) return;
    const bool was_begun =
        std::any_of(condemned_.begin(), condemned_.end(), [&](const Standing& each) {
            return each.attempt >= attempt && world.place(each.member) == work.target;
        });
    if (!was_begun)
        return broken(world, "no-fence-without-condemnation",
                      fmt::format("{} loses its power, and no condemnation of it stands",
                                  host_name(world, work.target)));
    if (known != condemned_.end() && known->is_manual) return;
    const std::uint64_t condemnation = known == condemned_.end() ? 0 : known->index;
    // The host was truly off, and was powered on after its devices had said so.
    if (condemnation != 0 && known->begun.at(attempt).reported_off &&
        machine.boot_tag() != known->boot_tag && !machine.runs_vms())
        return;
    const bool hold_lifted = known != condemned_.end() && known->hold_lifted;
    cuts_.push_back(cut_now(world, condemnation));
    cuts_.back().is_for_storage = known != condemned_.end() && known->is_for_storage;
    std::vector<std::uint64_t> lately;
    for (const Cut& cut : cuts_) {
        if (cut.is_for_storage && (!cuts_.back().is_for_storage || is_back(world, cut))) continue;
        const bool counted =
            is_in_window(world, cut) &&
            std::find(lately.begin(), lately.end(), cut.condemnation) == lately.end();
        if (counted) lately.push_back(cut.condemnation);
    }
    if (lately.size() > world.cluster().storm.limit && !hold_lifted)
        broken(world, "fence-storm",
               fmt::format("{} is the {}th to lose its power within the window",
                           host_name(world, work.target), lately.size()));
}

void FenceOracle::happened(const World&, const Event& event) {
    if (event.verb == Verb::drift) fastest_ppm_ = std::max(fastest_ppm_, event.millionths);
    if (event.verb == Verb::clock_step) stepped_ += std::chrono::abs(event.length);
}

void FenceOracle::broken(const World& world, std::string rule, std::string what) {
    const bool told = std::any_of(violations_.begin(), violations_.end(),
                                  [&](const Violation& each) { return each.rule == rule; });
    if (!told) violations_.push_back({world.now(), std::move(rule), std::move(what)});
}

}  // namespace inquest::sim
