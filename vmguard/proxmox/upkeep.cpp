#include "vmguard/proxmox/upkeep.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/domain/guest_names.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/boot_setting.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/container_mounts.hpp"
#include "vmguard/proxmox/departure.hpp"
#include "vmguard/proxmox/host_guest.hpp"
#include "vmguard/proxmox/leftovers.hpp"
#include "vmguard/proxmox/media.hpp"
#include "vmguard/proxmox/originals.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/removals.hpp"
#include "vmguard/proxmox/restores.hpp"
#include "vmguard/proxmox/rules/locks.hpp"
#include "vmguard/proxmox/start.hpp"
#include "vmguard/proxmox/start_at_boot.hpp"
#include "vmguard/proxmox/tag_requests.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/user_tasks.hpp"

#include <algorithm>
#include <filesystem>
#include <set>
#include <sstream>
#include <unistd.h>
#include <vector>

namespace inquest::proxmox {
namespace {

/// After a failure the next sweep tries again.
void publish_guest_names(const Survey& cluster) {
    domain::GuestNames names;
    for (const auto& [id, guest] : cluster.guests) names[id] = guest.name();
    const std::string text = domain::guest_names_text(names);
    const auto file = std::filesystem::path(domain::guest_names_folder) / domain::guest_names_file;
    if (files::read_start(file, domain::guest_names_bytes_max).value_or("") != text)
        Flags(domain::guest_names_folder).set(domain::guest_names_file, text);
}

/// The assertions of this node, and its VMs that have inherited the hook script: clones, restored
/// backups and rollbacks.
std::set<std::string> protected_ids(const Survey& cluster) {
    std::set<std::string> ids = asserted_ids();
    for (const auto& [id, guest] : cluster.guests) {
        if (guest.node == cluster.self && has_our_hook(guest.settings)) ids.insert(id);
    }
    return ids;
}

/// The listing does not show this edit, since it must not wait for the original.
bool has_zero_to_delete(const Context& context, const Survey& cluster, const std::string& id) {
    const Guest& guest = cluster.guest(id);
    return guest.node == cluster.self && guest.settings.contains("onboot") &&
           context.desired_of(id) && has_users_zero(original_of(id), guest.settings);
}

/// When the first process of this boot began, by the clock of day; 0: not known.
std::int64_t booted_seconds() {
    constexpr int fields_before_start = 19;  // after the name; see proc(5)
    const std::string line = files::read_start("/proc/1/stat").value_or("");
    std::istringstream fields(line.substr(line.rfind(')') + 1));
    std::string skipped;
    for (int field = 0; field < fields_before_start; ++field) fields >> skipped;
    std::int64_t ticks = 0;
    if (!(fields >> ticks)) return 0;
    const Clocks now = read_clocks();
    const Instant began(std::chrono::milliseconds(ticks * 1000 / ::sysconf(_SC_CLK_TCK)));
    return (now.realtime - (now.now - began)) / std::chrono::seconds(1);
}

/// After a failure the next call tries again.
void note_dead_lock(const Context& context, const Survey& cluster, const std::string& id) {
    HostGuest guest(context, id);
    const GuestFile file = guest.file_in(cluster);
    const auto note = find_dead_lock(guest, file, is_locked(file) ? booted_seconds() : 0);
    if (!note) {
        if (const auto unowned = find_unowned_lock(guest, file)) guest.write_dead_lock(*unowned);
    } else if (guest.write_dead_lock(*note)) {
        context.log("vm=" + id + " lock=stale why=\"an earlier boot has left it\"");
    }
}

/// The chain that the guest has, or will get.
std::optional<Error> install_chain_of(const Guest& guest) {
    const std::string script = value_of(guest.settings, "hookscript");
    return install_chain(chained_script(script) ? script : hook_with(script).value_or(""));
}

/// The digest precedes the reading, so qm refuses after any edit that the reading lacks. It holds
/// the VM's flock while it waits for the storage.
std::optional<Error> insert_media(Context& context, const std::string& id,
                                  const std::string& file) {
    Task digest({"sha1sum", file});
    if (auto error = digest.finish()) return error;
    const Surveyed cluster = context.read();
    if (!cluster) return Error{cluster.error()};
    std::vector<std::string> words = returned_media(*cluster, cluster->guest(id));
    if (words.empty()) return std::nullopt;
    words.insert(words.begin(), {"timeout", "--verbose", "--signal=KILL", "20", "qm", "set", id,
                                 "--digest", digest.output().substr(0, digest.output().find(' '))});
    return Task(words).finish();
}

}  // namespace

std::optional<Error> set_keys(const Survey& cluster, const std::string& id,
                              std::vector<std::string> arguments) {
    if (arguments.empty()) return std::nullopt;
    // A hibernated VM keeps its lock for as long as it sleeps.
    const std::string lock = value_of(cluster.guest(id).settings, "lock");
    if (!cluster.is_quorate || (!lock.empty() && lock != "suspended"))
        return Error{"its file cannot be changed now"};
    if (!lock.empty()) arguments.insert(arguments.end(), {"--skiplock", "1"});
    arguments.insert(arguments.begin(), {cluster.guest(id).kind().tool, "set", id});
    return Task(arguments).finish();
}

std::optional<Error> protect(const Survey& cluster, const std::string& id, const Keys& settings) {
    const Keys& all = cluster.guest(id).settings;
    if (auto error = save_original(id, all)) return error;
    std::vector<std::string> arguments = protecting_arguments(settings);
    if (has_users_zero(original_of(id), all))
        arguments.insert(arguments.end(), {"--delete", "onboot"});
    return set_keys(cluster, id, arguments);
}

vmguard::HookState keep_refusals(const Context& context) {
    std::optional<Error> error = install_hook_script();
    const auto desired = context.desired();
    for (std::size_t place = 0; desired && !error && place < desired->vms.size(); ++place) {
        const std::string id = id_of(desired->vms[place].uuid);
        if (id.empty() || (context.desired() != desired && !context.desired_of(id))) continue;
        const Guest guest =
            context.with_survey([&](const Survey& cluster) { return cluster.guest(id); });
        error = add_assertion(id, guest);
        // A migration may arrive as soon as the guest's node has chained the user's script.
        if (!error) error = install_chain_of(guest);
    }
    if (!error) return {};
    return {vmguard::HookState::Status::failed, error->message};
}

std::optional<Error> secure(Context& context, const std::string& id) {
    const Surveyed cluster = context.read();
    if (!cluster) return Error{cluster.error()};
    if (!context.desired_of(id)) return std::nullopt;
    if (auto error = add_assertion(id, cluster->guest(id))) return error;
    const Guest& guest = cluster->guest(id);
    if (guest.node != cluster->self) return std::nullopt;
    if (auto error = install_chain_of(guest)) return error;
    if (is_destroyed(context, *cluster, id)) return Error{"a new VM has taken its ID"};
    if (unguard_if_untagged(context, *cluster, id)) return std::nullopt;
    auto error = protect(*cluster, id, settings_to_protect(guest));
    if (!error && guest.starts_itself() && has_our_tag(guest.settings))
        explain_onboot(context, guest, id);
    return error;
}

std::optional<Error> unmark(Context& context, const std::string& id) {
    // Another call removes it after the keys, so in this order no guest passes for a copy.
    const Keys original = original_of(id);
    const Surveyed cluster = context.read();
    if (!cluster) return Error{cluster.error()};
    if (context.desired_of(id)) return Error{"it is guarded again"};
    const Guest& guest = cluster->guest(id);
    std::error_code ignored;
    if (guest.node == cluster->self) {
        if (is_restored_after_removal(id, guest.settings))
            return Error{"it is about to be guarded again"};
        const bool had_onboot = starts_at_boot(original, guest.settings);
        auto why = is_copy(original, guest.settings)
                       ? release_copy(context, *cluster, id)
                       : set_keys(*cluster, id, restoring_arguments(guest.settings, had_onboot));
        if (why) return why;
    }
    remove_assertion(id);
    const bool has_files = guest.node == cluster->self || guest.node.empty();
    if (has_files) {
        std::filesystem::remove(dead_lock_file(id), ignored);
        forget_tag_request(id);
        forget_bulk_stop(id);
    }
    std::filesystem::remove(mark_file(id), ignored);
    for (const Flags& flags : {arrivals, departed, unfiled, interruptions, announced_stops})
        flags.clear(id);
    forget_volumes(id);
    if (has_files) remove_original(id);
    return std::nullopt;
}

void note_dead_locks(const Context& context) {
    const Context::View view = context.view({}, {});
    if (!is_recent(view)) return;
    for (const std::string& id : protected_ids(view.cluster))
        note_dead_lock(context, view.cluster, id);
}

bool Sweeper::lasts(const std::string& name, bool holds, Duration span) {
    const bool is_due =
        holds && boot_now() - since_.try_emplace(name, boot_now()).first->second >= span;
    if (is_due || !holds) since_.erase(name);
    return is_due;
}

/// An outdated uuid would make the VM a stranger as soon as it lost the guard's keys.
void Sweeper::follow_identity(const Context& context, const Survey& cluster,
                              const std::string& id) {
    const Guest& guest = cluster.guest(id);
    if (guest.node != cluster.self || !context.desired_of(id)) {
        identities_.erase(id);
        return;
    }
    const Keys identity = identity_of(guest.settings);
    if (identities_[id] == identity || is_other_vm(original_of(id), guest.settings)) return;
    if (!save_original(id, guest.settings)) identities_[id] = identity;
}

void Sweeper::sweep_container(const Context& context, const Survey& cluster,
                              const std::string& id) {
    using namespace std::chrono_literals;
    const Guest& guest = cluster.guest(id);
    const bool is_filed = guest.node == cluster.self;
    // The start on a target that lives may wait in the hook, and then for its volumes.
    const Duration patience = cluster.online.contains(guest.node) ? 180s : 5s;
    if (lasts("migrating " + id, !is_filed && !lock_vm(id, {}).is_open(), patience))
        kill_container_migration(context, id);
}

void Sweeper::sweep_mappings(const Context& context) {
    using namespace std::chrono_literals;
    const MappedImages mapped = mapped_images();
    if (mapped.empty()) return since_.clear();
    const Survey cluster = context.view({}, {}).cluster;
    for (const std::string& id : asserted_ids()) {
        const std::vector<domain::RbdImage> images = assess(cluster, id).images;
        const bool is_mapped = std::ranges::any_of(
            images, [&](const domain::RbdImage& image) { return mapped.contains(image.name); });
        const bool is_unused = is_mapped && lock_if_unused(context, id);
        if (lasts("mapped " + id, is_unused, 10s)) unmap_images(context, id, images);
    }
}

void Sweeper::sweep_media(Context& context) {
    using namespace std::chrono_literals;
    const Context::View view = context.view({}, {});
    const Survey& cluster = view.cluster;
    for (const auto& [id, guest] : cluster.guests) {
        const bool may_edit = is_recent(view) && cluster.is_quorate && guest.node == cluster.self &&
                              !guest.settings.contains("lock") && context.desired_of(id);
        if (!lasts(id, may_edit && !returned_media(cluster, guest).empty(), 5s)) continue;
        const auto error = insert_media(context, id, vm_file(cluster.self, id));
        context.insertions.record(id, error);
        if (error) since_[id] = boot_now() + 25s;  // the next try comes later
    }
}

void Sweeper::sweep(Context& context) {
    using namespace std::chrono_literals;
    const Context::View view = context.view({}, {});
    if (is_recent(view)) publish_guest_names(view.cluster);
    const Survey& cluster = view.cluster;
    // An old reading may lack a VM that has been created and guarded since.
    const bool is_current = is_recent(view);
    for (const std::string& id : protected_ids(cluster)) {
        if (lasts("unguarded " + id, context.may_unmark() && !context.desired_of(id), 5s))
            unmark(context, id);
        if (lasts("destroyed " + id, is_current && is_destroyed(context, cluster, id), 3s))
            unguard_destroyed(context, id);
        if (is_current) follow_identity(context, cluster, id);
        if (lasts("onboot " + id, is_current && has_zero_to_delete(context, cluster, id), 3s))
            secure(context, id);
        if (is_current && cluster.guest(id).is_container) sweep_container(context, cluster, id);
        // qm's clean-up takes seconds. One that hangs would block a move back to this node.
        const bool has_left = departed.has(id) && cluster.guest(id).node != cluster.self;
        if (lasts("departed " + id, has_left && !departures.has(id), 2min)) kill_migration(id);
        const HostGuest guest(context, id);
        const GuestFile file = guest.file_in(cluster);
        if (lasts("file " + id, needs_repair(guest, file), repair_delay(file)) &&
            !fetch_file(context, cluster, id))
            unfiled.clear(id);
    }
    guard_next_restored(context);
    guard_next_tagged(context);
}

}  // namespace inquest::proxmox
