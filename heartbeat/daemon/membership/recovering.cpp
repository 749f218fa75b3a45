#include "heartbeat/daemon/membership/recovering.hpp"

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/core/cluster/cluster_rules.hpp"
#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/wire/bus/agreed_keys.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "heartbeat/wire/bus/ledger_backup.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

namespace inquest::daemon {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t recover_file_max = 4096;

using Said = tl::unexpected<std::string>;

store::Identity identity_of(const config::HostConfig& here) {
    return {here.cluster.name, here.self};
}

/// Checks that the ledger and the boot are those of the confirmation.
std::optional<std::string> why_given_up(const ConfirmedRecovery& confirmed,
                                        const Identity& identity, const ledger::Restored& restored,
                                        const ClusterState& base) {
    if (confirmed.generation != base.generation + 1) return "it was meant for another generation";
    const bool same_boot =
        confirmed.incarnation == identity.incarnation && confirmed.boot_tag == identity.boot_tag;
    if (!same_boot) return "this machine was booted since it was confirmed";
    const ledger::Index last =
        restored.entries.empty() ? restored.snapshot.index : restored.entries.back().index;
    const bool same_ledger = confirmed.term == restored.term && confirmed.vote == restored.vote &&
                             confirmed.last == last;
    if (!same_ledger) return "the ledger has changed since it was confirmed";
    return std::nullopt;
}

Recovered recovery_entry(const ClusterState& base, MemberId survivor, std::string user,
                         std::int64_t wall_seconds) {
    return {.generation = base.generation + 1,
            .survivor = survivor,
            .key = wire::draw_key(base.keys),
            .user = std::move(user),
            .wall_seconds = wall_seconds};
}

/// The host that restores a backup may be another machine, and count its boots from 1 again. So no
/// later boot could prove an earlier one ended, and only the running boot keeps its VMs.
void forget_boots(ClusterState& state, const Identity& running) {
    for (AgreedMember& member : state.members) {
        member.incarnation = {};
        member.boot_tag = 0;
        member.machine = {};
    }
    const auto has_ended = [&](const VmOwner& owner) {
        return owner.member == running.self &&
               (owner.incarnation != running.incarnation || owner.boot_tag != running.boot_tag);
    };
    for (GuardedVm& vm : state.vms.list) {
        if (vm.co_owner && has_ended(vm.co_owner->boot)) vm.co_owner.reset();
        if (vm.owner && has_ended(*vm.owner)) vm.owner.reset();
    }
}

/// Steps 1 and 2. The old ledger is closed first, and stays unchanged if anything fails.
tl::expected<Recovering, std::string> replaced(const config::HostConfig& here,
                                               store::Database::Opened old,
                                               const ledger::Restored& begun) {
    const fs::path file = old.database.file();
    old.database.close();
    if (const auto done = store::Database::replace(file, identity_of(here), begun); !done)
        return Said(done.error().line);
    auto opened = store::Database::open(file, identity_of(here), {});
    if (!opened) return Said(opened.error().line);
    const auto state = whole_state(here.self, opened->restored);
    if (!state) return Said(state.error());
    return Recovering{std::move(*opened), recovery_summary(*state), true};
}

Recovering given_up(const fs::path& state, store::Database::Opened opened, std::string_view why) {
    files::remove_own_file(recover_file(state));
    return {std::move(opened),
            fmt::format(
                "recover-quorum was aborted: {}: see `inquest status`, and run it again if needed",
                why),
            false};
}

tl::expected<ConfirmedRecovery, std::string> confirmed_in(const fs::path& file,
                                                          std::string_view text) {
    auto confirmed = parse_recovery(text);
    if (!confirmed)
        return Said(fmt::format("{}: {}: remove it, and run `inquest recover-quorum` again",
                                file.string(), confirmed.error()));
    return confirmed;
}

}  // namespace

fs::path recover_file(const fs::path& state) { return state / "recover"; }
fs::path restore_file(const fs::path& state) { return state / "restore"; }

tl::expected<ClusterState, std::string> whole_state(MemberId self, ledger::Restored restored) {
    if (!restored.entries.empty()) restored.commit = restored.entries.back().index;
    agreement::Settings settings;
    settings.ledger.self = self;
    auto agreement = agreement::Agreement::open(settings, std::move(restored), Instant{});
    if (!agreement) return Said(agreement.error() + ": install the version that ran here before");
    agreement::Actions told;
    agreement->step(Instant{}, ledger::Persisted{}, told);
    for (const agreement::Action& action : told) {
        if (const auto* unreadable = std::get_if<agreement::Unreadable>(&action))
            return Said(
                fmt::format("entry {} of the ledger is not understood: install the "
                            "version of inquestd that this node ran before",
                            unreadable->index));
    }
    // A recovery must not leave out the entries of a later release.
    if (const auto& release = agreement->outdated())
        return Said(fmt::format("entry {} of the ledger is not understood: install {}",
                                agreement->state().index + 1, *release));
    return agreement->state();
}

ledger::Restored ledger_of_one(const ClusterState& state, MemberId self, ledger::Term term) {
    ledger::Voters voters;
    voters.push_back(self);
    ledger::Restored begun = ledger::beginning(voters);
    begun.term = term;
    begun.vote = self;
    begun.commit = ledger::Index(state.index);
    begun.snapshot.index = begun.commit;
    begun.snapshot.term = term;
    begun.snapshot.bytes = wire::encode(state);
    return begun;
}

tl::expected<ledger::Restored, EntryRefusal> new_generation(const ClusterState& base,
                                                            ledger::Term term,
                                                            const Recovered& recovered) {
    ClusterEntry entry{.asked_by = recovered.survivor, .wall_seconds = recovered.wall_seconds};
    ClusterState state = base;
    // The survivor is a majority and every member at once. Older levels would not record the wait
    // for the old leases.
    for (const auto level : {oldest_running_level, supported_level}) {
        if (state.level >= level) continue;
        entry.body = LevelSet{level, std::string(first_version_of(level))};
        const EntryRefusal refusal = apply(state, state.index + 1, entry, wire::encode(entry));
        if (refusal != EntryRefusal::none) return tl::unexpected(refusal);
    }
    entry.body = recovered;
    const EntryRefusal refusal = apply(state, state.index + 1, entry, wire::encode(entry));
    if (refusal != EntryRefusal::none) return tl::unexpected(refusal);
    return ledger_of_one(state, recovered.survivor, term);
}

tl::expected<Recovering, std::string> recover(const fs::path& state, const Identity& identity,
                                              const config::HostConfig& here,
                                              store::Database::Opened opened) {
    const fs::path file = recover_file(state);
    const auto text = files::read_own_file(file, recover_file_max);
    if (!text) return Said(text.error());
    if (!*text) return Recovering{std::move(opened), "", false};
    const auto confirmed = confirmed_in(file, **text);
    if (!confirmed) return Said(confirmed.error());
    const auto base = whole_state(identity.self, opened.restored);
    if (!base) return Said(base.error());
    // Killed after step 2: only the report and the cleanup remain.
    const bool begun_before =
        !base->recoveries.empty() && base->recoveries.back().generation == confirmed->generation;
    if (begun_before) return Recovering{std::move(opened), recovery_summary(*base), true};
    if (const auto why = why_given_up(*confirmed, identity, opened.restored, *base))
        return given_up(state, std::move(opened), *why);
    const auto begun =
        new_generation(*base, ledger::Term(opened.restored.term.value + 1),
                       recovery_entry(*base, here.self, confirmed->user, confirmed->wall_seconds));
    if (!begun) return given_up(state, std::move(opened), word(begun.error()));
    return replaced(here, std::move(opened), *begun);
}

void end_recovery(const fs::path& state) {
    files::remove_own_file(recover_file(state));
    files::remove_own_file(restore_file(state));
}

tl::expected<ledger::Restored, std::string> restored_ledger(
    const fs::path& state, const Identity& boot, const config::HostConfig& here,
    std::string_view keys, std::int64_t wall_seconds, const std::string& user) {
    constexpr const char* remedy = "run `inquest ledger restore` again";
    const fs::path file = restore_file(state);
    const auto text = files::read_own_file(file, wire::backup_text_max);
    if (!text) return Said(text.error());
    if (!*text) return Said(fmt::format("{}: file is missing: {}", file.string(), remedy));
    auto backup = wire::decode_backup(**text);
    if (!backup)
        return Said(fmt::format("{}: it is not a usable backup ({}): {}", file.string(),
                                wire::word(backup.error()), remedy));
    ClusterState& base = backup->state;
    if (base.name != here.cluster.name)
        return Said(fmt::format("{}: it belongs to the cluster {}, and cluster.toml to {}: {}",
                                file.string(), base.name, here.cluster.name, remedy));
    forget_boots(base, boot);
    base.keys = wire::agreed_keys(keys);
    base.keys.resize(std::min<std::size_t>(base.keys.size(), 1));
    note_token(base);  // the backup does not say whether a token of 0.5 holds that key
    const auto begun = new_generation(base, ledger::Term(backup->term + 1),
                                      recovery_entry(base, here.self, user, wall_seconds));
    if (!begun)
        return Said(
            fmt::format("{}: no new generation can begin with member {} ({}): restore it "
                        "on a node that voted",
                        file.string(), here.self.value, word(begun.error())));
    return *begun;
}

std::string recovery_summary(const ClusterState& state) {
    if (state.recoveries.empty()) return "";
    const Recovery& recovery = state.recoveries.back();
    std::string left_out;
    for (const Tombstone& tombstone : state.tombstones) {
        if (tombstone.index == recovery.index)
            left_out += (left_out.empty() ? "" : ", ") + tombstone.name;
    }
    const AgreedMember* survivor = state.member(recovery.survivor);
    return fmt::format(
        "generation {} began with {} alone, without {}; {} confirmed that the "
        "majority of generation {} is lost",
        recovery.generation,
        survivor == nullptr ? fmt::format("member {}", recovery.survivor.value) : survivor->name,
        left_out.empty() ? "any other node" : left_out, recovery.user, recovery.generation - 1);
}

}  // namespace inquest::daemon
