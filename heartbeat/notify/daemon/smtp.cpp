#include "heartbeat/notify/daemon/smtp.hpp"

#include "heartbeat/notify/daemon/host_name.hpp"
#include "heartbeat/notify/daemon/server_words.hpp"
#include "heartbeat/notify/daemon/transfer.hpp"
#include "heartbeat/notify/payload.hpp"

#include <string_view>
#include <vector>

namespace inquest::notify {
namespace {

/// Follows one connection through libcurl's trace, since its errors keep only the reply's number.
struct SmtpDialogue {
    std::string unsent;
    std::vector<std::string> secrets;
    std::string reply;  ///< to the last command before QUIT, or to the mail's text
    bool has_sent_sender = false;
    bool has_sent_text = false;
    bool has_quit = false;

    bool is_refused() const { return reply.starts_with('4') || reply.starts_with('5'); }
    bool may_have_arrived() const { return has_sent_text && !is_refused(); }

    void sent(std::string_view line) {
        const std::string_view command = line.substr(0, line.find('\r'));
        if (command == "QUIT") has_quit = true;
        if (has_quit) return;
        reply.clear();
        if (command.starts_with("MAIL "))
            has_sent_sender = true;
        else if (!has_sent_sender && command != "STARTTLS" &&
                 command.find(' ') == std::string_view::npos)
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

/// libcurl greets with the URL's path, or else with the host's short name. A user's path stays.
std::string greeting_url(const std::string& url, const std::optional<std::string>& name) {
    const std::size_t path = url.find_first_of("/?#", url.find("://") + 3);
    if (!name || (path != std::string::npos && path + 1 < url.size())) return url;
    return url.substr(0, path) + "/" + *name;
}

void set_tls(Transfer& transfer, const Target& target) {
    const bool is_required = !target.user.empty() || target.smtp.starts_with("smtps://");
    transfer.set(CURLOPT_USE_SSL, static_cast<long>(is_required ? CURLUSESSL_ALL : CURLUSESSL_TRY));
    if (is_required) return;
    // Any certificate is better than plain text (RFC 7435).
    transfer.set(CURLOPT_SSL_VERIFYPEER, 0L);
    transfer.set(CURLOPT_SSL_VERIFYHOST, 0L);
}

Error smtp_error(const Error& from_curl, const SmtpDialogue& dialogue) {
    if (dialogue.may_have_arrived())
        return Error{"the server did not confirm the mail: " + from_curl.message};
    if (!dialogue.is_refused()) return from_curl;
    // libcurl calls a refusal of the text a "weird server reply".
    return Error{(dialogue.has_sent_text ? "the mail was refused" : from_curl.message) +
                 "; the server said: " + server_words(dialogue.reply, dialogue.secrets)};
}

}  // namespace

std::optional<Error> send_by_smtp(const Target& target, const std::string& password,
                                  const Message& message, Duration timeout) {
    const std::optional<std::string> full_name = full_host_name();
    const std::string host = full_name.value_or(host_name());
    SmtpDialogue dialogue;
    for (const char letter : mail_text(target, message, host)) {
        if (letter == '\n') dialogue.unsent += '\r';
        dialogue.unsent += letter;
    }
    Transfer transfer(greeting_url(target.smtp, full_name), "smtp,smtps", timeout);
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
    set_tls(transfer, target);
    if (!target.user.empty()) {
        transfer.set(CURLOPT_USERNAME, target.user.c_str());
        transfer.set(CURLOPT_PASSWORD, password.c_str());
        dialogue.secrets.push_back(password);
    }
    const std::optional<Error> error = transfer.perform();
    if (!error) return std::nullopt;
    return smtp_error(*error, dialogue);
}

}  // namespace inquest::notify
