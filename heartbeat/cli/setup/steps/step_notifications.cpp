// Asks where messages about incidents go, and sends a test message.
#include "heartbeat/cli/commands/notify.hpp"
#include "heartbeat/cli/setup/steps/node_facts.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/program_file.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <fmt/format.h>

#include <string>
#include <unistd.h>
#include <vector>

namespace inquest::cli::setup {
namespace {

/// Empty if it is not installed.
std::string proxmox_notify_program() {
    for (const char* const folder : {"/usr/sbin/", "/usr/local/sbin/"}) {
        std::string program = std::string(folder) + "inquest-notify-proxmox";
        if (!config::program_fault(program)) return program;
    }
    return "";
}

void ask_notify_secret(const Session& session, const std::string& name,
                       const notify::Target& target) {
    const std::string typed =
        session.ask({"notify.secret." + name,
                     fmt::format("The {} for the target {}", secret_kind(target), name), "",
                     [&](const std::string& text) {
                         const auto secret = parse_secret(target, text);
                         return secret ? std::nullopt : std::optional(secret.error());
                     }});
    must(store_notify_secret(session.command, name, target, typed));
}

void offer_proxmox_target(const Session& session) {
    if (!can_notify_proxmox()) return;
    tell(
        "Proxmox VE can pass them to the targets under Datacenter > Notifications. By default it "
        "mails them to root@pam.");
    if (session.offers("notify_proxmox", "Send them through Proxmox VE?"))
        must(session.run({"notify", "add", "proxmox", "--program", proxmox_notify_program()}));
}

/// "mail.example.org:587" is what people type.
std::string smtp_url(const std::string& typed) {
    if (typed == "sendmail") return "";
    if (typed.find("://") != std::string::npos) return typed;
    return (typed.ends_with(":465") ? "smtps://" : "smtp://") + typed;
}

/// False if the answer is `none`.
bool offer_mail_target(const Session& session) {
    const bool has_mailer = ::access(notify::sendmail_program, X_OK) == 0;
    notify::Target target;
    // Each check stores the answer, so the accepted one is the last to be stored.
    session.ask({"notify.mail", "Mail addresses, or none", has_mailer ? "root" : "none",
                 [&](const std::string& text) {
                     target.mail = items_of(text);
                     return target.mail.empty() ? std::nullopt : check(target);
                 }});
    if (target.mail.empty()) return false;
    tell("Write an SMTP server as HOST or HOST:PORT; `sendmail` uses each node's own mailer.");
    if (has_mailer) tell("Debian's mailer delivers only to local users until you configure it.");
    session.ask({"notify.smtp", "SMTP server (or sendmail)",
                 has_mailer || session.is_scripted() ? "sendmail" : "",
                 [&](const std::string& text) {
                     target.smtp = smtp_url(text);
                     return check(target);
                 }});
    std::vector<std::string> words{"notify", "add", "mail", "--mail", join(target.mail, ",")};
    const auto ask_option = [&](const std::string& name, const char* prompt, const char* unset,
                                std::string& field) {
        session.ask({"notify." + name, prompt, unset, [&](const std::string& text) {
                         field = text == unset ? "" : text;
                         return check(target);
                     }});
        if (!field.empty()) words.push_back("--" + name + "=" + field);
    };
    if (!target.smtp.empty()) {
        words.insert(words.end(), {"--smtp", target.smtp});
        ask_option("user", "SMTP user, or none", "none", target.user);
    }
    if (!target.user.empty()) ask_notify_secret(session, "mail", target);
    if (!target.smtp.empty() || session.has_answer("notify.from"))
        ask_option("from", "Sender's address", "default", target.from);
    must(session.run(words));
    return true;
}

/// Returns whether it has stored one.
bool ask_notify_secrets(const Session& session, bool also_stored) {
    bool has_stored = false;
    for (const auto& [name, target] : must(notify_targets(session.command))) {
        if (secret_kind(target).empty()) continue;
        const auto stored = read_secret(session.command.etc, name, target);
        if (session.has_answer("notify.secret." + name) ||
            (session.is_at_terminal() && (also_stored || !stored))) {
            ask_notify_secret(session, name, target);
            has_stored = true;
        } else if (!stored) {
            tell("Warning about the target " + name + ": " + stored.error().message + ".");
        }
    }
    return has_stored;
}

}  // namespace

bool can_notify_proxmox() { return proxmox::is_installed() && !proxmox_notify_program().empty(); }

void set_up_notifications(const Session& session) {
    if (session.state().level < 3) return;
    const auto has_targets = [&] { return !session.state().notify_targets.empty(); };
    const bool asks = session.is_at_terminal() && !has_targets() && !session.follows_inviter();
    const bool has_answers =
        session.has_answer("notify_proxmox") || session.has_answer("notify.mail");
    if (!asks && !has_answers && !has_targets()) return;
    heading("Notifications");
    tell(
        "The cluster sends one message when something fails, and one when that is over. "
        "`inquest notify add` also sets up ntfy, Slack, Teams and Gotify.");
    if (asks || session.has_answer("notify_proxmox")) offer_proxmox_target(session);
    const bool sets_mail = ((asks && !has_targets()) || session.has_answer("notify.mail")) &&
                           offer_mail_target(session);
    if (!ask_notify_secrets(session, false) && !asks && session.is_at_terminal())
        return tell("`inquest notify test` sends a test message from this node.");
    if (!has_targets() || !session.offers("notify.test", "Send a test message from this node?"))
        return;
    while (session.run({"notify", "test"}) != wire::Exit::healthy && session.is_at_terminal() &&
           session.confirms({"notify.test", "Answer again, and repeat the test?", "no"})) {
        if (!sets_mail)
            ask_notify_secrets(session, true);
        else if (!offer_mail_target(session))
            return must(session.run({"notify", "remove", "mail"}));
    }
}

}  // namespace inquest::cli::setup
