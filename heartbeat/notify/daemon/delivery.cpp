#include "heartbeat/notify/daemon/delivery.hpp"

#include "heartbeat/config/program_file.hpp"
#include "heartbeat/notify/daemon/host_name.hpp"
#include "heartbeat/notify/daemon/program.hpp"
#include "heartbeat/notify/daemon/server_words.hpp"
#include "heartbeat/notify/daemon/smtp.hpp"
#include "heartbeat/notify/daemon/transfer.hpp"
#include "heartbeat/notify/payload.hpp"
#include "heartbeat/notify/target.hpp"
#include "heartbeat/notify/tracker.hpp"

#include <unistd.h>
#include <vector>

namespace inquest::notify {
namespace {

std::optional<Error> send_by_sendmail(const Target& target, const Message& message) {
    std::vector<std::string> words{sendmail_program, "-i"};
    if (!target.from.empty()) words.insert(words.end(), {"-f", target.from});
    words.insert(words.end(), target.mail.begin(), target.mail.end());
    return run_program(words, {}, mail_text(target, message, host_name()), delivery_timeout);
}

std::optional<Error> send_by_http(const Target& target, const std::string& secret,
                                  const Message& message) {
    const HttpPost post = webhook_post(target, secret, message);
    Transfer transfer(post.url, "http,https", delivery_timeout);
    transfer.set_list(CURLOPT_HTTPHEADER, post.headers);
    transfer.set(CURLOPT_USERAGENT, "inquest/" INQUEST_VERSION);
    transfer.set(CURLOPT_POSTFIELDS, post.body.c_str());
    std::optional<Error> error = transfer.perform();
    if (!error) return std::nullopt;
    const std::string words = server_words(
        transfer.body(), target.url.empty() ? url_secrets(secret) : std::vector{secret});
    if (!words.empty()) error->message += ": " + words;
    return error;
}

}  // namespace

std::optional<Error> missing_for(const std::filesystem::path& etc, const std::string& name,
                                 const std::string& settings) {
    const auto target = parse_settings(settings);
    if (!target) return target.error();
    if (const auto secret = read_secret(etc, name, *target); !secret) return secret.error();
    if (!target->mail.empty() && target->smtp.empty() && ::access(sendmail_program, X_OK) != 0)
        return Error{"this node has no sendmail; install a mailer, or use an SMTP server"};
    const auto fault =
        target->program.empty() ? std::nullopt : config::program_fault(target->program);
    if (fault) return Error{target->program + ": " + fault->what};
    return std::nullopt;
}

std::optional<Error> deliver(const std::filesystem::path& etc, const std::string& name,
                             const std::string& settings, const Message& message) {
    if (auto missing = missing_for(etc, name, settings)) return missing;
    const Target target = parse_settings(settings).value();
    const auto secret = read_secret(etc, name, target);
    if (!secret) return secret.error();
    if (!target.webhook.empty()) return send_by_http(target, *secret, message);
    if (!target.smtp.empty()) return send_by_smtp(target, *secret, message, delivery_timeout);
    if (!target.mail.empty()) return send_by_sendmail(target, message);
    return run_program({target.program}, program_environment(message), message.body,
                       delivery_timeout);
}

}  // namespace inquest::notify
