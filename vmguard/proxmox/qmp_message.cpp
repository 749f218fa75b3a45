#include "vmguard/proxmox/qmp_message.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace inquest::proxmox {
namespace {

const nlohmann::json& qmp_field(const nlohmann::json& object, const char* key) {
    static const nlohmann::json missing;
    return object.contains(key) ? object[key] : missing;
}

std::string qmp_text(const nlohmann::json& object, const char* key) {
    const nlohmann::json& value = qmp_field(object, key);
    return value.is_string() ? value.get<std::string>() : "";
}

std::uint64_t qmp_count(const nlohmann::json& object, const char* key, double unit = 1) {
    constexpr double count_max = 1e18;
    const nlohmann::json& value = qmp_field(object, key);
    if (!value.is_number()) return 0;
    return static_cast<std::uint64_t>(std::clamp(value.get<double>() * unit, 0.0, count_max));
}

/// Proxmox VE names a drive `drive-scsi0`. With -blockdev only its device has a name: `scsi0`, or
/// `/machine/peripheral/virtio0/virtio-backend`.
std::string qmp_disk_name(const nlohmann::json& disk) {
    std::string name = qmp_text(disk, "device");
    if (name.empty()) name = qmp_text(disk, "qdev");
    for (const std::string_view lead : {"drive-", "/machine/peripheral/"}) {
        if (name.starts_with(lead)) name.erase(0, lead.size());
    }
    return name.substr(0, name.find('/', 1));
}

void add_disk_error(const nlohmann::json& disk, vmguard::DiskErrors& errors) {
    const std::string status = qmp_text(disk, "io-status");
    if (status != "failed" && status != "nospace") return;
    errors.names += (errors.names.empty() ? "" : ", ") + qmp_disk_name(disk);
    if (status == "failed") return;
    errors.names += " (no space left)";
    errors.is_full = true;
}

}  // namespace

QmpMessage parse_qmp(std::string_view line, std::string_view id) {
    constexpr double bytes_per_megabit = 1e6 / 8;
    using Kind = QmpMessage::Kind;
    const auto message = nlohmann::json::parse(line, nullptr, false);
    if (message.contains("QMP")) return {Kind::greeting};
    if (qmp_text(message, "id") != id) return {};
    if (message.contains("error")) {
        const std::string why = qmp_text(message["error"], "desc");
        return {Kind::error, why.empty() ? "QEMU refuses" : why};
    }
    const nlohmann::json& result = qmp_field(message, "return");
    const nlohmann::json& ram = qmp_field(result, "ram");
    QmpMessage read{.kind = Kind::result,
                    .status = qmp_text(result, "status"),
                    .progress = {qmp_count(ram, "transferred"), qmp_count(ram, "remaining"),
                                 qmp_count(ram, "mbps", bytes_per_megabit)},
                    .line = std::string(line)};
    for (const nlohmann::json& disk : result) {
        add_disk_error(disk, read.disk_errors);
        const nlohmann::json& stats = qmp_field(disk, "stats");
        if (!stats.is_object()) continue;
        const std::uint64_t writes = qmp_count(stats, "wr_operations");
        read.disk_requests += qmp_count(stats, "rd_operations") + writes;
        read.write_counts[qmp_disk_name(disk)] = {writes, qmp_count(stats, "flush_operations")};
    }
    return read;
}

}  // namespace inquest::proxmox
