#include "heartbeat/cli/setup/steps/session.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/client/daemon_process.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/settings/text_format.hpp"

namespace inquest::cli::setup {

void must(wire::Exit exit) {
    if (exit != wire::Exit::healthy && exit != wire::Exit::degraded) throw Stop{exit};
}

Session::Session(Command typed, RunCommand run_command)
    : AnswerFile(typed.life.file), command(std::move(typed)), run_(run_command) {
    command.life.guided = true;
}

Session Session::with(const Keys& answers) const {
    Session copy = *this;
    copy.add_answers(answers);
    return copy;
}

wire::Exit Session::run(const std::vector<std::string>& words) const {
    print("+ inquest " + clean(join(words, " ")) + "\n");
    auto parsed = parse_command(words);
    if (!parsed) stop(parsed.error().text, "");
    parsed->etc = command.etc;
    parsed->state = command.state;
    parsed->run = command.run;
    parsed->life.timeout = command.life.timeout;
    parsed->life.has_timeout = true;
    parsed->life.guided = true;
    return run_(*parsed);
}

/// One change at a time: a pushed file would undo what the wizard of another node has just added.
void Session::change(const config::Wanted::Change& wanted) const {
    Waiting waiting(command.life.timeout);
    must(agree(command, request_for(state(), wanted), "the configuration is not changed", waiting));
}

api::Status Session::status() const { return must(api::ask<api::Status>(command.run)); }

api::Vms Session::vms() const { return must(api::ask<api::Vms>(command.run)); }

ClusterState Session::state() const { return must(agreed_state(command)); }

config::HostConfig Session::host() const {
    auto read = config::read_folder(command.etc);
    if (!read) stop(to_string(read.error().front()), "");
    return std::move(*read);
}

std::string Session::node_text() const { return config::read_texts(command.etc).node.value_or(""); }

config::HostConfig Session::host_with(const std::string& node_toml) const {
    auto texts = config::read_texts(command.etc);
    texts.node = node_toml;
    if (is_daemon_running()) texts.cluster = config::render(state());
    auto read = config::read(texts);
    if (!read) stop(to_string(read.error().front()), "");
    return std::move(*read);
}

bool Session::is_daemon_running() const { return daemon_pid(folders(command)) != 0; }

void Session::add_to_node_file(const std::string& table) const {
    // Where the file cannot be written, inquestd must keep running.
    write(command.etc / "node.toml", node_text() + "\n" + table, files::Readers::everybody);
    if (!is_daemon_running()) return;
    Waiting waiting(command.life.timeout);
    must(stop_daemon(folders(command), waiting, AtBoot::starts));
    must(start_daemon(folders(command), waiting));
}

void write(const std::filesystem::path& file, const std::string& text, files::Readers readers) {
    if (const auto problem = files::write_own_file(file, text, readers)) stop(problem->message, "");
    tell("Wrote " + file.string() + ".");
}

}  // namespace inquest::cli::setup
