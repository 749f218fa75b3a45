// Before the cluster is armed: how much memory placement may overcommit, and whether VMs can
// migrate.
#include "heartbeat/cli/setup/steps.hpp"
#include "heartbeat/core/cluster/host_memory.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::cli::setup {
namespace {

/// By how much of its memory the host's guests are promised more than it has, in steps of 10 %.
std::int64_t overcommit_today(const Json& room) {
    constexpr std::int64_t step = 10, steps_in_whole = 10;
    const std::int64_t total = number_of(room, "memory_mib").value_or(0);
    const std::int64_t excess = number_of(room, "memory_promised_mib").value_or(0) -
                                number_of(room, "memory_free_mib").value_or(0);
    if (total <= 0 || excess <= 0) return 0;
    const std::int64_t steps = (excess * steps_in_whole + total - 1) / total;
    return std::min<std::int64_t>(steps * step, overcommit_percent_max);
}

void tell_of_migration(const Json& room) {
    for (const Json& peer : list_of(room, "no_migration_to"))
        tell(
            fmt::format("Live migration from {} to {} cannot connect ({}), so a move restarts "
                        "the VM. See docs/guides/moves.md.",
                        text_of(room, "node"), text_of(peer, "node"), text_of(peer, "why")));
}

}  // namespace

void set_up_placement(const Session& session) {
    const Json vms = session.report(wire::Verb::vms);
    const std::optional<std::int64_t> agreed = number_of(vms, "overcommit_percent");
    std::int64_t proposal = agreed.value_or(0);
    for (const Json& room : list_of(vms, "rooms")) {
        tell_of_migration(room);
        const std::int64_t today = overcommit_today(room);
        if (!agreed || today <= *agreed) continue;
        tell(
            fmt::format("The guests of {} may take up to {} % more memory than it has. With a "
                        "lower limit, a failover starts no VM there.",
                        text_of(room, "node"), today));
        proposal = std::max(proposal, today);
    }
    if (proposal == agreed.value_or(0) && !session.has_answer("overcommit_percent")) return;
    const int percent = std::stoi(
        session.ask({"overcommit_percent", "Memory overcommit for automatic placement, in percent",
                     std::to_string(proposal)}));
    session.change(OvercommitSet{static_cast<std::uint16_t>(percent)});
}

}  // namespace inquest::cli::setup
