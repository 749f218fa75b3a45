// What differs between hypervisors, above all the format of a VM's definition. The rules treat a
// definition as a text, and ask this interface about it. Implementations are pure.
#pragma once

#include "vmguard/domain/disks.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <tl/expected.hpp>

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::vmguard {

/// Names of disks as the guest sees them: `vda`.
using Targets = std::set<std::string>;

struct Size {
    std::uint32_t memory_mib = 0;
    std::uint16_t vcpus = 0;
};

/// A prerequisite of a VM that a node may lack.
struct Need {
    enum class Kind : std::uint8_t {
        network,    ///< of the hypervisor
        link,       ///< a bridge or a card
        file,       ///< or a device
        disk,       ///< a file on storage that nodes share
        volume,     ///< `pool/volume`
        secret,     ///< its uuid, or `ceph/client.libvirt secret`
        boot_file,  ///< a kernel, an initrd or a device tree
        folder,     ///< that the guest mounts, or that has the log of its serial port
        device,     ///< passed through: `PCI device 0000:01:00.0`, `USB device 046d:c52b`
    };
    Kind kind = Kind::network;
    std::string name;

    friend auto operator<=>(const Need&, const Need&) = default;
};

/// A `live` definition describes a VM as it runs.
class DriverTraits {
 public:
    using Text = std::string_view;

    virtual std::vector<domain::Disk> disks_of(Text definition) const = 0;
    /// Those of domain/extra_disks.hpp, as far as the definition shows them.
    virtual std::vector<domain::Disk> extra_disks_of(Text definition) const = 0;
    /// May the VM's QEMU have opened a disk without an image lock?
    virtual bool may_lack_locks(Text live) const = 0;
    virtual Size size_of(Text definition) const = 0;
    virtual std::string name_of(Text definition) const = 0;
    virtual std::vector<Need> things_needed(Text definition) const = 0;
    /// Does the host keep NVRAM, TPM state or console passwords of the VM, which the ledger lacks?
    virtual bool has_firmware_state(Text definition) const = 0;
    /// The disks whose last writes may outlast the VM in the host's cache.
    virtual std::vector<std::string> cached_disks(const std::vector<domain::Disk>& disks) const = 0;

    /// Layout, the order of devices and the guard's additions do not count.
    virtual bool is_same_definition(Text a, Text b) const = 0;
    /// The disks that only one of the two has, or whose data lies elsewhere in each.
    virtual Targets differing_disks(Text a, Text b) const = 0;
    /// Names the cards, memory and processors that a start from `definition` would lack.
    virtual std::string only_live(Text live, Text definition) const = 0;
    /// `definition` with these disks placed, added or removed as in `from`.
    virtual std::string with_disks(Text definition, Text from, const Targets& targets) const = 0;
    /// The same for all disks that differ.
    std::string with_disks(Text definition, Text from) const {
        return with_disks(definition, from, differing_disks(definition, from));
    }

    /// `definition` with a password required on each console that requires one in `live`.
    virtual std::string with_protection(Text definition, Text live) const = 0;

    /// An edited definition as the ledger is to have it: marked as guarded, without a host cache.
    virtual std::string as_guarded(Text definition) const = 0;
    /// The definition for a start, or why the VM must not start.
    virtual tl::expected<std::string, std::string> startable(Text definition,
                                                             const VmUuid& uuid) const = 0;
    /// For `inquest vm guard`: all that hinders it, and the guarded definition from `offset` on.
    virtual wire::VmLookupResult found(const Candidate& candidate, std::uint32_t offset) const = 0;
    /// Has a guard ever put a Handover on this run of the VM?
    virtual bool was_handed_over(Text live) const = 0;

    /// The cause in the hypervisor's message about a failure, on one line.
    virtual std::string cause_in(Text message, std::size_t bytes_max) const = 0;
    /// Does that message about a failed start name a disk, a network, a secret or memory that the
    /// node lacks? Such a start uses up no restart.
    virtual bool names_missing_thing(Text message) const = 0;
    /// Does the hypervisor revert a running VM by ending it and asking the hook for a new start?
    virtual bool reverts_by_start() const { return false; }
    /// The command that takes the guard's mark off a VM.
    virtual std::string unmark_command() const = 0;
    /// The finding and its remedy for a start about which the hook has not asked.
    virtual std::string skipped_hook_text() const = 0;

 protected:
    ~DriverTraits() = default;
};

}  // namespace inquest::vmguard
