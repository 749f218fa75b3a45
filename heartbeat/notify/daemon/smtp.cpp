#include "heartbeat/notify/daemon/smtp.hpp"

#include "heartbeat/notify/daemon/host_name.hpp"
#include "heartbeat/notify/daemon/server_words.hpp"
#include "heartbeat/notify/daemon/transfer.hpp"
#include "heartbeat/notify/payload.hpp"

#include <chrono>
#include <string_view>
#include <vector>

namespace inquest::notify {
namespace {

enum class SmtpTls { required, if_offered, none };

struct SmtpOptions {
    SmtpTls tls = SmtpTls::required;
    std::optional<std::string> full_name;
    std::chrono::steady_clock::time_point deadline;
};

/// Follows one connection through libcurl's trace, since its errors keep only the reply's number.
struct SmtpDialogue {
    std::string unsent;
    std::vector<std::string> secrets;
    std::string reply;  ///< to the last command before QUIT, or to the mail's text
    std::optional<std::chrono::steady_clock::time_point> starttls_at;
    bool has_sent_sender = false;
    bool has_sent_text = false;
    bool has_quit = false;
    bool is_login_denied = false;

    bool is_refused() const { return reply.starts_with('4') || reply.starts_with('5'); }
    /// The server asks for the same mail later, as with greylisting.
    bool is_deferred() const { return has_sent_sender && reply.starts_with('4'); }
    /// Postfix defers a sender that it cannot resolve or verify, with these codes of RFC 3463.
    bool blames_sender() const { return reply.find("4.1.7 ") == 4 || reply.find("4.1.8 ") == 4; }
    bool may_have_arrived() const { return has_sent_text && !is_refused(); }

    void sent(std::string_view line) {
        const std::string_view command = line.substr(0, line.find('\r'));
        if (command == "QUIT") has_quit = true;
        if (has_quit) return;
        reply.clear();
        if (command == "STARTTLS")
            starttls_at = std::chrono::steady_clock::now();
        else if (command.starts_with("MAIL "))
            has_sent_sender = true;
        else if (!has_sent_sender && command.find(' ') == std::string_view::npos)
            secrets.emplace_back(command);  // This is a step of the login, in base64.
    }

    void received(std::string_view line) {
        constexpr std::size_t bytes_max = 16 << 10;
        if (!has_quit && reply.size() < bytes_max) reply += line;
    }
};

int trace_smtp(CURL*, curl_infotype kind, char* bytes, std::size_t length, void* state) {
    auto& dialogue = *static_cast<SmtpDialogue*>(state);
    if (kind == CURLINFO_HEADER_OUT) dialogue.sent({bytes, length});
    if (kind == CURLINFO_HEADER_IN) dialogue.received({bytes, length});
    return 0;
}

std::size_t upload_mail(char* buffer, std::size_t size, std::size_t count, void* state) {
    auto& dialogue = *static_cast<SmtpDialogue*>(state);
    dialogue.has_sent_text = true;
    dialogue.reply.clear();
    const std::size_t length = dialogue.unsent.copy(buffer, size * count);
    dialogue.unsent.erase(0, length);
    return length;
}

/// A handshake that hangs must leave time for a connection in plain text.
int abort_hung_handshake(void* state, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    constexpr std::chrono::seconds handshake_max(5);
    const auto& dialogue = *static_cast<const SmtpDialogue*>(state);
    if (!dialogue.starttls_at || dialogue.has_sent_sender) return 0;
    return std::chrono::steady_clock::now() - *dialogue.starttls_at > handshake_max ? 1 : 0;
}

/// libcurl greets with the URL's path, or else with the host's short name. A user's path stays.
std::string greeting_url(const std::string& url, const std::optional<std::string>& name) {
    const std::size_t path = url.find_first_of("/?#", url.find("://") + 3);
    if (!name || (path != std::string::npos && path + 1 < url.size())) return url;
    return url.substr(0, path) + "/" + *name;
}

void set_tls(Transfer& transfer, SmtpTls tls, SmtpDialogue& dialogue) {
    if (tls == SmtpTls::required) transfer.set(CURLOPT_USE_SSL, static_cast<long>(CURLUSESSL_ALL));
    if (tls != SmtpTls::if_offered) return;
    // Any certificate is better than the plain text that would follow (RFC 7435).
    transfer.set(CURLOPT_USE_SSL, static_cast<long>(CURLUSESSL_TRY));
    transfer.set(CURLOPT_SSL_VERIFYPEER, 0L);
    transfer.set(CURLOPT_SSL_VERIFYHOST, 0L);
    transfer.set(CURLOPT_XFERINFOFUNCTION, abort_hung_handshake);
    transfer.set(CURLOPT_XFERINFODATA, &dialogue);
    transfer.set(CURLOPT_NOPROGRESS, 0L);
}

Error smtp_error(const Error& from_curl, CURLcode result, const SmtpDialogue& dialogue) {
    if (result == CURLE_ABORTED_BY_CALLBACK) return Error{"the TLS handshake timed out"};
    if (dialogue.may_have_arrived())
        return Error{"the server did not confirm the mail: " + from_curl.message};
    if (!dialogue.is_refused()) return from_curl;
    // libcurl calls a refusal of the text a "weird server reply".
    return Error{(dialogue.has_sent_text ? "the mail was refused" : from_curl.message) +
                 "; the server said: " + server_words(dialogue.reply, dialogue.secrets)};
}

std::optional<Error> connect_and_send(const Target& target, const std::string& password,
                                      const Message& message, const SmtpOptions& options,
                                      SmtpDialogue& dialogue) {
    const std::string host = options.full_name.value_or(host_name());
    for (const char letter : mail_text(target, message, host)) {
        if (letter == '\n') dialogue.unsent += '\r';
        dialogue.unsent += letter;
    }
    Transfer transfer(
        greeting_url(target.smtp, options.full_name), "smtp,smtps",
        std::chrono::duration_cast<Duration>(options.deadline - std::chrono::steady_clock::now()));
    transfer.set(CURLOPT_MAIL_FROM, mail_sender(target, host).c_str());
    transfer.set_list(CURLOPT_MAIL_RCPT, target.mail);
    // One mailbox that is gone must not silence the others. A test still finds it.
    if (message.state != "test") transfer.set(CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);
    transfer.set(CURLOPT_UPLOAD, 1L);
    transfer.set(CURLOPT_READFUNCTION, upload_mail);
    transfer.set(CURLOPT_READDATA, &dialogue);
    transfer.set(CURLOPT_DEBUGFUNCTION, trace_smtp);
    transfer.set(CURLOPT_DEBUGDATA, &dialogue);
    transfer.set(CURLOPT_VERBOSE, 1L);
    set_tls(transfer, options.tls, dialogue);
    if (!target.user.empty()) {
        transfer.set(CURLOPT_USERNAME, target.user.c_str());
        transfer.set(CURLOPT_PASSWORD, password.c_str());
        dialogue.secrets.push_back(password);
    }
    const std::optional<Error> error = transfer.perform();
    if (!error) return std::nullopt;
    dialogue.is_login_denied = transfer.result() == CURLE_LOGIN_DENIED;
    return smtp_error(*error, transfer.result(), dialogue);
}

/// Gives up the full name or STARTTLS, if either may have caused the failure.
std::optional<SmtpOptions> smtp_fallback(SmtpOptions options, const SmtpDialogue& failed) {
    // Providers lock an account after a few wrong passwords.
    if (failed.may_have_arrived() || failed.is_login_denied ||
        std::chrono::steady_clock::now() >= options.deadline)
        return std::nullopt;
    if (failed.is_deferred() && (!failed.blames_sender() || !options.full_name))
        return std::nullopt;
    if (failed.is_refused() && options.full_name)
        options.full_name.reset();
    else if (options.tls == SmtpTls::if_offered && failed.starttls_at)
        options.tls = SmtpTls::none;
    else
        return std::nullopt;
    return options;
}

}  // namespace

std::optional<Error> send_by_smtp(const Target& target, const std::string& password,
                                  const Message& message, Duration timeout) {
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    const bool needs_tls = !target.user.empty() || target.smtp.starts_with("smtps://");
    std::optional<SmtpOptions> options =
        SmtpOptions{.tls = needs_tls ? SmtpTls::required : SmtpTls::if_offered,
                    .full_name = full_host_name(),
                    .deadline = deadline};
    std::string causes;
    bool was_refused = false;
    while (options) {
        SmtpDialogue dialogue;
        const auto error = connect_and_send(target, password, message, *options, dialogue);
        if (!error) return std::nullopt;
        // The first refusal names the cause. A later one may only object to the fallback.
        if (!was_refused)
            causes.append(causes.empty() ? "" : "; without TLS: ").append(error->message);
        was_refused = was_refused || dialogue.is_refused();
        options = smtp_fallback(*options, dialogue);
    }
    return Error{causes};
}

}  // namespace inquest::notify
