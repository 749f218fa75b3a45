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

}  // namespace

QmpMessage parse_qmp(std::string_view line) {
    constexpr double bytes_per_megabit = 1e6 / 8;
    using Kind = QmpMessage::Kind;
    const auto message = nlohmann::json::parse(line, nullptr, false);
    if (message.contains("QMP")) return {Kind::greeting};
    if (qmp_text(message, "id") != qmp_id) return {};
    if (message.contains("error")) {
        const std::string why = qmp_text(message["error"], "desc");
        return {Kind::error, why.empty() ? "QEMU refuses" : why};
    }
    const nlohmann::json& result = qmp_field(message, "return");
    const nlohmann::json& ram = qmp_field(result, "ram");
    QmpMessage read{.kind = Kind::result,
                    .status = qmp_text(result, "status"),
                    .progress = {qmp_count(ram, "transferred"), qmp_count(ram, "remaining"),
                                 qmp_count(ram, "mbps", bytes_per_megabit)}};
    for (const nlohmann::json& disk : result) {
        for (const char* counter : {"rd_operations", "wr_operations"})
            read.disk_requests += qmp_count(qmp_field(disk, "stats"), counter);
    }
    return read;
}

}  // namespace inquest::proxmox
