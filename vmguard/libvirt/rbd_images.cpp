#include "vmguard/libvirt/rbd_images.hpp"

#include "vmguard/domain/identity.hpp"
#include "vmguard/domain/xml_document.hpp"
#include "vmguard/libvirt/connection.hpp"

#include <sodium.h>

#include <cstdlib>
#include <memory>

namespace inquest::vmguard {
namespace {

class Finder {
 public:
    explicit Finder(std::string uri) : uri_(std::move(uri)) {}

    std::vector<domain::RbdImage> images_of(const std::string& xml) {
        std::vector<domain::RbdImage> images;
        const XmlDocument read(xml);
        for (const pugi::xml_node& element : read.root.child("devices").children("disk")) {
            const domain::Disk disk = domain::disk_of(element);
            if (!disk.is_written()) continue;
            const auto add = [&](const std::string& name, const pugi::xml_node& holder) {
                const bool has_pool = name.find('/') != std::string::npos;
                images.push_back(
                    {has_pool ? name : "rbd/" + name, login_of(holder), disk.is_shareable});
            };
            if (disk.source.protocol == "rbd") add(disk.source.name, element);
            const pugi::xml_node store = element.child("source").child("dataStore");
            if (const domain::Source data = domain::disk_of(store).source; data.protocol == "rbd")
                add(data.name, store);
            if (disk.source.kind != domain::Source::Kind::volume) continue;
            const XmlDocument pool(pool_xml(disk.source.pool));
            if (std::string_view(pool.root.attribute("type").value()) == "rbd")
                add(pool.root.child("source").child_value("name") + ("/" + disk.source.name),
                    pool.root);
        }
        return images;
    }

 private:
    virConnectPtr connection() {
        if (!connection_) connection_.reset(virConnectOpen(uri_.c_str()));
        return connection_.get();
    }

    std::string pool_xml(const std::string& name) {
        const std::unique_ptr<virStoragePool, decltype(&virStoragePoolFree)> pool(
            virStoragePoolLookupByName(connection(), name.c_str()), virStoragePoolFree);
        const std::unique_ptr<char, decltype(&std::free)> xml(
            pool ? virStoragePoolGetXMLDesc(pool.get(), 0) : nullptr, std::free);
        return xml ? xml.get() : "";
    }

    /// `holder` is a <disk> or a <pool>.
    domain::CephLogin login_of(const pugi::xml_node& holder) {
        const pugi::xml_node source = holder.child("source");
        const pugi::xml_node auth =
            source.child("auth") ? source.child("auth") : holder.child("auth");
        std::string monitors;
        for (const pugi::xml_node& host : source.children("host"))
            monitors += (monitors.empty() ? "" : ",") + domain::host_of(host);
        return {{"mon_host", monitors},
                {"conf", source.child("config").attribute("file").as_string("/etc/ceph/ceph.conf")},
                {"username", auth.attribute("username").value()},
                {"key", auth ? key_of(auth.child("secret")) : ""}};
    }

    /// Empty for a private secret: Ceph then looks for the user's keyring.
    std::string key_of(const pugi::xml_node& named) {
        const std::unique_ptr<virSecret, decltype(&virSecretFree)> secret(
            named.attribute("uuid")
                ? virSecretLookupByUUIDString(connection(), named.attribute("uuid").value())
                : virSecretLookupByUsage(connection(), VIR_SECRET_USAGE_TYPE_CEPH,
                                         named.attribute("usage").value()),
            virSecretFree);
        std::size_t size = 0;
        const std::unique_ptr<unsigned char, decltype(&std::free)> value(
            secret ? virSecretGetValue(secret.get(), &size, 0) : nullptr, std::free);
        if (!value) return "";
        std::vector<char> text(sodium_base64_encoded_len(size, sodium_base64_VARIANT_ORIGINAL));
        return sodium_bin2base64(text.data(), text.size(), value.get(), size,
                                 sodium_base64_VARIANT_ORIGINAL);
    }

    std::string uri_;
    std::unique_ptr<virConnect, decltype(&virConnectClose)> connection_{nullptr, virConnectClose};
};

}  // namespace

domain::ImageFinder libvirt_image_finder(const std::string& uri) {
    return [finder = std::make_shared<Finder>(uri)](const std::string& xml) {
        return finder->images_of(xml);
    };
}

}  // namespace inquest::vmguard
