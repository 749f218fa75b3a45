// The files of pve-ha-manager, read as it reads them, and the import's own record of a VM.
#pragma once

#include "heartbeat/cli/import/plan/plan.hpp"
#include "vmguard/proxmox/config/syntax.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::cli::importing {

struct Section {
    std::string type;
    std::string name;
    proxmox::Keys keys{};
    Words unknown_keys{};  ///< of a later release, or misspelt
};

struct SectionFile {
    std::vector<Section> sections{};
    Words problems{};  ///< the lines that ha-manager skips, each with the cause
};

enum class HaFile : std::uint8_t { resources, groups, rules };

SectionFile parse_ha_file(HaFile file, const std::string& text);

/// The parts of a list that commas, semicolons or spaces separate.
Words split_list(std::string_view list);

/// `n1:2,n2`: each node in lower case, with its priority.
std::map<std::string, std::uint64_t> parse_node_list(std::string_view list);

std::string lower_case(std::string text);

/// ha/manager_status, which the CRM writes after each of its rounds.
struct ManagerStatus {
    struct Service {
        std::string state{};
        std::string node{};
        bool has_started = false;  ///< the LRM has confirmed that it runs
        bool has_command = false;  ///< a migration or a stop is queued
    };

    std::int64_t timestamp = 0;
    bool is_disarmed = false;
    std::map<std::string, Service> services{};   ///< by resource, such as `vm:101`
    std::map<std::string, std::string> nodes{};  ///< their states
};
/// An empty text is the status of a CRM that has never run.
std::optional<ManagerStatus> parse_manager_status(const std::string& text);

/// nodes/NODE/lrm_status, which that node's LRM writes after each of its rounds.
struct LrmStatus {
    std::int64_t timestamp = 0;
    std::string mode{};
};
std::optional<LrmStatus> parse_lrm_status(const std::string& text);

/// It is written before the VM is touched, and removed when the VM is back.
struct Record {
    /// Only release 0.4 writes `ordering`, which counts as `imported`.
    enum class Step : std::uint8_t { importing, ordering, imported, returning };

    Step step = Step::importing;
    std::string state = "started";  ///< of its resource: started, stopped or disabled
    proxmox::Keys identity{};       ///< see proxmox::identity_of()

    /// In these steps nobody may be managing the VM.
    bool is_unfinished() const { return step == Step::importing || step == Step::returning; }

    friend bool operator==(const Record&, const Record&) = default;
};

constexpr std::string_view word(Record::Step step) {
    switch (step) {
        case Record::Step::importing: return "importing";
        case Record::Step::ordering: return "ordering";
        case Record::Step::imported: return "imported";
        case Record::Step::returning: return "returning";
    }
    return "?";
}

std::string to_text(const Record& record);
std::optional<Record> parse_record(const std::string& text);

}  // namespace inquest::cli::importing
