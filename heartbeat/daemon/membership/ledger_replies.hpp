// The JSON replies of the control socket about the ledger and its requests. They change nothing.
#pragma once

#include "heartbeat/bus/carrier.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/host/reply.hpp"
#include "heartbeat/daemon/membership/agreement_runner.hpp"
#include "heartbeat/daemon/membership/bootstrap.hpp"
#include "heartbeat/wire/local/change.hpp"

#include <cstdint>
#include <string>

namespace inquest::daemon {

/// The input of these replies. `runner` is nullptr if there is no ledger.
struct LedgerContext {
    LedgerStart::Mode mode = LedgerStart::Mode::files_only;
    std::string word;  ///< why there is none
    MemberId self;
    std::string name;
    const AgreementRunner* runner = nullptr;
    const Node* node = nullptr;
    Instant since;  ///< when this run began to receive
    Instant now;
    bool file_differs = false;  ///< cluster.toml differs from the committed state
};

/// True if this node hears the member on any path.
bool reached(const LedgerContext& context, const AgreedMember& member);

std::string ledger_reply(const LedgerContext& context);
std::string handling_reply(const LedgerContext& context, RequestId request);
/// The token for a member that was invited with this secret.
std::string token_reply(const LedgerContext& context, const std::string& node,
                        const wire::Secret& secret, std::int64_t expires_seconds);
std::string state_text_reply(const LedgerContext& context);
/// `made` is the current time, formatted.
Reply backup_reply(const LedgerContext& context, const std::string& made);
/// The error reply of a node without a ledger.
std::string no_ledger_reply(const LedgerContext& context);

/// "too few voters reach each other: n2 and n3 are silent; 1 of 3 votes, 2 needed".
std::string blocker(const LedgerContext& context, agreement::Blocker holdup);

}  // namespace inquest::daemon
