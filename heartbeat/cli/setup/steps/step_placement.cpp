// Before the cluster is armed: how much memory placement may overcommit, and whether VMs can
// migrate.
#include "heartbeat/base/numbers.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/core/cluster/host_memory.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::cli::setup {
namespace {

/// By how much of its memory the host's guests are promised more than it has, in steps of 10 %.
std::int64_t overcommit_today(const api::Room& room) {
    constexpr std::int64_t step = 10, steps_in_whole = 10;
    const std::int64_t total = room.memory_mib;
    const std::int64_t excess = room.memory_promised_mib.value_or(0) - room.memory_free_mib;
    if (total <= 0 || excess <= 0) return 0;
    const std::int64_t steps = (excess * steps_in_whole + total - 1) / total;
    return std::min<std::int64_t>(steps * step, overcommit_percent_max);
}

void tell_of_migration(const api::Room& room) {
    for (const api::MigrationGap& peer : room.no_migration_to)
        tell(
            fmt::format("Live migration from {} to {} cannot connect ({}), so a move restarts "
                        "the VM. See docs/reference/placement.md.",
                        room.node, peer.node, peer.why));
}

}  // namespace

void set_up_placement(const Session& session) {
    const api::Vms vms = session.vms();
    const std::optional<std::int64_t> agreed = vms.overcommit_percent;
    std::int64_t proposal = agreed.value_or(0);
    for (const api::Room& room : vms.rooms) {
        tell_of_migration(room);
        const std::int64_t today = overcommit_today(room);
        if (!agreed || today <= *agreed) continue;
        tell(
            fmt::format("The guests of {} may take up to {} % more memory than it has. With a "
                        "lower limit, a failover starts no VM there.",
                        room.node, today));
        proposal = std::max(proposal, today);
    }
    if (proposal == agreed.value_or(0) && !session.has_answer("overcommit_percent")) return;
    const std::string written = session.answer("overcommit_percent", std::to_string(proposal));
    const auto percent = parse_number<std::uint16_t>(written).value_or(0);
    tell(fmt::format("Memory overcommit for automatic placement: {} %.", percent));
    session.change(OvercommitSet{percent});
}

}  // namespace inquest::cli::setup
