#include "heartbeat/cli/setup/steps/shared_choices.hpp"

#include "heartbeat/cli/commands/ceph_host.hpp"
#include "heartbeat/cli/commands/migration_host.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/netconsole_reader.hpp"
#include "heartbeat/config/proxmox_page.hpp"
#include "heartbeat/config/proxmox_table.hpp"
#include "heartbeat/watchdog/trust.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <array>
#include <filesystem>
#include <optional>

namespace inquest::cli::setup {
namespace {

std::optional<bool> chose_panics(const Session& session) {
    return config::netconsole_port(session.command.etc).has_value();
}

std::optional<bool> chose_trust(const Session& session) {
    const auto watchdog = session.host().watchdog;
    if (!watchdog || watchdog->door != WatchdogDoor::mux) return std::nullopt;
    return inquest::watchdog::overrules_doubt(watchdog->trusted_because);
}

std::optional<bool> chose_no_sleep(const Session& /*session*/) {
    std::error_code ignored;
    if (std::filesystem::read_symlink("/etc/systemd/system/sleep.target", ignored) != "/dev/null")
        return std::nullopt;
    return true;
}

std::optional<bool> chose_migration(const Session& session) {
    const Json report = migration_report(session.command);
    if (!flag_of(report, "guard") || text_of(report, "setup") == "own") return std::nullopt;
    return text_of(report, "setup") == "managed";
}

std::optional<bool> chose_tag(const Session& session) {
    if (!proxmox::is_installed()) return std::nullopt;
    return config::proxmox_table_of(session.command.etc).guard_by_tag.value_or(false);
}

std::optional<bool> chose_page(const Session& session) {
    if (!proxmox::is_installed()) return std::nullopt;
    return config::proxmox_page(session.command.etc).endpoint.has_value();
}

std::optional<bool> chose_ceph(const Session& session) {
    if (!has_ceph_configuration()) return std::nullopt;
    return has_ceph_plug(session.state(), session.host().self);
}

struct SharedChoice {
    const char* key;
    char yes;
    char no;
    std::optional<bool> (*here)(const Session&);
};

constexpr std::array shared_choices{
    SharedChoice{"announce_panics", 'P', 'p', chose_panics},
    SharedChoice{"trust_watchdog", 'W', 'w', chose_trust},
    SharedChoice{"forbid_sleep", 'S', 's', chose_no_sleep},
    SharedChoice{"live_migration", 'M', 'm', chose_migration},
    SharedChoice{"guard_by_tag", 'T', 't', chose_tag},
    SharedChoice{"proxmox_page", 'H', 'h', chose_page},
    SharedChoice{"ceph", 'C', 'c', chose_ceph},
};

}  // namespace

std::string note_of_choices(const Session& session) {
    std::string note;
    for (const SharedChoice& choice : shared_choices) {
        if (const auto is_on = choice.here(session)) note += *is_on ? choice.yes : choice.no;
    }
    return note;
}

Answers choices_in(std::string_view note) {
    Answers answers;
    for (const SharedChoice& choice : shared_choices) {
        if (note.find(choice.yes) != std::string_view::npos) answers[choice.key] = {"yes"};
        if (note.find(choice.no) != std::string_view::npos) answers[choice.key] = {"no"};
    }
    return answers;
}

}  // namespace inquest::cli::setup
