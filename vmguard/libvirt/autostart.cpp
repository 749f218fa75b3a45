#include "vmguard/libvirt/autostart.hpp"

#include "heartbeat/wire/bytes/binary_text.hpp"
#include "vmguard/libvirt/xml/marking.hpp"

#include <cstdlib>
#include <fstream>
#include <libvirt/virterror.h>
#include <span>

namespace inquest::vmguard {
namespace {

Autostart outcome(bool has_started, const std::string& kind, const std::string& name) {
    return {kind, name, has_started ? std::nullopt : std::optional(Error{libvirt_error()})};
}

void start_pools(const Connection& connection, std::vector<Autostart>& starts) {
    virStoragePoolPtr* pools = nullptr;
    const int count = virConnectListAllStoragePools(
        connection.get(), &pools,
        VIR_CONNECT_LIST_STORAGE_POOLS_INACTIVE | VIR_CONNECT_LIST_STORAGE_POOLS_AUTOSTART);
    if (count < 0) return starts.push_back(outcome(false, "pool", "*"));
    for (virStoragePoolPtr pool : std::span(pools, static_cast<std::size_t>(count))) {
        const std::string name = virStoragePoolGetName(pool);
        starts.push_back(outcome(virStoragePoolCreate(pool, 0) == 0, "pool", name));
        virStoragePoolFree(pool);
    }
    std::free(static_cast<void*>(pools));
}

/// A domain that an administrator or its guest has stopped has another reason.
bool has_failed_to_start(virDomainPtr domain) {
    int state = 0, reason = 0;
    return virDomainGetState(domain, &state, &reason, 0) == 0 && state == VIR_DOMAIN_SHUTOFF &&
           reason == VIR_DOMAIN_SHUTOFF_FAILED;
}

bool is_unmarked(virDomainPtr domain) {
    char* const mark = virDomainGetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, mark_uri,
                                            VIR_DOMAIN_AFFECT_CURRENT);
    const bool has_none = mark == nullptr && virGetLastErrorCode() == VIR_ERR_NO_DOMAIN_METADATA;
    std::free(mark);
    return has_none;
}

void start_domains(const Connection& connection, std::vector<Autostart>& starts) {
    const auto domains = all_domains(
        connection, VIR_CONNECT_LIST_DOMAINS_INACTIVE | VIR_CONNECT_LIST_DOMAINS_AUTOSTART);
    if (!domains) return starts.push_back(outcome(false, "domain", "*"));
    for (const Domain& domain : *domains) {
        if (!has_failed_to_start(domain.get()) || !is_unmarked(domain.get())) continue;
        const std::string name = virDomainGetName(domain.get());
        starts.push_back(outcome(virDomainCreate(domain.get()) == 0, "domain", name));
    }
}

}  // namespace

std::vector<Autostart> retry_autostart(const Connection& connection) {
    std::vector<Autostart> starts;
    start_pools(connection, starts);
    start_domains(connection, starts);
    return starts;
}

/// The hook refuses a domain that was guarded meanwhile.
std::vector<Autostart> start_held(const Connection& connection,
                                  const std::filesystem::path& folder) {
    const auto domains = all_domains(connection, VIR_CONNECT_LIST_DOMAINS_INACTIVE);
    if (!domains) return {};
    std::vector<Autostart> starts;
    std::error_code ignored;
    for (const Domain& domain : *domains) {
        std::string operation;
        std::ifstream(folder / wire::uuid_text(uuid_of(domain.get()))) >> operation;
        // A boot would spoil memory that was to be restored from another file.
        if (operation != "prepare" &&
            (operation != "restore" || virDomainHasManagedSaveImage(domain.get(), 0) != 1))
            continue;
        const std::string name = virDomainGetName(domain.get());
        starts.push_back(outcome(virDomainCreate(domain.get()) == 0, "domain", name));
    }
    std::filesystem::remove_all(folder, ignored);
    return starts;
}

}  // namespace inquest::vmguard
