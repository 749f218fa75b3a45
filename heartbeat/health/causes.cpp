#include "heartbeat/health/causes.hpp"

#include "heartbeat/health/code.hpp"

#include <algorithm>
#include <bit>
#include <chrono>
#include <numeric>
#include <utility>

namespace inquest::health {
namespace {

/// A look at the machine, or a check, may notice a cause well after its effect.
bool began_before(const Dated& cause, const Dated& effect) {
    using namespace std::chrono_literals;
    return cause.since - effect.since > (cause.row->source == Source::cluster ? 10s : 30s);
}

/// Planned work has effects for as long as its message waits.
bool began_long_after(const Dated& cause, const Dated& effect) {
    using namespace std::chrono_literals;
    return effect.since - cause.since > std::clamp<Duration>(cause.row->delay, 5min, 1h);
}

bool may_lie_on(const Dated& one, const std::string& node) {
    return !node.empty() && (one.finding.node == node || one.place.suspects.contains(node));
}

/// The part of `cause` also carries the path of `effect`: it is a leg of its bond, or its switch.
bool lies_below(const Dated& cause, const Dated& effect) {
    const Finding& found = cause.finding;
    if (found.subject == effect.finding.subject) return false;
    if (!found.node.empty() && !may_lie_on(effect, found.node)) return false;
    if (!cause.place.fate.empty() && cause.place.fate == effect.place.fate) return true;
    return std::ranges::any_of(cause.place.ports, [&](const auto& below) {
        const auto above = effect.place.ports.find(below.first);
        return above != effect.place.ports.end() &&
               std::ranges::includes(above->second, below.second);
    });
}

bool hides(const Dated& cause, const Dated& effect) {
    const Row& row = *effect.row;
    const Finding& found = effect.finding;
    Causes kinds = cause.row->is;
    if ((kinds & alone) != 0) return row.source == Source::cluster;
    const bool is_older = !row.is_symptom && began_before(cause, effect);
    const bool is_in_time = row.is_symptom || (!is_older && !began_long_after(cause, effect));
    const bool is_on_node = may_lie_on(effect, cause.finding.node);
    // A fault of one node does not explain older loss that lies elsewhere.
    if (!effect.place.suspects.empty() && !cause.finding.node.empty() && !is_on_node &&
        began_before(cause, effect))
        return false;
    // Lost frames can end the ledger's connection, but never the other way round.
    if (has_code(cause.finding, "bus-down") && (row.is & lossy) != 0) return false;
    if (is_older && (kinds & closed) != 0) return false;
    // Only a dead port explains a lost uplink, also that of a VM which has come much later.
    if (has_code(found, "vm-no-uplink") && lies_below(cause, effect)) return (kinds & cut) != 0;
    // A warning outlasts its fault, so it may be older than the latest outage of its part.
    const bool is_warning = (row.is & lossy) != 0 && !began_long_after(cause, effect);
    if ((is_in_time || is_warning || has_code(found, "leg-down")) && lies_below(cause, effect))
        return true;
    // These kinds explain much, but not for certain, so an old one must not swallow a new fault.
    if (!is_in_time) kinds &= ~(part | stuck | closed);
    if ((kinds & row.on_node) != 0 && is_on_node) return true;
    if ((kinds & row.of_subject) != 0 && found.subject == cause.finding.subject) return true;
    // A node that takes no VMs costs only the VMs of other nodes their failover.
    if (is_on_node) kinds &= ~closed;
    return (kinds & row.at_onset) != 0 && is_in_time;
}

}  // namespace

std::vector<std::size_t> first_causes(const std::vector<Dated>& all) {
    std::vector<std::size_t> parent(all.size());
    std::iota(parent.begin(), parent.end(), 0);
    std::vector<std::size_t> causes = parent;
    std::erase_if(causes, [&](std::size_t one) { return all[one].row->is == 0; });
    // The lower bit is the larger fault. Within a kind, a symptom comes last.
    std::ranges::stable_sort(causes, {}, [&](std::size_t one) {
        return std::pair(std::countr_zero(all[one].row->is), all[one].row->is_symptom);
    });
    const auto root = [&](std::size_t one) {
        while (parent[one] != one) one = parent[one];
        return one;
    };
    for (const std::size_t cause : causes) {
        for (std::size_t effect = 0; effect < all.size(); ++effect) {
            if (parent[effect] == effect && hides(all[cause], all[effect]) && root(cause) != effect)
                parent[effect] = cause;
        }
    }
    for (std::size_t& one : parent) one = root(one);
    return parent;
}

}  // namespace inquest::health
