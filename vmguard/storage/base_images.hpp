// The files below a qcow2 image, which often only its header names.
#pragma once

#include "vmguard/domain/disks.hpp"
#include "vmguard/domain/host_path.hpp"

#include <vector>

namespace inquest::storage {

/// The base images and data files, down to the first one that this node cannot read. Only `format`
/// says whether the disk has a header: the guest may write anything into a raw one.
std::vector<domain::HostPath> base_images(const domain::Disk& disk);

}  // namespace inquest::storage
