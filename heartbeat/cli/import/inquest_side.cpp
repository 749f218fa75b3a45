#include "heartbeat/cli/import/inquest_side.hpp"

#include "heartbeat/api/status.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/commands/bmc_loss.hpp"
#include "heartbeat/cli/remote/remote.hpp"
#include "heartbeat/config/files.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <sys/file.h>

namespace inquest::cli::importing {
namespace {

/// For a question that the cluster answers within a commit's time.
constexpr const char* answer_awaited = "15s";

std::string sentence_of(const wire::ErrorReply& refusal) {
    return refusal.error.what + ": " + refusal.error.why + "; " + refusal.error.remedy;
}

Words strings_of(const Json& object, const char* name) {
    Words all;
    for (const Json& one : list_of(object, name)) {
        if (one.is_string()) all.push_back(one.get<std::string>());
    }
    return all;
}

/// To give a VM up, a node needs only its guard and a lease, which a condemned node lacks.
std::string room_obstacle(const api::Room& room, bool is_undo) {
    if (!room.ready) return room.trouble.empty() ? "its guard does not report" : room.trouble;
    if (is_undo) return is_maintenance(room.obstacle) ? "" : room.obstacle;
    return room.enforces ? room.obstacle : "it has no watchdog open";
}

Or<api::Answer<api::Vms>> current_vms(const Command& command) {
    if (const Or<Json> here = ledger(command); !here) return tl::unexpected(here.error());
    Waiting waiting(answer_awaited);
    if (const auto behind = catch_up(command, "the cluster does not answer", waiting))
        return tl::unexpected(*behind);
    return ask<api::Vms>(command);
}

}  // namespace

InquestCluster read_inquest(const Command& command) {
    const auto reply = current_vms(command);
    if (!reply) return {.obstacles = {sentence_of(reply.error())}};
    InquestCluster cluster{{.is_known = true}};
    for (const api::Room& room : reply->rooms) {
        if (room.role != Role::witness)
            cluster.view.hosts[room.node] = room_obstacle(room, command.importing.undo);
    }
    for (const api::Vm& vm : reply->vms)
        cluster.view.vms[vm.name] = {vm.owner.value_or(""), vm.state,
                                     vm.wanted == TargetRole::running, vm.moving_to.has_value()};
    if (command.importing.undo) return cluster;
    const auto is_ready = [](const auto& host) { return host.second.empty(); };
    if (!reply->armed)
        cluster.obstacles.emplace_back("the cluster only observes; run `inquest arm`");
    else if (std::ranges::count_if(cluster.view.hosts, is_ready) < 2)
        cluster.obstacles.emplace_back(
            "fewer than two nodes can take a VM, so none could fail over; see `inquest capacity`");
    return cluster;
}

Words fencing_warnings(const Command& command) {
    const auto host = config::read_folder(command.etc);
    const auto status = ask<api::Status>(command);
    if (!host || !status) return {};
    Words warnings;
    for (const api::Check& one : bmc_loss_warnings(*host, *status))
        warnings.push_back(one.what + ". " + one.remedy);
    return warnings;
}

Words guard_objections(const Command& command, const std::string& vm) {
    wire::Request request{.verb = wire::Verb::domain};
    request.vm = vm;
    for (Waiting waiting(answer_awaited); waiting.goes_on("inquest-guardd to examine " + vm);) {
        const Or<Json> reply = ask(command, request);
        if (!reply) return {sentence_of(reply.error())};
        if (flag_of(*reply, "whole")) return strings_of(*reply, "problems");
    }
    return {"inquest-guardd does not answer; see `journalctl -u inquest-guardd`"};
}

tl::expected<void, Failure> run_program(const Words& words, const std::string& timeout) {
    // Ctrl-C must not reach it: a killed `ha-manager` holds the cluster's HA lock for two minutes.
    std::vector<const char*> arguments{"setsid"};
    for (const std::string& one : words) arguments.push_back(one.c_str());
    const Waiting waiting(timeout);
    // A command with a timeout of its own gets the time to say what it has waited for.
    service::ProgramOutput output = service::output_of(
        arguments, waiting.left() + std::chrono::seconds(30), service::Errors::kept);
    if (!output.has_failed && !output.is_late) return {};
    output.text.erase(output.text.find_last_not_of(" \n") + 1);
    std::string why = output.text.substr(output.text.rfind('\n') + 1);
    if (why.starts_with("inquest: ")) why.erase(0, why.find(' ') + 1);
    // A program that was killed has said nothing, or only what it waited for.
    const bool is_cut_off = output.is_late || why.empty() || output.was_killed;
    if (is_cut_off) why = words.front() + (output.is_late ? " does not answer" : " has failed");
    return tl::unexpected(Failure{why, is_cut_off || waiting.left() == Duration::zero()});
}

tl::expected<void, Failure> run_vm_command(const Command& command, const std::string& verb,
                                           const std::string& vm, const Words& options) {
    Words words = own_program(command);
    words.insert(words.end(), {"--json", "vm", verb, vm, "--timeout", command.life.timeout});
    words.insert(words.end(), options.begin(), options.end());
    return run_program(words, command.life.timeout);
}

Words own_program(const Command& command) {
    return remote::inquest_words(remote::this_host(""), command, {});
}

tl::expected<Descriptor, std::string> lock_switching(const Command& command) {
    // Not in /run/lock, where any user could create the file first.
    constexpr const char* name = "/run/inquest-import.lock";
    Descriptor file(::open(name, O_RDWR | O_CREAT | O_NOFOLLOW, 0600));
    if (!file.is_open())
        return tl::unexpected(name + (": " + std::generic_category().message(errno)));
    Waiting waiting(command.life.timeout);
    while (::flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
        if (!waiting.goes_on("another import on this node to end"))
            return tl::unexpected<std::string>("another import is running on its node");
    }
    return file;
}

}  // namespace inquest::cli::importing
