// The work that one step of the Reconciler hands to its caller. Each field names its recipient, or
// the Reconciler's function that takes its result.
#pragma once

#include "heartbeat/core/cluster/health_check.hpp"
#include "heartbeat/wire/local/guard_line.hpp"
#include "vmguard/domain/claims.hpp"
#include "vmguard/domain/disk_read.hpp"
#include "vmguard/rules/definition.hpp"
#include "vmguard/rules/hypervisor.hpp"
#include "vmguard/rules/vm_record.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace inquest::vmguard {

struct Tasks {
    struct Probe {
        VmUuid uuid{};
        std::vector<std::string> addresses;
        std::string definition;    ///< its RBD images are asked for watchers
        bool tests_locks = false;  ///< a lock on a disk is a sign of life too
    };
    struct HealthProbe {
        VmUuid uuid{};
        std::string name;
        HealthCheck check;
        bool may_drain = false;  ///< the disks of a guest that fails and hides its requests
    };
    struct Examination {
        std::uint64_t number = 0;
        std::vector<Examined> vms;
    };
    bool needs_listing = false;              ///< at once; answered by `receive_listing`
    std::optional<Examination> examination;  ///< for the hypervisor; answered by `examined`
    /// For inquestd, before the next GuardStatus. It comes on each change, and every few seconds.
    std::optional<wire::Preflight> preflight;
    std::vector<ActionRequest> requests;                       ///< for the hypervisor
    std::vector<wire::DefinitionChunkRequest> piece_requests;  ///< for inquestd
    std::vector<wire::DefinitionProposal> proposals;           ///< for inquestd
    std::vector<Probe> probes;                                 ///< answered by `probed`
    std::vector<domain::Source> sources;                       ///< answered by `identified`
    unsigned source_generation = 0;  ///< `sources` must not wait behind those of an earlier one
    /// The definition of VMs whose firmware state is to be saved; answered by `saved`.
    std::map<VmUuid, std::string> saves;
    /// The names of running VMs that the hypervisor has not listed lately; answered by `peeked`.
    std::map<VmUuid, std::string> peeks;
    std::vector<NoteUpdate> notes;  ///< answered by `updated_note`
    /// The definition of VMs that Ceph may have shut out; answered by `checked_images`.
    std::map<VmUuid, std::string> image_checks;
    /// The disks of VMs whose process has ended; answered by `checked_writes`.
    std::map<VmUuid, std::vector<domain::Disk>> write_checks;
    /// The definition of VMs whose disks are to be found; answered by `located`.
    std::map<VmUuid, std::string> disk_searches;
    std::vector<domain::DiskProbe> disk_reads;  ///< answered by `read_disk`
    std::vector<VmUuid> write_counts;           ///< answered by `counted_writes`
    std::vector<VmUuid> queue_checks;           ///< answered by `checked_queues`
    std::vector<HealthProbe> health_checks;     ///< answered by `checked_health`
    /// The names of VMs that are about to be restarted; answered by `took_screenshot`.
    std::map<VmUuid, std::string> screenshots;
    std::vector<VmUuid> flushed;       ///< the VMs whose writes have ended without a check
    std::optional<VmRecords> records;  ///< to be on the disk; answered by `records_written`
    /// To be on the disk soon; nothing: to be removed.
    std::map<VmUuid, std::optional<Definition>> definitions;
    std::optional<domain::Claims> claims;  ///< for libvirt's hook
    std::vector<VmUuid> unguarded_stops;   ///< answered by `stopped_unguarded`
    std::string announcement;              ///< for the people who are logged in
    std::vector<std::string> lines;        ///< of the log
};

}  // namespace inquest::vmguard
