#include "vmguard/evidence/devices.hpp"

#include "heartbeat/base/service/program_output.hpp"
#include "vmguard/storage/block_device.hpp"

#include <fmt/format.h>

#include <array>
#include <chrono>
#include <fstream>
#include <linux/major.h>
#include <map>
#include <mutex>
#include <set>
#include <sstream>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

namespace inquest::evidence {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

constexpr unsigned drbd_major = 147;

std::vector<fs::path> entries_of(const fs::path& folder) {
    std::vector<fs::path> entries;
    std::error_code error;
    for (fs::directory_iterator one(folder, error), end; one != end; one.increment(error))
        entries.push_back(one->path());
    return entries;
}

/// The addresses of both ends, in the same order on both. Empty while DRBD seeks no peer.
std::string drbd_pair(const fs::path& resource) {
    const std::string name = resource.filename();
    std::istringstream words(service::output_of({"drbdsetup", "show", name.c_str()}, 30s).text);
    std::set<std::string> ends;
    for (std::string word, family, address; words >> word;) {
        if (word == "address" && words >> family >> address) ends.insert(address);
    }
    return fmt::format("{}", fmt::join(ends, ""));
}

/// DRBD keeps the replicas of a resource alike among its peers. Two nodes that have a member of the
/// resource in common have the same volume (drbd_debugfs.c).
DeviceNames drbd_names(const fs::path& sys, unsigned number) {
    std::error_code error;
    const fs::path volume =
        fs::canonical(sys / "kernel/debug/drbd/minors" / std::to_string(number), error);
    const fs::path resource = volume.parent_path().parent_path();
    std::vector<fs::path> members =
        error ? std::vector<fs::path>() : entries_of(resource / "connections");
    std::array<char, HOST_NAME_MAX + 1> self{};
    if (members.empty() || ::gethostname(self.data(), self.size() - 1) != 0) return {{}, true};
    // The agreed evidence is renewed when the first name is new, as after a peer has returned.
    members.emplace_back(self.data());
    DeviceNames found;
    for (const fs::path& member : members) {
        // DRBD 8, which Linux itself has, calls every peer so.
        const bool is_nameless = member.filename() == "peer";
        const std::string name = is_nameless ? drbd_pair(resource) : member.filename().string();
        if (name.empty()) continue;
        found.names.push_back(fmt::format("drbd:{}/{}@{}", resource.filename().string(),
                                          volume.filename().string(), name));
    }
    return found;
}

dev_t number_of(const fs::path& folder) {
    unsigned first = 0, second = 0;
    char colon = 0;
    std::ifstream(folder / "dev") >> first >> colon >> second;
    return makedev(first, second);
}

std::string own_uuid(const fs::path& folder) {
    std::string uuid;
    for (const char* file : {"dm/uuid", "md/uuid"}) std::ifstream(folder / file) >> uuid;
    return uuid;
}

/// A copy of the devices below has the same `uuid`, and other names.
void add_part(DeviceNames& whole, const DeviceNames& part, const std::string& uuid) {
    whole.is_local = whole.is_local || part.is_local;
    for (const std::string& name : part.names)
        whole.names.push_back(fmt::format("{}#{}", name, uuid));
}

/// Such as a volume on DRBD, or an array of LUNs. One local part makes all of it local.
DeviceNames stacked_names(const fs::path& sys, const fs::path& folder) {
    const std::string uuid = own_uuid(folder);
    DeviceNames found;
    for (const fs::path& below : entries_of(folder / "slaves"))
        add_part(found, device_names(sys, number_of(below)), uuid);
    return uuid.empty() || found.names.empty() || found.is_local ? DeviceNames{{}, true} : found;
}

std::optional<DeviceNames> ask_lvm(const std::string& group) {
    const auto output = service::output_of(
        {"vgs", "--readonly", "--noheadings", "--options", "vg_uuid,pv_name", "--", group.c_str()},
        30s);
    std::optional<DeviceNames> found;
    std::istringstream words(output.is_late ? "" : output.text);
    for (std::string uuid, path; words >> uuid >> path;) {
        struct stat device {};
        if (::stat(path.c_str(), &device) != 0 || !S_ISBLK(device.st_mode)) continue;
        if (!found) found.emplace();
        add_part(*found, device_names("/sys", device.st_rdev), uuid);
    }
    return found;
}

}  // namespace

DeviceNames device_names(const fs::path& sys, dev_t device) {
    const std::string numbers = fmt::format("{}:{}", major(device), minor(device));
    if (major(device) == drbd_major) return drbd_names(sys, minor(device));
    const domain::Identity identity = storage::device_identity(sys, numbers);
    // A mirror of an RBD image has its name, in another cluster.
    std::string cluster;
    std::ifstream(sys / "dev/block" / numbers / "device/cluster_fsid") >> cluster;
    if (identity.kind != domain::Identity::Kind::local_device) return {{identity.disk + cluster}};
    // A loop device is a view of a file, which all that run under this kernel have in common.
    if (major(device) == LOOP_MAJOR) return {{identity.disk}, true};
    return stacked_names(sys, sys / "dev/block" / numbers);
}

/// LVM reads every device of the node, and many VMs start at once after a failure.
std::optional<DeviceNames> volume_group_names(const std::string& group) {
    using Clock = std::chrono::steady_clock;
    static std::mutex mutex;
    static std::map<std::string, std::pair<Clock::time_point, DeviceNames>> known;
    {
        const std::lock_guard lock(mutex);
        const auto last = known.find(group);
        if (last != known.end() && Clock::now() < last->second.first + 5s)
            return last->second.second;
    }
    std::optional<DeviceNames> found = ask_lvm(group);
    const std::lock_guard lock(mutex);
    if (found) known[group] = {Clock::now(), *found};
    return found;
}

}  // namespace inquest::evidence
