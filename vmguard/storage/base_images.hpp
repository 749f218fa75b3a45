// The files below a qcow2 image, which often only its header names, and those above a disk.
#pragma once

#include "vmguard/domain/disks.hpp"
#include "vmguard/domain/host_path.hpp"

#include <string>
#include <vector>

namespace inquest::storage {

/// The base images and data files, down to the first one that this node cannot read. Only `format`
/// says whether the disk has a header: the guest may write anything into a raw one.
std::vector<domain::HostPath> base_images(const domain::Disk& disk);
/// Of such a file. The VM may write a data file.
bool is_data_file(const domain::HostPath& file);

/// The path of the newest overlay on the disk that has later writes than the disk; empty: none.
/// Only files count that lie beside it and differ in their suffix, as libvirt names a snapshot. Any
/// other may be a stranger's disk, which can hang or begin with a forged header.
std::string newer_overlay(const domain::Disk& disk);

/// Sets the time of the disk's last write to now.
void touch_image(const domain::Disk& disk);

}  // namespace inquest::storage
