// Code that picks words from a file or from a tool's output. Where it reads several, `|` separates
// them in the input.
#include "heartbeat/cli/commands/bmc_port.hpp"
#include "heartbeat/cli/commands/host_checks.hpp"
#include "heartbeat/cli/commands/proxmox_host.hpp"
#include "heartbeat/cli/commands/watchdog_checks.hpp"
#include "heartbeat/cli/setup/steps/hardware.hpp"
#include "heartbeat/reboot_reason/evidence.hpp"
#include "netmon/port_readings.hpp"
#include "tests/fuzz/formats.hpp"
#include "vmguard/ceph/rules/own_client.hpp"
#include "vmguard/domain/guest_names.hpp"
#include "vmguard/migration/tls_files.hpp"
#include "vmguard/proxmox/config/qm_output.hpp"
#include "vmguard/proxmox/container.hpp"
#include "vmguard/proxmox/container_exits.hpp"
#include "vmguard/proxmox/container_mounts.hpp"
#include "vmguard/storage/block_device.hpp"
#include "vmguard/storage/host_memory.hpp"
#include "vmguard/volume_groups.hpp"
#include "vmguard/writes/open_disks.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>

// The readers of these sources have internal linkage.
#include "heartbeat/cli/commands/ceph_host.cpp"
#include "heartbeat/health/host/machine.cpp"
#include "vmguard/proxmox/migrate_calls.cpp"

namespace inquest::fuzz {
namespace {

namespace fs = std::filesystem;

/// Stands in for `/`. It is in memory, since a disk would slow each execution down.
const fs::path& root() {
    static const struct Folder {
        Folder() {
            char name[] = "/dev/shm/inquest-fuzz-XXXXXX";
            if (::mkdtemp(name) == nullptr) std::abort();
            path = name;
        }
        ~Folder() { fs::remove_all(path); }
        fs::path path;
    } folder;
    return folder.path;
}

void write_file(const fs::path& name, Input text) {
    const fs::path path = root() / name;
    fs::create_directories(path.parent_path());
    std::ofstream file(path);
    file << text << std::flush;
    INQUEST_ASSERT(file.good());
}

/// Writes all of them, so that nothing remains of an earlier input.
void write_files(const fs::path& folder, std::initializer_list<const char*> names, Input input) {
    for (const char* name : names) {
        const auto [text, rest] = split(input, '|');
        write_file(folder / name, text);
        input = rest;
    }
}

void make_link(const fs::path& name, const fs::path& target) {
    const fs::path path = root() / name;
    if (fs::is_symlink(path)) return;
    fs::create_directories(path.parent_path());
    fs::create_symlink(root() / target, path);
}

bool contains(Input text, Input part) { return text.find(part) != Input::npos; }

void check_infiniband(Input input) {
    write_files(
        "infiniband/mlx5_0/ports/1",
        {"link_layer", "state", "rate", "lid", "gids/0", "pkeys/0", "counters/symbol_error"},
        input);
    const auto ports = netmon::hca_ports(root() / "infiniband");
    INQUEST_ASSERT(ports.size() == 1 && contains(input, ports[0].state));
    const netmon::PortReading reading = netmon::infiniband_reading(ports[0]);
    INQUEST_ASSERT(reading.up || reading.megabits_per_second == 0U);
}

/// A mapped device on a partition. The disk is an RBD image unless it has a WWID.
void check_block(Input input) {
    make_link("sys/dev/block/253:0/slaves/rbd0p1", "sys/block/rbd0/rbd0p1");
    write_files("sys",
                {"dev/block/253:0/dm/uuid", "block/rbd0/rbd0p1/partition", "block/rbd0/wwid",
                 "bus/rbd/devices/0/pool", "bus/rbd/devices/0/pool_ns", "bus/rbd/devices/0/name"},
                input);
    const domain::Identity identity = storage::device_identity(root() / "sys", "253:0");
    INQUEST_ASSERT(identity.is_known() && !identity.disk.empty() && !identity.storage.empty());
}

void check_bootstatus(Input input) {
    write_file("watchdogs/watchdog0/bootstatus", input);
    const fs::path none = root() / "none";
    const auto facts =
        reboot_reason::gather({none, none, none, root() / "watchdogs", none, none}, {});
    INQUEST_ASSERT(facts.watchdogs.empty() || input.find_first_of("0123456789") == 0);
}

void check_memory(Input input) {
    write_files("",
                {"proc/meminfo", "proc/spl/kstat/zfs/arcstats", "proc/7/statm",
                 "sys/kernel/mm/hugepages/hugepages-1048576kB/free_hugepages"},
                input);
    const HostMemory memory = storage::host_memory({{.pid = 7, .max_mib = 4096}}, root());
    INQUEST_ASSERT(memory.available_mib <= memory.total_mib && memory.committed_mib <= 4096);
}

void check_pressure(Input input) {
    const std::string text(input);
    INQUEST_ASSERT(cli::host_checks({true, text, text}).size() == 1 || contains(input, "avg60="));
    INQUEST_ASSERT(proxmox::stalled_microseconds_in(text) == 0 || contains(input, "total="));
}

/// No name that a process gives itself shifts the fields.
void check_stat(Input input) {
    const std::string text(input);
    INQUEST_ASSERT(contains(input, proxmox::start_time_in(text)));
    const std::string named = "7 (" + text + ") S 1 7 7 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 918 0\n";
    INQUEST_ASSERT(proxmox::start_time_in(named) == "918");
}

void check_fdinfo(Input input) {
    make_link("proc/7/fd/9", "web.img");
    write_file("proc/7/fdinfo/9", input);
    if (const auto disk = writes::disk_behind(root() / "proc/7", "9"))
        INQUEST_ASSERT(contains(input, disk->locked_inode.empty() ? "flags:" : disk->locked_inode));
}

void check_cgroup(Input input) {
    const std::string text(input);
    if (proxmox::used_mib_in(text) > 0)
        INQUEST_ASSERT(contains(input, "anon") || contains(input, "shmem"));
    INQUEST_ASSERT(proxmox::disk_requests_in(text + " wios=1") ==
                   proxmox::disk_requests_in(text) + 1);
}

/// Line endings make no difference, and no line hides a later one.
void check_libvirtd_conf(Input input) {
    const auto foreign_setup = [](Input text) {
        write_file("etc/libvirt/libvirtd.conf", text);
        return vmguard::migration::TlsFiles(root() / "etc").foreign_setup();
    };
    INQUEST_ASSERT(foreign_setup(input) == foreign_setup(with_crlf(input)));
    INQUEST_ASSERT(foreign_setup(std::string(input) + "\ntls_port = \"1\"\n").has_value());
}

/// The answers to `mc info`, to the vendor's own command and to `lan print`.
void check_ipmitool(Input input) {
    write_files("net/eno1", {"type", "device/class", "address"}, "1|0x020000|02:00:00:00:00:01");
    const auto ipmitool = [&](const std::vector<const char*>& arguments) {
        const auto [info, rest] = split(input, '|');
        const auto [mode, lan] = split(rest, '|');
        const Input command = arguments.front();
        if (command == "mc") return std::string(info);
        return std::string(command == "lan" ? lan : mode);
    };
    if (const auto port = cli::shared_bmc_port(ipmitool, root() / "net"))
        INQUEST_ASSERT(port->name == "eno1" || port->name.starts_with("onboard port "));
    INQUEST_ASSERT(contains(input, cli::setup::bmc_address_in(std::string(input))));
}

void check_pvs(Input input) {
    using Outcome = domain::DiskRead::Outcome;
    const std::string volume = "/dev/san/vm-101-disk-0";
    vmguard::VolumeGroups groups([&](const std::string& path, std::uint64_t) {
        INQUEST_ASSERT(path == volume || (path.starts_with('/') && contains(input, path)));
        return domain::DiskRead{path == volume ? Outcome::missing : Outcome::good};
    });
    groups.update_from(std::string(input));
    INQUEST_ASSERT(groups.read(volume).outcome == Outcome::missing || contains(input, "san"));
}

void check_pvesm(Input input) {
    INQUEST_ASSERT(cli::storage_warning({std::string(input)}).empty() ||
                   contains(input, "inactive"));
}

void check_systemctl(Input input) {
    const api::Check check = cli::systemd_watchdog_check(std::string(input));
    INQUEST_ASSERT(!has_control(check.what));
}

void check_task(Input input) {
    const std::string why = proxmox::task_failure(std::string(input));
    INQUEST_ASSERT(!why.empty() && !contains(why, "\n"));
}

/// The stream means the same when it comes in parts.
void check_lxc(Input input) {
    proxmox::ContainerExits whole, parts;
    whole.take(std::string(input));
    parts.take(std::string(input.substr(0, input.size() / 2)));
    parts.take(std::string(input.substr(input.size() / 2)));
    INQUEST_ASSERT(whole.end_of("200") == parts.end_of("200"));
}

void check_volumes(Input input) {
    proxmox::Volumes volumes = proxmox::parse_volumes(std::string(input));
    volumes.insert({.kind = domain::Source::Kind::file, .path = std::string(input)});
    INQUEST_ASSERT(proxmox::parse_volumes(proxmox::volumes_text(volumes)) == volumes);
}

void check_open_disks(Input input) {
    write_file("run/web", input);
    const auto disks = writes::OpenDiskRecords(root() / "run").read("web");
    for (const writes::OpenDisk& disk : disks.value())
        INQUEST_ASSERT(!disk.path.empty() && contains(input, disk.path));
}

/// A process's `status` and `limits`.
void check_process(Input input) {
    const auto [status, limits] = split(input, '|');
    write_file("proc/8/limits", limits);
    write_file("proc/8/fd/0", "");
    if (health::is_live_system_process(std::string(status)))
        INQUEST_ASSERT(contains(status, "\nUid:"));
    const std::string node = "n1";
    health::Faults faults{node};
    health::add_process_faults("inquestd", root() / "proc/8", std::string(status), faults);
    INQUEST_ASSERT(faults.all.empty() || contains(status, "\nState:") ||
                   contains(limits, "\nMax "));
}

/// Line endings make no difference, and no line hides a later one.
void check_ceph_secrets(Input input) {
    const auto login = [](Input text) {
        write_file("etc/fence/ceph", text);
        cli::Command command;
        command.etc = root() / "etc";
        FenceDevice device;
        device.secrets = "ceph";
        return cli::login_of(command, device);
    };
    input = input.substr(0, 4096);  // The reader takes only the first 16 KiB.
    INQUEST_ASSERT(login(input) == login(with_crlf(input)));
    INQUEST_ASSERT(login(std::string(input) + "\npassword = a==\n").at("password") == "a==");
}

void check_maps(Input input) {
    const ceph::Watch watch{.address = "192.0.2.3:0/7", .cookie = 0x7f10b000, .is_local = true};
    INQUEST_ASSERT(!ceph::own_watch({watch}, input) || contains(input, " rw-p "));
}

void check_guest_names(Input input) {
    const domain::GuestNames names = domain::parse_guest_names(input);
    INQUEST_ASSERT(domain::parse_guest_names(domain::guest_names_text(names)) == names);
}

/// Proxmox's migration network.
void check_network(Input input) {
    const std::string network(input);
    INQUEST_ASSERT(!proxmox::is_in_network("192.0.2.1", network) ||
                   !proxmox::is_in_network("2001:db8::1", network));
}

constexpr Format formats[]{
    {"infiniband", check_infiniband},
    {"block", check_block},
    {"bootstatus", check_bootstatus},
    {"memory", check_memory},
    {"pressure", check_pressure},
    {"stat", check_stat},
    {"fdinfo", check_fdinfo},
    {"cgroup", check_cgroup},
    {"libvirtd.conf", check_libvirtd_conf},
    {"ipmitool", check_ipmitool},
    {"pvs", check_pvs},
    {"pvesm", check_pvesm},
    {"systemctl", check_systemctl},
    {"task", check_task},
    {"lxc", check_lxc},
    {"volumes", check_volumes},
    {"open_disks", check_open_disks},
    {"process", check_process},
    {"ceph_secrets", check_ceph_secrets},
    {"maps", check_maps},
    {"guest_names", check_guest_names},
    {"network", check_network},
};

}  // namespace
}  // namespace inquest::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
