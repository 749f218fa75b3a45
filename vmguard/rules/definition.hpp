// A guarded VM as it is by now, as far as this node can tell. It begins as the agreed definition.
//
//   - While the VM runs here, its disks are those of the running domain.
//   - An edit of libvirt's definition counts if that definition was up to date, and this node owns
//     the VM or no node does. Edited disks take effect when the VM is off, as they do in libvirt.
//   - Any other edit is a stray one: it is reported, and kept aside before a start overwrites it.
//   - Once another node gets the VM, all that is not agreed here is a leftover. It is kept aside
//     too, but neither reported nor adopted: its disks lack what the VM has written since.
//
// The guard keeps this on its disk, because libvirt's definitions outlive a boot too.
#pragma once

#include "heartbeat/wire/local/guard_line.hpp"
#include "vmguard/rules/driver_traits.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::vmguard {

struct Definition {
    std::optional<std::string> seen;  ///< libvirt's definition at the last look
    std::string current;              ///< the VM as it is; empty: as agreed
    Targets pending;                  ///< edited disks that are not in `current` yet
    std::uint64_t rests_on = 0;       ///< the agreed definition that `seen` goes back to; 0: none
    /// The ownership under which `seen` was last the VM's definition.
    std::uint64_t ownership_index = 0;
    std::uint64_t epoch = 0;  ///< the VM's, at the last look
    bool unagreed = false;    ///< `current` differs from what is agreed
    bool stray_edit = false;
    bool drifted = false;  ///< the ledger says so, and this record knows why
    bool disks_unknown =
        false;  ///< it may use other disks by now, and libvirt has no record of that

    friend bool operator==(const Definition&, const Definition&) = default;
};
using Definitions = std::map<VmUuid, Definition>;

/// One observation of a VM.
struct Observation {
    const wire::DesiredVm& desired;
    const std::string& agreed;  ///< its XML
    const ListedVm& actual;     ///< off and without XML where libvirt has none
};

void track(const DriverTraits& format, Definition& definition, const Observation& observation);

/// The guard has defined the VM for a start; `defined` is what libvirt has made of that.
void track_start(Definition& definition, const wire::DesiredVm& desired,
                 const std::string& defined);

/// The XML for `inquest vm guard` of a VM that is guarded already. The command takes a stray edit
/// over, and never the outdated disks of the definition in which that edit was made.
std::string definition_to_enroll(const DriverTraits& format, const Definition& definition,
                                 const std::string& agreed, const std::string& defined);

/// The disks, without drives, that are new, gone or elsewhere: "vda is file /srv/web.nightly".
std::string moved_disks(const DriverTraits& format, std::string_view agreed,
                        std::string_view current);
/// The block jobs that may pivot: "a block job copies vda to file /srv/new/web".
std::string block_jobs(const DriverTraits& format, std::string_view live);

std::string to_text(const Definition& definition);
std::optional<Definition> parse_definition(std::string_view text);

}  // namespace inquest::vmguard
