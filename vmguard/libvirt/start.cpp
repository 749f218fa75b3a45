#include "vmguard/libvirt/start.hpp"

#include "vmguard/libvirt/console_store.hpp"
#include "vmguard/libvirt/firmware_state.hpp"
#include "vmguard/libvirt/found_disks.hpp"
#include "vmguard/libvirt/missing_media.hpp"
#include "vmguard/libvirt/note_files.hpp"
#include "vmguard/libvirt/pool_volumes.hpp"
#include "vmguard/libvirt/replaced_definitions.hpp"
#include "vmguard/libvirt/xml/comparing.hpp"
#include "vmguard/libvirt/xml/format.hpp"
#include "vmguard/libvirt/xml/marking.hpp"
#include "vmguard/libvirt/xml/media.hpp"
#include "vmguard/libvirt/xml/start_failure.hpp"
#include "vmguard/rules/disk_terms.hpp"
#include "vmguard/storage/base_images.hpp"
#include "vmguard/storage/identify.hpp"
#include "vmguard/storage/presence.hpp"

#include <ctime>
#include <libvirt/virterror.h>
#include <vector>

namespace inquest::vmguard {
namespace {

/// True if the last call failed on QEMU's image lock, or on a lease of libvirt's lock managers
/// (lockd, sanlock).
bool is_lock_error() {
    return virGetLastErrorCode() == VIR_ERR_RESOURCE_BUSY || says_locked(virGetLastErrorMessage());
}

std::optional<Error> back_up_definition(virDomainPtr domain, const ActionRequest& request,
                                        const std::filesystem::path& state) {
    if (!request.backs_up_replaced || is_same_definition(request.replaces, request.definition))
        return std::nullopt;
    return save_replaced_definition(state / "replaced", file_stem_of(domain), request.replaces,
                                    std::time(nullptr));
}

tl::expected<ActionRequest, ActionError> with_noted_disks(const ActionRequest& request,
                                                          const std::filesystem::path& state) {
    if (!request.note_owner) return request;
    const files::FileText note = read_note(state, request);
    if (!note) return tl::unexpected(ActionError{.message = note.error()});
    return follow_note(libvirt_xml(), request, *note, storage::identify);
}

/// A node may fail before its guard has seen a snapshot. A write to the image below would then
/// corrupt the overlay.
ActionResult check_start_disks(const ActionRequest& request) {
    ActionResult result = result_of(request, wrong_disk(request, storage::identify));
    if (result.error || request.has_seen_last_run) return result;
    for (const domain::Disk& disk : domain::disks_of(request.definition)) {
        const std::filesystem::path overlay = storage::newer_overlay(disk);
        if (overlay.empty()) continue;
        const std::string why = overlay.filename().string() +
                                " is a newer snapshot; guard the VM with it, or move it away";
        return result_of(request, Error{why}, ActionError::Kind::outdated);
    }
    return result;
}

ActionResult check_evidence(const ActionRequest& request, const std::filesystem::path& state) {
    if (!request.terms.are_binding) return {request.action, request.uuid};
    return check_disks(request,
                       found_disks({request.definition, state, request.disks, request.terms},
                                   evidence::start_patience));
}

/// A start may come before this node's examination. libvirt names a volume that stays missing.
void look_for_volumes(virConnectPtr connection, const std::string& xml) {
    for (const domain::Disk& disk : domain::disks_of(xml)) {
        if (disk.is_drive()) continue;
        std::vector<domain::Source> layers = disk.backing;
        layers.push_back(disk.source);
        for (const domain::Source& layer : layers) {
            if (layer.kind == domain::Source::Kind::volume)
                has_volume(connection, layer.pool, layer.name, storage::start_patience);
        }
    }
}

/// The stored definition keeps its media, so a start that fails loses none.
bool create_without(virDomainPtr domain, const std::string& xml, const Targets& drives) {
    if (discard_saved_memory(domain)) return false;
    const Domain running(
        virDomainCreateXML(virDomainGetConnect(domain), without_media(xml, drives).c_str(), 0),
        virDomainFree);
    return running != nullptr;
}

std::optional<ActionError> launch(virDomainPtr domain, const ActionRequest& request,
                                  const std::string& xml, PendingStarts& pending_starts) {
    look_for_volumes(virDomainGetConnect(domain), xml);
    Targets empty = pending_starts.take_blamed(request.uuid);
    for (const auto& drive :
         missing_media(virDomainGetConnect(domain), xml, storage::start_patience))
        empty.insert(drive.target);
    constexpr int no = 0;
    const unsigned how = request.restores ? VIR_DOMAIN_NONE : VIR_DOMAIN_START_FORCE_BOOT;
    pending_starts.begin(request.uuid);
    const bool has_started =
        virDomainSetAutostart(domain, no) == 0 &&
        (empty.empty() || request.restores ? virDomainCreateWithFlags(domain, how) == 0
                                           : create_without(domain, xml, empty));
    pending_starts.end(request.uuid);
    if (has_started) return std::nullopt;
    if (is_lock_error()) return ActionError{ActionError::Kind::locked, libvirt_error()};
    Targets blamed = blamed_media(xml, virGetLastErrorMessage());
    if (blamed.empty()) return ActionError{.message = libvirt_error()};
    const std::string drive = *blamed.begin();
    blamed.merge(empty);
    pending_starts.blame(request.uuid, blamed);
    return ActionError{.message = "cannot access the medium in " + drive + ": " + libvirt_error()};
}

}  // namespace

std::optional<Error> discard_saved_memory(virDomainPtr domain) {
    const bool has_saved_memory = virDomainHasManagedSaveImage(domain, 0) == 1;
    if (has_saved_memory && virDomainManagedSaveRemove(domain, 0) != 0)
        return Error{libvirt_error()};
    return std::nullopt;
}

std::optional<Error> rename_inactive(virDomainPtr domain, const std::string& name) {
    if (name == virDomainGetName(domain) || virDomainIsActive(domain) != 0) return std::nullopt;
    if (auto error = discard_saved_memory(domain)) return error;
    if (virDomainRename(domain, name.c_str(), 0) == 0) return std::nullopt;
    return Error{libvirt_error()};
}

ActionResult libvirt_start(const Connection& connection, const ActionRequest& asked,
                           const std::filesystem::path& state, PendingStarts& pending_starts) {
    using Kind = ActionError::Kind;
    const Domain before = domain_of(connection, asked.uuid);
    if (!before && !is_no_such_domain())
        return result_of(asked, Error{libvirt_error()}, Kind::unanswered);
    if (before && virDomainIsActive(before.get()) == 1) return {asked.action, asked.uuid};
    const auto noted = with_noted_disks(asked, state);
    if (!noted) return {asked.action, asked.uuid, noted.error()};
    const ActionRequest& request = *noted;
    if (auto checked = check_evidence(request, state); checked.error) return checked;
    if (auto checked = check_start_disks(request); checked.error) return checked;
    if (auto restored = result_of(request, FirmwareState(state, request.definition).restore());
        restored.error)
        return restored;
    if (before) {
        const auto defined = definition_of(before.get());
        if (!defined) return result_of(request, Error{libvirt_error()}, Kind::unanswered);
        if (!is_same_definition(*defined, request.replaces))
            return result_of(request, Error{"its definition has just been edited"},
                             Kind::unanswered);
        if (auto kept = result_of(request, back_up_definition(before.get(), request, state));
            kept.error)
            return kept;
    }

    const std::string xml =
        ConsoleStore(state, request.definition).unmasked(passwords_of(before.get()));
    ActionResult result =
        result_of(request, before ? rename_inactive(before.get(), name_of(xml)) : std::nullopt);
    if (result.error) return result;
    const Domain domain(virDomainDefineXML(connection.get(), xml.c_str()), virDomainFree);
    if (!domain) return result_of(request, Error{libvirt_error()});
    result.defined = definition_of(domain.get()).value_or("");
    result.error = launch(domain.get(), request, xml, pending_starts);
    if (!result.error) result.missing_media = dropped_media(domain.get(), xml);
    return result;
}

std::optional<Error> libvirt_define(const Connection& connection, const ActionRequest& request,
                                    const std::filesystem::path& state) {
    const Domain before = domain_of(connection, request.uuid);
    if (!before && !is_no_such_domain()) return Error{libvirt_error()};
    if (before && virDomainIsActive(before.get()) != 0) return Error{"it has just been started"};
    std::optional<Error> error = FirmwareState(state, request.definition).restore();
    ActionRequest replacing = request;
    replacing.backs_up_replaced = true;
    if (!error && before) error = back_up_definition(before.get(), replacing, state);
    if (error) return error;
    const std::string xml =
        ConsoleStore(state, request.definition).unmasked(passwords_of(before.get()));
    if (before) error = rename_inactive(before.get(), name_of(xml));
    if (error) return error;
    const Domain domain(virDomainDefineXML(connection.get(), xml.c_str()), virDomainFree);
    // A managed save image on this node is older than the disks.
    return domain ? discard_saved_memory(domain.get()) : Error{libvirt_error()};
}

}  // namespace inquest::vmguard
