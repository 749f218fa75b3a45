// The steps of a plan for people and for programs.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/vm_file/plan.hpp"

#include <string>

namespace inquest::cli::vm_file {

/// The lines of the file that the steps remove and add, with one table for each VM.
std::string diff_text(const Plan& plan);

/// What is pending, and a last line that counts the steps.
std::string summary_text(const Plan& plan, bool is_check);

Json plan_json(const Plan& plan);

}  // namespace inquest::cli::vm_file
