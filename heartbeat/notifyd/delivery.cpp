#include "heartbeat/notifyd/delivery.hpp"

#include "heartbeat/config/program_file.hpp"
#include "heartbeat/notify/payload.hpp"
#include "heartbeat/notify/target.hpp"
#include "heartbeat/notifyd/program.hpp"
#include "heartbeat/wire/bytes/sanitize.hpp"

#include <fmt/format.h>

#include <array>
#include <chrono>
#include <curl/curl.h>
#include <string_view>
#include <unistd.h>
#include <vector>

namespace inquest::notify {
namespace {

std::string host_name() {
    std::array<char, 256> name{};
    ::gethostname(name.data(), name.size() - 1);
    return name.data();
}

std::size_t discard(char*, std::size_t size, std::size_t count, void*) { return size * count; }

std::size_t upload(char* buffer, std::size_t size, std::size_t count, void* text) {
    auto& rest = *static_cast<std::string_view*>(text);
    const std::size_t length = rest.copy(buffer, size * count);
    rest.remove_prefix(length);
    return length;
}

/// One transfer of libcurl. It checks certificates, and follows no redirect.
class Transfer {
 public:
    Transfer(const std::string& url, const char* protocols) {
        set(CURLOPT_URL, url.c_str());
        set(CURLOPT_PROTOCOLS_STR, protocols);
        set(CURLOPT_TIMEOUT, static_cast<long>(delivery_timeout / std::chrono::seconds(1)));
        set(CURLOPT_NOSIGNAL, 1L);
        set(CURLOPT_ERRORBUFFER, error_.data());
        set(CURLOPT_WRITEFUNCTION, discard);
    }
    ~Transfer() {
        curl_easy_cleanup(handle_);
        curl_slist_free_all(list_);
    }
    Transfer(const Transfer&) = delete;
    Transfer& operator=(const Transfer&) = delete;

    template <typename Value>
    void set(CURLoption option, Value value) {
        if (result_ == CURLE_OK) result_ = curl_easy_setopt(handle_, option, value);
    }

    /// Once for a transfer.
    void set_list(CURLoption option, const std::vector<std::string>& items) {
        for (const std::string& item : items) list_ = curl_slist_append(list_, item.c_str());
        set(option, list_);
    }

    std::optional<Error> perform() {
        if (result_ == CURLE_OK) result_ = curl_easy_perform(handle_);
        if (result_ != CURLE_OK)
            return Error{wire::sanitize(
                error_[0] != 0 ? error_.data() : curl_easy_strerror(result_), error_.size())};
        long code = 0;
        curl_easy_getinfo(handle_, CURLINFO_RESPONSE_CODE, &code);
        if (code / 100 == 2) return std::nullopt;
        return Error{fmt::format("the server answered with the status {}", code)};
    }

 private:
    CURL* handle_ = curl_easy_init();
    curl_slist* list_ = nullptr;
    CURLcode result_ = CURLE_OK;
    std::array<char, CURL_ERROR_SIZE> error_{};
};

std::optional<Error> send_by_smtp(const Target& target, const std::string& password,
                                  const Message& message) {
    std::string text;
    for (const char letter : mail_text(target, message, host_name())) {
        if (letter == '\n') text += '\r';
        text += letter;
    }
    std::string_view rest = text;
    Transfer transfer(target.smtp, "smtp,smtps");
    transfer.set(CURLOPT_MAIL_FROM, mail_sender(target, host_name()).c_str());
    transfer.set_list(CURLOPT_MAIL_RCPT, target.mail);
    // One mailbox that is gone must not silence the others. A test still finds it.
    if (message.state != "test") transfer.set(CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);
    transfer.set(CURLOPT_UPLOAD, 1L);
    transfer.set(CURLOPT_READFUNCTION, upload);
    transfer.set(CURLOPT_READDATA, &rest);
    if (!target.user.empty()) {
        transfer.set(CURLOPT_USE_SSL, static_cast<long>(CURLUSESSL_ALL));
        transfer.set(CURLOPT_USERNAME, target.user.c_str());
        transfer.set(CURLOPT_PASSWORD, password.c_str());
    }
    return transfer.perform();
}

std::optional<Error> send_by_sendmail(const Target& target, const Message& message) {
    std::vector<std::string> words{sendmail_program, "-i"};
    if (!target.from.empty()) words.insert(words.end(), {"-f", target.from});
    words.insert(words.end(), target.mail.begin(), target.mail.end());
    return run_program(words, {}, mail_text(target, message, host_name()), delivery_timeout);
}

std::optional<Error> send_by_http(const HttpPost& post) {
    Transfer transfer(post.url, "http,https");
    transfer.set_list(CURLOPT_HTTPHEADER, post.headers);
    transfer.set(CURLOPT_USERAGENT, "inquest/" INQUEST_VERSION);
    transfer.set(CURLOPT_POSTFIELDS, post.body.c_str());
    return transfer.perform();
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
    if (!target.webhook.empty()) return send_by_http(webhook_post(target, *secret, message));
    if (!target.smtp.empty()) return send_by_smtp(target, *secret, message);
    if (!target.mail.empty()) return send_by_sendmail(target, message);
    return run_program({target.program}, program_environment(message), message.body,
                       delivery_timeout);
}

}  // namespace inquest::notify
