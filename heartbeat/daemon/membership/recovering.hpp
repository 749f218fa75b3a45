// Quorum recovery: after a majority is lost, the ledger starts a new generation with this node
// alone.
//
//   STATE/recover    the administrator's confirmation. The daemon that received it exited at once;
//                    the next start carries it out
//   STATE/restore    the backup that a new ledger starts from, if STATE/begin says so
//
// A start that finds STATE/recover takes these steps, and may be killed after any of them:
//   1. Create the new ledger beside the old one: the old state, all other members removed, and
//      a new key.
//   2. Replace the old ledger atomically, and keep it as ledger.db-old.
//   3. Rewrite cluster.keys and cluster.toml.
//   4. Report the event, and delete STATE/recover.
// Before step 2 the old generation is in force, afterwards the new one. A confirmation is valid
// only in the same boot and for the same ledger: a node that has voted or accepted an entry since
// may have found its majority again.
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/ledger/snapshot.hpp"
#include "heartbeat/store/database.hpp"

#include <tl/expected.hpp>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

namespace inquest::daemon {

/// What was confirmed, and the ledger as it was then.
struct ConfirmedRecovery {
    std::uint32_t generation = 0;  ///< the one to begin
    ledger::Term term;
    MemberId vote;
    ledger::Index last;  ///< the last entry of its log
    Incarnation incarnation;
    std::uint32_t boot_tag = 0;
    std::int64_t wall_seconds = 0;  ///< since 1970
    std::string user;

    friend bool operator==(const ConfirmedRecovery&, const ConfirmedRecovery&) = default;
};

std::string recovery_text(const ConfirmedRecovery& confirmed);
tl::expected<ConfirmedRecovery, std::string> parse_recovery(std::string_view text);

std::filesystem::path recover_file(const std::filesystem::path& state);
std::filesystem::path restore_file(const std::filesystem::path& state);

/// The state after all entries of the log, also those not known to be committed: the lost majority
/// may have committed them.
tl::expected<ClusterState, std::string> whole_state(MemberId self, ledger::Restored restored);

/// A ledger whose snapshot is `state`, and whose only voter is `self`.
ledger::Restored ledger_of_one(const ClusterState& state, MemberId self, ledger::Term term);

/// A ledger that continues from `base` with the recovered member alone, or the rules' refusal.
tl::expected<ledger::Restored, EntryRefusal> new_generation(const ClusterState& base,
                                                            ledger::Term term,
                                                            const Recovered& recovered);

/// The ledger after a start has handled STATE/recover.
struct Recovering {
    store::Database::Opened opened;
    /// The outcome, for the log and the events; empty if no recovery was requested.
    std::string word;
    bool began = false;
};

/// Carries out a confirmed recovery. After an error the daemon must not start.
tl::expected<Recovering, std::string> recover(const std::filesystem::path& state,
                                              const Identity& identity,
                                              const config::HostConfig& here,
                                              store::Database::Opened opened);

/// Step 4: deletes STATE/recover.
void end_recovery(const std::filesystem::path& state);

/// A new ledger from STATE/restore. `keys` is the text of cluster.keys: a former member that
/// returns with such a key can then be sent a removal notice.
tl::expected<ledger::Restored, std::string> restored_ledger(
    const std::filesystem::path& state, const Identity& boot, const config::HostConfig& here,
    std::string_view keys, std::int64_t wall_seconds, const std::string& user);

/// The event's text: "generation 2 began with n1 alone, ...".
std::string recovery_summary(const ClusterState& state);

}  // namespace inquest::daemon
