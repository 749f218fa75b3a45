// The files of /etc/pve, the output of qm, the titles of tasks, and QEMU's monitor.
#include "tests/fuzz/formats.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/boot_setting.hpp"
#include "vmguard/proxmox/config/corosync_timers.hpp"
#include "vmguard/proxmox/config/needs.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/config/qm_output.hpp"
#include "vmguard/proxmox/config/startup.hpp"
#include "vmguard/proxmox/config/task_record.hpp"
#include "vmguard/proxmox/qmp_message.hpp"

namespace inquest::fuzz {
namespace {

/// A guest's file, a form feed, storage.cfg.
void check_guest(Input input) {
    const auto [file, storages] = split(input, '\f');
    const proxmox::Keys settings = proxmox::parse_vm_file(std::string(file));
    INQUEST_ASSERT(proxmox::parse_vm_file(with_crlf(file)) == settings);
    INQUEST_ASSERT(proxmox::parse_vm_file(std::string(file) + "\n[old]\nscsi0: a:b\n") == settings);
    proxmox::Survey cluster{.storages = proxmox::parse_sections(std::string(storages))};
    cluster.guests["100"] = {"n1", settings.contains("rootfs"), settings};
    cluster.guests["100"].pending = proxmox::parse_pending(std::string(file));
    assess_next_start(cluster, "100");
    host_files_of(cluster, settings);
    for (const proxmox::Medium& medium : media_of(cluster, settings)) {
        const std::string emptied =
            proxmox::with_value(std::string(file), medium.drive, medium.value, medium.emptied());
        INQUEST_ASSERT(proxmox::parse_vm_file(emptied).at(medium.drive).starts_with("none"));
    }
    const domain::Summary summary = assess(cluster, "100").summary;
    const domain::Summary stored = domain::parse_summary(to_text(summary));
    INQUEST_ASSERT(stored.id == "100" && stored.memory_mib == summary.memory_mib);
    INQUEST_ASSERT(stored.disks.size() <= summary.disks.size());
    INQUEST_ASSERT(proxmox::protecting_arguments(settings).size() % 2 == 0);
    INQUEST_ASSERT(proxmox::restoring_arguments(settings, true).size() % 2 == 0);
    const VmStartup startup = proxmox::startup_in(settings);
    INQUEST_ASSERT(std::max(startup.up_seconds, startup.down_seconds) <= startup_seconds_max);
    INQUEST_ASSERT(proxmox::with_onboot(std::string(file)).size() == file.size());
    const std::string script = proxmox::value_of(settings, "hookscript");
    if (const auto hook = proxmox::hook_with(script))
        INQUEST_ASSERT(proxmox::chained_script(*hook) == script);
}

void check_corosync(Input input) {
    INQUEST_ASSERT(proxmox::parse_corosync_nodes(std::string(input)) ==
                   proxmox::parse_corosync_nodes(with_crlf(input)));
    proxmox::Survey cluster;
    cluster.nodes = proxmox::parse_corosync_nodes(std::string(input));
    cluster.quorum = proxmox::parse_corosync_section(std::string(input), "quorum");
    cluster.totem = proxmox::parse_corosync_section(std::string(input), "totem");
    INQUEST_ASSERT(cluster.quorum == proxmox::parse_corosync_section(with_crlf(input), "quorum"));
    const Duration wait = proxmox::corosync_wait(cluster).current;
    INQUEST_ASSERT(wait >= Duration::zero() && wait <= CorosyncWait::max);
}

void check_mappings(Input input) {
    proxmox::parse_folder_mappings(std::string(input), "n1");
    for (const std::string& name : proxmox::parse_migratable_mappings(std::string(input)))
        INQUEST_ASSERT(input.find(name) != Input::npos);
}

void check_qm(Input input) {
    const std::string why = proxmox::migration_failure(std::string(input), "n2").why;
    INQUEST_ASSERT(!why.empty() && why.find('\n') == Input::npos);
}

void check_task(Input input) {
    if (const auto record = proxmox::parse_task_record(input))
        INQUEST_ASSERT(to_text(*record) == input);
    if (const auto title = proxmox::parse_task_title(input))
        INQUEST_ASSERT(!title->type.empty() && to_text(*title).find(':') == Input::npos);
}

void check_qmp(Input input) {
    using Kind = proxmox::QmpMessage::Kind;
    const proxmox::QmpMessage message = proxmox::parse_qmp(input);
    INQUEST_ASSERT((message.kind == Kind::error) == !message.error.empty());
    INQUEST_ASSERT(message.kind == Kind::result || message.status.empty());
}

constexpr Format formats[]{
    {"guest", check_guest}, {"corosync", check_corosync}, {"mappings", check_mappings},
    {"qm", check_qm},       {"task", check_task},         {"qmp", check_qmp},
};

}  // namespace
}  // namespace inquest::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
