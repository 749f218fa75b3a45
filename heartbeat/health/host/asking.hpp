// Gets the list for a command: asks inquestd, looks at this machine, and assesses both.
#pragma once

#include "heartbeat/api/client/client.hpp"
#include "heartbeat/health/assess.hpp"

#include <filesystem>

namespace inquest::health {

/// What assess() reads, with a new look at this machine.
struct Answers {
    api::Answer<api::Status> status;
    api::Vms vms;
    api::Paths paths;
    api::Findings findings;
};

/// An error names what the machine shows of inquestd.
api::Or<Answers> ask_all(const std::filesystem::path& run,
                         api::Client::Wait wait = api::Client::Wait::bounded);

struct Survey : Assessment {
    api::Answer<api::Status> status;  ///< with `machine_faults`, which its `json` lacks
    api::Vms vms;
};

/// Assesses the answers of ask_all().
api::Or<Survey> survey(const std::filesystem::path& run,
                       api::Client::Wait wait = api::Client::Wait::bounded);

}  // namespace inquest::health
