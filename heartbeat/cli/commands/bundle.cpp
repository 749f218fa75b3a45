// inquest bundle: one text file for support. It works without a running daemon.
//
// Only the sources listed here go into it. The files with secrets are read only to remove their
// values from the rest.
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/text/redaction.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <unistd.h>
#include <vector>

namespace inquest::cli {
namespace {

constexpr std::size_t section_bytes_max = 1024 * 1024;
/// Holds `vm list --json` for the largest cluster.
constexpr std::size_t output_bytes_max = std::size_t{4} << 20;

std::string file_start(const std::filesystem::path& file) {
    const auto text = files::read_start(file, section_bytes_max);
    return text ? *text : "(" + text.error().message() + ")\n";
}

std::string program_text(const std::vector<const char*>& words) {
    const auto output = service::output_of(words, std::chrono::seconds(30), service::Errors::kept);
    if (output.is_late) return "(no answer in time)\n";
    const std::string& text = output.text;
    if (text.empty()) return "(not installed, no output, or more than 32 MiB)\n";
    if (text.size() <= output_bytes_max) return text;
    // Whole lines only, because the rest of a secret would not be recognised.
    const std::size_t cut = std::min(text.find('\n', text.size() - output_bytes_max), text.size());
    return fmt::format("(the first {} bytes are left out)", cut) + text.substr(cut);
}

Redaction secrets_here(const Command& command) {
    Redaction redaction;
    std::error_code ignored;
    for (const auto& file : std::filesystem::directory_iterator(command.etc / "fence", ignored))
        redaction.learn_values(file_start(file));
    for (const auto& file : std::filesystem::directory_iterator(command.etc / "keys", ignored))
        redaction.learn_keys(file_start(file));
    redaction.learn_keys(file_start(command.state / "begin"));
    return redaction;
}

std::string bundle_text(const Command& command) {
    using Calls = std::vector<std::vector<const char*>>;
    const Calls own{{"--version"},
                    {"status", "--matrix"},
                    {"health"},
                    {"doctor"},
                    {"paths"},
                    {"fence", "status"},
                    {"vm", "list"},
                    {"capacity"},
                    {"why-rebooted"},
                    {"incident", "list"},
                    {"events", "--since", "1h"},
                    {"report"},
                    {"status", "--json"},
                    {"health", "--json"},
                    {"vm", "list", "--json"}};
    const Calls host{
        {"uname", "-a"},
        {"dpkg-query", "-W", "inquest*", "libvirt0", "libknet1*", "fence-agents*"},
        {"ip", "-details", "-statistics", "address"},
        {"ip", "route"},
        {"systemctl", "list-units", "--all", "inquest*"},
        {"journalctl", "--unit=inquest*", "--lines=3000", "--output=short-iso-precise"},
        {"journalctl", "--dmesg", "--priority=warning", "--lines=300"}};
    std::string text;
    const auto add = [&](const std::string& title, const std::string& body) {
        text += "===== " + title + "\n" + body + "\n";
    };
    for (const auto& words : own) {
        std::vector<const char*> call{
            "/proc/self/exe",      "--etc", command.etc.c_str(), "--state",
            command.state.c_str(), "--run", command.run.c_str()};
        call.insert(call.end(), words.begin(), words.end());
        add("inquest " + join({words.begin(), words.end()}, " "), program_text(call));
    }
    for (const char* name : {"node.toml", "cluster.toml"})
        add(name, without_comments(file_start(command.etc / name)));
    for (const auto& words : host)
        add(join({words.begin(), words.end()}, " "), program_text(words));
    // Its first line may be the rest of a secret.
    if (const auto log =
            files::read_last_records(command.state / "inquestd.log", 1, section_bytes_max))
        add("inquestd.log", log->substr(log->size() < section_bytes_max ? 0 : log->find('\n') + 1));
    return secrets_here(command).apply(std::move(text));
}

}  // namespace

wire::Exit run_bundle(const Command& command) {
    constexpr const char* what = "no bundle is written";
    if (::geteuid() != 0)
        return refused(what, "only root can check it for this node's secrets", "run this as root",
                       wire::Exit::not_permitted);
    const std::string node = traces(folders(command)).node;
    const std::string file =
        !command.life.file.empty()
            ? command.life.file
            : fmt::format("inquest-{}-{:%Y%m%dT%H%M%SZ}.txt", node.empty() ? "node" : node,
                          fmt::gmtime(std::time(nullptr)));
    std::error_code ignored;
    if (std::filesystem::exists(file, ignored))
        return refused(what, file + " exists", "name another file");
    if (const auto written = write_file({file, bundle_text(command), Readers::owner}); !written)
        return refused(what, written.error().why, written.error().remedy);
    print(command.json ? line({{"file", file}}) + "\n"
                       : "Wrote " + clean(file) +
                             ". It names hosts and addresses; read it before you send it.\n");
    return wire::Exit::healthy;
}

}  // namespace inquest::cli
