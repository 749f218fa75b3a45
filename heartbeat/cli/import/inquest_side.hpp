// Inquest's side of an import. It is the same for each cluster manager.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/import/plan/plan.hpp"

#include <tl/expected.hpp>

#include <string>

namespace inquest::cli::importing {

struct InquestCluster {
    InquestView view{};
    Words obstacles{};
};

/// Includes every change that was committed before the call; else the view is not `is_known`.
InquestCluster read_inquest(const Command& command);

/// The faults after which Inquest would leave VMs down.
Words fencing_warnings(const Command& command);

/// Why this node's guard would refuse the VM.
Words guard_objections(const Command& command, const std::string& vm);

struct Failure {
    std::string why;
    bool may_take_effect = false;  ///< the cluster may still commit the request
};

/// Runs `inquest vm VERB VM OPTIONS...`, so that a plan's options mean what they mean when typed.
tl::expected<void, Failure> run_vm_command(const Command& command, const std::string& verb,
                                           const std::string& vm, const Words& options = {});

/// Runs a program; the error is the last line of its output.
tl::expected<void, Failure> run_program(const Words& words, const std::string& timeout);

/// This program, with the folders that it was given.
Words own_program(const Command& command);

/// One switch at a time on this node. Child processes inherit the lock, so that a second run also
/// waits for those of a run that was killed.
tl::expected<Descriptor, std::string> lock_switching(const Command& command);

}  // namespace inquest::cli::importing
