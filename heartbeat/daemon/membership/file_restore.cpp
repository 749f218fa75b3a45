#include "heartbeat/daemon/membership/file_restore.hpp"

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/base/files/kept_copy.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/config/agreed.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/config/here.hpp"
#include "heartbeat/daemon/membership/startup.hpp"
#include "heartbeat/store/database.hpp"
#include "heartbeat/wire/bus/agreed_keys.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <string>
#include <sys/stat.h>
#include <system_error>
#include <utility>

namespace inquest::daemon {
namespace {

bool is_absent(const std::filesystem::path& file) {
    std::error_code error;
    return !std::filesystem::exists(file, error) && !error;
}

bool fits_this_host(const config::HostConfig& host) {
    const auto here = config::addresses_here();
    return here && !config::has_error(config::misplaced(host, *here));
}

/// A wrong mode or owner is no damage: the administrator must learn that others could read the
/// keys.
bool are_keys_damaged(const std::filesystem::path& etc) {
    config::Text text = config::read_keys(etc);
    if (!text) return is_absent(config::keys_path(etc));
    const bool is_valid = wire::parse_keys(*text, {}).has_value();
    wire::wipe(*text);
    return !is_valid;
}

void restore_and_log(const std::filesystem::path& file, const std::string& text,
                     files::Readers readers) {
    if (const auto line = files::restore_from_ledger(file, text, readers))
        service::log_warning("inquestd", *line);
    else
        service::log_error("inquestd", line.error().message);
}

void restore_files_of(MemberId self, const agreement::Agreement& agreement,
                      const std::filesystem::path& etc) {
    const config::Texts texts = config::read_texts(etc);
    const std::string rendered = config::render(agreement.state());
    const auto agreed = config::read({texts.node, rendered});
    const auto found = config::read(texts);
    if (!agreed || agreed->self != self) return;
    // Then the ledger may be the wrong file.
    if (found && (found->cluster.name != agreed->cluster.name || found->self != self)) return;
    if (are_keys_damaged(etc)) {
        ::mkdir(config::keys_path(etc).parent_path().c_str(), 0700);
        std::string keys = wire::keys_text(agreement.keys());
        restore_and_log(config::keys_path(etc), keys, files::Readers::owner);
        wire::wipe(keys);
    }
    if (!found || (!fits_this_host(*found) && fits_this_host(*agreed)))
        restore_and_log(etc / "cluster.toml", rendered, files::Readers::everybody);
}

}  // namespace

void restore_host_files(const std::filesystem::path& etc, const std::filesystem::path& state) {
    if (is_absent(etc / "cluster.toml") || is_absent(state / "ledger.db")) return;
    if (!is_absent(state / "removed") || !is_absent(state / "begin")) return;
    auto stored = store::Database::inspect(state / "ledger.db");
    if (!stored) return service::log_error("inquestd", stored.error().line);
    const MemberId self = stored->identity.member;
    agreement::Settings settings;
    settings.ledger.self = self;
    auto agreement = agreement::Agreement::open(settings, std::move(stored->restored), Instant{});
    if (!agreement) return service::log_error("inquestd", agreement.error());
    agreement::Actions replayed;
    agreement->step(Instant{}, ledger::Persisted{}, replayed);
    if (is_member(agreement->state(), self)) restore_files_of(self, *agreement, etc);
}

}  // namespace inquest::daemon
