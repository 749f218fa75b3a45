#include "vmguard/libvirt/undefining.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/printable.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "vmguard/libvirt/connection.hpp"
#include "vmguard/rules/hook_question.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <ctime>
#include <libvirt/virterror.h>
#include <vector>

namespace inquest::vmguard {
namespace {

void must_succeed(bool done, const std::string& what) {
    if (!done)
        throw service::Failure(what + ": " + libvirt_error() + ": see `systemctl status libvirtd`");
}

void save_xml(const std::filesystem::path& file, const std::string& xml) {
    must_succeed(!xml.empty(), "cannot read the XML for " + file.string());
    if (const auto error = files::write_private(file, xml)) throw service::Failure(error->message);
}

std::vector<Domain> guarded_domains(const Connection& connection, const std::string& list) {
    auto listed = all_domains(connection);
    must_succeed(listed.has_value(), "cannot list the domains");
    std::vector<Domain> all = std::move(listed).value();
    std::erase_if(all, [&](const Domain& domain) {
        const std::string xml = xml_of(domain.get(), 0);
        must_succeed(!xml.empty(), "cannot read a domain");
        return !is_marked(xml) && !is_listed(xml, list);
    });
    return all;
}

void save_snapshots(const Domain& domain, const std::filesystem::path& folder) {
    virDomainSnapshotPtr* snapshots = nullptr;
    const int count =
        virDomainListAllSnapshots(domain.get(), &snapshots, VIR_DOMAIN_SNAPSHOT_LIST_TOPOLOGICAL);
    must_succeed(count >= 0, "cannot list the snapshots");
    std::vector<std::string> texts;
    for (int i = 0; i < count; ++i) {
        char* const xml = virDomainSnapshotGetXMLDesc(snapshots[i], VIR_DOMAIN_SNAPSHOT_XML_SECURE);
        texts.emplace_back(xml == nullptr ? "" : xml);
        std::free(xml);
        virDomainSnapshotFree(snapshots[i]);
    }
    std::free(snapshots);
    for (std::size_t i = 0; i < texts.size(); ++i)
        save_xml(folder / fmt::format("snapshot-{}.xml", i + 1), texts[i]);
}

/// Returns the folder of the saved XML.
std::filesystem::path save_and_undefine(const Domain& domain, const std::filesystem::path& folder,
                                        const std::string& suffix) {
    constexpr unsigned flags = VIR_DOMAIN_UNDEFINE_MANAGED_SAVE |
                               VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA |
                               VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA |
                               VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | VIR_DOMAIN_UNDEFINE_KEEP_TPM;
    const std::string name = virDomainGetName(domain.get());
    std::filesystem::path kept = folder / fmt::format("{}.{}", file_stem_of(domain.get()), suffix);
    save_xml(kept / "domain.xml", xml_of(domain.get(), VIR_DOMAIN_XML_SECURE));
    save_snapshots(domain, kept);
    must_succeed(virDomainUndefineFlags(domain.get(), flags) == 0, "cannot undefine " + name);
    return kept;
}

}  // namespace

void undefine_guarded(const std::string& uri, const std::filesystem::path& folder) {
    virSetErrorFunc(nullptr, [](void*, virErrorPtr) {});
    const files::FileText list = files::read_private(guarded_list);
    if (!list) throw service::Failure(list.error());
    virConnectPtr opened = virConnectOpen(uri.c_str());
    must_succeed(opened != nullptr, "cannot connect to libvirt");
    const Connection connection(opened, virConnectClose);
    const std::vector<Domain> domains = guarded_domains(connection, *list);
    for (const Domain& domain : domains) {
        if (virDomainIsActive(domain.get()) != 0)
            throw service::Failure(fmt::format(
                "the guarded VM {} runs here: move it away with `inquest maintenance on`",
                virDomainGetName(domain.get())));
    }
    const std::string now = std::to_string(std::time(nullptr));
    for (const Domain& domain : domains) {
        const std::string name = virDomainGetName(domain.get());
        fmt::print("Undefined the guarded VM {} on this node; its XML is in {}\n",
                   escape_controls(name),
                   escape_controls(save_and_undefine(domain, folder, now).string()));
    }
}

std::optional<Error> undefine(const Domain& domain, const std::filesystem::path& folder,
                              const std::string& suffix) {
    // To undefine a running domain would make it transient, and lose it at its end.
    if (virDomainIsActive(domain.get()) != 0) return Error{"it runs here"};
    try {
        save_and_undefine(domain, folder, suffix);
    } catch (const service::Failure& failure) {
        return Error{failure.what()};
    }
    return std::nullopt;
}

}  // namespace inquest::vmguard
