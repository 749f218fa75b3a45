#include "vmguard/libvirt/xml/needs.hpp"

#include "vmguard/domain/xml_document.hpp"
#include "vmguard/libvirt/xml/media.hpp"
#include "vmguard/libvirt/xml/qemu_conf.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <map>
#include <sstream>

namespace inquest::vmguard {
namespace {

using Kind = Need::Kind;
using What = wire::VmFault::What;

/// Once, however many cards are on one bridge.
void add(std::vector<Need>& things, Kind kind, std::string name) {
    Need need{kind, std::move(name)};
    const bool is_known = std::find(things.begin(), things.end(), need) != things.end();
    if (!need.name.empty() && !is_known) things.push_back(std::move(need));
}

void add_link(const pugi::xml_node& link, std::vector<Need>& things) {
    const pugi::xml_node source = link.child("source");
    const std::string_view type = link.attribute("type").value();
    if (type == "network") add(things, Kind::network, source.attribute("network").value());
    if (type == "bridge") add(things, Kind::link, source.attribute("bridge").value());
    if (type == "direct") add(things, Kind::link, source.attribute("dev").value());
    if (const pugi::xml_node tap = link.child("target"); !tap.attribute("managed").as_bool(true))
        add(things, Kind::link, tap.attribute("dev").value());
}

void add_secret(const pugi::xml_node& secret, std::vector<Need>& things) {
    const std::string uuid = secret.attribute("uuid").value();
    const std::string usage = secret.attribute("usage").value();
    if (!uuid.empty())
        add(things, Kind::secret, uuid);
    else if (!usage.empty())
        add(things, Kind::secret, secret.attribute("type").value() + ("/" + usage));
}

void add_disk(const pugi::xml_node& disk, std::vector<Need>& things) {
    const pugi::xml_node source = disk.child("source");
    if (may_start_empty(disk)) return;
    add(things, Kind::disk, source.attribute("file").value());
    add(things, Kind::file, source.attribute("dev").value());
    for (pugi::xml_node layer = disk; layer; layer = layer.child("backingStore")) {
        const domain::Source image = domain::disk_of(layer).source;
        if (!image.pool.empty()) add(things, Kind::volume, image.pool + "/" + image.name);
    }
}

template <typename Each>
void each_element(const pugi::xml_node& parent, const Each& each) {
    for (const pugi::xml_node& child : parent.children()) {
        each(child);
        each_element(child, each);
    }
}

/// Logins and passphrases stand at any depth of a disk's chain; a TPM names its own as attribute.
void add_secrets(const pugi::xml_node& devices, std::vector<Need>& things) {
    each_element(devices, [&](const pugi::xml_node& element) {
        const std::string_view name = element.name();
        if (name == "secret") add_secret(element, things);
        if (name == "encryption") add(things, Kind::secret, element.attribute("secret").value());
    });
}

std::string passed_device(const pugi::xml_node& device) {
    const pugi::xml_node source = device.child("source"), address = source.child("address");
    const auto number = [&](const char* name) { return address.attribute(name).as_uint(); };
    if (address.attribute("slot"))
        return fmt::format("PCI device {:04x}:{:02x}:{:02x}.{:x}", number("domain"), number("bus"),
                           number("slot"), number("function"));
    if (source.child("vendor"))
        return fmt::format("USB device {:04x}:{:04x}",
                           source.child("vendor").attribute("id").as_uint(),
                           source.child("product").attribute("id").as_uint());
    return fmt::format("{} device", device.attribute("type").value());
}

void add_folder_of(std::vector<Need>& things, const std::string& file) {
    add(things, Kind::folder, file.substr(0, file.rfind('/')));
}

void add_host_parts(const pugi::xml_node& device, std::vector<Need>& things) {
    const std::string_view name = device.name(), type = device.attribute("type").value();
    const pugi::xml_node source = device.child("source");
    if (name == "hostdev" || type == "hostdev") add(things, Kind::device, passed_device(device));
    if (name == "filesystem") add(things, Kind::folder, source.attribute("dir").value());
    if (type == "file") add_folder_of(things, source.attribute("path").value());
    if (name == "pstore") add_folder_of(things, device.child_value("path"));
    if (type == "dev") add(things, Kind::file, source.attribute("path").value());
    if (name == "tpm" && device.child("backend").child("device")) add(things, Kind::device, "TPM");
}

/// One that is the host's own, whatever that is, fits every host; so does one that is not checked.
std::string fixed_processor(const pugi::xml_node& processor) {
    const std::string_view mode = processor.attribute("mode").value();
    const std::string_view check = processor.attribute("check").value();
    const bool is_fixed = processor.child("model") && (mode.empty() || mode == "custom");
    if (!is_fixed || check == "none") return "";
    std::ostringstream text;
    processor.print(text, "", pugi::format_raw);
    return text.str();
}

/// The services of qemu.conf through which the domain uses TLS.
std::set<std::string> tls_services(std::string_view xml, std::map<std::string, std::string> conf) {
    std::set<std::string> services;
    const auto use = [&](const std::string& service, std::string_view wish) {
        if (wish == "yes" || (wish != "no" && conf[service + "_tls"] == "1"))
            services.insert(service);
    };
    const XmlDocument read(xml);
    each_element(read.root.child("devices"), [&](const pugi::xml_node& element) {
        const std::string name = element.name(), type = element.attribute("type").value();
        const pugi::xml_node source = element.child("source");
        const std::string_view wish = source.attribute("tls").value();
        if (name == "graphics" && type == "vnc") use("vnc", "");
        if (type == "spice" &&
            (element.attribute("tlsPort") || element.attribute("autoport").as_bool()))
            use("spice", "");
        if (type == "tcp" && name != "interface" && source) use("chardev", wish);
        if (std::string_view(source.attribute("protocol").value()) == "nbd") use("nbd", wish);
    });
    return services;
}

struct Policy {
    const char* event;
    std::string_view action;
    What what;
};
constexpr std::array<Policy, 6> harmful{{
    {"on_poweroff", "restart", What::outlives_shutdown},
    {"on_reboot", "destroy", What::ends_with_reboot},
    {"on_reboot", "preserve", What::ends_with_reboot},
    {"on_crash", "restart", What::restarts_uncounted},
    {"on_crash", "coredump-restart", What::restarts_uncounted},
    {"on_crash", "preserve", What::stays_crashed},
}};

}  // namespace

Needs needs_of(std::string_view xml) {
    const XmlDocument read(xml);
    const pugi::xml_node type = read.root.child("os").child("type");
    const pugi::xml_node devices = read.root.child("devices");
    Needs needs{.machine = {.driver = read.root.attribute("type").value(),
                            .emulator = devices.child_value("emulator"),
                            .architecture = type.attribute("arch").value(),
                            .type = type.attribute("machine").value(),
                            .processor = fixed_processor(read.root.child("cpu"))},
                .things = {}};
    add(needs.things, Kind::file, read.root.child("os").child_value("loader"));
    for (const pugi::xml_node& link : devices.children("interface")) add_link(link, needs.things);
    for (const pugi::xml_node& disk : devices.children("disk")) add_disk(disk, needs.things);
    for (const char* part : {"kernel", "initrd", "dtb", "shim"})
        add(needs.things, Kind::boot_file, read.root.child("os").child_value(part));
    for (const pugi::xml_node& device : devices.children()) add_host_parts(device, needs.things);
    add_secrets(devices, needs.things);
    add_secrets(read.root.child("os"), needs.things);
    return needs;
}

std::set<std::string> filters_of(std::string_view xml) {
    const XmlDocument read(xml);
    std::set<std::string> filters;
    const auto collect = [&](const pugi::xml_node& holder) {
        for (const pugi::xml_node& reference : holder.children("filterref"))
            filters.insert(reference.attribute("filter").value());
    };
    collect(read.root);
    for (const pugi::xml_node& card : read.root.child("devices").children("interface"))
        collect(card);
    return filters;
}

/// A service without a folder of its own takes the default certificates, and their secret.
std::set<std::string> tls_secrets_of(std::string_view xml, std::string_view qemu_conf) {
    if (qemu_conf.find("_tls_x509_secret_uuid") == std::string_view::npos) return {};
    std::map<std::string, std::string> conf = conf_settings(qemu_conf);
    std::set<std::string> secrets;
    for (const std::string& service : tls_services(xml, conf)) {
        std::string uuid = conf[service + "_tls_x509_secret_uuid"];
        if (uuid.empty() && conf[service + "_tls_x509_cert_dir"].empty())
            uuid = conf["default_tls_x509_secret_uuid"];
        // SPICE takes no encrypted key.
        if (!uuid.empty() && service != "spice") secrets.insert(uuid);
    }
    return secrets;
}

std::vector<TlsFolder> tls_folders_of(std::string_view xml, std::string_view qemu_conf) {
    std::map<std::string, std::string> conf = conf_settings(qemu_conf);
    conf.try_emplace("default_tls_x509_cert_dir", "/etc/pki/qemu");
    std::vector<TlsFolder> folders;
    for (const std::string& service : tls_services(xml, conf)) {
        const std::string own = conf[service + "_tls_x509_cert_dir"];
        folders.push_back(own.empty() ? TlsFolder{"/etc/pki/libvirt-" + service,
                                                  conf["default_tls_x509_cert_dir"]}
                                      : TlsFolder{own, own});
    }
    return folders;
}

/// libvirt writes the size in KiB. Of several sizes the first counts.
std::optional<std::uint32_t> huge_page_kib_of(std::string_view xml) {
    if (xml.find("<hugepages") == std::string_view::npos) return std::nullopt;
    const XmlDocument read(xml);
    const pugi::xml_node pages = read.root.child("memoryBacking").child("hugepages");
    if (!pages) return std::nullopt;
    const pugi::xml_node page = pages.child("page");
    const int unit = std::tolower(*page.attribute("unit").as_string("k"));
    return page.attribute("size").as_uint() << (unit == 'g' ? 20 : unit == 'm' ? 10 : 0);
}

/// The paths that the XML leaves out are those of libvirt's QEMU driver.
std::vector<FirmwareFile> firmware_files(std::string_view xml) {
    const XmlDocument read(xml);
    const pugi::xml_node os = read.root.child("os"), loader = os.child("loader");
    const auto says = [](const pugi::xml_node& node, const char* name, std::string_view value) {
        return node.attribute(name).value() == value;
    };
    std::vector<FirmwareFile> files;
    const pugi::xml_node source = os.child("nvram").child("source");
    std::string nvram = source ? source.attribute("file").value() : os.child_value("nvram");
    if (const pugi::xml_node store = os.child("varstore"))
        nvram = store.attribute("path") ? std::string(store.attribute("path").value())
                                        : fmt::format("/var/lib/libvirt/qemu/varstore/{}.json",
                                                      read.root.child_value("name"));
    const bool is_uefi = says(os, "firmware", "efi") || says(loader, "type", "pflash");
    if (nvram.empty() && !source && is_uefi && !says(loader, "stateless", "yes"))
        nvram =
            fmt::format("/var/lib/libvirt/qemu/nvram/{}_VARS.fd", read.root.child_value("name"));
    if (!nvram.empty()) files.push_back({"NVRAM", nvram});

    const pugi::xml_node tpm = read.root.child("devices").child("tpm").child("backend");
    if (!says(tpm, "type", "emulator")) return files;
    const bool is_old = says(tpm, "version", "1.2");
    std::string path = tpm.child("source").attribute("path").value();
    if (path.empty())
        path = fmt::format("/var/lib/libvirt/swtpm/{}/{}", read.root.child_value("uuid"),
                           is_old ? "tpm1.2" : "tpm2");
    if (!says(tpm.child("source"), "type", "file"))
        path += is_old ? "/tpm-00.permall" : "/tpm2-00.permall";
    files.push_back({"TPM", path});
    return files;
}

std::vector<wire::VmFault> habits_of(const Examined& vm) {
    std::vector<wire::VmFault> habits;
    if (!vm.is_defined) return habits;
    if (vm.autostart) habits.push_back({What::starts_itself, "", vm.uuid});
    const XmlDocument read(vm.definition);
    for (const Policy& policy : harmful) {
        if (read.root.child_value(policy.event) == policy.action)
            habits.push_back(
                {policy.what, fmt::format("{}={}", policy.event, policy.action), vm.uuid});
    }
    return habits;
}

bool is_offered(std::string_view processor, std::string_view capabilities) {
    const XmlDocument wanted(processor), offered(capabilities);
    for (const pugi::xml_node& feature : wanted.root.children("feature")) {
        const std::string_view policy = feature.attribute("policy").value();
        if (policy != "disable" && policy != "optional") return false;
    }
    const pugi::xml_node custom =
        offered.root.child("cpu").find_child_by_attribute("mode", "name", "custom");
    const auto models = custom.children("model");
    return std::any_of(models.begin(), models.end(), [&](const pugi::xml_node& model) {
        return std::string_view(model.child_value()) == wanted.root.child_value("model") &&
               std::string_view(model.attribute("usable").value()) == "yes";
    });
}

}  // namespace inquest::vmguard
