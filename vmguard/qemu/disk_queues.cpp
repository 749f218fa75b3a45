#include "vmguard/qemu/disk_queues.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <optional>
#include <vector>

namespace inquest::qemu {
namespace {

using nlohmann::json;

/// VIRTIO_QUEUE_MAX.
constexpr int queues_max = 1024;
/// The first two queues of a SCSI controller carry control messages and events.
constexpr int first_scsi_queue = 2;

/// Throws a json::exception if QEMU refuses or does not answer.
json ask(const Monitor& monitor, const std::string& command, const json& arguments) {
    return json::parse(monitor(command, arguments.dump())).at("return");
}

/// Returns the arguments of `x-query-virtio-queue-status` for each queue of a disk.
std::vector<json> disk_queues(const Monitor& monitor) {
    std::vector<json> queues;
    for (const json& device : ask(monitor, "x-query-virtio", json::object())) {
        const bool is_scsi = device.at("name") == "virtio-scsi";
        if (!is_scsi && device.at("name") != "virtio-blk") continue;
        const json status = ask(monitor, "x-query-virtio-status", {{"path", device.at("path")}});
        // QEMU would stop the queue of a vhost device to read its state.
        if (status.at("vhost-started") != false || status.at("started") != true) continue;
        const int count = std::min(status.at("num-vqs").get<int>(), queues_max);
        for (int queue = is_scsi ? first_scsi_queue : 0; queue < count; ++queue)
            queues.push_back({{"path", device.at("path")}, {"queue", queue}});
    }
    return queues;
}

/// The count of the requests that the queue has ended. Nothing: it holds none.
std::optional<std::uint64_t> progress_of(const Monitor& monitor, const json& queue) {
    const json status = ask(monitor, "x-query-virtio-queue-status", queue);
    if (status.at("inuse") == 0) return std::nullopt;
    return status.at("used-idx").get<std::uint64_t>();
}

/// `device`: an id or a QOM path. A guest writes to no CD, and QEMU itself waits for its flash.
bool is_emulated_disk(const Monitor& monitor, const std::string& device) {
    if (device.empty()) return false;
    const std::string path = device.starts_with('/') ? device : "/machine/peripheral/" + device;
    const auto property = [&](const char* name) {
        return ask(monitor, "qom-get", {{"path", path}, {"property", name}}).get<std::string>();
    };
    const std::string type = property("type");
    if (type == "virtio-blk-device" || type.ends_with("-cd") || type.starts_with("cfi.pflash"))
        return false;
    return property("parent_bus").find("/virtio-backend/") == std::string::npos;
}

}  // namespace

std::map<std::string, std::uint64_t> busy_queues(const Monitor& monitor) try {
    std::map<std::string, std::uint64_t> busy;
    for (const json& queue : disk_queues(monitor)) {
        if (const auto ended = progress_of(monitor, queue)) busy[queue.dump()] = *ended;
    }
    return busy;
} catch (const json::exception&) {
    return {};
}

bool awaits_disk(const Monitor& monitor, const std::function<void()>& pause) try {
    const auto busy = busy_queues(monitor);
    if (!busy.empty()) pause();
    return std::ranges::any_of(busy, [&](const auto& one) {
        return progress_of(monitor, json::parse(one.first)) == one.second;
    });
} catch (const json::exception&) {
    return false;
}

bool hides_requests(const Monitor& monitor) try {
    const json disks = ask(monitor, "query-blockstats", json::object());
    return std::any_of(disks.begin(), disks.end(), [&](const json& disk) {
        return is_emulated_disk(monitor, disk.value("qdev", ""));
    });
} catch (const json::exception&) {
    return true;
}

/// QEMU drains all disks before a transaction, even an empty one (blockdev.c, qmp_transaction).
bool drain_disks(const Monitor& monitor) try {
    return ask(monitor, "transaction", {{"actions", json::array()}}).is_object();
} catch (const json::exception&) {
    return false;
}

}  // namespace inquest::qemu
