#include "heartbeat/cli/arguments/notify_command_line.hpp"

#include "heartbeat/cli/arguments/grammar.hpp"

namespace inquest::cli {
namespace {

void add_target_options(CLI::App& add, notify::Target& target) {
    add.add_option("--mail", target.mail, "send mail to these addresses, with commas between them")
        ->delimiter(',')
        ->allow_extra_args(false);
    add.add_option("--from", target.from, "the sender's address");
    add.add_option("--smtp", target.smtp,
                   "smtp://HOST:PORT or smtps://HOST (default: the host's sendmail)");
    add.add_option("--user", target.user,
                   "log in to the SMTP server, over TLS; asks for the password");
    add.add_option("--webhook", target.webhook,
                   "post in this format: json, ntfy, slack, teams or gotify");
    add.add_option("--url", target.url,
                   "the webhook's URL; without it, the URL is asked as a secret");
    add.add_flag("--token", target.token, "ask for a token, and send it with each post");
    add.add_option("--program", target.program,
                   "run this program, with the text on standard input");
}

}  // namespace

void describe_notify(CLI::App& app, Command& command) {
    using Action = NotifyOptions::Action;
    CLI::App* parent = app.add_subcommand("notify", "send messages about incidents to people");
    parent->require_subcommand(1);
    const auto verb = [&](const char* name, Action action, const char* what, const char* more) {
        CLI::App* added = add_verb(*parent, command, name, Verb::notify, what, more);
        added->preparse_callback(
            [&command, action](std::size_t) { command.notify.action = action; });
        if (action != Action::list)
            added->add_option("target", command.notify.name, "the target's name, such as mail")
                ->required(action != Action::test);
        return added;
    };
    verb("list", Action::list, "show the targets, and whether this node can deliver to them",
         "Exit codes: 0 no known fault, 1 failed, 3 a target has a fault on this node.");
    add_target_options(
        *verb(
            "add", Action::add, "add or replace a target, for the whole cluster",
            "A target gets one message when an incident begins, and one when it is over. Example:\n"
            "  inquest notify add mail --mail admin@example.org\n"
            "See docs/monitoring.md."),
        command.notify.target);
    verb("remove", Action::remove, "remove a target from the cluster", "");
    verb("secret", Action::secret, "store a target's password, token or URL",
         "Reads it from the terminal or from standard input. Each node keeps it in a file.\n"
         "With --all, an empty input stands for the secret that this node has.")
        ->add_flag("--all", command.all_nodes, "also on the other nodes, by root's ssh");
    verb("test", Action::test, "send a test message from this node",
         "Without a name it tries each target, and the program of `[alerts] notify`.");
}

}  // namespace inquest::cli
