// What the kernel and the host's tools report.
#include "heartbeat/cli/text/lldp.hpp"
#include "heartbeat/cli/text/subnet_managers.hpp"
#include "heartbeat/reboot_reason/power_records.hpp"
#include "netmon/link_message.hpp"
#include "tests/fuzz/formats.hpp"
#include "vmguard/storage/identify.hpp"
#include "vmguard/storage/nfs_locks.hpp"
#include "vmguard/writes/image_locks.hpp"
#include "vmguard/writes/smb_handles.hpp"
#include "vmguard/writes/unsent_data.hpp"

#include <linux/netlink.h>
#include <sstream>
#include <vector>

namespace inquest::fuzz {
namespace {

api::Paths two_paths() {
    const api::Hca card{.up = true, .layer = "InfiniBand"};
    return {.paths = {{.name = "a", .local = {.links = {{.name = "ea"}}}},
                      {.name = "b", .local = {.hca = card, .links = {{.name = "eb"}}}}}};
}

void check_lldp(Input input) {
    const auto ports = cli::switch_ports(input);
    for (const cli::SwitchPort& port : ports)
        INQUEST_ASSERT(!has_control(port.interface + port.chassis + port.name + port.port));
    INQUEST_ASSERT(switch_checks(ports, two_paths()).size() <= 3);
}

void check_saquery(Input input) {
    const auto answer = [&](const auto&) { return std::string(input); };
    INQUEST_ASSERT(cli::subnet_manager_checks(two_paths(), answer).size() == 1);
}

/// The payload of RTM_NEWLINK; libnl has checked the header.
void check_netlink(Input input) {
    std::vector<char> message(sizeof(nlmsghdr) + input.size());
    std::ranges::copy_backward(input, message.end());
    auto& header = *reinterpret_cast<nlmsghdr*>(message.data());
    header.nlmsg_len = static_cast<std::uint32_t>(message.size());
    if (const auto link = netmon::link_of(header))
        INQUEST_ASSERT(input.find(link->name) != Input::npos);
}

void check_mountinfo(Input input) {
    std::istringstream table{std::string(input)};
    const storage::MountedStorage found = storage::mounted_storage(table, "0:51", 30);
    INQUEST_ASSERT(found.all_names.empty() || std::ranges::count(found.all_names, found.name) == 1);
}

void check_mountstats(Input input) {
    std::istringstream table{std::string(input)};
    if (const auto wait = storage::nfs_lock_wait(table, "/mnt/v4/web.img"))
        INQUEST_ASSERT(*wait >= Duration::zero());
}

void check_locks(Input input) {
    INQUEST_ASSERT(input.find(writes::locked_inode(input)) != Input::npos);
}

/// No line hides a later one.
void check_tcp(Input input) {
    std::istringstream table(std::string(input) + "\n0: 0:D2F0 0:1A90 04 1001:0 01:0 0 0 0 0\n");
    INQUEST_ASSERT(writes::has_unsent_data(table, {.protocol = "rbd"}));
}

void check_smb(Input input) {
    std::istringstream table{std::string(input)};
    if (writes::has_orphaned_handle(table, "web.img"))
        INQUEST_ASSERT(input.find("web.img") != Input::npos);
}

void check_wtmp(Input input) {
    if (reboot_reason::last_shutdown(input)) INQUEST_ASSERT(input.find("shutdown") != Input::npos);
}

constexpr Format formats[]{
    {"lldp", check_lldp},
    {"saquery", check_saquery},
    {"netlink", check_netlink},
    {"mountinfo", check_mountinfo},
    {"mountstats", check_mountstats},
    {"locks", check_locks},
    {"tcp", check_tcp},
    {"smb", check_smb},
    {"wtmp", check_wtmp},
};

}  // namespace
}  // namespace inquest::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
