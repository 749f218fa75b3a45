#include "tests/sim/world/fence_yard.hpp"

#include <algorithm>
#include <utility>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// From the order to the machine without power and the answer, where all is well.
constexpr Duration switching = 5ms;

}  // namespace

void FenceYard::be_faulty(std::size_t target, const std::string& device, Fault fault,
                          Nodes askers) {
    faulty_.push_back({target, device, fault, std::move(askers)});
}

void FenceYard::be_slow(std::size_t target, Duration by) { slow_.push_back({target, by}); }

void FenceYard::swap(const Nodes& machines) {
    for (std::size_t i = 0; i < machines.size(); ++i)
        swapped_[machines[i]] = machines[(i + 1) % machines.size()];
}

void FenceYard::mend(std::size_t target) {
    std::erase_if(faulty_, [&](const Faulty& each) { return each.target == target; });
    swapped_.erase(target);
}

std::size_t FenceYard::switched(std::size_t target, const FenceDevice& device) const {
    const bool is_swapped = device.proves == FenceProof::power && swapped_.contains(target);
    return is_swapped ? swapped_.at(target) : target;
}

bool FenceYard::is(std::size_t asker, std::size_t target, const std::string& device,
                   Fault fault) const {
    return std::any_of(faulty_.begin(), faulty_.end(), [&](const Faulty& each) {
        return each.target == target && each.fault == fault &&
               (each.device.empty() || each.device == device) &&
               (each.askers.empty() || std::ranges::count(each.askers, asker) > 0);
    });
}

Duration FenceYard::takes(std::size_t target) const {
    Duration all = switching;
    for (const Slow& slow : slow_) {
        if (slow.target == target) all = switching + slow.by;
    }
    return all;
}

std::uint32_t FenceYard::begin(FenceWork work) {
    works_.emplace(next_work_, std::move(work));
    return next_work_++;
}

void FenceYard::drop(std::size_t by, std::uint32_t run, const agreement::FenceRequestId& id) {
    for (auto& [number, work] : works_) {
        if (work.by == by && work.run == run && work.order.id == id) work.dropped = true;
    }
}

}  // namespace inquest::sim
