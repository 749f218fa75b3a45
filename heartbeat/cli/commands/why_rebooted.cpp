#include "heartbeat/cli/commands/why_rebooted.hpp"

#include "heartbeat/cli/client/last_events.hpp"
#include "heartbeat/cli/text/why_rebooted_text.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <algorithm>
#include <optional>
#include <time.h>
#include <utility>

namespace inquest::cli {
namespace {

/// When this machine booted, by its clocks.
Wall booted(Wall now) {
    timespec up{};
    ::clock_gettime(CLOCK_BOOTTIME, &up);
    return now - std::chrono::seconds(up.tv_sec) - std::chrono::nanoseconds(up.tv_nsec);
}

/// The ended run wrote its last sign of life at most this long before its end, or a little more
/// where the disk was slow; the next run began after it.
std::optional<Wall> end_at_most(const reboot_reason::Facts& facts) {
    const reboot_reason::RunRecord* ended = reboot_reason::ended_run(facts);
    if (ended == nullptr) return std::nullopt;
    const Wall latest = ended->alive + std::chrono::seconds(15);
    return facts.run ? std::min(latest, facts.run->started) : latest;
}

}  // namespace

Json why_rebooted(const reboot_reason::Places& places, const std::filesystem::path& run, Wall now) {
    reboot_reason::Facts facts = reboot_reason::gather(places, booted(now));
    // Only a running daemon tells events, and then the run that ended is the one before its own.
    facts.daemon = reboot_reason::Daemon::runs;
    LastEvents events = last_events(run, end_at_most(facts).value_or(now), now);
    facts.daemon = events.daemon;
    facts.last_events = std::move(events.lines);
    if (const reboot_reason::RunRecord* boot = reboot_reason::ended_boot(facts))
        facts.fencing = fencing_of_boot(
            agreed_since(
                run, std::clamp<Duration>(now - boot->started, Duration::zero(), wire::since_max)),
            boot->incarnation);
    if (events.error) {
        facts.unreadable.push_back("the last events could not all be read (" +
                                   events.error->message + ")");
    }
    return why_rebooted_json(reboot_reason::why_boot_ended(facts),
                             reboot_reason::why_run_ended(facts));
}

}  // namespace inquest::cli
