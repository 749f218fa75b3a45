#include "vmguard/libvirt/xml/comparing.hpp"

#include "heartbeat/core/settings/digest.hpp"
#include "vmguard/domain/disks.hpp"
#include "vmguard/domain/xml_document.hpp"
#include "vmguard/libvirt/xml/marking.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <vector>

namespace inquest::vmguard {
namespace {

/// libvirt sorts attributes, devices and the parts of a disk by rules of its own.
std::uint64_t fingerprint(const pugi::xml_node& node) {
    const std::string_view name = node.name();
    const bool is_sorted =
        name == "domain" || name == "devices" || name == "disk" || name == "metadata";
    Digest digest(digest_of(name));
    digest.add(std::string_view(node.value()));
    std::uint64_t in_any_order = 0;
    for (const pugi::xml_attribute& attribute : node.attributes()) {
        if (!is_disk_default(node, attribute))
            in_any_order += digest_of(fmt::format("{}={}", attribute.name(), attribute.value()));
    }
    for (const pugi::xml_node& child : node.children()) {
        if (is_sorted)
            in_any_order += fingerprint(child);
        else
            digest.add(fingerprint(child));
    }
    digest.add(in_any_order);
    return digest.value();
}

/// A definition that names no images below a disk leaves them to the image's header.
bool lies_elsewhere(const domain::Disk& a, const domain::Disk& b) {
    return a.source != b.source || (!a.backing.empty() && a.backing != b.backing) ||
           (!a.format.empty() && !b.format.empty() && a.format != b.format);
}

pugi::xml_node disk_element(const XmlDocument& read, const std::string& target) {
    return read.root.child("devices").find_child([&](const pugi::xml_node& device) {
        return std::string_view(device.name()) == "disk" &&
               device.child("target").attribute("dev").value() == target;
    });
}

/// Removes the parts that describe only one run of QEMU.
void strip_run(pugi::xml_node disk) {
    disk.remove_child("mirror");
    if (!std::string_view(disk.child("alias").attribute("name").value()).starts_with("ua-"))
        disk.remove_child("alias");
    if (!disk.child("backingStore").child("source")) disk.remove_child("backingStore");
    for (pugi::xml_node layer = disk; layer; layer = layer.child("backingStore")) {
        layer.remove_attribute("index");
        layer.child("source").remove_attribute("index");
    }
}

/// Keeps the settings of `disk`, and takes the place of its data from `from`.
void relocate(pugi::xml_node disk, const pugi::xml_node& from) {
    set_attribute(disk, "type", from.attribute("type").value());
    if (const pugi::xml_attribute format = from.child("driver").attribute("type"))
        set_attribute(disk.child("driver"), "type", format.value());
    for (const char* part : {"auth", "source", "backingStore", "encryption"}) {
        disk.remove_child(part);
        disk.insert_copy_before(from.child(part), disk.child("target"));
    }
}

/// libvirt chooses an address where another device has taken the one that the disk had.
void add(pugi::xml_node devices, const pugi::xml_node& from) {
    const std::uint64_t address = fingerprint(from.child("address"));
    const pugi::xml_node rival = devices.find_child([&](const pugi::xml_node& device) {
        return fingerprint(device.child("address")) == address;
    });
    pugi::xml_node disk = devices.append_copy(from);
    if (rival) disk.remove_child("address");
}

}  // namespace

bool is_same_definition(std::string_view a, std::string_view b) {
    return a == b || fingerprint(XmlDocument(as_guarded(a)).root) ==
                         fingerprint(XmlDocument(as_guarded(b)).root);
}

Targets differing_disks(std::string_view a, std::string_view b) {
    const std::vector<domain::Disk> first = domain::disks_of(a), second = domain::disks_of(b);
    Targets targets;
    for (const domain::Disk& disk : first) {
        const domain::Disk* other = domain::disk_at(second, disk.target);
        if (other == nullptr || lies_elsewhere(disk, *other)) targets.insert(disk.target);
    }
    for (const domain::Disk& disk : second) {
        if (domain::disk_at(first, disk.target) == nullptr) targets.insert(disk.target);
    }
    return targets;
}

std::string with_disks(std::string_view xml, std::string_view from, const Targets& targets) {
    if (targets.empty()) return std::string(xml);
    const XmlDocument into(xml), other(from);
    pugi::xml_node devices = into.root.child("devices");
    for (const std::string& target : targets) {
        const pugi::xml_node own = disk_element(into, target), taken = disk_element(other, target);
        strip_run(taken);
        if (!taken)
            devices.remove_child(own);
        else if (own)
            relocate(own, taken);
        else
            add(devices, taken);
    }
    return into.text();
}

std::string name_of(std::string_view xml) { return XmlDocument(xml).root.child_value("name"); }

Size size_of(std::string_view xml) {
    const XmlDocument read(xml);
    const pugi::xml_node memory = read.root.child("memory"), vcpus = read.root.child("vcpu");
    constexpr std::string_view units = "bkmgt";
    constexpr unsigned bits_of_a_unit = 10, bits_of_a_mib = 20;
    const auto unit = static_cast<char>(std::tolower(*memory.attribute("unit").as_string("k")));
    const std::uint64_t bytes = memory.text().as_ullong()
                                << (bits_of_a_unit * std::min(units.find(unit), units.size()));
    return {
        std::max(1U, static_cast<std::uint32_t>(bytes >> bits_of_a_mib)),
        static_cast<std::uint16_t>(vcpus.attribute("current").as_uint(vcpus.text().as_uint(1)))};
}

std::string only_live(std::string_view live, std::string_view xml) {
    const auto cards_of = [](std::string_view text) {
        const XmlDocument read(text);
        std::set<std::string> cards;
        for (const pugi::xml_node& card : read.root.child("devices").children("interface"))
            cards.insert(card.child("mac").attribute("address").value());
        return cards;
    };
    std::vector<std::string> more;
    const std::set<std::string> defined = cards_of(xml);
    for (const std::string& card : cards_of(live)) {
        if (!defined.contains(card)) more.push_back("the card " + card);
    }
    const Size runs = size_of(live), starts = size_of(xml);
    // QEMU rounds the memory up to whole MiB.
    if (runs.memory_mib > starts.memory_mib + 1)
        more.push_back(fmt::format("{} MiB of memory", runs.memory_mib));
    if (runs.vcpus > starts.vcpus) more.push_back(fmt::format("{} processors", runs.vcpus));
    return fmt::format("{}", fmt::join(more, ", "));
}

}  // namespace inquest::vmguard
