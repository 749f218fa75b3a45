// One run of setup: its answers, and the commands that its steps use. A failure throws Stop.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/files/whole_file.hpp"
#include "heartbeat/cli/client/agreed_config.hpp"
#include "heartbeat/cli/setup/steps/answer_file.hpp"
#include "heartbeat/cli/setup/steps/output.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace inquest::cli::setup {

using RunCommand = wire::Exit (*)(const Command&);

template <typename T>
T must(Or<T> result) {
    if (!result) throw Stop{refused(result.error())};
    if constexpr (!std::is_void_v<T>) return std::move(*result);
}

/// A degraded result passes.
void must(wire::Exit exit);

class Session : public AnswerFile {
 public:
    Session(Command typed, RunCommand run_command);

    /// A copy with these answers too.
    Session with(const Keys& answers) const;
    /// True in `inquest setup --part`, whose answers come from a plan.
    bool is_part() const { return !command.life.part.empty(); }

    /// False if the answers are those of an administrator's file.
    bool follows_plan() const { return is_part() || command.life.file.empty(); }

    /// Shows `inquest WORDS...`, and runs it.
    wire::Exit run(const std::vector<std::string>& words) const;
    void change(const config::Wanted::Change& wanted) const;
    api::Status status() const;
    api::Vms vms() const;
    ClusterState state() const;
    /// The node's files.
    config::HostConfig host() const;
    std::string node_text() const;
    /// The agreed state, which cluster.toml follows a moment later, with this text of node.toml.
    config::HostConfig host_with(const std::string& node_toml) const;
    bool is_daemon_running() const;
    /// Appends a table to node.toml, and restarts inquestd if it runs.
    void add_to_node_file(const std::string& table) const;

    Command command;

 private:
    RunCommand run_;
};

void write(const std::filesystem::path& file, const std::string& text, files::Readers readers);

}  // namespace inquest::cli::setup
