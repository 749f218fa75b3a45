#include "heartbeat/notify/target.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/saved_text.hpp"
#include "heartbeat/core/cluster/notification.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/bytes/sanitize.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <system_error>

namespace inquest::notify {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Target, mail, from, smtp, user, webhook, url, token,
                                                program)

namespace {

constexpr std::size_t secret_bytes_max = 4096;

bool is_ascii_word(std::string_view text) {
    return std::ranges::all_of(text, [](unsigned char c) { return c > ' ' && c < 127; });
}

bool is_one_line(std::string_view text) { return wire::sanitize(text, text.size()) == text; }

bool is_address(std::string_view text, bool needs_domain) {
    const auto ats = std::ranges::count(text, '@');
    return !text.empty() && is_ascii_word(text) && (ats == 1 || (ats == 0 && !needs_domain)) &&
           text.find_first_of("<>()[],;:\\\"|/") == std::string_view::npos && text.front() != '-' &&
           text.front() != '@' && text.back() != '@';
}

/// The part between the scheme and the path; empty unless the scheme is `scheme`, or that with TLS.
std::string_view authority(std::string_view url, const std::string& scheme) {
    if (!is_ascii_word(url) ||
        !(url.starts_with(scheme + "://") || url.starts_with(scheme + "s://")))
        return {};
    url.remove_prefix(url.find("://") + 3);
    return url.substr(0, url.find_first_of("/?#"));
}

bool has(std::string_view text, std::string_view part) {
    return text.find(part) != std::string_view::npos;
}

std::optional<Error> check_mail(const Target& target) {
    const bool is_smtp = !target.smtp.empty();
    for (const std::string& address : target.mail) {
        if (!is_address(address, is_smtp))
            return Error{fmt::format("\"{}\" is no mail address such as admin@example.org",
                                     wire::sanitize(address, 80))};
    }
    if (!target.from.empty() && !is_address(target.from, true))
        return Error{"the sender is no mail address such as inquest@example.org"};
    if (is_smtp && (authority(target.smtp, "smtp").empty() || has(target.smtp, "@")))
        return Error{"write the SMTP server as smtp://HOST:PORT or smtps://HOST, without a login"};
    if (!target.user.empty() && !is_smtp) return Error{"--user needs --smtp"};
    if (!is_one_line(target.user)) return Error{"the SMTP user has a control character"};
    return std::nullopt;
}

std::optional<Error> check_webhook(const Target& target) {
    constexpr std::array<std::string_view, 5> formats{"json", "ntfy", "slack", "teams", "gotify"};
    if (std::ranges::count(formats, target.webhook) == 0)
        return Error{"--webhook takes json, ntfy, slack, teams or gotify"};
    if (target.url.empty())
        return target.token ? std::optional(Error{"--token needs --url"}) : std::nullopt;
    const std::string_view host = authority(target.url, "http");
    if (host.empty()) return Error{"--url must begin with http:// or https://, and have no space"};
    if (target.webhook == "slack" || target.webhook == "teams" || has(host, "@") ||
        has(target.url, "?"))
        return Error{"this URL may hold a secret; leave out --url, and type it when asked"};
    return std::nullopt;
}

std::string receiver_line(const Target& target) {
    return fmt::format("for {}{} {}{}\n", target.webhook, target.user, target.url, target.smtp);
}

}  // namespace

std::optional<Error> check(const Target& target) {
    const std::array lacks{target.mail.empty(), target.webhook.empty(), target.program.empty()};
    if (std::ranges::count(lacks, false) != 1)
        return Error{"give one of --mail, --webhook and --program"};
    if (target.mail.empty() && !(target.from + target.smtp + target.user).empty())
        return Error{"--from, --smtp and --user need --mail"};
    if (target.webhook.empty() && (!target.url.empty() || target.token))
        return Error{"--url and --token need --webhook"};
    if (to_settings(target).size() > notify_text_bytes_max)
        return Error{fmt::format("the options are longer than {} bytes", notify_text_bytes_max)};
    if (!target.mail.empty()) return check_mail(target);
    if (!target.webhook.empty()) return check_webhook(target);
    if (!target.program.starts_with('/') || !is_one_line(target.program))
        return Error{"--program takes an absolute path, such as /usr/local/bin/page"};
    return std::nullopt;
}

std::string to_settings(const Target& target) {
    nlohmann::json settings = target;
    const nlohmann::json defaults = Target{};
    for (const auto& field : defaults.items()) {
        if (settings[field.key()] == field.value()) settings.erase(field.key());
    }
    return settings.dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
}

tl::expected<Target, Error> parse_settings(std::string_view settings) {
    try {
        const auto target = nlohmann::json::parse(settings).get<Target>();
        if (auto error = check(target)) return tl::unexpected(*error);
        return target;
    } catch (const nlohmann::json::exception&) {
        return tl::unexpected(Error{"this version cannot read its settings; upgrade this node"});
    }
}

std::string describe(const Target& target) {
    if (!target.mail.empty())
        return fmt::format("mail to {} through {}", listing(target.mail),
                           target.smtp.empty() ? "sendmail" : target.smtp);
    if (!target.program.empty()) return "program " + target.program;
    return target.webhook + " webhook" + (target.url.empty() ? "" : " at " + target.url);
}

std::string_view secret_kind(const Target& target) {
    if (!target.user.empty()) return "password";
    if (target.webhook.empty()) return "";
    if (target.url.empty()) return "URL";
    return target.token || target.webhook == "gotify" ? "token" : "";
}

tl::expected<std::string, Error> parse_secret(const Target& target, std::string_view text) {
    const std::string_view kind = secret_kind(target);
    const auto wrong = [&](const char* what) {
        return tl::unexpected(Error{fmt::format("the {} {}", kind, what)});
    };
    text = without_byte_order_mark(text);
    const char* const padding = kind == "password" ? "\r\n" : "\r\n\t ";
    text = text.substr(0, text.find_last_not_of(padding) + 1);
    if (text.empty()) return wrong("is empty");
    text.remove_prefix(text.find_first_not_of(padding));
    if (text.size() > secret_bytes_max) return wrong("is longer than 4096 bytes");
    if (!is_one_line(text)) return wrong("must be one line of UTF-8");
    if (kind == "URL" && authority(text, "http").empty())
        return wrong("must begin with http:// or https://, and have no space");
    return std::string(text);
}

std::string secret_file_text(const Target& target, const std::string& secret) {
    return receiver_line(target) + secret + "\n";
}

tl::expected<std::string, Error> read_secret(const std::filesystem::path& etc,
                                             const std::string& name, const Target& target) {
    if (secret_kind(target).empty()) return "";
    const std::filesystem::path file = secret_file(etc, name);
    const auto text = files::read_start(file, 2 * secret_bytes_max);
    if (!text && text.error() != std::errc::no_such_file_or_directory)
        return tl::unexpected(Error{file.string() + ": " + text.error().message()});
    const std::string receiver = receiver_line(target);
    if (!text || !text->starts_with(receiver))
        return tl::unexpected(Error{fmt::format(
            "this node lacks its {}; run `inquest notify secret {}`", secret_kind(target), name)});
    return parse_secret(target, std::string_view(*text).substr(receiver.size()));
}

}  // namespace inquest::notify
