// Sets where messages about incidents go, and sends a test message.
#include "heartbeat/cli/commands/notify.hpp"
#include "heartbeat/cli/setup/steps/node_facts.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/program_file.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <fmt/format.h>

#include <string>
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

void store_secret(const Session& session, const std::string& name, const notify::Target& target) {
    const std::string secret = session.answer(secret_question(name, target));
    must(store_notify_secret(session.command, name, target, secret));
}

/// "mail.example.org:587" is what people type.
std::string smtp_url(const std::string& typed) {
    if (typed == "sendmail") return "";
    if (typed.find("://") != std::string::npos) return typed;
    return (typed.ends_with(":465") ? "smtps://" : "smtp://") + typed;
}

void add_mail_target(const Session& session) {
    notify::Target target;
    // Each check stores its answer in the target.
    session.answer("notify.mail", "none", [&](const std::string& text) {
        target.mail = items_of(text);
        return target.mail.empty() ? std::nullopt : check(target);
    });
    if (target.mail.empty()) return;
    session.answer("notify.smtp", "sendmail", [&](const std::string& text) {
        target.smtp = smtp_url(text);
        return check(target);
    });
    std::vector<std::string> words{"notify", "add", "mail", "--mail", join(target.mail, ",")};
    const auto add_option = [&](const std::string& name, const char* unset, std::string& field) {
        session.answer("notify." + name, unset, [&](const std::string& text) {
            field = text == unset ? "" : text;
            return check(target);
        });
        if (!field.empty()) words.push_back("--" + name + "=" + field);
    };
    if (!target.smtp.empty()) {
        words.insert(words.end(), {"--smtp", target.smtp});
        add_option("user", "none", target.user);
    }
    if (!target.user.empty()) store_secret(session, "mail", target);
    if (!target.smtp.empty() || session.has_answer("notify.from"))
        add_option("from", "default", target.from);
    must(session.run(words));
}

void store_secrets(const Session& session) {
    for (const auto& [name, target] : must(notify_targets(session.command))) {
        if (secret_kind(target).empty()) continue;
        if (session.has_answer("notify.secret." + name))
            store_secret(session, name, target);
        else if (const auto stored = read_secret(session.command.etc, name, target); !stored)
            tell("Warning about the target " + name + ": " + stored.error().message + ".");
    }
}

}  // namespace

Question secret_question(const std::string& name, const notify::Target& target) {
    const auto check = [&target](const std::string& text) {
        const auto secret = parse_secret(target, text);
        return secret ? std::nullopt : Objection(secret.error());
    };
    return {"notify.secret." + name,
            fmt::format("The {} for the target {}", secret_kind(target), name), "", check};
}

bool can_notify_proxmox() { return proxmox::is_installed() && !proxmox_notify_program().empty(); }

void set_up_notifications(const Session& session) {
    const auto has_targets = [&] { return !session.state().notify_targets.empty(); };
    if (!session.has_answer("notify_proxmox") && !session.has_answer("notify.mail") &&
        !has_targets())
        return;
    heading("Notifications");
    if (session.says_yes("notify_proxmox") && can_notify_proxmox())
        must(session.run({"notify", "add", "proxmox", "--program", proxmox_notify_program()}));
    if (session.has_answer("notify.mail")) add_mail_target(session);
    store_secrets(session);
    if (has_targets() && session.says_yes("notify.test")) session.run({"notify", "test"});
}

}  // namespace inquest::cli::setup
