#include "vmguard/libvirt/start.hpp"

#include "heartbeat/files/own_file.hpp"
#include "vmguard/libvirt/console_store.hpp"
#include "vmguard/libvirt/firmware_state.hpp"
#include "vmguard/libvirt/xml/comparing.hpp"
#include "vmguard/libvirt/xml/marking.hpp"
#include "vmguard/libvirt/xml/start_failure.hpp"
#include "vmguard/storage/identify.hpp"

#include <fmt/format.h>

#include <ctime>
#include <libvirt/virterror.h>

namespace inquest::vmguard {
namespace {

/// By QEMU's lock of the image, or by a lease of libvirt's lock managers (lockd, sanlock).
bool has_met_a_lock() {
    return virGetLastErrorCode() == VIR_ERR_RESOURCE_BUSY || says_locked(virGetLastErrorMessage());
}

std::string keep_aside(virDomainPtr domain, const Order& order,
                       const std::filesystem::path& state) {
    if (!order.keeps_replaced || is_same_definition(order.replaces, order.definition)) return "";
    const std::string name = fmt::format("{}.{}.xml", file_stem_of(domain), std::time(nullptr));
    return files::write_private(state / "replaced" / name, order.replaces);
}

}  // namespace

std::string discard_saved_memory(virDomainPtr domain) {
    const bool has_saved_memory = virDomainHasManagedSaveImage(domain, 0) == 1;
    return has_saved_memory && virDomainManagedSaveRemove(domain, 0) != 0 ? libvirt_trouble() : "";
}

std::string rename_inactive(virDomainPtr domain, const std::string& name) {
    if (name == virDomainGetName(domain) || virDomainIsActive(domain) != 0) return "";
    if (std::string trouble = discard_saved_memory(domain); !trouble.empty()) return trouble;
    return virDomainRename(domain, name.c_str(), 0) == 0 ? "" : libvirt_trouble();
}

Outcome libvirt_start(const Connection& connection, const Order& order,
                      const std::filesystem::path& state, Launches& launches) {
    Outcome outcome{.action = VmAction::start, .uuid = order.uuid};
    const Domain before = domain_of(connection, order.uuid);
    if (!before && !is_no_such_domain())
        return {.uuid = order.uuid, .trouble = libvirt_trouble(), .unanswered = true};
    if (before && virDomainIsActive(before.get()) == 1) return outcome;
    outcome.trouble = wrong_disk(order, storage::identify);
    if (outcome.trouble.empty()) outcome.trouble = FirmwareState(state, order.definition).restore();
    if (outcome.trouble.empty() && before) {
        const auto defined = definition_of(before.get());
        if (!defined) return {.uuid = order.uuid, .trouble = libvirt_trouble(), .unanswered = true};
        outcome.unanswered = !is_same_definition(*defined, order.replaces);
        outcome.trouble = outcome.unanswered ? "its definition has just been edited"
                                             : keep_aside(before.get(), order, state);
    }
    if (!outcome.trouble.empty()) return outcome;

    const std::string xml =
        ConsoleStore(state, order.definition).unmasked(passwords_of(before.get()));
    if (before) outcome.trouble = rename_inactive(before.get(), name_of(xml));
    if (!outcome.trouble.empty()) return outcome;
    const Domain domain(virDomainDefineXML(connection.get(), xml.c_str()), virDomainFree);
    if (domain) outcome.defined = definition_of(domain.get()).value_or("");
    constexpr int no = 0;
    const unsigned how = order.restores ? VIR_DOMAIN_NONE : VIR_DOMAIN_START_FORCE_BOOT;
    launches.begin(order.uuid);
    const bool has_started = domain && virDomainSetAutostart(domain.get(), no) == 0 &&
                             virDomainCreateWithFlags(domain.get(), how) == 0;
    launches.end(order.uuid);
    if (has_started) return outcome;
    outcome.trouble = libvirt_trouble();
    outcome.locked = has_met_a_lock();
    return outcome;
}

std::string libvirt_define(const Connection& connection, const Order& order,
                           const std::filesystem::path& state) {
    const Domain before = domain_of(connection, order.uuid);
    if (!before && !is_no_such_domain()) return libvirt_trouble();
    if (before && virDomainIsActive(before.get()) != 0) return "it has just been started";
    std::string trouble = FirmwareState(state, order.definition).restore();
    Order replacing = order;
    replacing.keeps_replaced = true;
    if (trouble.empty() && before) trouble = keep_aside(before.get(), replacing, state);
    if (!trouble.empty()) return trouble;
    const std::string xml =
        ConsoleStore(state, order.definition).unmasked(passwords_of(before.get()));
    if (before) trouble = rename_inactive(before.get(), name_of(xml));
    if (!trouble.empty()) return trouble;
    const Domain domain(virDomainDefineXML(connection.get(), xml.c_str()), virDomainFree);
    // The disks have gone on since a memory was saved here.
    return domain ? discard_saved_memory(domain.get()) : libvirt_trouble();
}

}  // namespace inquest::vmguard
