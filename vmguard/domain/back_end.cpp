#include "vmguard/domain/back_end.hpp"

#include "vmguard/domain/summary.hpp"

#include <array>

namespace inquest::domain {
namespace {

constexpr BackEnd libvirt{
    .name = "libvirt",
    .reads = [](std::string_view definition) { return definition.starts_with('<'); },
    .disks_of = disks_of,
    .remedies = {
        .edit = "`virsh edit`",
        .define_network = "`virsh net-define`",
        .start_network = "`virsh net-start {0}`, and `virsh net-autostart {0}` for the next boot",
        .define_pool = "`virsh pool-define`, `virsh pool-start`",
        .define_secret = "`virsh secret-define`, `virsh secret-set-value`",
        .choose_processor = "`virsh edit`: <cpu>",
        .disable_autostart = "`virsh autostart --disable` it",
        .share_firmware_state =
            "mount shared storage at /var/lib/libvirt/inquest/shared on each node",
        .move_disks = "`virsh blockcopy --pivot`, or `virsh blockcommit --pivot` for a snapshot",
        .drop_edit = "`virsh undefine --keep-nvram --snapshots-metadata {0}`",
        .keep_live_change = "make the same change with `--config`",
        .bypass_cache = "attach the disk with `--cache none`",
    }};

/// Its guard reports no finding that needs one of the other remedies.
constexpr BackEnd proxmox_ve{
    .name = "Proxmox VE",
    .reads = [](std::string_view definition) { return definition.starts_with(summary_head); },
    .disks_of = [](std::string_view definition) { return parse_summary(definition).disks; },
    .defines_on_each_node = false,
    .shutdown_time = std::chrono::seconds(180),
    .remedies =
        {
            .edit = "`qm set`",
            .disable_autostart = "`qm set --onboot 0`",
            .move_disks = "`qm disk move`",
            .drop_edit = "`qm set {0}`",
            .bypass_cache = "set cache=none with `qm set`",
        }};

constexpr std::array back_ends{&libvirt, &proxmox_ve};

}  // namespace

const BackEnd& back_end_of(std::string_view definition) {
    for (const BackEnd* back_end : back_ends) {
        if (back_end->reads(definition)) return *back_end;
    }
    return libvirt;
}

}  // namespace inquest::domain
