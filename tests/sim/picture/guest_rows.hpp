// A row for each VM, and one for Ceph: what they truly do, whatever the nodes say.
#pragma once

#include "tests/sim/picture/recording.hpp"
#include "tests/sim/picture/scale.hpp"
#include "tests/sim/picture/svg.hpp"

namespace inquest::sim::picture {

/// Returns where the next thing may begin, below. A world without VMs gets no rows.
double draw_guest_rows(const Recording& recording, const Scale& scale, Svg& svg, double y);

}  // namespace inquest::sim::picture
