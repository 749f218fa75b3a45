// What the hook script tells the guard about the task of Proxmox VE that has called it: one file
// below /run for each VM, such as `user the task qmshutdown of root@pam`.
//
// This header uses only the standard library, as the hook does.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::proxmox {

/// Written at `pre-stop`, so that it counts even if no guard runs.
inline constexpr const char* stop_records = "/run/inquest/proxmox/stops/";
/// Written at `pre-start`. The hook holds a lock on the file while it waits for its permit.
inline constexpr const char* start_records = "/run/inquest/proxmox/waiting-starts/";
/// Written at `pre-stop`: the process ID and the title of the backup that has stopped the guest.
inline constexpr const char* stopping_backups = "/run/inquest/proxmox/stopping-backups/";
/// Written at `pre-stop` of a Bulk Shutdown, with the node's name. The record ends with this boot,
/// and the mark lasts until the guest runs again (start_at_boot.hpp).
inline constexpr const char* bulk_stop_records = "/run/inquest/proxmox/bulk-stops/";
inline constexpr const char* bulk_stop_marks = "/etc/pve/inquest/bulk-stops/";
/// The guard sets it to the VM's ID for its own `qm start`, which never waits.
inline constexpr const char* own_start_variable = "INQUEST_OWN_START";
/// A chained script gets it as `ID PHASE`, and may call the hook once more without effect.
inline constexpr const char* asked_variable = "INQUEST_HOOK_ASKED";

/// In the guard's answer `no request move n2`: another node still owns the container.
inline constexpr std::string_view move_lead = "move ";

struct TaskRecord {
    enum class Kind : std::uint8_t {
        by_user,    ///< it changes whether the VM is to run
        automatic,  ///< half of a reboot or of a backup, or the node's own boot or shutdown
        migration,  ///< the start of a container that `pct migrate` has stopped on another node
    };
    Kind kind = Kind::automatic;
    std::string text;  ///< for people: `the task qmshutdown of root@pam`

    friend bool operator==(const TaskRecord&, const TaskRecord&) = default;
};

/// In the order of TaskRecord::Kind.
inline constexpr std::array<std::string_view, 3> task_leads{"user ", "auto ", "move "};

inline std::string to_text(const TaskRecord& record) {
    return std::string(task_leads.at(static_cast<std::size_t>(record.kind))) + record.text;
}

inline std::optional<TaskRecord> parse_task_record(std::string_view text) {
    for (std::size_t kind = 0; kind < task_leads.size(); ++kind) {
        if (text.starts_with(task_leads[kind]))
            return TaskRecord{static_cast<TaskRecord::Kind>(kind),
                              std::string(text.substr(task_leads[kind].size()))};
    }
    return std::nullopt;
}

struct TaskTitle {
    std::string type;
    std::string user;  ///< empty: the title was cut
};

inline std::string to_text(const TaskTitle& title) {
    return "the task " + title.type + (title.user.empty() ? "" : " of " + title.user);
}

/// A task's process calls itself `task UPID:NODE:PID:PSTART:TIME:TYPE:ID:USER:`.
inline std::optional<TaskTitle> parse_task_title(std::string_view title) {
    constexpr std::size_t type = 5, user = 7, user_bytes_max = 128;
    if (!title.starts_with("task UPID:")) return std::nullopt;
    std::array<std::string_view, user + 1> fields{};
    for (std::string_view& field : fields) {
        const std::size_t colon = title.find(':');
        if (colon == std::string_view::npos) break;
        field = title.substr(0, colon);
        title.remove_prefix(colon + 1);
    }
    if (fields[type].empty()) return std::nullopt;
    return TaskTitle{std::string(fields[type]),
                     std::string(fields[user].substr(0, user_bytes_max))};
}

}  // namespace inquest::proxmox
