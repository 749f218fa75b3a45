#include "heartbeat/cli/text/status_text.hpp"

#include "heartbeat/cli/text/health_text.hpp"
#include "heartbeat/cli/text/history_text.hpp"
#include "heartbeat/cli/text/moment.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/cli/text/versions.hpp"
#include "heartbeat/core/settings/receipt.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <vector>

namespace inquest::cli {
namespace {

/// From the worst that a path can be to the best.
constexpr std::array<std::string_view, 5> worst_first{"silent", "frozen", "late", "blind", "fresh"};

constexpr const char* pending_fence_remark =
    "takes no VMs until a fence order against its last boot has expired";

std::size_t rank(const std::string& state) {
    return static_cast<std::size_t>(std::find(worst_first.begin(), worst_first.end(), state) -
                                    worst_first.begin());
}

bool is_off(const Json& path) {
    return text_of(path, "state") == "blind" && text_of(path, "reason") == "off";
}

std::string paint_word(const Screen& screen, const std::string& word) {
    return paint(screen, tone_of(word), word);
}

/// "2/2 fresh", "1/2 fresh, lan-b silent" or "0/2 fresh, all silent". Of several bad paths it names
/// the worst, and it leaves out a cause that the summary has named.
std::string paths_summary(const Screen& screen, const Json& status, const Json& peer) {
    std::map<std::string, std::size_t> counts;
    std::size_t in_use = 0;
    const Json* worst = nullptr;
    for (const Json& path : list_of(peer, "paths")) {
        if (is_off(path)) continue;
        ++in_use;
        const std::string state = text_of(path, "state");
        ++counts[state];
        if (state != "fresh" && (worst == nullptr || rank(state) < rank(text_of(*worst, "state"))))
            worst = &path;
    }
    std::string text = std::to_string(counts["fresh"]) + "/" + std::to_string(in_use) + " fresh";
    if (worst == nullptr) return text;
    const std::string state = text_of(*worst, "state");
    const bool are_all_alike = in_use > 1 && counts[state] == in_use;
    text +=
        ", " + (are_all_alike ? "all" : text_of(*worst, "name")) + " " + paint_word(screen, state);
    const std::string reason = text_of(*worst, "reason");
    const bool is_in_summary = join(network_faults(status), "; ").find(reason) != std::string::npos;
    return state == "blind" && !is_in_summary ? text + " (" + reason + ")" : text;
}

/// What has proven that a condemned node runs nothing any more, or when its own reset will.
std::string proof_text(const Json& peer, const Json& stands) {
    const std::string receipt = text_of(stands, "receipt");
    if (receipt == word(Receipt::operator_confirmed))
        return ", confirmed off by " + text_of(stands, "person");
    if (receipt == word(Receipt::self_fence_elapsed))
        return ", self-fenced (its lease and its watchdog have run out)";
    if (receipt == word(Receipt::no_vms)) return ", and runs no VMs";
    const std::string by = text_of(stands, "switched_by");
    std::string text = text_of(stands, "fencing");
    if (!text.empty()) text = "; " + text;
    if (receipt == word(Receipt::power_off))
        return ", switched off by " + (by.empty() ? "a fence device" : by) + text;
    if (receipt == word(Receipt::storage_cut)) return ", cut off from all storage" + text;
    if (text.empty() && flag_of(stands, "held")) text = ", held";
    if (const auto left = age_of(peer, "self_fence_left_ms"))
        text += "; safe by " + text_of(peer, "safe_at") + " (in " + format_duration(*left) + ")";
    return text;
}

std::string remarks(const Json& status, const Json& peer) {
    std::string text = own_reason(status, peer);
    const auto add = [&](const char* name, const char* remark) {
        if (flag_of(peer, name)) text += (text.empty() ? "" : "; ") + std::string(remark);
    };
    add("relayed", "its heartbeats are relayed");
    add("config_differs", "its cluster.toml differs from this node's");
    add("maintenance", "in maintenance");
    add("pending_fence", pending_fence_remark);
    if (const Json& stands = object_of(peer, "condemned"); !stands.empty()) {
        text += (text.empty() ? "condemned at " : "; condemned at ") + text_of(stands, "time");
        if (const std::string user = text_of(stands, "wished_by"); !user.empty())
            text += " at the request of " + user;
        if (text_of(stands, "cause") == "no-lease") text += " as an owner without a lease";
        text += proof_text(peer, stands);
    }
    return text;
}

std::string since(const Json& status, const Json& peer) {
    const std::string written = text_of(peer, "since");
    const auto length = elapsed(written, text_of(status, "time"));
    return length ? format_duration(*length) : written;
}

std::string role(const Json& peer) {
    const std::string role = text_of(peer, "role");
    if (role.empty() || role == "voter") return flag_of(peer, "votes") ? "" : "no vote";
    return role;
}

const char* armed_text(const Json& status) {
    if (!flag_of(status, "armed")) return "observing (no failover)";
    const Json& devices = list_of(status, "fence");
    const auto may_work = [](const Json& device) {
        return !device.contains("ready") || device["ready"] != false;
    };
    if (devices.empty()) return "armed (no fence device)";
    return std::any_of(devices.begin(), devices.end(), may_work) ? "armed"
                                                                 : "armed (no fence device works)";
}

std::string headline(const Screen& screen, const Json& status) {
    if (flag_of(status, "removed")) {
        return paragraph("",
                         paint(screen, Tone::bad, text_of(status, "node")) +
                             " was removed from the cluster " + text_of(status, "cluster") + ".",
                         screen.width);
    }
    const bool quorate = flag_of(status, "quorate");
    std::string text =
        "Cluster " + paint(screen, Tone::strong, text_of(status, "cluster")) + " seen from " +
        paint(screen, Tone::strong, text_of(status, "node")) + ": " +
        (quorate ? paint(screen, Tone::good, "quorate") : paint(screen, Tone::bad, "NO QUORUM")) +
        ", " + armed_text(status);
    if (flag_of(status, "ledger")) {
        const std::string coordinator = text_of(status, "coordinator");
        text += coordinator.empty() ? ", no coordinator" : ", coordinator " + coordinator;
    }
    return paragraph("", text + ".", screen.width) + health_text(screen, status);
}

/// What its own inquestd says of its part in the cluster; a node that was removed says nothing
/// else.
std::string part_trouble(const Screen& screen, const Json& status) {
    const std::string trouble = text_of(status, "trouble");
    if (trouble.empty()) return "";
    const std::string head = flag_of(status, "removed") ? "REMOVED:" : "Trouble:";
    return paragraph("", paint(screen, Tone::bad, head) + " " + trouble + ".", screen.width);
}

/// A lost majority that was given up is told for ever: who was left out must never come back as it
/// was.
std::string recovery_text(const Screen& screen, const Json& status) {
    const Json& recovered = object_of(status, "recovered");
    if (text_of(recovered, "time").empty()) return "";
    std::string left_out;
    for (const Json& name : list_of(recovered, "left_out")) {
        if (name.is_string())
            left_out += (left_out.empty() ? "" : ", ") + clean(name.get_ref<const std::string&>());
    }
    std::string text = paint(screen, Tone::warning, "Recovered:") + " generation " +
                       text_of(recovered, "generation") + " began at " +
                       text_of(recovered, "time") + " with " + text_of(recovered, "survivor") +
                       " alone; " + text_of(recovered, "person") +
                       " confirmed that the majority before it is lost.";
    if (!left_out.empty())
        text += " Left out, to be reset (`inquest reset-node`) before they are invited again: " +
                left_out + ".";
    return paragraph("", text, screen.width);
}

std::string count_text(const Json& status, const char* name) {
    const auto count = number_of(status, name);
    return count ? std::to_string(*count) : "?";
}

/// How long this node may run guarded VMs if it hears nobody from now on.
std::string lease_text(const Screen& screen, const Json& status) {
    const auto remaining = age_of(status, "lease_remaining_ms");
    if (!remaining || flag_of(status, "removed")) return "";
    const Json& lease = object_of(status, "lease");
    const Duration length = age_of(lease, "length_ms").value_or(Duration::zero());
    if (*remaining > Duration::zero())
        return paragraph(
            "",
            "Lease: " + format_duration(*remaining) + " of " + format_duration(length) + " left.",
            screen.width);
    return paragraph("",
                     paint(screen, Tone::bad, "No lease:") + " fewer than " +
                         count_text(lease, "needed") + " of " +
                         std::to_string(list_of(lease, "grants").size()) +
                         " voters have renewed it in the last " + format_duration(length) + ".",
                     screen.width);
}

/// Nothing where no watchdog is open: then no guarded VM may run here.
std::string watchdog_text(const Screen& screen, const Json& status) {
    if (flag_of(status, "removed")) return "";
    const Json& watchdog = object_of(status, "watchdog");
    const std::string trouble = text_of(watchdog, "trouble");
    if (!trouble.empty())
        return paragraph("", paint(screen, Tone::warning, "No watchdog:") + " " + trouble + ".",
                         screen.width);
    if (!flag_of(watchdog, "open")) return "";
    if (const std::string error = text_of(watchdog, "feed_error"); !error.empty())
        return paragraph("",
                         paint(screen, Tone::bad, "Watchdog not fed:") + " the write fails (" +
                             error + "), so this machine may be reset. See `inquest doctor`.",
                         screen.width);
    const std::string guests = text_of(status, "guests");
    const std::string runs = guests == "none"   ? "no guarded VM runs here"
                             : guests == "some" ? "VMs run"
                                                : "VMs may run";
    const std::string within =
        format_duration(age_of(watchdog, "reset_within_ms").value_or(Duration{}));
    const bool is_waived =
        watchdog.contains("enforces_lease") && !flag_of(watchdog, "enforces_lease");
    const std::string end = guests == "none" ? "."
                            : is_waived      ? "; since `inquest disarm` they need no lease."
                                             : "; reset within " + within + " of losing the lease.";
    if (flag_of(watchdog, "fed"))
        return paragraph("", "Watchdog: " + text_of(watchdog, "device") + ", fed; " + runs + end,
                         screen.width);
    return paragraph("",
                     paint(screen, Tone::bad, "Watchdog not fed:") + " no lease, and " + runs +
                         ": this machine is reset within " + within + " of the last feed.",
                     screen.width);
}

std::string holder_text(const Screen& screen, const Json& status) {
    const std::string error = text_of(object_of(status, "watchdog"), "holder_error");
    if (error.empty()) return "";
    return paragraph(
        "", paint(screen, Tone::bad, "No holder:") + " " + error + ". See `inquest doctor`.",
        screen.width);
}

std::string machine_faults_text(const Screen& screen, const Json& status) {
    std::string text;
    for (const Json& fault : list_of(status, "machine_faults"))
        text += paragraph("",
                          paint(screen, Tone::bad, "Fault:") + " " + text_of(fault, "what") + "; " +
                              text_of(fault, "remedy") + ".",
                          screen.width);
    return text;
}

std::string own_condemnation(const Json& stands) {
    const std::string entry = " (entry " + text_of(stands, "entry") + ").";
    const std::string receipt = text_of(stands, "receipt");
    if (receipt == word(Receipt::storage_cut))
        return "it is fenced from its storage" + entry +
               " Reboot it to rejoin. On new hardware, switch the old machine off, and run "
               "`inquest confirm-off` for it on another node.";
    if (receipt == word(Receipt::power_off))
        return "a fence device reported it off" + entry +
               " Check the device, then reboot this node.";
    if (const std::string user = text_of(stands, "wished_by"); !user.empty())
        return user + " requested fencing" + entry;
    return "the cluster lost contact with it" + entry +
           " It gets no lease until it is acquitted or reboots.";
}

std::string own_trouble(const Screen& screen, const Json& status) {
    std::string text;
    if (flag_of(status, "removed")) return text;
    const std::string node = text_of(status, "node");
    if (flag_of(status, "maintenance"))
        text += paragraph("", node + " is in maintenance.", screen.width);
    if (const Json& stands = object_of(status, "condemned"); !stands.empty()) {
        text += paragraph(
            "", paint(screen, Tone::bad, node + " is CONDEMNED:") + " " + own_condemnation(stands),
            screen.width);
    }
    if (flag_of(status, "isolated")) {
        text += paragraph("",
                          paint(screen, Tone::bad, node + " is ISOLATED:") +
                              " it receives no heartbeats on any path. Check its network links.",
                          screen.width);
    }
    if (!flag_of(status, "quorate") && !flag_of(status, "isolated")) {
        text += paragraph("",
                          paint(screen, Tone::bad, "No quorum:") + " " +
                              count_text(status, "votes_together") + " of " +
                              count_text(status, "voters") + " votes are present, " +
                              count_text(status, "votes_needed") + " are needed.",
                          screen.width);
    }
    if (const std::string reason = text_of(status, "cannot_testify"); !reason.empty()) {
        text +=
            paragraph("", paint(screen, Tone::warning, node + " cannot testify:") + " " + reason,
                      screen.width);
    }
    return text;
}

/// "VMs: 12 running, 1 waiting (web)": how many of each state, and the names of those that somebody
/// should look after.
std::string vms_text(const Screen& screen, const Json& status) {
    std::map<std::string, std::size_t> counts;
    std::map<std::string, std::string> names;
    std::string reasons;
    for (const Json& vm : list_of(status, "vms")) {
        const std::string state = text_of(vm, "state");
        ++counts[state];
        std::string& named = names[state];
        if (!is_at_ease(vm)) named += (named.empty() ? "" : ", ") + text_of(vm, "name");
        std::string why = text_of(vm, "why");
        const std::optional<Duration> down = age_of(vm, "down_ms");
        if (down)
            why =
                "not seen running for " + format_duration(*down) + (why.empty() ? "" : "; " + why);
        if (!why.empty() && (down || state == "failed" || state == "stopping"))
            reasons += paragraph("  " + text_of(vm, "name") + ": ", why, screen.width);
    }
    std::string text;
    for (const auto& [state, count] : counts) {
        const bool is_well = names[state].empty();
        text += (text.empty() ? "" : ", ") + std::to_string(count) + " " +
                (is_well ? state : paint(screen, Tone::bad, state) + " (" + names[state] + ")");
    }
    return text.empty() ? "" : paragraph("", "VMs: " + text + ".", screen.width) + reasons;
}

/// In a cluster with a ledger a node needs a lease and a coordinator, and must take part.
bool takes_part(const Json& status) {
    if (!text_of(status, "trouble").empty()) return false;
    if (!flag_of(status, "ledger")) return true;
    return age_of(status, "lease_remaining_ms").value_or(Duration::zero()) > Duration::zero() &&
           !text_of(status, "coordinator").empty() && object_of(status, "condemned").empty();
}

bool is_watchdog_well(const Json& status) {
    const Json& watchdog = object_of(status, "watchdog");
    return text_of(watchdog, "trouble").empty() && text_of(watchdog, "feed_error").empty() &&
           text_of(watchdog, "holder_error").empty();
}

}  // namespace

bool is_at_ease(const Json& vm) {
    if (age_of(vm, "down_ms")) return false;
    const std::string state = text_of(vm, "state");
    return state == "running" || state == "stopped" || state == "starting" || state == "stopping";
}

std::string status_text(const Screen& screen, const Json& status) {
    Column peers{"peer", {}}, roles{"role", {}}, verdicts{"verdict", {}}, times{"for", {}},
        paths{"paths", {}}, reasons{"reason", {}};
    for (const Json& peer : list_of(status, "peers")) {
        peers.cells.push_back(text_of(peer, "name"));
        roles.cells.push_back(role(peer));
        verdicts.cells.push_back(paint_word(screen, text_of(peer, "verdict")));
        times.cells.push_back(since(status, peer));
        paths.cells.push_back(paths_summary(screen, status, peer));
        reasons.cells.push_back(remarks(status, peer));
    }
    const std::string versions = versions_sentence(status, INQUEST_VERSION);
    return headline(screen, status) + vms_text(screen, status) + lease_text(screen, status) +
           watchdog_text(screen, status) + holder_text(screen, status) +
           machine_faults_text(screen, status) + own_trouble(screen, status) +
           part_trouble(screen, status) + recovery_text(screen, status) +
           flapping_text(screen, status) + warnings_text(screen, status) +
           (versions.empty() ? "" : paragraph("", versions, screen.width)) + "\n" +
           table(screen, {peers, roles, verdicts, times, paths, reasons});
}

wire::Exit status_exit(const Json& status) {
    if (flag_of(status, "removed")) return wire::Exit::no_quorum;
    if (flag_of(status, "isolated") || !flag_of(status, "quorate")) return wire::Exit::no_quorum;
    const Json& peers = list_of(status, "peers");
    const bool healthy = std::all_of(peers.begin(), peers.end(), [](const Json& peer) {
        const std::string verdict = text_of(peer, "verdict");
        return verdict == "alive" || verdict == "left" || is_invited(peer);
    });
    const Json& vms = list_of(status, "vms");
    const bool vms_run = std::all_of(vms.begin(), vms.end(), is_at_ease);
    const bool testifies = text_of(status, "cannot_testify").empty();
    const bool is_well = testifies && takes_part(status) && is_watchdog_well(status) &&
                         list_of(status, "machine_faults").empty();
    return healthy && vms_run && is_well ? wire::Exit::healthy : wire::Exit::degraded;
}

std::string warnings_text(const Screen& screen, const Json& status) {
    std::string text;
    const auto warn = [&](const std::string& what) {
        text += paragraph("", paint(screen, Tone::warning, "Warning:") + " " + what + ".",
                          screen.width);
    };
    if (flag_of(status, "pending_fence")) warn(std::string("this node ") + pending_fence_remark);
    for (const Json& shared : list_of(status, "shared_paths"))
        warn(text_of(shared, "name") + ": " + text_of(shared, "what") + ": " +
             text_of(shared, "remedy"));
    for (const Json& path : list_of(status, "path_warnings"))
        warn(text_of(path, "what") + ": see `inquest paths`");
    for (const Json& node : list_of(status, "fenceable")) {
        const std::string state = text_of(node, "state"), name = text_of(node, "node");
        if (state == "unfenceable")
            warn("no fence device would switch " + name + " off: see `inquest fence status`");
        if (state == "later-level")
            warn("the first fence level of " + name + " would fail: see `inquest fence status`");
    }
    return text;
}

}  // namespace inquest::cli
