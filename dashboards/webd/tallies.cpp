#include "dashboards/webd/tallies.hpp"

#include "heartbeat/core/cluster/fence_attempt.hpp"
#include "heartbeat/core/node/transition.hpp"
#include "heartbeat/incidents/downtime.hpp"

#include <chrono>
#include <string_view>

namespace inquest::web {
namespace {

/// From a switched outlet to a BMC that boots first.
const prometheus::Histogram::BucketBoundaries fence_seconds{1, 2, 5, 10, 20, 40, 60, 120, 300};

constexpr std::chrono::weeks vm_counters_kept{1};

prometheus::Family<prometheus::Counter>& counter(prometheus::Registry& registry, const char* name,
                                                 const char* help) {
    return prometheus::BuildCounter().Name(name).Help(help).Register(registry);
}

}  // namespace

Tallies::Tallies()
    : failovers_(counter(registry_, "inquest_would_have_failed_over_total",
                         "How often an armed cluster would have condemned the node")),
      attempts_(counter(registry_, "inquest_fence_attempts_total",
                        "Answers of fence devices that were to switch the node off")),
      outages_(
          counter(registry_, "inquest_vm_outages_total", "Downtimes of the VM that have ended")),
      downtime_(counter(registry_, "inquest_vm_downtime_seconds_total",
                        "Length of the VM's downtimes that have ended")),
      fencings_(prometheus::BuildHistogram()
                    .Name("inquest_fence_duration_seconds")
                    .Help("From the first order to a fence device until the node was seen off")
                    .Register(registry_)) {}

void Tallies::happened(const incidents::Event& event) {
    if (event.kind == word(Transition::Kind::would_have_failed_over))
        failovers_.Add({{"peer", event.peer}}).Increment();
    if (event.kind == word(Transition::Kind::agreed)) fencing(event);
    const auto down = incidents::downtime_in(event);
    if (!down || !down->end || down->end == down->begin) return;
    const prometheus::Labels labels{{"vm", down->vm},
                                    {"planned", incidents::is_planned(down->cause) ? "yes" : "no"}};
    vms_[down->vm] = event.time;
    forget_old_vms(event.time);
    outages_.Add(labels).Increment();
    downtime_.Add(labels).Increment(
        std::chrono::duration<double>(*down->end - down->begin).count());
}

void Tallies::expect_vm(const std::string& name, Wall now) {
    vms_[name] = now;
    for (const char* planned : {"no", "yes"}) {
        for (auto* family : {&outages_, &downtime_})
            family->Add({{"vm", name}, {"planned", planned}});
    }
}

void Tallies::forget_old_vms(Wall now) {
    std::erase_if(vms_, [&](const auto& vm) {
        if (now - vm.second < vm_counters_kept) return false;
        for (const char* planned : {"no", "yes"}) {
            for (auto* family : {&outages_, &downtime_})
                family->Remove(&family->Add({{"vm", vm.first}, {"planned", planned}}));
        }
        return true;
    });
}

void Tallies::fencing(const incidents::Event& event) {
    const std::string node(fact(event.facts, "fenced"));
    const std::string_view result = fact(event.facts, "result");
    if (node.empty()) return;
    if (result == "begun") {
        begun_.try_emplace(node, event.time);
        return;
    }
    attempts_
        .Add({{"node", node},
              {"device", std::string(fact(event.facts, "device"))},
              {"result", std::string(result)}})
        .Increment();
    const auto begun = begun_.find(node);
    if (result != word(FenceStatus::done) || begun == begun_.end()) return;
    fencings_.Add({{"node", node}}, fence_seconds)
        .Observe(std::chrono::duration<double>(event.time - begun->second).count());
    begun_.erase(begun);
}

}  // namespace inquest::web
