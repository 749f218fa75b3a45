#include "heartbeat/cli/setup/steps/hardware.hpp"

#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/setup/steps/output.hpp"
#include "netmon/rtnetlink.hpp"

#include <filesystem>
#include <map>
#include <regex>

namespace inquest::cli::setup {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

bool is_unused_lun(const fs::path& link, const std::string& device) {
    std::error_code ignored;
    const fs::path folder = fs::canonical("/sys/block/" + device, ignored);
    const auto is_on = [&](const char* part) {
        return folder.string().find(part) != std::string::npos;
    };
    const bool is_remote = is_on("/session") || is_on("/rport-") || is_on("/nvme-fabrics/") ||
                           link.filename().string().starts_with("dm-uuid-mpath-");
    const bool is_split = fs::exists(folder / (device + "1"), ignored) ||
                          fs::exists(folder / (device + "p1"), ignored);
    return is_remote && !is_split && fs::is_empty(folder / "holders", ignored);
}

std::vector<std::string> shared_disks() {
    std::map<std::string, std::string> names;
    std::error_code ignored;
    for (const auto& link : fs::directory_iterator("/dev/disk/by-id", ignored)) {
        const std::string device = fs::canonical(link, ignored).filename();
        // `wwn-` sorts last, and is the same on every host.
        if (is_unused_lun(link, device))
            names[device] = std::max(names[device], link.path().string());
    }
    std::vector<std::string> disks;
    for (const auto& [device, name] : names) disks.push_back(name);
    return disks;
}

}  // namespace

Hardware find_hardware() {
    const auto table = netmon::survey();
    if (!table)
        stop("the kernel does not list its interfaces: " + table.error().message(), "try again");
    return {
        *table, netmon::hca_ports(),
        switch_ports(service::output_of({"lldpcli", "-f", "json0", "show", "neighbors"}, 2s).text),
        shared_disks(), netmon::find_host_routes().value_or(std::vector<netmon::Way>{})};
}

std::string find_bmc() {
    if (!fs::exists("/dev/ipmi0")) return "";
    return bmc_address_in(service::output_of({"ipmitool", "lan", "print"}, 10s).text);
}

std::string bmc_address_in(const std::string& shown) {
    std::smatch found;
    return std::regex_search(shown, found, std::regex("IP Address +: ([1-9][0-9.]+)"))
               ? found.str(1)
               : "";
}

bool is_virtual_machine() {
    const std::string kind = service::output_of({"systemd-detect-virt"}, 10s).text;
    return !kind.empty() && kind != "none\n";
}

}  // namespace inquest::cli::setup
