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

class RollingUpgrade {
 public:
    RollingUpgrade(const Command& command, const api::Status& before)
        : command_(command), before_(before), waiting_nodes_(upgrade_order(before)) {}

    wire::Exit run() {
        if (const auto refusal = prepare()) return refused(*refusal);
        for (const remote::Host& host : hosts_) {
            say(fmt::format("Node {} of {}: {}\n", done_.size() + 1, hosts_.size(), host.name));
            std::erase(waiting_nodes_, host.name);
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
