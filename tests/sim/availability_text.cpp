#include "tests/sim/availability_text.hpp"

#include <fmt/format.h>

#include <numeric>

namespace inquest::sim {

std::string availability_text(const Availability& all) {
    using std::chrono::seconds;
    std::string text =
        fmt::format("runs: {} outages in {} s of wanted VMs; {} within their bound at the end\n",
                    all.outages, all.wanted / seconds(1), all.undecided);
    for (const Downtime kind : values_of<Downtime>())
        text += fmt::format("  {:>9} s  {}\n",
                            all.downtime[static_cast<std::size_t>(kind)] / seconds(1), word(kind));
    text += fmt::format("no-harm: {} guests ended, hosts reset or hosts fenced\n",
                        std::accumulate(all.harms.begin(), all.harms.end(), std::uint64_t{0}));
    for (const HarmReason reason : values_of<HarmReason>())
        text += fmt::format("  {:>9}    {}\n", all.harms[static_cast<std::size_t>(reason)],
                            word(reason));
    text +=
        fmt::format("one-owner: a second guest has executed behind a storage cut for {:.1f} s\n",
                    std::chrono::duration<double>(all.behind_cut).count());
    text += fmt::format("start-order: {} starts with --after\n", all.ordered_starts);
    text += fmt::format("way-down: {} guests shut down with the cluster\n", all.orderly_stops);
    text += fmt::format("way-back: {} starts with the last node back\n", all.returns);
    text += fmt::format("wishes: {} starts with a wish, {} failbacks, {} moves to stay together\n",
                        all.wished_starts, all.failbacks, all.affinity_moves);
    return text + fmt::format("truth: {} states compared, {} unknown or stopping; {} alerts due\n",
                              all.claims, all.unknown, all.alerts);
}

std::string twin_text(const TwinTable& table) {
    const auto row = [](const ServiceLoss& loss, const char* label) {
        return fmt::format("  {:>9} s down, {:>6} reboots  {}\n",
                           loss.downtime / std::chrono::seconds(1), loss.reboots, label);
    };
    std::string remedies =
        "        VMs  down less  down longer  more reboots  seconds gained  cured  first remedy\n";
    for (const auto& [remedy, one] : table.by_remedy)
        remedies += fmt::format("  {:>9}  {:>9}  {:>11}  {:>12}  {:>14}  {:>5}  {}\n", one.vms,
                                one.better, one.worse, one.more_reboots,
                                one.gain / std::chrono::seconds(1), one.cured, word(remedy));
    return fmt::format(
               "twin: {} worlds; {} VMs were down for less time, {} for more; {} were unlucky\n",
               table.worlds, table.better, table.worse, table.unlucky) +
           row(table.with_remedies, "with recovery, health checks and wishes") +
           row(table.without, "without them") + remedies;
}

}  // namespace inquest::sim
