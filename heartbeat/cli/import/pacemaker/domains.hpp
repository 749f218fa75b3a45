// VirtualDomain resources become VMs, with the options that concern one VM alone.
#pragma once

#include "heartbeat/cli/import/pacemaker/cib.hpp"
#include "heartbeat/cli/import/pacemaker/conversion.hpp"
#include "heartbeat/cli/import/pacemaker/locations.hpp"

namespace inquest::cli::importing::pacemaker {

Vms import_domains(const Sources& sources, const Cib& cib, const Locations& locations,
                   Notes& notes);

}  // namespace inquest::cli::importing::pacemaker
