#include "heartbeat/cli/commands/upgrade_all.hpp"

#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/remote/members.hpp"
#include "heartbeat/cli/remote/upload.hpp"
#include "heartbeat/cli/text/move_text.hpp"
#include "heartbeat/cli/text/versions.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "vmguard/proxmox/config/guest_kind.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <unistd.h>

namespace inquest::cli {
namespace {

/// This node is last, so that a daemon which is known to work judges the others. A node in
/// maintenance mode, as after a failed turn, is first: no other may begin before it is back.
remote::Words upgrade_order(const api::Status& status) {
    remote::Words names = remote::other_members(status);
    names.push_back(status.node);
    std::stable_partition(names.begin(), names.end(), [&](const std::string& name) {
        const auto peer = std::ranges::find(status.peers, name, &api::Peer::name);
        return peer == status.peers.end() ? status.maintenance : peer->maintenance;
    });
    return names;
}

remote::Words turn_arguments(const Command& command, const remote::Words& files) {
    remote::Words words{"upgrade"};
    if (command.no_install) words.emplace_back("--no-install");
    if (command.life.keep_vms) words.emplace_back("--keep-vms");
    if (command.life.anyway) words.emplace_back("--force");
    if (command.vm.live) words.emplace_back("--live");
    if (command.vm.restart) words.emplace_back("--restart");
    if (command.vm.has_timeout) words.push_back("--timeout=" + command.life.timeout);
    for (const std::string& file : files) words.push_back(std::filesystem::absolute(file));
    return words;
}

auto upgrade_help(const Command& command, const remote::Host& host) {
    return remote::run(host,
                       {.words = remote::inquest_words(host, command, {"upgrade", "--help"})});
}

/// A turn is run by the `inquest` that the node has before it. Release 0.1 has no `upgrade`, and
/// 0.3 lacks some of its options.
std::optional<wire::ErrorReply> turn_obstacle(const Command& command, const remote::Host& host) {
    const auto help = upgrade_help(command, host);
    if (!help) return help.error().refusal;
    const auto lacks = [&](const std::string& word) {
        return help->output.find(word.substr(0, word.find('='))) == std::string::npos;
    };
    const std::string what = "no node is upgraded";
    if (lacks("--no-install"))
        return wire::ErrorReply{{what, "the release on " + host.name + " has no `inquest upgrade`",
                                 "install the packages there with apt, and run the command again"}};
    const remote::Words words = turn_arguments(command, {});
    const auto unknown = std::ranges::find_if(words, lacks);
    if (unknown == words.end()) return std::nullopt;
    return wire::ErrorReply{
        {what, "the release on " + host.name + " has no " + *unknown, "leave that option out"}};
}

class RollingUpgrade {
 public:
    RollingUpgrade(const Command& command, const api::Status& before)
        : command_(command), before_(before), waiting_nodes_(upgrade_order(before)) {}

    wire::Exit run() {
        if (const auto refusal = prepare()) return refused(*refusal);
        for (const remote::Host& host : hosts_) {
            say(fmt::format("Node {} of {}: {}\n", done_.size() + 1, hosts_.size(), host.name));
            std::erase(waiting_nodes_, host.name);
            if (const auto refusal = paused_vm_obstacle(host))
                return stop_at(host.name, refused(*refusal));
            const auto vms = ask_or_empty<api::Vms>(command_);
            wire::Exit exit = give_turn(host);
            if (exit == wire::Exit::healthy) exit = await_cluster(vms);
            if (exit != wire::Exit::healthy) return stop_at(host.name, exit);
            done_.push_back(host.name);
        }
        return conclude();
    }

 private:
    /// No node begins unless all can follow. A witness may be the appliance, which has no sshd.
    std::optional<wire::ErrorReply> prepare() {
        for (const std::string& file : command_.packages) {
            std::error_code error;
            const auto size = std::filesystem::file_size(file, error);
            auto content = error ? tl::unexpected(error) : files::read_start(file, size);
            if (!content)
                return wire::ErrorReply{{file + " cannot be read", content.error().message(), ""}};
            contents_.push_back(std::move(*content));
        }
        for (const std::string& name : waiting_nodes_) {
            const Or<remote::Host> host = remote::reach_member(command_, name);
            if (host) {
                if (auto obstacle = turn_obstacle(command_, *host)) return obstacle;
                if (auto obstacle = paused_vm_obstacle(*host)) return obstacle;
                hosts_.push_back(*host);
                continue;
            }
            const auto peer = std::ranges::find(before_.peers, name, &api::Peer::name);
            if (peer == before_.peers.end() || peer->role != Role::witness) return host.error();
            say("warning: the witness " + name + " is left out: " + host.error().error.why + "\n");
            left_out_.push_back(name);
        }
        return std::nullopt;
    }

    /// The first VM that the turn of `host` could power off, and that does not run in 10 s.
    Or<std::optional<api::Vm>> endangered_vm(const remote::Host& host) const {
        for (Waiting patience("10s");;) {
            const auto status = ask<api::Status>(command_);
            if (!status) return tl::unexpected(status.error());
            if (status->level >= 3) return std::nullopt;
            const auto vms = ask<api::Vms>(command_);
            if (!vms) return tl::unexpected(vms.error());
            const auto found = std::ranges::find_if(vms->vms, [&](const api::Vm& vm) {
                const bool moves =
                    vm.owner == host.name ? !command_.life.keep_vms : vm.home == host.name;
                return moves && move_could_power_off(vm, *status);
            });
            if (found == vms->vms.end()) return std::nullopt;
            if (!patience.goes_on(found->name + " to run")) return *found;
        }
    }

    /// Below level 3 a move can power off a paused VM. Only an `inquest` that has --all leaves such
    /// a VM where it is.
    std::optional<wire::ErrorReply> paused_vm_obstacle(const remote::Host& host) const {
        if (before_.level >= 3 || command_.vm.restart) return std::nullopt;
        const auto endangered = endangered_vm(host);
        if (!endangered) return endangered.error();
        const std::optional<api::Vm>& paused = *endangered;
        if (!paused) return std::nullopt;
        const auto help = upgrade_help(command_, host);
        if (!help) return help.error().refusal;
        if (help->output.find("--all") != std::string::npos) return std::nullopt;
        return wire::ErrorReply{
            {host.name + " is not upgraded",
             "its release would power off " + api::label(*paused) +
                 (paused->state == api::VmState::paused ? ", which is paused" : " if it is paused"),
             "run the command again once the VM runs, or install the packages there with apt "
             "first"}};
    }

    /// In a script, the command of 0.5 restarts a VM unless it gets --live. With that it would move
    /// no container.
    bool needs_live_flag(const remote::Host& host) const {
        if (before_.level != 4 || command_.vm.restart || can_ask()) return false;
        const Or<Json> plan = ask(command_, {.verb = wire::Verb::drain, .node = host.name});
        return !plan ||
               std::ranges::none_of(moves_of(list_of(*plan, "drain")), [](const Move& move) {
                   return move.restart_reason.ends_with(proxmox::container_kind.restart_reason);
               });
    }

    wire::Exit give_turn(const remote::Host& host) const {
        const Or<remote::Upload> upload = host.is_local ? remote::Upload{.files = command_.packages}
                                                        : remote::upload_packages(host, contents_);
        if (!upload) return refused(upload.error());
        Command turn = command_;
        turn.vm.live = turn.vm.live || needs_live_flag(host);
        const remote::Words words =
            remote::inquest_words(host, command_, turn_arguments(turn, upload->files));
        const auto exit = remote::run_attached(host, words, STDERR_FILENO);
        // A turn outlasts its connection, and then still needs the files.
        if (!exit) return refused(exit.error().refusal);
        remote::remove_upload(host, *upload);
        return *exit;
    }

    std::optional<std::string> lacking(const api::Vms& earlier) const {
        const auto status = ask<api::Status>(command_);
        const auto vms = ask<api::Vms>(command_);
        if (!status || !vms) return "inquestd to answer";
        if (auto part = lacking_after_restart(before_, *status, *vms)) return part;
        for (const api::Vm& vm : vms->vms) {
            const api::Vm* then = vm_by_uuid(earlier, vm.uuid);
            const bool ran = then != nullptr && then->state == api::VmState::running;
            if (ran && vm.wanted != TargetRole::stopped && vm.state != api::VmState::running)
                return vm.name + " to run again";
        }
        return std::nullopt;
    }

    wire::Exit await_cluster(const api::Vms& earlier) const {
        Waiting waiting(command_.life.timeout);
        while (const auto blocker = lacking(earlier)) {
            if (!waiting.goes_on(*blocker))
                return refused(waiting.ended("the cluster is less healthy than before",
                                             "see `inquest health`", wire::Exit::failed));
        }
        return wire::Exit::healthy;
    }

    wire::Exit stop_at(const std::string& node, wire::Exit exit) const {
        std::string text = "The upgrade has stopped at " + node + ".";
        if (!done_.empty()) text += " Done: " + listing(done_) + ".";
        if (!waiting_nodes_.empty()) text += " Not begun: " + listing(waiting_nodes_) + ".";
        say(text + " Fix the cause, and run the command again.\n");
        return exit;
    }

    wire::Exit conclude() const {
        const auto status = ask<api::Status>(command_);
        if (!status) return refused(status.error());
        const remote::Words next = other_versions(*status);
        const Json result{
            {"version", status->version}, {"next", next}, {"unknown", unknown_versions(*status)}};
        print((command_.json ? line(result) : versions_sentence(*status, status->version)) + "\n");
        if (next.empty()) return wire::Exit::healthy;
        if (std::ranges::find_first_of(next, left_out_) != next.end())
            return refused("not upgraded: " + listing(left_out_), "ssh does not reach the witness",
                           "run `inquest upgrade` at its console", wire::Exit::degraded);
        return refused("the nodes run different versions", "they did not get the same packages",
                       "compare their apt sources, or give the .deb files", wire::Exit::degraded);
    }

    const Command& command_;
    const api::Status& before_;
    remote::Words waiting_nodes_;
    remote::Words done_;
    remote::Words left_out_;
    std::vector<remote::Host> hosts_;
    std::vector<std::string> contents_;
};

}  // namespace

wire::Exit upgrade_all_nodes(const Command& command, const api::Status& before) {
    return RollingUpgrade(command, before).run();
}

}  // namespace inquest::cli
