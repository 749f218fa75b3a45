#include "vmguard/libvirt/move.hpp"

#include "vmguard/libvirt/line.hpp"
#include "vmguard/libvirt/xml/marking.hpp"

#include <memory>

namespace inquest::vmguard {
namespace {

/// An IPv6 address stands in brackets.
std::string host_of(const std::string& address) {
    return address.find(':') == std::string::npos ? address : "[" + address + "]";
}

std::string filled(std::string uri, const std::string& address) {
    const std::size_t place = uri.find("{}");
    return place == std::string::npos ? uri : uri.replace(place, 2, host_of(address));
}

/// On the running guest alone: with it the mark ends.
bool set(virDomainPtr domain, const char* element) {
    const char* const key = element == nullptr ? nullptr : mark_key;
    return virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, element, key, handover_uri,
                                VIR_DOMAIN_AFFECT_LIVE) == 0;
}

bool migrate(virDomainPtr domain, const std::string& to, const std::string& address) {
    virTypedParameterPtr parameters = nullptr;
    int count = 0;
    int room = 0;
    // Its memory goes where the node is known to be, not to what its host name means here.
    virTypedParamsAddString(&parameters, &count, &room, VIR_MIGRATE_PARAM_URI,
                            ("tcp://" + host_of(address)).c_str());
    constexpr unsigned flags = VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER | VIR_MIGRATE_PAUSED |
                               VIR_MIGRATE_PERSIST_DEST | VIR_MIGRATE_ABORT_ON_ERROR |
                               VIR_MIGRATE_AUTO_CONVERGE;
    const bool done = virDomainMigrateToURI3(domain, to.c_str(), parameters,
                                             static_cast<unsigned>(count), flags) == 0;
    virTypedParamsFree(parameters, count);
    return done;
}

/// The guest is gone here, so that the copy there is all there is of it.
bool complete(const std::string& to, const Order& order) {
    const Connection there(virConnectOpen(to.c_str()),
                           [](virConnectPtr open) { open == nullptr ? 0 : virConnectClose(open); });
    if (!there) return false;
    const std::unique_ptr<virDomain, decltype(&virDomainFree)> copy(
        virDomainLookupByUUID(there.get(),
                              reinterpret_cast<const unsigned char*>(order.uuid.data())),
        virDomainFree);
    return copy && set(copy.get(), to_text(Handover{order.epoch, true}).c_str());
}

}  // namespace

std::string libvirt_move(virDomainPtr domain, const Order& order, const std::string& uri) {
    const std::string to = filled(uri, order.to);
    if (!set(domain, to_text(Handover{order.epoch, false}).c_str())) return libvirt_trouble();
    if (!migrate(domain, to, order.to)) {
        const std::string trouble = libvirt_trouble();
        set(domain, nullptr);
        return trouble;
    }
    return complete(to, order) ? "" : "moved, and not handed over: " + libvirt_trouble();
}

}  // namespace inquest::vmguard
