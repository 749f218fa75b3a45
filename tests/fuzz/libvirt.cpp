// Domain XML, qemu.conf, libvirt's messages, and the question that the hook makes of a domain.
#include "tests/fuzz/formats.hpp"
#include "vmguard/domain/extra_disks.hpp"
#include "vmguard/domain/qcow2_header.hpp"
#include "vmguard/hook_request.hpp"
#include "vmguard/libvirt/xml/comparing.hpp"
#include "vmguard/libvirt/xml/consoles.hpp"
#include "vmguard/libvirt/xml/guest_links.hpp"
#include "vmguard/libvirt/xml/host_paths.hpp"
#include "vmguard/libvirt/xml/marking.hpp"
#include "vmguard/libvirt/xml/media.hpp"
#include "vmguard/libvirt/xml/migration.hpp"
#include "vmguard/libvirt/xml/needs.hpp"
#include "vmguard/libvirt/xml/qemu_conf.hpp"
#include "vmguard/libvirt/xml/start_failure.hpp"

namespace inquest::fuzz {
namespace {

void read_parts(Input xml, Input other) {
    vmguard::size_of(xml);
    vmguard::needs_of(xml);
    domain::extra_disks_of(xml);
    for (const domain::HostPath& file : vmguard::host_paths_of(xml))
        INQUEST_ASSERT(file.path.starts_with('/'));
    vmguard::tls_folders_of(xml, other);
    vmguard::open_chains_of(xml);
    vmguard::without_media(xml, vmguard::blamed_media(xml, other));
    vmguard::filters_of(xml);
    vmguard::firmware_files(xml);
    vmguard::huge_page_kib_of(xml);
    vmguard::parse_handover(xml);
    vmguard::migration_obstacle(xml, 9'000'000);
    vmguard::habits_of({.definition = std::string(xml)});
    vmguard::guest_links_of({}, xml, [&](const std::string&) { return std::string(other); });
    vmguard::is_offered(xml, other);
    vmguard::only_live(xml, other);
    vmguard::with_disks(xml, other, vmguard::differing_disks(xml, other));
}

/// A domain, a form feed, and a second domain or a network. A domain that is accepted reaches the
/// ledger with the mark, without a password, and without a cached disk.
void check_domain(Input input) {
    const auto [xml, other] = split(input, '\f');
    read_parts(xml, other);
    const auto found = vmguard::found({.name = "web", .definition = std::string(xml)}, 0);
    if (!found.problems.empty() || found.definition.size() < found.definition_bytes) return;
    INQUEST_ASSERT(vmguard::is_marked(found.definition));
    INQUEST_ASSERT(vmguard::console_passwords(found.definition).empty());
    INQUEST_ASSERT(vmguard::cached_disks(domain::disks_of(found.definition)).empty());
    vmguard::is_same_definition(vmguard::as_guarded(xml), other);
}

void check_hook(Input input) {
    vmguard::parse_question(input);
    const std::string question = vmguard::hook_question("migrate", input, false);
    if (const auto request = vmguard::parse_question(question))
        INQUEST_ASSERT(request->operation == vmguard::HookRequest::Operation::migrate);
    const Input epoch = vmguard::migration_epoch_in(input);
    if (!epoch.empty())
        INQUEST_ASSERT(vmguard::migration_epoch_in(vmguard::with_nonce(std::string(input), 7)) ==
                       epoch);
}

void check_qemu_conf(Input input) {
    INQUEST_ASSERT(vmguard::conf_settings(input) == vmguard::conf_settings(with_crlf(input)));
}

void check_start_failure(Input input) {
    const std::string cause = vmguard::cause_in(input, 100);
    INQUEST_ASSERT(cause.size() <= 100 && !has_control(cause));
}

void check_qcow2(Input input) {
    const domain::Qcow2Header header = domain::parse_qcow2_header(input);
    for (const std::string& name : {header.base, header.base_format, header.data_file})
        INQUEST_ASSERT(input.find(name) != Input::npos);
}

constexpr Format formats[]{
    {"domain", check_domain},
    {"hook", check_hook},
    {"qcow2", check_qcow2},
    {"qemu_conf", check_qemu_conf},
    {"start_failure", check_start_failure},
};

}  // namespace
}  // namespace inquest::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
