#include "heartbeat/cli/commands/notify.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/cli/client/agreed_config.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/event_reading.hpp"
#include "heartbeat/cli/client/hidden_input.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/remote/members.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/config/program_file.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <chrono>
#include <iostream>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::cli {
namespace {

constexpr const char* no_target_text =
    "no target is set, so no message is sent; see `inquest notify add --help`";

/// The requests are listed in heartbeat/notify/daemon/requests.hpp.
Or<Json> ask_notifier(const Command& command, const std::string& request, int seconds) {
    const Descriptor socket =
        service::connected_socket(command.run / "notify.sock", {.patience = api::wait_max});
    if (!socket.is_open() && errno == EACCES)
        return tl::unexpected(
            wire::ErrorReply{{"cannot ask inquest-notifyd", "permission denied", "run it as root"},
                             wire::Exit::not_permitted});
    pollfd ready{.fd = socket.get(), .events = POLLIN};
    std::string text;
    if (service::send(socket.get(), request) == service::Sent::all &&
        ::poll(&ready, 1, 1000 * seconds) == 1)
        service::receive_up_to(socket.get(), text, wire::request_bytes_max);
    if (auto reply = parse_reply(text)) return std::move(*reply);
    return tl::unexpected(
        wire::ErrorReply{{"this node sends no message", "inquest-notifyd does not answer",
                          "run `systemctl restart inquest-notifyd`"}});
}

Or<Json> notifier_report(const Command& command, int seconds = 20) {
    return ask_notifier(command, line({{"list", true}}), seconds);
}

std::string typed_secret(const std::string& name, const notify::Target& target) {
    const bool is_terminal = ::isatty(STDIN_FILENO) != 0;
    set_echo(false);
    if (is_terminal) say(fmt::format("The {} of {} (not shown): ", secret_kind(target), name));
    std::string text;
    for (char letter = 0; text.size() < 8192 && std::cin.get(letter); text += letter) {
        if (is_terminal && letter == '\n') break;
    }
    set_echo(true);
    if (is_terminal) say("\n");
    return text;
}

wire::Exit report_change(const Command& command, bool is_changed, const std::string& text) {
    if (command.json)
        print(line({{"changed", is_changed}}) + "\n");
    else
        say(clean(text) + "\n");
    return wire::Exit::healthy;
}

wire::Exit no_such_target(const std::string& name) {
    return refused("nothing is done", "no target is called " + clean(name),
                   "see `inquest notify list`");
}

wire::Exit add_target(const Command& command) {
    const std::string& name = command.notify.name;
    const notify::Target& target = command.notify.target;
    const std::string what = "the target is not set";
    if (const auto error = check(target))
        return refused(what, error->message, "", wire::Exit::usage);
    const auto known = notify_targets(command);
    if (!known) return refused(known.error());
    if (known->size() >= notify_targets_max && !known->contains(name))
        return refused(what, fmt::format("a cluster has {} targets at most", notify_targets_max),
                       "remove one");
    const bool lacks_secret = !read_secret(command.etc, name, target);
    const std::string typed = lacks_secret ? typed_secret(name, target) : "";
    if (const auto secret = parse_secret(target, typed); lacks_secret && !secret)
        return refused(what, secret.error().message, "type it, or pass it on standard input");
    Waiting waiting(command.life.timeout);
    const auto agreed = agree(command, NotifyTarget{name, to_settings(target)}, what, waiting,
                              {EntryRefusal::already});
    if (!agreed) return refused(agreed.error());
    if (lacks_secret) {
        const auto stored = store_notify_secret(command, name, target, typed);
        if (!stored) return refused(stored.error());
    }
    if (const auto fault =
            target.program.empty() ? std::nullopt : config::program_fault(target.program))
        say("warning: " + clean(target.program) + ": " + fault->what + "\n");
    std::string next = command.life.guided ? "" : "; try it with `inquest notify test`";
    if (lacks_secret)
        next += "; `inquest notify secret " + name + " --all` gives the other nodes its secret";
    return report_change(command, lacks_secret || agreed->news == Agreed::News::yes,
                         name + " is set to " + describe(target) + next);
}

wire::Exit remove_target(const Command& command) {
    const std::string& name = command.notify.name;
    Waiting waiting(command.life.timeout);
    const auto agreed = agree(command, NotifyTarget{name, ""}, "the target is not removed", waiting,
                              {EntryRefusal::already});
    if (!agreed) return refused(agreed.error());
    const bool had_secret = ::unlink(notify::secret_file(command.etc, name).c_str()) == 0;
    const bool was_set = agreed->news == Agreed::News::yes;
    std::string text = was_set ? name + " is removed" : "no target is called " + name;
    if (had_secret) text += "; its secret is deleted on this node only";
    return report_change(command, was_set || had_secret, text);
}

/// True if that node's file has changed.
Or<bool> send_secret(const Command& command, const std::string& node, const std::string& secret) {
    const Or<remote::Host> host = remote::reach_member(command, node);
    if (!host) return tl::unexpected(host.error());
    const remote::Words words =
        remote::inquest_words(*host, command, {"notify", "secret", command.notify.name, "--json"});
    return remote::output_on(*host, {.words = words, .input = secret}, node + " has refused")
        .map([](const std::string& reply) {
            return flag_of(parse_reply(reply).value_or(Json()), "changed");
        });
}

/// A node that is down does not keep the secret from the others.
wire::Exit set_secret_everywhere(const Command& command, const notify::Target& target) {
    const std::string& name = command.notify.name;
    const auto status = ask<api::Status>(command);
    if (!status) return refused(status.error());
    const auto own = read_secret(command.etc, name, target);
    if (own && ::isatty(STDIN_FILENO) != 0) say("Enter takes the one that this node has.\n");
    std::string secret = typed_secret(name, target);
    if (own && secret.find_first_not_of(" \t\r\n") == std::string::npos) secret = *own;
    const Or<bool> stored = store_notify_secret(command, name, target, secret);
    if (!stored) return refused(stored.error());
    bool is_changed = *stored;
    remote::Words missed;
    for (const std::string& node : remote::other_members(*status)) {
        const Or<bool> sent = send_secret(command, node, secret);
        is_changed = is_changed || sent.value_or(false);
        if (sent) continue;
        refused(sent.error());
        missed.push_back(node);
    }
    if (!missed.empty())
        return refused("the secret is not stored on " + listing(missed), "the other nodes have it",
                       "fix that and repeat the command, or run it there without --all");
    return report_change(command, is_changed,
                         "stored on all nodes; try it with `inquest notify test`");
}

wire::Exit set_target_secret(const Command& command) {
    const std::string& name = command.notify.name;
    Waiting waiting(command.life.timeout);
    if (const auto behind = catch_up(command, "the secret is not stored", waiting))
        return refused(*behind);
    const auto known = notify_targets(command);
    if (!known) return refused(known.error());
    if (!known->contains(name)) return no_such_target(name);
    const notify::Target& target = known->at(name);
    if (secret_kind(target).empty())
        return report_change(command, false, name + " needs no secret");
    if (command.all_nodes) return set_secret_everywhere(command, target);
    const auto stored = store_notify_secret(command, name, target, typed_secret(name, target));
    if (!stored) return refused(stored.error());
    return report_change(command, *stored, "stored; try it with `inquest notify test`");
}

wire::Exit list_targets(const Command& command) {
    const Or<Json> report = notifier_report(command);
    if (!report) return refused(report.error());
    Column names{"target", {}}, kinds{"sends", {}};
    std::string remarks;
    bool has_fault = false;
    const Screen screen = screen_here();
    const auto remark = [&](const std::string& name, const std::string& error) {
        has_fault = has_fault || !error.empty();
        if (!error.empty()) remarks += paragraph(name + ": ", error, screen.width);
    };
    for (const Json& target : list_of(*report, "targets")) {
        names.cells.push_back(text_of(target, "name"));
        kinds.cells.push_back(text_of(target, "what") +
                              (number_of(target, "untold") > 0 ? "; a message is pending" : ""));
        remark(text_of(target, "name"), text_of(target, "error"));
    }
    remark("[alerts] notify", text_of(*report, "alerts_error"));
    if (command.json)
        print(line(*report) + "\n");
    else
        print((names.cells.empty() ? fmt::format("{}\n", no_target_text)
                                   : table(screen, {names, kinds})) +
              remarks);
    return has_fault ? wire::Exit::degraded : wire::Exit::healthy;
}

std::string test_alert(const config::HostConfig& host) {
    const std::string& node = host.member(host.self).name;
    return wire::to_text(wire::AgentJob(
        wire::FenceNotify{.id = wire::AgentJobId(1),
                          .program = host.notify,
                          .environment = {{"INQUEST_EVENT", "test"},
                                          {"INQUEST_FROM", ""},
                                          {"INQUEST_OBSERVER", node},
                                          {"INQUEST_PATH", ""},
                                          {"INQUEST_PEER", node},
                                          {"INQUEST_REASON", "this is a test"},
                                          {"INQUEST_TEXT", "a test by `inquest notify test`"},
                                          {"INQUEST_TIME", wall_text(wall_now())},
                                          {"INQUEST_TO", ""}},
                          .timeout = std::chrono::seconds(10)}));
}

wire::Exit test_targets(const Command& command) {
    const Or<Json> report = notifier_report(command);
    if (!report) return refused(report.error());
    const std::string& only = command.notify.name;
    std::size_t tried = 0, failed = 0;
    const auto test = [&](const std::string& name, const std::string& what,
                          const std::string& request) {
        const Or<Json> reply = ask_notifier(command, request, 60);
        const std::string error = reply ? text_of(*reply, "error") : reply.error().error.why;
        ++tried;
        if (!error.empty()) ++failed;
        const std::string text = error.empty() ? "handed over (" + what + "); check that it arrives"
                                               : "FAILED: " + error;
        print(command.json ? line({{"name", name}, {"error", error}}) + "\n"
                           : paragraph(name + ": ", text, screen_here().width));
    };
    for (const Json& target : list_of(*report, "targets")) {
        const std::string name = text_of(target, "name");
        if (only.empty() || only == name)
            test(name, text_of(target, "what"), line({{"test", name}}));
    }
    if (const auto host = config::read_folder(command.etc);
        only.empty() && host && !host->notify.empty())
        test("[alerts] notify", "program " + clean(host->notify), test_alert(*host));
    if (tried == 0)
        return only.empty() ? refused("nothing to test", no_target_text, "") : no_such_target(only);
    return failed == 0 ? wire::Exit::healthy : wire::Exit::failed;
}

}  // namespace

Or<std::map<std::string, notify::Target>> notify_targets(const Command& command) {
    const Or<Json> reply = ledger(command);
    if (!reply) return tl::unexpected(reply.error());
    const Json& listed = object_of(*reply, "notify");
    std::map<std::string, notify::Target> all;
    for (const auto& one : listed.items()) {
        if (const auto target = notify::parse_settings(long_text_of(listed, one.key().c_str())))
            all[one.key()] = *target;
    }
    return all;
}

Or<bool> store_notify_secret(const Command& command, const std::string& name,
                             const notify::Target& target, const std::string& typed) {
    const auto failure = [](const Error& error) {
        return tl::unexpected(wire::ErrorReply{{"the secret is not stored", error.message, ""}});
    };
    const auto secret = parse_secret(target, typed);
    if (!secret) return failure(secret.error());
    if (read_secret(command.etc, name, target) == secret) return false;
    const auto file = notify::secret_file(command.etc, name);
    ::mkdir(file.parent_path().c_str(), 0700);
    if (const auto error = files::write_private(file, secret_file_text(target, *secret)))
        return failure(*error);
    return true;
}

void add_notify_checks(const Command& command, api::Checks& checks) {
    const auto add = [&](const std::string& name, const std::string& what,
                         const std::string& error) {
        checks.push_back(
            error.empty()
                ? api::Check{name, api::Check::ok, what}
                : api::Check{
                      name, api::Check::warning, error,
                      "correct that, then run `inquest notify test`", "notify-failed", "",
                      name + " lacks its secret or program, or its last delivery has failed"});
    };
    const Or<Json> report = notifier_report(command, static_cast<int>(api::wait_max.count()));
    if (!report) {
        const auto known = notify_targets(command);
        const wire::ErrorMessage& error = report.error().error;
        if (known && !known->empty() && report.error().exit != wire::Exit::not_permitted)
            checks.push_back(
                api::Check{"notify", api::Check::warning, error.why, error.remedy}.coded(
                    "notify-failed"));
        return;
    }
    if (list_of(*report, "targets").empty()) add("notify", no_target_text, "");
    for (const Json& target : list_of(*report, "targets"))
        add("notify " + text_of(target, "name"), text_of(target, "what"), text_of(target, "error"));
    const auto host = config::read_folder(command.etc);
    if (host && !host->notify.empty() && !config::program_fault(host->notify))
        add("alerts", "program " + clean(host->notify), text_of(*report, "alerts_error"));
}

wire::Exit run_notify(const Command& command) {
    using Action = NotifyOptions::Action;
    const auto& [action, name, target] = command.notify;
    if (action != Action::list && action != Action::test && !is_valid_name(name))
        return refused("wrong usage", "that is no name for a target", name_rule, wire::Exit::usage);
    switch (action) {
        case Action::add: return add_target(command);
        case Action::remove: return remove_target(command);
        case Action::secret: return set_target_secret(command);
        case Action::test: return test_targets(command);
        case Action::list: break;
    }
    return list_targets(command);
}

}  // namespace inquest::cli
