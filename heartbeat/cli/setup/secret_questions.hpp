// Asks for the secrets that this node lacks. A plan of one node cannot copy them from the others.
#pragma once

#include "heartbeat/cli/setup/plan/plan.hpp"
#include "heartbeat/cli/setup/steps/session.hpp"

namespace inquest::cli::setup {

/// Asks for the passwords of the other nodes' BMCs, each secrets file once, and stores them.
class PasswordQuestions {
 public:
    PasswordQuestions(const Session& session, const Plan& plan) : session_(session), plan_(plan) {}

    /// For the BMCs that the token names, so that the first probes work.
    void ask_before_join();
    /// For those that the ledger names. Tests them all, and asks again where one fails.
    void ask_and_test();
    /// For the BMCs that the invited nodes will add, which spares this node a second run.
    void ask_for_invited();

    /// True if this node's own BMC can use the secrets file that all BMCs share.
    bool has_common_password() const;

 private:
    void ask_for(const FenceDevice& device);

    const Session& session_;
    const Plan& plan_;
    std::set<std::string> asked_;
};

/// The answers `notify.secret.*` for the targets whose secret this node lacks.
Keys ask_notify_secrets(const Session& session, const Plan& plan);

}  // namespace inquest::cli::setup
