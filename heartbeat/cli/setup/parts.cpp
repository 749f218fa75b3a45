#include "heartbeat/cli/setup/parts.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/files/try_lock.hpp"
#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/client/daemon_process.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/commands/bmc_loss.hpp"
#include "heartbeat/cli/commands/fence_retry.hpp"
#include "heartbeat/cli/commands/notify.hpp"
#include "heartbeat/cli/setup/plan/facts.hpp"
#include "heartbeat/cli/setup/steps/fence_passwords.hpp"
#include "heartbeat/cli/setup/steps/lease_choice.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/cli/setup/survey.hpp"
#include "heartbeat/cli/text/forecast_text.hpp"
#include "heartbeat/config/power_off_time.hpp"
#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/health/code.hpp"
#include "heartbeat/health/host/asking.hpp"

#include <algorithm>
#include <csignal>
#include <ctime>
#include <fcntl.h>
#include <iostream>
#include <iterator>

namespace inquest::cli::setup {
namespace {

/// The member that the answer `plan.node` names.
AgreedMember named_member(const Session& session) {
    const std::string name = session.written_answer("plan.node");
    const ClusterState state = session.state();
    const AgreedMember* member = state.member(std::string_view(name));
    if (member == nullptr) stop(name + " is no member", "see `inquest status`");
    return *member;
}

/// It needs no quorum, since other members may be stopped too.
void start_member(const Session& session) {
    Waiting waiting(session.command.life.timeout);
    if (!session.is_daemon_running()) must(start_daemon(folders(session.command), waiting));
    while (!agreed_state(session.command) && waiting.goes_on("the ledger")) continue;
    must(agreed_state(session.command));
}

/// Without the test of the paths, which would wait for each member that is down.
void update_member(const Session& session) {
    set_up_panic_messages(session);
    open_firewall(session);
    if (!is_vm_host(session)) return;
    set_timing(session);
    set_up_watchdog(session);
}

/// For a member that has just been invited. cluster.toml follows the ledger a moment later.
void open_firewall_again(const Session& session) {
    Waiting waiting(session.command.life.timeout);
    while (session.host().cluster.members.size() < session.state().members.size() &&
           waiting.goes_on("cluster.toml"))
        continue;
    open_firewall(session);
}

void give_secrets(const Session& session) {
    constexpr std::size_t file_bytes_max = 64 * 1024;
    const ClusterState state = session.state();
    Secrets secrets;
    for (const FenceDevice& device : state.devices) {
        if (device.secrets.empty()) continue;
        if (const auto read =
                files::read_start(session.command.etc / "fence" / device.secrets, file_bytes_max))
            secrets.fence[device.secrets].assign(read->begin(), read->end());
    }
    if (!state.notify_targets.empty()) {
        for (const auto& [name, target] : must(notify_targets(session.command))) {
            const std::string secret = read_secret(session.command.etc, name, target).value_or("");
            if (!secret.empty()) secrets.notify[name] = secret;
        }
    }
    print_unfiltered(encode_secrets(secrets));
}

void take_secrets(const Session& session) {
    const auto secrets = decode_secrets({std::istreambuf_iterator<char>(std::cin), {}});
    if (!secrets) stop("the passwords have not arrived", "run `inquest setup` again");
    for (const auto& [file, bytes] : secrets->fence) {
        if (file.find('/') != std::string::npos) stop(file + " is no name of a secrets file", "");
        write_secrets(session, file, {bytes.begin(), bytes.end()});
    }
}

void take_bmc_password(const Session& session) {
    write_password(session, bmc_name(named_member(session)),
                   session.written_answer("bmc.password"));
}

/// Pre: a person has confirmed that the member's machine is off.
void retire_member(const Session& session) {
    const AgreedMember old = named_member(session);
    const api::Status status = session.status();
    const api::Peer* peer = find_peer(status, old.name);
    if (peer == nullptr || is_up(*peer) ||
        std::to_string(old.id.value) != session.written_answer("plan.id"))
        stop(old.name + " is heard, or has been replaced meanwhile", "see `inquest status`");
    const auto owns_vms = [&] {
        return std::ranges::count(session.vms().vms, old.name, &api::Vm::owner) > 0;
    };
    const Receipt receipt = old.condemnation ? old.condemnation->receipt : Receipt::none;
    const bool may_confirm = old.condemnation || (old.maintenance == Maintenance::on && owns_vms());
    if (may_confirm && (receipt == Receipt::none || receipt == Receipt::storage_cut))
        must(session.run({"confirm-off", old.name, "--confirm", old.name}));
    Waiting waiting(session.command.life.timeout);
    while (status.armed && owns_vms() &&
           waiting.goes_on("the VMs of " + old.name + " to fail over"))
        continue;
    must(session.run({"remove", old.name}));
}

void try_named_bmc(const Session& session) {
    const wire::Exit result = try_bmc(session, named_member(session));
    if (result != wire::Exit::healthy) throw Stop{result};
}

void set_up_services_and_policy(const Session& session) {
    set_up_services(session);
    set_up_bond_mending(session);
    set_up_recovery(session);
}

/// A BMC that does not answer its own host is stored without a cipher suite.
void complete_fencing(const Session& session) {
    if (std::ranges::any_of(session.state().devices, config::lacks_cipher_suite))
        test_other_bmcs(session);
    set_fence_levels(session);
    set_panic_delay(session);
}

/// The result must rest on probes and a check that have seen what has just been set up.
void check_again(const Session& session) {
    must(status_after_retry(session.command,
                            [](const api::FenceProbe& probe) { return probe.slow != true; }));
    session.run({"doctor"});
}

/// A step may have been skipped, as for a Ceph without a pool.
void stop_if_worse_than_planned(const Session& session) {
    const char* const remedy = "correct that, or accept it with `inquest arm`";
    const ClusterState state = session.state();
    for (const AgreedMember& member : state.members) {
        if (has_expired_invitation(member, std::time(nullptr)))
            stop("the invitation of " + member.name + " has expired",
                 "run `inquest remove " + member.name + "`, and `inquest setup` again");
        if (member.role != Role::witness && std::ranges::none_of(member.fence.levels, has_device))
            stop(member.name + " has no fence device", remedy);
    }
}

void set_policy_and_arm(const Session& session) {
    set_short_lease(session);
    set_long_lease(session);
    set_boot_grace(session);
    if (session.says_yes("arm") && !session.has_answer("plan.despite_gaps") &&
        !session.has_answer("plan.only_without_gaps"))
        stop_if_worse_than_planned(session);
    arm_cluster(session);
}

/// Empty once the watchdogs are open, and the list has only what the configuration causes or what
/// is older than this run.
std::string unsettled(const Session& session) {
    const health::Survey survey = must(health::survey(session.command.run));
    const bool needs_bmcs = !bmc_loss_warnings(session.host(), survey.status).empty();
    const Wall now = parse_wall(survey.list.time).value_or(Wall{});
    const Duration patience = Waiting(session.command.life.timeout).left();
    for (const api::Item& item : survey.list.findings) {
        if (now - parse_wall(item.since).value_or(now) > patience) continue;
        if (!needs_bmcs || !health::has_code(item, "power-cut-no-failover"))
            return "this to end: " + item.what;
    }
    const auto is_opening = [](const api::Peer& peer) {
        return peer.role != Role::witness && !peer.terms;
    };
    return !survey.status.terms || std::ranges::any_of(survey.status.peers, is_opening)
               ? "the watchdogs to open"
               : "";
}

void show_result(const Session& session) {
    if (session.state().armed == Armed::no) return conclude_unarmed(session);
    Waiting waiting(needs_repair(session.status()) ? "5s" : session.command.life.timeout);
    std::string awaited = session.has_answer("plan.settle") ? unsettled(session) : "";
    while (!awaited.empty() && waiting.goes_on(awaited)) awaited = unsettled(session);
    const api::Vms vms = session.vms();
    const std::string forecast = forecast_text({.width = 79}, vms);
    if (!forecast.empty())
        print(forecast.substr(0, forecast.find("\n\n")) +
              "\n`inquest capacity` explains these times, and what would shorten them.\n");
    conclude(session);
    if (vms.vms.empty()) tell("No VM is guarded yet. Guard one with `inquest vm guard NAME`.");
}

/// A part outlives its ssh connection, so that it never leaves inquestd stopped. The next run waits
/// for it.
void take_alone(const Session& session, void (*part)(const Session&)) {
    std::signal(SIGPIPE, SIG_IGN);
    std::signal(SIGHUP, SIG_IGN);
    const std::string file = session.command.run.string() + "-setup.lock";
    const Descriptor made(::open(file.c_str(), O_CREAT | O_RDONLY | O_CLOEXEC, 0600));
    if (!made.is_open()) stop(file + " cannot be created", "check its folder");
    Waiting waiting(session.command.life.timeout);
    do {
        if (const auto lock = files::try_lock(file); lock.is_open()) return part(session);
    } while (waiting.goes_on("another `inquest setup`"));
    stop(file + " cannot be locked", "wait for the other `inquest setup` to end");
}

}  // namespace

void take_part(const Session& session) {
    const std::map<std::string, void (*)(const Session&)> parts{
        {"survey", [](const Session& own) { print_unfiltered(survey_text(own)); }},
        {"start", start_member},
        {"member", update_member},
        {"firewall", open_firewall_again},
        {"other-bmcs", [](const Session& own) { test_other_bmcs(own); }},
        {"give-secrets", give_secrets},
        {"take-secrets", take_secrets},
        {"retire", retire_member},
        {"join", join_and_start},
        {"try-bmc", try_named_bmc},
        {"take-password", take_bmc_password},
        {"bmc", set_up_fencing},
        {"services", set_up_services_and_policy},
        {"levels", complete_fencing},
        {"messages", set_up_notifications},
        {"check", check_again},
        {"arm", set_policy_and_arm},
        {"result", show_result},
    };
    const auto part = parts.find(session.command.life.part);
    if (part == parts.end())
        stop("this release has no such part", "install the same release on all nodes");
    take_alone(session, part->second);
}

}  // namespace inquest::cli::setup
