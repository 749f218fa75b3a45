#include "vmguard/libvirt/found_disks.hpp"

#include "heartbeat/core/settings/digest.hpp"
#include "vmguard/domain/extra_disks.hpp"
#include "vmguard/evidence/disk_finder.hpp"
#include "vmguard/libvirt/firmware_state.hpp"
#include "vmguard/libvirt/xml/host_paths.hpp"
#include "vmguard/storage/identify.hpp"

#include <algorithm>
#include <set>

namespace inquest::vmguard {
namespace {

using domain::FoundDisk;
using domain::Source;

/// The ledger has the identity of each written disk before it has any evidence. A restore changes
/// the inode in it, so a share that names itself is enough until then.
bool is_known_otherwise(const FoundDisk& found, const Source& source, const DomainOnNode& vm) {
    if (!vm.terms.answers(found.subject).empty()) return false;
    const domain::Identity identity = storage::identify(source);
    const bool is_on_agreed_share =
        found.reach == FoundDisk::Reach::shared && found.anchor.empty() &&
        std::ranges::count(vm.agreed, digest_of(identity.storage), &AgreedDisk::storage) > 0;
    return domain::is_agreed(identity, vm.agreed) ||
           (is_on_agreed_share && vm.terms.evidence.empty());
}

}  // namespace

std::vector<FoundDisk> found_disks(const DomainOnNode& vm, Duration patience) {
    evidence::DiskFinder finder(vm.terms, patience);
    std::vector<FoundDisk> found;
    std::set<std::string> vouched;
    const auto add = [&](const Source& source, const FoundDisk& disk) {
        found.push_back(disk);
        if (is_known_otherwise(disk, source, vm)) vouched.insert(disk.subject);
        if (const auto servers = evidence::named_servers(source)) {
            found.push_back(*servers);
            vouched.insert(servers->subject);
        }
    };
    for (const domain::Disk& disk : domain::disks_of(vm.xml)) {
        if (disk.is_drive() || disk.source == Source{}) continue;
        add(disk.source, disk.is_readonly ? finder.base(disk.source) : finder.disk(disk.source));
        for (const Source& base : disk.backing) add(base, finder.base(base));
    }
    for (const domain::Disk& disk : domain::extra_disks_of(vm.xml)) {
        if (domain::needs_evidence(disk)) add(disk.source, finder.disk(disk.source));
    }
    for (const domain::Disk& image : open_chains_of(vm.xml)) {
        for (const FoundDisk& base : finder.below(image))
            add({.kind = Source::Kind::file, .path = base.name}, base);
    }
    for (FoundDisk& disk : found) disk.is_vouched = vouched.contains(disk.subject);
    std::ranges::copy(FirmwareState(vm.state, vm.xml).found(finder, vm.terms),
                      std::back_inserter(found));
    return found;
}

}  // namespace inquest::vmguard
