#include "vmguard/proxmox/task_log.hpp"

#include "vmguard/proxmox/task.hpp"

#include <algorithm>
#include <vector>

namespace inquest::proxmox {
namespace {

/// Its arguments are the type, the ID, the log, and the error if there is one.
constexpr const char* task_in_perl =
    "use PVE::RPCEnvironment; PVE::RPCEnvironment->setup_default_cli_env(); "
    "PVE::RPCEnvironment::get()->fork_worker(shift, shift, undef, "
    "sub { print shift @ARGV; die @ARGV if @ARGV });";

}  // namespace

void log_task(const Context& context, const std::string& type, const std::string& id,
              const TaskOutcome& outcome) {
    const std::string subject = "vm=" + id + " task=" + type;
    context.log(subject + (outcome.error ? " failed=\"" + outcome.error->message + "\"" : ""));
    std::vector<std::string> words{"perl", "-e", task_in_perl, type, id, outcome.output};
    if (outcome.error) words.push_back(outcome.error->message + "\n");
    // systemd-run would expand a dollar sign.
    for (std::string& word : words) std::ranges::replace(word, '$', '?');
    if (const auto error = Task(words).finish())
        context.log(subject + " listed=no why=\"" + error->message + "\"");
}

}  // namespace inquest::proxmox
