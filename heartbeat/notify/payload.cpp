#include "heartbeat/notify/payload.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <sodium.h>

#include <algorithm>
#include <chrono>
#include <sstream>
#include <string_view>

namespace inquest::notify {
namespace {

using nlohmann::json;

std::string base64(std::string_view bytes) {
    std::string text(sodium_base64_encoded_len(bytes.size(), sodium_base64_VARIANT_ORIGINAL), '\0');
    sodium_bin2base64(text.data(), text.size(),
                      reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                      sodium_base64_VARIANT_ORIGINAL);
    text.pop_back();
    return text;
}

/// RFC 2047: an encoded word has whole characters, and 75 bytes at most.
std::string header_value(std::string_view text, std::string_view between) {
    const auto is_ascii = [](unsigned char c) { return c < 127; };
    if (std::ranges::all_of(text, is_ascii) && text.find("=?") == std::string_view::npos)
        return std::string(text);
    std::vector<std::string> words;
    while (!text.empty()) {
        std::size_t length = std::min<std::size_t>(text.size(), 36);
        while (length < text.size() && (text[length] & 0xC0) == 0x80) ++length;
        words.push_back("=?UTF-8?B?" + base64(text.substr(0, length)) + "?=");
        text.remove_prefix(length);
    }
    return join(words, between);
}

std::string whole_lines(const std::string& text, std::size_t bytes_max) {
    return text.size() <= bytes_max ? text
                                    : text.substr(0, text.rfind('\n', bytes_max)) + "\n...\n";
}

json slack_body(const Message& message) {
    std::string text;
    for (const char letter : message.subject + "\n\n" + whole_lines(message.body, 8000)) {
        if (letter == '&' || letter == '<' || letter == '>')
            text += letter == '&' ? "&amp;" : letter == '<' ? "&lt;" : "&gt;";
        else
            text += letter;
    }
    return {{"text", text}, {"mrkdwn", false}};
}

/// An Adaptive Card of 28 kB at most. A TextRun, unlike a TextBlock, reads no Markdown.
json teams_body(const Message& message) {
    json blocks = json::array();
    std::istringstream lines(message.subject + "\n" + whole_lines(message.body, 8000));
    for (std::string line; std::getline(lines, line);) {
        if (line.empty()) continue;
        const json run{
            {"type", "TextRun"}, {"text", line}, {"weight", blocks.empty() ? "bolder" : "default"}};
        blocks.push_back({{"type", "RichTextBlock"}, {"inlines", json::array({run})}});
    }
    const json card{{"contentType", "application/vnd.microsoft.card.adaptive"},
                    {"content", {{"type", "AdaptiveCard"}, {"version", "1.2"}, {"body", blocks}}}};
    return {{"type", "message"}, {"attachments", json::array({card})}};
}

json json_body(const std::string& format, const Message& message) {
    if (format == "slack") return slack_body(message);
    if (format == "teams") return teams_body(message);
    if (format == "gotify")
        return {{"title", message.subject},
                {"message", message.body},
                {"priority", message.severity == "error" ? 8 : 4}};
    return {{"cluster", message.cluster},     {"sender", message.sender},
            {"state", message.state},         {"severity", message.severity},
            {"subject", message.subject},     {"text", message.body},
            {"time", wall_text(message.time)}};
}

}  // namespace

std::string mail_sender(const Target& target, const std::string& host) {
    if (!target.from.empty()) return target.from;
    // The host's mailer adds its own domain. A provider accepts only the login's address.
    if (target.smtp.empty()) return "root";
    return target.user.find('@') != std::string::npos ? target.user : "inquest@" + host;
}

std::string mail_text(const Target& target, const Message& message, const std::string& host) {
    const auto time = message.time.time_since_epoch();
    return fmt::format(
        "Date: {:%a, %d %b %Y %H:%M:%S} +0000\n"
        "From: Inquest <{}>\n"
        "To: {}\n"
        "Subject: {}\n"
        "Message-ID: <{}.{}.inquest@{}>\n"
        "Auto-Submitted: auto-generated\n"
        "MIME-Version: 1.0\n"
        "Content-Type: text/plain; charset=UTF-8\n"
        "Content-Transfer-Encoding: 8bit\n\n{}",
        fmt::gmtime(time / std::chrono::seconds(1)), mail_sender(target, host),
        join(target.mail, ",\n "), header_value(message.subject, "\n "), time.count(),
        message.sender, host, message.body);
}

HttpPost webhook_post(const Target& target, const std::string& secret, const Message& message) {
    HttpPost post{.url = target.url.empty() ? secret : target.url};
    if (secret_kind(target) == "token")
        post.headers.push_back(
            (target.webhook == "gotify" ? "X-Gotify-Key: " : "Authorization: Bearer ") + secret);
    if (target.webhook != "ntfy") {
        post.headers.emplace_back("Content-Type: application/json");
        post.body = json_body(target.webhook, message).dump();
        return post;
    }
    post.headers.emplace_back("Content-Type: text/plain; charset=utf-8");
    post.headers.push_back("Title: " + header_value(message.subject, " "));
    post.headers.emplace_back(message.severity == "error" ? "X-Priority: 4" : "X-Priority: 3");
    // ntfy makes an attachment of a longer one.
    post.body = whole_lines(message.body, 4000);
    return post;
}

std::vector<std::string> program_environment(const Message& message) {
    return {"INQUEST_CLUSTER=" + message.cluster, "INQUEST_SENDER=" + message.sender,
            "INQUEST_SEVERITY=" + message.severity, "INQUEST_STATE=" + message.state,
            "INQUEST_SUBJECT=" + message.subject};
}

}  // namespace inquest::notify
