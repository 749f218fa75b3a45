#include "vmguard/proxmox/media.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/storage/presence.hpp"

#include <cstdio>
#include <fstream>
#include <set>
#include <unistd.h>

namespace inquest::proxmox {
namespace {

/// After a boot pvestatd may not have mounted the storage yet.
bool may_be_unmounted(const Survey& cluster, const Medium& medium) {
    return !medium.is_denied && cluster.storages.contains(medium.storage) &&
           !mount_point(cluster.storages.at(medium.storage)).empty() &&
           storage::presence_of(medium.path, storage::start_patience) == storage::Presence::absent;
}

/// A storage that is not mounted lacks the medium's folder too.
bool is_gone(const Survey& cluster, const Medium& medium) {
    const auto is_absent = [](const std::string& path) {
        return storage::presence_of(path, storage::start_patience) == storage::Presence::absent;
    };
    if (!may_be_unmounted(cluster, medium)) return medium.is_denied || is_absent(medium.path);
    return !is_absent(medium.path.substr(0, medium.path.rfind('/')));
}

void activate_storage(const std::string& name) {
    Task task({"pvesm", "status", "--storage", name});
    const Instant end = boot_now() + std::chrono::seconds(10);
    while (boot_now() < end && task.goes_on(std::chrono::milliseconds(100))) continue;
}

/// The rename makes the edit atomic, as Proxmox's own are.
template <typename Edit>
std::optional<Error> edit_drives(const Survey& cluster, const std::string& id,
                                 const std::vector<Medium>& media, const Edit& edit) {
    if (media.empty()) return std::nullopt;
    const std::string file = vm_file(cluster.self, id);
    const Descriptor lock = lock_guest(vm_kind, id, std::chrono::seconds(10));
    if (!lock.is_open()) return Error{"a task holds the lock of " + file};
    auto text = files::read_start(file, pve_file_bytes_max);
    if (!text || text->empty()) return Error{file + " cannot be read"};
    for (const Medium& medium : media) *text = edit(*text, medium);
    const std::string draft = file + ".tmp." + std::to_string(::getpid());
    std::ofstream out(draft);
    out << *text;
    out.close();
    if (out && std::rename(draft.c_str(), file.c_str()) == 0) return std::nullopt;
    ::unlink(draft.c_str());
    return Error{file + " cannot be written"};
}

}  // namespace

bool is_missing(const Medium& medium, Duration patience) {
    return medium.is_denied ||
           (!medium.path.empty() &&
            storage::presence_of(medium.path, patience) != storage::Presence::there);
}

std::vector<Medium> missing_media(const Survey& cluster, const std::string& id) {
    std::vector<Medium> missing;
    std::set<std::string> activated;
    for (const Medium& medium : media_of(cluster, cluster.guest(id).next_settings())) {
        if (may_be_unmounted(cluster, medium) && activated.insert(medium.storage).second)
            activate_storage(medium.storage);
        if (is_missing(medium, storage::start_patience)) missing.push_back(medium);
    }
    return missing;
}

std::optional<Error> eject(const Survey& cluster, const std::string& id,
                           const std::vector<Medium>& media) {
    return edit_drives(cluster, id, media, [](const std::string& text, const Medium& medium) {
        return with_value(text, medium.drive, medium.value, medium.emptied());
    });
}

std::optional<Error> put_back(const Survey& cluster, const std::string& id,
                              const std::vector<Medium>& media) {
    return edit_drives(cluster, id, media, [](const std::string& text, const Medium& medium) {
        return with_value(text, medium.drive, medium.emptied(), medium.value);
    });
}

std::optional<Error> keep_pending(const Survey& cluster, const std::string& id,
                                  std::vector<Medium> media) {
    std::erase_if(media, [&](const Medium& medium) { return is_gone(cluster, medium); });
    return edit_drives(cluster, id, media, [](const std::string& text, const Medium& medium) {
        return with_pending(text, medium.drive, medium.emptied(), medium.value);
    });
}

std::vector<std::string> returned_media(const Survey& cluster, const Guest& guest) {
    std::vector<std::string> options;
    for (const Medium& medium : media_of(cluster, guest.pending)) {
        if (value_of(guest.settings, medium.drive) == medium.emptied() &&
            !is_missing(medium, storage::examination_patience))
            options.insert(options.end(), {"--" + medium.drive, medium.value});
    }
    return options;
}

}  // namespace inquest::proxmox
