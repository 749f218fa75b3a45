// Gets the list for a command: asks inquestd, looks at this machine, and assesses both.
#pragma once

#include "heartbeat/api/client/client.hpp"
#include "heartbeat/health/assess.hpp"

#include <filesystem>

namespace inquest::health {

struct Survey : Assessment {
    api::Answer<api::Status> status;  ///< with `machine_faults`, which its `json` lacks
    api::Vms vms;
};

/// An error names what the machine shows of inquestd.
api::Or<Survey> survey(const std::filesystem::path& run,
                       api::Client::Wait wait = api::Client::Wait::bounded);

/// Empty from a daemon before release 0.5.
api::Or<api::Findings> ask_findings(const std::filesystem::path& run,
                                    api::Client::Wait wait = api::Client::Wait::bounded);

}  // namespace inquest::health
