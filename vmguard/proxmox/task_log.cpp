#include "vmguard/proxmox/task_log.hpp"

#include "vmguard/domain/summary.hpp"
#include "vmguard/proxmox/task.hpp"

#include <algorithm>
#include <vector>

namespace inquest::proxmox {
namespace {

/// Its arguments are the type, the ID, the log, and the error if there is one. Proxmox VE copies
/// the log to the standard output, where the end of the guard would fail the task with a broken
/// pipe.
constexpr const char* task_in_perl =
    "open STDOUT, '>', '/dev/null'; "
    "use PVE::RPCEnvironment; PVE::RPCEnvironment->setup_default_cli_env(); "
    "PVE::RPCEnvironment::get()->fork_worker(shift, shift, undef, "
    "sub { print shift @ARGV; die @ARGV if @ARGV });";

}  // namespace

bool log_task(const Context& context, const std::string& type, const std::string& id,
              const TaskOutcome& outcome) {
    const std::string subject = (domain::is_vm_id(id) ? "vm=" : "id=") + id + " task=" + type;
    context.log(subject + (outcome.error ? " failed=\"" + outcome.error->message + "\"" : ""));
    std::vector<std::string> words{"perl", "-e", task_in_perl, type, id, outcome.output};
    if (outcome.error) words.push_back(outcome.error->message + "\n");
    // systemd-run would expand a dollar sign.
    for (std::string& word : words) std::ranges::replace(word, '$', '?');
    const auto error = Task(words).finish();
    context.task_entries.record("Proxmox VE", error);
    if (error) context.log(subject + " listed=no why=\"" + error->message + "\"");
    return !error;
}

}  // namespace inquest::proxmox
