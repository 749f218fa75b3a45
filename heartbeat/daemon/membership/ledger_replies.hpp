// What the control socket answers about the ledger and the requests for it, as JSON.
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

/// All that these answers are made of. `agreeing` is nullptr where there is no ledger.
struct LedgerContext {
    LedgerStart::Mode mode = LedgerStart::Mode::files_only;
    std::string word;  ///< why there is none
    MemberId self;
    std::string name;
    const AgreementRunner* runner = nullptr;
    const Node* node = nullptr;
    Instant since;  ///< when this run began to listen
    Instant now;
    bool file_differs = false;  ///< cluster.toml is not what was agreed
};

/// Is it heard by this node, on whatever path?
bool reached(const LedgerContext& context, const AgreedMember& member);

std::string ledger_reply(const LedgerContext& context);
std::string handling_reply(const LedgerContext& context, RequestId request);
/// The token for a member that was invited with this secret.
std::string token_reply(const LedgerContext& context, const std::string& node,
                        const wire::Secret& secret, std::int64_t expires_seconds);
std::string state_text_reply(const LedgerContext& context);
/// `made`: now, as people write it.
Reply backup_reply(const LedgerContext& context, const std::string& made);
/// Where there is no ledger to ask.
std::string no_ledger_reply(const LedgerContext& context);

/// "too few voters reach each other: n2 and n3 are silent; 1 of 3 votes, 2 needed".
std::string blocker(const LedgerContext& context, agreement::Holdup holdup);

}  // namespace inquest::daemon
