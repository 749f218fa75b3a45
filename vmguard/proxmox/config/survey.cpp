#include "vmguard/proxmox/config/survey.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/numbers.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/proxmox/config/task_record.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <filesystem>
#include <future>
#include <strings.h>
#include <sys/stat.h>
#include <thread>

namespace inquest::proxmox {
namespace {

struct Unreadable {
    std::string why;
};

enum class Missing : std::uint8_t { fails, is_empty };

std::string read_pve(const std::string& file, Missing missing = Missing::fails) {
    const auto text = files::read_start(file, pve_file_bytes_max);
    if (text ||
        (missing == Missing::is_empty && text.error() == std::errc::no_such_file_or_directory))
        return text.value_or("");
    throw Unreadable{file + ": " + text.error().message()};
}

/// The time is read after the lock, so a new lock never gets the time of an older one.
void read_guest(const std::string& id, Guest& guest) {
    const std::string file = vm_file(guest.node, id, guest.kind());
    const std::string text = read_pve(file);
    guest.settings = parse_vm_file(text);
    guest.pending = parse_pending(text);
    if (!guest.settings.contains("lock")) return;
    struct stat facts {};
    if (::stat(file.c_str(), &facts) == 0) guest.changed_seconds = facts.st_mtime;
    guest.dead_lock = read_pve(dead_lock_file(id), Missing::is_empty);
}

nlohmann::json read_places() {
    using nlohmann::json;
    return json::parse(read_pve("/etc/pve/.vmlist")).value("ids", json::object());
}

/// In a failover many files move in a row, and each could spoil another whole reading.
void follow_guest(const std::string& id, Guest& guest) {
    try {
        read_guest(id, guest);
    } catch (const Unreadable&) {
        const nlohmann::json places = read_places();
        if (!places.contains(id)) throw;
        guest.node = places.at(id).at("node");
        read_guest(id, guest);
    }
}

void read_bulk_stops(Survey& found) {
    std::error_code error;
    for (std::filesystem::directory_iterator mark(bulk_stop_marks, error), end;
         !error && mark != end; mark.increment(error)) {
        const auto guest = found.guests.find(mark->path().filename());
        if (guest != found.guests.end())
            guest->second.bulk_stopped_on = read_pve(mark->path(), Missing::is_empty);
    }
}

/// A stopped pmxcfs leaves an empty folder. It lacks .members, so it never reads as "no VMs".
Survey read_all(const std::function<bool(const std::string&)>& wanted) {
    using nlohmann::json;
    const json members = json::parse(read_pve("/etc/pve/.members"));
    Survey found{.cluster = members.value("cluster", json::object()).value("name", ""),
                 .self = members.at("nodename")};
    found.online = {found.self};
    const json nodes = members.value("nodelist", json::object());
    for (const auto& [name, node] : nodes.items()) {
        if (node.value("online", 0) != 0) found.online.insert(name);
        found.addresses[name] = node.value("ip", "");
    }
    const Keys datacenter = parse_vm_file(read_pve("/etc/pve/datacenter.cfg", Missing::is_empty));
    found.migration_network =
        value_of(parse_options(value_of(datacenter, "migration"), "type"), "network");
    found.max_workers = parse_number<unsigned>(value_of(datacenter, "max_workers")).value_or(0);
    struct stat link {};
    found.is_quorate = ::lstat("/etc/pve/local", &link) == 0 && (link.st_mode & S_IWUSR) != 0;
    const std::string corosync = read_pve("/etc/pve/corosync.conf", Missing::is_empty);
    found.nodes = parse_corosync_nodes(corosync);
    found.quorum = parse_corosync_section(corosync, "quorum");
    found.totem = parse_corosync_section(corosync, "totem");
    found.nodes.try_emplace(found.self);
    found.storages = parse_sections(read_pve("/etc/pve/storage.cfg", Missing::is_empty));
    for (const auto& [id, resource] :
         parse_sections(read_pve("/etc/pve/ha/resources.cfg", Missing::is_empty))) {
        if (value_of(resource, "state") != "ignored") found.in_ha.insert(id);
    }
    found.migratable_mappings =
        parse_migratable_mappings(read_pve("/etc/pve/mapping/pci.cfg", Missing::is_empty));
    found.folder_mappings = parse_folder_mappings(
        read_pve("/etc/pve/mapping/directory.cfg", Missing::is_empty), found.self);
    const json places = read_places();
    for (const auto& [id, place] : places.items()) {
        if (!domain::is_vm_id(id)) continue;
        Guest& guest = found.guests[id] = {place.at("node"), place.at("type") != "qemu"};
        if (guest.node == found.self || wanted(id)) follow_guest(id, guest);
    }
    read_bulk_stops(found);
    return found;
}

}  // namespace

Keys Guest::next_settings() const {
    Keys next = pending;
    next.insert(settings.begin(), settings.end());
    std::erase_if(next, [](const auto& one) { return one.second.empty(); });
    return next;
}

const Guest& Survey::guest(const std::string& id) const {
    static const Guest none;
    const auto found = guests.find(id);
    return found == guests.end() ? none : found->second;
}

std::string Survey::node_named(const std::string& member) const {
    for (const auto& [name, keys] : nodes) {
        if (::strcasecmp(name.c_str(), member.c_str()) == 0) return name;
    }
    return "";
}

bool is_installed() { return std::filesystem::exists("/usr/sbin/qm"); }

Surveyed survey(const std::function<bool(const std::string&)>& wanted) {
    std::string why;
    // A VM's file may be removed between two reads.
    for (int tries = 0; tries < 3; ++tries) {
        try {
            return read_all(wanted);
        } catch (const Unreadable& failure) {
            why = failure.why;
        } catch (const nlohmann::json::exception&) {
            why = "/etc/pve lists its members or VMs in an unknown form";
        }
    }
    return tl::unexpected(why + ": see `systemctl status pve-cluster`");
}

Surveyed survey_in_time() {
    std::packaged_task task([] { return survey([](const std::string&) { return true; }); });
    auto result = task.get_future();
    std::thread(std::move(task)).detach();
    if (result.wait_for(std::chrono::seconds(10)) == std::future_status::ready) return result.get();
    return tl::unexpected<std::string>(
        "/etc/pve does not answer: see `systemctl status pve-cluster`");
}

std::string vm_file(const std::string& node, const std::string& id, const GuestKind& kind) {
    return "/etc/pve/nodes/" + node + "/" + kind.folder + "/" + id + ".conf";
}

std::string original_file(const std::string& id) { return "/etc/pve/inquest/" + id + ".original"; }

std::string dead_lock_file(const std::string& id) {
    return "/etc/pve/inquest/" + id + ".dead-lock";
}

}  // namespace inquest::proxmox
