#include "heartbeat/daemon/membership/bootstrap.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/core/cluster/cluster_rules.hpp"
#include "heartbeat/daemon/membership/recovering.hpp"
#include "heartbeat/wire/bus/agreed_keys.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <sys/stat.h>

namespace inquest::daemon {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t small_file_max = 4096;

fs::path begin_file(const fs::path& state) { return state / "begin"; }
fs::path member_file(const fs::path& state) { return state / "member"; }
fs::path removed_file(const fs::path& state) { return state / "removed"; }
fs::path ledger_file(const fs::path& state) { return state / "ledger.db"; }

// ---- The founding -------------------------------------------------------------------------------

AgreedPath settings_of(const config::HostConfig& here, std::size_t position) {
    const PathConfig& path = here.cluster.paths[position];
    return {.name = path.name,
            .kind = path.kind,
            .fate = path.fate,
            .port = here.ports[position],
            .admin = path.admin};
}

AgreedMember founder(const config::HostConfig& here) {
    const MemberConfig& self = here.member(here.self);
    AgreedMember member{.id = here.self,
                        .name = self.name,
                        .role = self.role,
                        .votes = Vote::yes,
                        .join_state = AgreedMember::JoinState::joined};
    for (std::size_t position = 0; position < here.cluster.paths.size(); ++position) {
        const PathId path(static_cast<std::uint8_t>(position));
        if (const config::Endpoint* end = here.endpoint(here.self, path))
            member.addresses.push_back({path, end->address.text});
    }
    return member;
}

std::vector<ClusterEntry::Body> founding_entries(const config::HostConfig& here,
                                                 const ClusterUuid& uuid, std::string_view keys) {
    std::vector<ClusterEntry::Body> bodies;
    bodies.emplace_back(Founded{here.cluster.name, uuid, here.cluster.timing});
    for (std::size_t position = 0; position < here.cluster.paths.size(); ++position)
        bodies.emplace_back(
            PathSet{PathId(static_cast<std::uint8_t>(position)), settings_of(here, position)});
    if (here.cluster.storm != FenceRateLimit{})
        bodies.emplace_back(FenceRateLimitSet{here.cluster.storm});
    bodies.emplace_back(Invited{founder(here)});
    for (const AgreedKey& key : wire::agreed_keys(keys)) bodies.emplace_back(KeyAdded{key});
    // No member with an older release exists yet.
    bodies.emplace_back(LevelSet{supported_level, std::string(first_version_of(supported_level))});
    if (const auto percent = here.cluster.overcommit_percent)
        bodies.emplace_back(OvercommitSet{*percent});
    if (const auto& policy = here.cluster.recovery) bodies.emplace_back(RecoveryPolicySet{*policy});
    return bodies;
}

// ---- The files ----------------------------------------------------------------------------------

tl::expected<std::optional<Begin>, std::string> read_begin(const fs::path& state) {
    const auto text = files::read_own_file(begin_file(state), small_file_max);
    if (!text) return tl::unexpected(text.error());
    if (!*text) return std::nullopt;
    const auto begin = parse_begin(**text);
    // A reset would delete a ledger that may have voted, or may be the only one.
    if (!begin && fs::exists(ledger_file(state)))
        return tl::unexpected(
            fmt::format("{}: {}: move it aside and start inquestd; only if this node had not "
                        "joined yet, run `inquest reset-node` and invite it again",
                        begin_file(state).string(), begin.error()));
    if (!begin)
        return tl::unexpected(
            fmt::format("{}: {}: remove it with `inquest reset-node`, and start over",
                        begin_file(state).string(), begin.error()));
    return *begin;
}

tl::expected<ledger::Restored, std::string> beginning_of(const fs::path& state,
                                                         const Identity& boot,
                                                         const config::HostConfig& here,
                                                         const Begin& begin, std::string_view keys,
                                                         std::int64_t wall_seconds) {
    if (const auto* found = std::get_if<BeginFounding>(&begin))
        return founding(here, found->uuid, keys, wall_seconds);
    if (const auto* restoring = std::get_if<BeginRestoring>(&begin))
        return restored_ledger(state, boot, here, keys, restoring->wall_seconds, restoring->user);
    return ledger::blank();
}

/// Creates the ledger atomically: the file is either complete or absent.
std::optional<Error> create(const fs::path& state, const Identity& boot,
                            const config::HostConfig& here, const Begin& begin,
                            std::string_view keys, std::int64_t wall_seconds) {
    const auto restored = beginning_of(state, boot, here, begin, keys, wall_seconds);
    if (!restored) return Error{restored.error()};
    const store::Identity identity{here.cluster.name, here.self};
    const auto created = store::Database::create(ledger_file(state), identity, *restored);
    if (!created) return Error{created.error().line};
    return std::nullopt;
}

bool is_restoring(const std::optional<Begin>& begin) {
    return begin && std::holds_alternative<BeginRestoring>(*begin);
}

tl::expected<LedgerStart, std::string> open(const fs::path& state, const config::HostConfig& here) {
    auto opened = store::Database::open(ledger_file(state), {here.cluster.name, here.self}, {});
    if (!opened) return tl::unexpected(opened.error().line);
    LedgerStart start{.mode = LedgerStart::Mode::ledger};
    start.opened.emplace(std::move(*opened));
    return start;
}

}  // namespace

ledger::Restored founding(const config::HostConfig& here, const ClusterUuid& uuid,
                          std::string_view keys, std::int64_t wall_seconds) {
    ClusterState state;
    for (ClusterEntry::Body& body : founding_entries(here, uuid, keys)) {
        ClusterEntry entry{.asked_by = here.self, .wall_seconds = wall_seconds};
        entry.body = std::move(body);
        apply(state, state.index + 1, entry, wire::encode(entry));
    }
    return ledger_of_one(state, here.self, ledger::Term(1));
}

tl::expected<LedgerStart, std::string> begin_membership(const fs::path& state, const Identity& boot,
                                                        const config::HostConfig& here,
                                                        std::string_view keys,
                                                        std::int64_t wall_seconds) {
    const auto removed = files::read_own_file(removed_file(state), small_file_max);
    if (!removed) return tl::unexpected(removed.error());
    if (*removed) return LedgerStart{.mode = LedgerStart::Mode::removed, .word = **removed};

    const auto begin = read_begin(state);
    if (!begin) return tl::unexpected(begin.error());
    const bool is_member = fs::exists(member_file(state));
    const bool has_ledger = fs::exists(ledger_file(state));
    if (!*begin && !is_member && !has_ledger) return LedgerStart{};
    if (!has_ledger) {
        if (is_member && !is_restoring(*begin)) {
            return LedgerStart{
                .mode = LedgerStart::Mode::ledger_lost,
                .word = fmt::format(
                    "{} is gone, and with it the entries that this node has acknowledged: not "
                    "voting: remove it on another node, reset it and invite it again; if all "
                    "others are lost, see `inquest ledger restore --help`",
                    ledger_file(state).string())};
        }
        if (const auto problem = create(state, boot, here, **begin, keys, wall_seconds))
            return tl::unexpected(problem->message);
    }
    if (!is_member) {
        const std::string text = fmt::format("member {}\n", here.self.value);
        if (const auto problem =
                files::write_own_file(member_file(state), text, files::Readers::everybody))
            return tl::unexpected(problem->message);
    }
    auto start = open(state, here);
    if (start && is_restoring(*begin)) {
        const auto restored = whole_state(here.self, start->opened->restored);
        start->generation_began = restored.has_value();
        start->word = restored ? recovery_summary(*restored) : "";
    }
    if (start && *begin) {
        start->was_begun = true;
        if (const auto* joining = std::get_if<BeginJoining>(&**begin))
            start->secret = joining->secret;
        else
            end_bootstrap(state);
    }
    return start;
}

tl::expected<LedgerStart, std::string> begin_from_copy(const fs::path& state,
                                                       const config::HostConfig& here,
                                                       const fs::path& scratch) {
    const auto removed = files::read_own_file(removed_file(state), small_file_max);
    if (!removed) return tl::unexpected(removed.error());
    if (*removed) return LedgerStart{.mode = LedgerStart::Mode::removed, .word = **removed};
    std::error_code error;
    fs::remove_all(scratch, error);
    // The ledger has the cluster's keys.
    if (::mkdir(scratch.c_str(), 0700) != 0) error.assign(errno, std::generic_category());
    for (const char* name : {"ledger.db", "ledger.db-wal"}) {
        if (!error && fs::exists(state / name, error))
            fs::copy_file(state / name, scratch / name, error);
    }
    auto opened = store::Database::open(ledger_file(scratch), {here.cluster.name, here.self},
                                        {.reserve_bytes = 0});
    std::error_code ignored;
    fs::remove_all(scratch, ignored);
    if (error || !opened)
        return tl::unexpected(fmt::format(
            "{} cannot be written, and a copy of its ledger cannot be used ({}): fix the disk",
            state.string(), error ? error.message() : opened.error().line));
    LedgerStart start{.mode = LedgerStart::Mode::ledger};
    start.opened.emplace(std::move(*opened));
    start.write_error = Error{fmt::format(
        "{} could not be written when inquestd started, so it needs a restart afterwards",
        state.string())};
    return start;
}

void end_bootstrap(const fs::path& state) {
    files::remove_own_file(state / "join-seed");
    files::remove_own_file(begin_file(state));
}

void mark_removed(const fs::path& state, std::string_view word) {
    // If the disk is full, the members send the removal notice again.
    static_cast<void>(files::write_own_file(removed_file(state), word, files::Readers::everybody));
}

}  // namespace inquest::daemon
