#include "heartbeat/daemon/membership/startup.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/config/agreed.hpp"
#include "heartbeat/config/digest.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/daemon/membership/ledger_port.hpp"
#include "heartbeat/daemon/membership/recovering.hpp"
#include "heartbeat/wire/bus/agreed_keys.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

namespace inquest::daemon {
namespace {

/// `timing`: that of the files, since the ledger's state may be older at a start.
agreement::Settings settings_of(const Identity& identity, const Timing& timing) {
    agreement::Settings settings;
    settings.ledger.self = identity.self;
    settings.ledger.seed = random_id();
    settings.boot = {identity.self, identity.incarnation, identity.boot_tag,
                     MachineId(identity.machine)};
    settings.ledger = agreement::with_timeouts(settings.ledger, timing);
    return settings;
}

agreement::Agreement open_agreement(const agreement::Settings& settings,
                                    ledger::Restored restored) {
    auto agreement = agreement::Agreement::open(settings, std::move(restored), read_clocks().now);
    if (!agreement)
        throw service::Failure(agreement.error() +
                               ": install the version that this node ran before");
    return std::move(*agreement);
}

/// Replays the committed entries into the state. Their events were reported by an earlier run.
agreement::Agreement opened(const agreement::Settings& settings, ledger::Restored restored) {
    agreement::Agreement agreement = open_agreement(settings, std::move(restored));
    agreement::Actions past;
    agreement.step(read_clocks().now, ledger::Persisted{}, past);
    for (const agreement::Action& action : past) {
        if (const auto* unreadable = std::get_if<agreement::Unreadable>(&action))
            throw service::Failure(
                fmt::format("entry {} of the ledger is not understood: install the "
                            "version of inquestd that this node ran before",
                            unreadable->index));
    }
    return agreement;
}

/// The ledger's keys, then those that only cluster.keys has. Either may be ahead, because neither
/// write waits for the other.
std::vector<AgreedKey> merged_with_file(std::vector<AgreedKey> keys, std::string_view text) {
    for (const AgreedKey& written : wire::agreed_keys(text)) {
        const bool known = std::any_of(keys.begin(), keys.end(), [&](const AgreedKey& key) {
            return key.number == written.number || key.key == written.key;
        });
        if (!known) keys.push_back(written);
    }
    return keys;
}

/// Wipes a text that holds keys when it goes out of scope.
class KeysText {
 public:
    explicit KeysText(std::string& text) : text_(text) {}
    ~KeysText() { wire::wipe(text_); }
    KeysText(const KeysText&) = delete;
    KeysText& operator=(const KeysText&) = delete;

 private:
    std::string& text_;
};

/// A new member may have been sent a state that is older than its own invitation.
bool was_removed(const ClusterState& state, MemberId self) {
    return state.founded() && state.member(self) == nullptr && self <= state.newest_id;
}

void carry_out_recovery(const std::filesystem::path& state, const Identity& identity,
                        MembershipStart& found) {
    LedgerStart& start = found.start;
    auto recovered = recover(state, identity, found.files.config, std::move(*start.opened));
    if (!recovered) throw service::Failure(recovered.error());
    start.opened.emplace(std::move(recovered->opened));
    if (recovered->word.empty()) return;
    start.generation_began = recovered->began;
    start.word = recovered->word;
}

}  // namespace

MembershipStart load_membership(const Identity& identity, HardwareId hardware,
                                const std::filesystem::path& etc,
                                const std::filesystem::path& state, HostFiles files,
                                const std::filesystem::path& scratch) {
    auto keys = config::read_keys(etc);
    if (!keys) throw service::Failure(to_string(keys.error()));
    const KeysText wiped(*keys);
    auto start = scratch.empty()
                     ? begin_membership(state, identity, files.config, *keys, wall_seconds())
                     : begin_from_copy(state, files.config, scratch);
    if (!start) throw service::Failure(start.error());
    MembershipStart found{std::move(*start), std::nullopt, std::move(files)};
    if (!found.start.opened) return found;

    if (scratch.empty()) carry_out_recovery(state, identity, found);
    agreement::Settings settings = settings_of(identity, found.files.config.cluster.timing);
    settings.keys_of_file = wire::agreed_keys(*keys);
    settings.hardware = hardware;
    found.agreement = opened(settings, std::move(found.start.opened->restored));
    const ClusterState& agreed = found.agreement->state();
    if (was_removed(agreed, identity.self)) {
        found.start.mode = LedgerStart::Mode::removed;
        found.start.word = "a committed change has removed this node from the cluster";
        found.agreement.reset();
    } else if (is_member(agreed, identity.self)) {
        // The file's keys belong to the previous generation.
        const auto keyring = found.start.generation_began
                                 ? agreed.keys
                                 : merged_with_file(found.agreement->keys(), *keys);
        HostFiles followed = committed_files(agreed, found.files.config, keyring);
        found.file_differs = config::digest(followed.config) != config::digest(found.files.config);
        found.files = std::move(followed);
    }
    return found;
}

bool is_member(const ClusterState& state, MemberId self) {
    return state.founded() && state.member(self) != nullptr;
}

HostFiles committed_files(const ClusterState& state, const config::HostConfig& here,
                          const std::vector<AgreedKey>& keys) {
    HostFiles files{config::host_config(state, here),
                    wire::keyring_of(keys, wire::cluster_tag(state.name)),
                    {}};
    files.warnings = files.config.warnings;
    return files;
}

}  // namespace inquest::daemon
