// Extra disks: what a guest writes besides its drives. That is the data file of a qcow2 image,
// persistent memory, a writable floppy, a shared folder, a SCSI device of the host, and storage in
// raw arguments.
//
// A storage cut must cover them, and their writes must have ended before the next start. They need
// the same evidence as drives, but are never a reason to mark a VM as drifted. Pure.
#pragma once

#include "vmguard/domain/defect.hpp"
#include "vmguard/domain/identity.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::domain {

/// `target` names its place in the definition, for a person.
Disk extra_disk(std::string target, Source source);
/// Of storage that may be anywhere. It has no identity.
Source unknown_source();
/// True for memory, and for the devices and sockets that are known to be no storage.
bool holds_no_data(std::string_view path);

/// Of a domain's XML.
std::vector<Disk> extra_disks_of(std::string_view xml);

/// True if a node must prove that it has the agreed one (evidence.hpp).
bool needs_evidence(const Disk& disk);
/// True if a fence device can name its storage.
bool can_be_cut(const Disk& disk, const Identity& identity);
/// True if no fence device could ever cover it. That matters only in a cluster with a storage
/// fence.
bool is_beyond_cuts(const Disk& disk);
/// The remedy for such a disk.
inline constexpr const char* uncovered_remedy =
    "its failover needs a power device or a trusted watchdog";
Defect extra_disk_warning(const Disk& disk, const Identity& identity);

/// The ledger has one shareable entry for each storage of extra disks. Every release demands a cut
/// of that storage, and none finds a second writer in it.
std::vector<AgreedDisk> extra_entries(const std::vector<Disk>& disks, const Identify& identify);
bool is_extra(const AgreedDisk& entry);
/// True for the entry of extra disks whose storage no fence device can name.
bool is_uncovered(const AgreedDisk& entry);
/// `drives` and `extra` in the ledger's order. Empty, which no cut frees either, if the drives are
/// unknown, or if only they would fit into `most` entries.
std::vector<AgreedDisk> with_extra(std::vector<AgreedDisk> drives,
                                   const std::vector<AgreedDisk>& extra, std::size_t most);

}  // namespace inquest::domain
