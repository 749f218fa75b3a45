// Guards the guests of Proxmox VE that get the tag `inquest`.
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/proxmox_table.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <string>

namespace inquest::cli::setup {

void set_up_guarding_by_tag(const Session& session) {
    const auto& folder = session.command.etc;
    if (!proxmox::is_installed() || config::proxmox_table_of(folder).guard_by_tag.has_value())
        return;
    if (!session.says_yes("guard_by_tag")) return;
    const std::string text = config::with_guard_by_tag(session.node_text());
    // This stops the wizard if the new text is invalid.
    session.host_with(text);
    write(folder / "node.toml", text, files::Readers::everybody);
}

}  // namespace inquest::cli::setup
