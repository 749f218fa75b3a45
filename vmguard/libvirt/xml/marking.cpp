#include "vmguard/libvirt/xml/marking.hpp"

#include "vmguard/domain/disks.hpp"
#include "vmguard/domain/xml_document.hpp"
#include "vmguard/libvirt/xml/consoles.hpp"
#include "vmguard/libvirt/xml/host_paths.hpp"
#include "vmguard/rules/vm_record.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace inquest::vmguard {
namespace {

using Problems = std::vector<std::string>;

/// Only writes that bypass the host's cache are on the disk when the guest's process ends. Others
/// may still be written while the guest runs elsewhere. librbd's cache is in QEMU's own memory, but
/// `unsafe` ignores flushes there too.
bool bypasses_cache(const domain::Disk& disk) {
    if (disk.source.protocol == "rbd") return disk.cache != "unsafe";
    return disk.cache == "none" || disk.cache == "directsync";
}

/// Sets safe defaults. Without them QEMU caches writes, and passes a short storage outage to the
/// guest as an I/O error, which breaks its file systems.
void settle_driver(pugi::xml_node disk) {
    pugi::xml_node driver = disk.child("driver");
    if (!driver) {
        driver = disk.prepend_child("driver");
        driver.append_attribute("name") = "qemu";
    }
    pugi::xml_attribute cache = driver.attribute("cache");
    if (!cache) cache = driver.append_attribute("cache");
    if (*cache.value() == '\0' || std::string_view(cache.value()) == "default") cache = "none";
    if (!driver.attribute("error_policy") && !driver.attribute("rerror_policy"))
        driver.append_attribute("error_policy") = "stop";
}

/// A node that lacks the medium starts the VM with an empty drive.
void settle_medium(pugi::xml_node drive, const domain::Source& medium) {
    pugi::xml_node source = drive.child("source");
    if (!medium.path.empty() && !source.attribute("startupPolicy"))
        source.append_attribute("startupPolicy") = "optional";
}

Problems problems_of_disks(const pugi::xml_node& domain) {
    Problems problems;
    for (pugi::xml_node disk : domain.child("devices").children("disk")) {
        const domain::Disk read = domain::disk_of(disk);
        const std::string name = "disk " + read.target;
        if (read.is_drive()) settle_medium(disk, read.source);
        if (!read.is_written()) continue;
        settle_driver(disk);
        const std::string_view cache = disk.child("driver").attribute("cache").value();
        if (!bypasses_cache(domain::disk_of(disk)))
            problems.push_back(
                fmt::format("{} has cache='{}', which may be written after its "
                            "node is lost: set cache='none'",
                            name, cache));
        const std::string_view type = disk.attribute("type").value();
        if (type == "vhostuser" || type == "nvme" || type == "dir")
            problems.push_back(
                fmt::format("{} is of type {}, which is on this node alone: move "
                            "it to storage that all nodes share",
                            name, type));
    }
    return problems;
}

pugi::xml_node metadata_of(const pugi::xml_node& domain, std::string_view uri) {
    return domain.child("metadata").find_child([&](const pugi::xml_node& child) {
        return child.find_attribute(
            [&](const auto& attribute) { return attribute.value() == uri; });
    });
}

void mark(pugi::xml_node domain) {
    if (metadata_of(domain, mark_uri)) return;
    pugi::xml_node metadata = domain.child("metadata");
    if (!metadata) metadata = domain.insert_child_after("metadata", domain.child("uuid"));
    pugi::xml_node guarded = metadata.append_child(fmt::format("{}:guarded", mark_key).c_str());
    guarded.append_attribute(fmt::format("xmlns:{}", mark_key).c_str()) = mark_uri;
}

std::string too_long(std::size_t bytes) {
    return fmt::format("its XML has more than the {} bytes that the ledger takes (it has {})",
                       definition_bytes_max, bytes);
}

/// Why the text is no domain; nothing if it is one.
std::optional<std::string> mistake_in(const XmlDocument& read) {
    if (!read.parsed)
        return fmt::format("its XML does not parse: {} at byte {}", read.parsed.description(),
                           read.parsed.offset);
    if (std::string_view(read.root.name()) == "domain") return std::nullopt;
    return "its XML describes no domain";
}

}  // namespace

std::string to_text(const Handover& handover) {
    return fmt::format("<handover epoch=\"{}\" complete=\"{}\"/>", handover.epoch,
                       handover.complete ? "yes" : "no");
}

std::optional<Handover> parse_handover(std::string_view element) {
    pugi::xml_document document;
    document.load_buffer(element.data(), element.size());
    const pugi::xml_node node = document.first_child();
    const std::uint64_t epoch = node.attribute("epoch").as_ullong();
    if (epoch == 0) return std::nullopt;
    return Handover{epoch, std::string_view(node.attribute("complete").value()) == "yes"};
}

tl::expected<std::string, std::string> startable(std::string_view xml, const VmUuid& uuid) {
    if (xml.size() > definition_bytes_max) return tl::unexpected(too_long(xml.size()));
    const XmlDocument read(xml);
    if (const auto mistake = mistake_in(read)) return tl::unexpected(*mistake);
    const std::string_view said = read.root.child_value("uuid");
    if (parse_uuid(said) != uuid)
        return tl::unexpected(fmt::format("its XML has the uuid \"{}\", not its own", said));
    const Problems problems = problems_of_disks(read.root);
    if (!problems.empty()) return tl::unexpected(problems.front());
    mark(read.root);
    return read.text();
}

std::string as_guarded(std::string_view xml) {
    const XmlDocument read(xml);
    for (const pugi::xml_node& disk : read.root.child("devices").children("disk")) {
        const domain::Disk said = domain::disk_of(disk);
        if (said.is_drive()) settle_medium(disk, said.source);
        if (!said.is_written()) continue;
        settle_driver(disk);
        if (!bypasses_cache(said)) set_attribute(disk.child("driver"), "cache", "none");
    }
    read.root.child("metadata").remove_child(metadata_of(read.root, handover_uri));
    mark(read.root);
    return with_masked_passwords(read.text());
}

std::vector<std::string> cached_disks(const std::vector<domain::Disk>& disks) {
    std::vector<std::string> targets;
    for (const domain::Disk& disk : disks) {
        if (disk.is_written() && !bypasses_cache(disk)) targets.push_back(disk.target);
    }
    return targets;
}

std::optional<Error> wrong_disk(const ActionRequest& start, const domain::Identify& identify) {
    if (start.terms.are_binding) return std::nullopt;
    for (const domain::Disk& disk : domain::disks_of(start.definition)) {
        if (disk.is_written() && domain::is_another_disk(identify(disk.source), start.disks))
            return Error{fmt::format(
                "{} is another disk on this node than the agreed one: fix the mount or the name; "
                "if the disk was replaced, run `inquest vm guard` again",
                domain::text_of(disk.source))};
    }
    return std::nullopt;
}

wire::VmLookupResult found(const Candidate& candidate, std::uint32_t offset) {
    wire::VmLookupResult found{.name = candidate.name,
                               .running = candidate.running,
                               .memory_mib = candidate.memory_mib,
                               .vcpus = candidate.vcpus};
    if (candidate.error) {
        found.problems.push_back(candidate.error->message);
        return found;
    }
    const XmlDocument read(candidate.definition);
    std::optional<std::string> mistake = mistake_in(read);
    const auto uuid = parse_uuid(read.root.child_value("uuid"));
    if (!mistake && !uuid) mistake = "its XML has no uuid";
    if (mistake) {
        found.problems.push_back(*mistake);
        return found;
    }
    found.uuid = *uuid;
    for (const domain::HostPath& file : host_paths_of(candidate.definition)) {
        if (file.use == domain::HostPath::Use::unknown)
            found.notes.push_back(domain::unknown_path_warning(file).line());
    }
    found.problems = problems_of_disks(read.root);
    for (const std::string& disk : cached_disks(domain::disks_of(candidate.live)))
        found.problems.push_back(fmt::format(
            "disk {} uses the host's cache: set cache='none' and restart the VM", disk));
    mark(read.root);
    const std::string xml = with_masked_passwords(read.text());
    if (xml.size() > definition_bytes_max) {
        found.is_too_long = found.problems.empty();
        found.problems.push_back(too_long(xml.size()));
        return found;
    }
    found.digest = wire::definition_digest(xml, {});
    found.definition_bytes = static_cast<std::uint32_t>(xml.size());
    found.offset = std::min(offset, found.definition_bytes);
    found.definition = xml.substr(found.offset, wire::definition_piece_bytes_max);
    return found;
}

}  // namespace inquest::vmguard
