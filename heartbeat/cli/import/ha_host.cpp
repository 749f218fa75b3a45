#include "heartbeat/cli/import/ha_host.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/numbers.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/proxmox/config/container_group.hpp"
#include "vmguard/proxmox/config/protection.hpp"

#include <ctime>
#include <filesystem>
#include <fstream>

namespace inquest::cli::importing {
namespace {

namespace fs = std::filesystem;

constexpr const char* records_folder = "/etc/pve/inquest/import/";
constexpr std::size_t pve_bytes_max = 1024 * 1024;

/// A missing file is empty. Any other failure is kept, so that it never reads as "none".
class PveReader {
 public:
    std::string text(const std::string& file) {
        const auto read = files::read_start(file, pve_bytes_max);
        if (!read) note(file, read.error());
        return read.value_or("");
    }

    void note(const std::string& file, std::error_code error) {
        if (error && error != std::errc::no_such_file_or_directory)
            failure_ = file + ": " + error.message();
    }

    /// A stopped pmxcfs leaves an empty folder.
    Done result() {
        if (failure_.empty() && text("/etc/pve/.members").empty())
            failure_ = "/etc/pve is not mounted";
        if (failure_.empty()) return {};
        return tl::unexpected(failure_ + "; see `systemctl status pve-cluster`");
    }

 private:
    std::string failure_;
};

/// The process of a pid file, if its command line has `sign`; else empty.
std::string process_of(const std::string& pid_file, const std::string& sign) {
    const Words words = split_list(files::read_start(pid_file).value_or(""));
    if (words.empty() || !parse_number<std::uint64_t>(words.front())) return "";
    const std::string line =
        files::read_start("/proc/" + words.front() + "/cmdline", pve_bytes_max).value_or("");
    return line.find(sign) == line.npos ? "" : words.front();
}

std::string lrm_process() { return process_of("/run/pve-ha-lrm.pid", "pve-ha-lrm"); }

std::optional<std::set<std::string>> children_of(const std::string& pid) {
    std::set<std::string> children;
    std::error_code error;
    for (fs::directory_iterator at("/proc", error), end; !error && at != end; at.increment(error)) {
        if (!parse_number<std::uint64_t>(at->path().filename().string())) continue;
        const std::string fields = files::read_start(at->path() / "stat").value_or("");
        const Words after_name = split_list(fields.substr(fields.rfind(')') + 1));
        if (after_name.size() > 1 && after_name[1] == pid) children.insert(at->path().filename());
    }
    if (error) return std::nullopt;
    return children;
}

}  // namespace

tl::expected<HaCluster, std::string> read_ha_cluster() {
    proxmox::Surveyed survey = proxmox::survey_in_time();
    if (!survey) return tl::unexpected(survey.error());
    HaCluster ha{std::move(*survey)};
    PveReader reader;
    // In the order in which the CRM turns groups into rules, backwards, so that none is missed.
    ha.groups = parse_ha_file(HaFile::groups, reader.text("/etc/pve/ha/groups.cfg"));
    if (const Done read = refresh_resources(ha); !read) return tl::unexpected(read.error());
    ha.rules = parse_ha_file(HaFile::rules, reader.text("/etc/pve/ha/rules.cfg"));
    ha.datacenter = proxmox::parse_vm_file(reader.text("/etc/pve/datacenter.cfg"));
    std::error_code error;
    for (fs::directory_iterator at(records_folder, error), end; !error && at != end;
         at.increment(error)) {
        const std::string id = at->path().filename();
        if (domain::is_vm_id(id)) ha.records[id] = parse_record(reader.text(at->path()));
    }
    reader.note(records_folder, error);
    if (const Done read = reader.result(); !read) return tl::unexpected(read.error());
    return ha;
}

Done refresh_resources(HaCluster& ha) {
    PveReader reader;
    const std::string resources = reader.text("/etc/pve/ha/resources.cfg");
    const std::string commands = reader.text("/etc/pve/ha/crm_commands");
    auto status = parse_manager_status(reader.text("/etc/pve/ha/manager_status"));
    if (const Done read = reader.result(); !read) return read;
    if (!status)
        return tl::unexpected<std::string>(
            "/etc/pve/ha/manager_status has an unknown form; see `ha-manager status`");
    ha.resources = parse_ha_file(HaFile::resources, resources);
    ha.commands = commands;
    ha.status = std::move(*status);
    ha.wall_seconds = std::time(nullptr);
    return {};
}

ReleaseSample sample_release(const HaCluster& ha, const Words& resources) {
    ReleaseSample sample;
    for (const std::string& resource : resources) {
        if (ha.status.services.contains(resource)) sample.listed.push_back(resource);
    }
    sample.lrm =
        parse_lrm_status(PveReader().text("/etc/pve/nodes/" + ha.survey.self + "/lrm_status"));
    const std::string pid = lrm_process();
    sample.lrm_runs = !pid.empty();
    if (sample.lrm_runs) sample.workers = children_of(pid);
    return sample;
}

bool lrm_runs() { return !lrm_process().empty(); }

bool guest_runs(const std::string& id) {
    return proxmox::has_container_processes(id) ||
           !process_of("/run/qemu-server/" + id + ".pid", "/" + id + ".pid").empty();
}

/// pmxcfs refuses chmod, which files::write_whole needs.
Done write_record(const std::string& id, const Record& record) {
    const std::string file = records_folder + id;
    std::error_code error;
    fs::create_directories(records_folder, error);
    std::ofstream draft(file + ".new");
    draft << to_text(record);
    draft.close();
    if (draft) fs::rename(file + ".new", file, error);
    if (draft && !error) return {};
    return tl::unexpected(file + " cannot be written; see `pvecm status`");
}

Done remove_record(const std::string& id) {
    std::error_code error;
    fs::remove(records_folder + id, error);
    if (!error) return {};
    return tl::unexpected(records_folder + id + ": " + error.message());
}

bool refuses_start(const HaCluster& ha, const std::string& id) {
    std::error_code error;
    if (fs::exists("/etc/systemd/system/" + id + ".scope.d/inquest.conf", error)) return true;
    PveReader reader;
    // The file may have moved to another node since `ha` was read.
    for (const auto& [node, keys] : ha.survey.nodes) {
        const proxmox::Keys file = proxmox::parse_vm_file(
            reader.text(proxmox::vm_file(node, id, ha.survey.guest(id).kind())));
        if (proxmox::chained_script(proxmox::value_of(file, "hookscript"))) return true;
    }
    return !reader.result();
}

}  // namespace inquest::cli::importing
