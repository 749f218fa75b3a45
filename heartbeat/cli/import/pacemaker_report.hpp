// The VM file and the report of `inquest import pacemaker`. Pure.
#pragma once

#include "heartbeat/cli/import/pacemaker/conversion.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/cli/vm_file/format.hpp"

#include <string>

namespace inquest::cli::importing::pacemaker {

vm_file::Vms declared_vms(const Vms& vms);

/// Neither has a device's options or secrets.
std::string conversion_text(const Screen& screen, const Conversion& result);
Json conversion_json(const Conversion& result);

}  // namespace inquest::cli::importing::pacemaker
