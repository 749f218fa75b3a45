#include "heartbeat/cli/setup/setup.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/setup/apply.hpp"
#include "heartbeat/cli/setup/discovery.hpp"
#include "heartbeat/cli/setup/parts.hpp"
#include "heartbeat/cli/setup/plan/earlier_answers.hpp"
#include "heartbeat/cli/setup/questions.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"

#include <fmt/format.h>

#include <ctime>
#include <unistd.h>

namespace inquest::cli::setup {
namespace {

/// A witness, a join that has begun, and damaged files are matters of this node alone.
bool is_for_all_nodes(const Session& session) {
    if (!session.is_at_terminal() || session.command.life.this_node || is_appliance()) return false;
    const Traces found = traces(folders(session.command));
    if (found.removed || found.begun == Traces::Begun::joining) return false;
    if (found.node.empty()) return !found.member;
    const config::HostConfig host = session.host();
    return host.member(host.self).role != Role::witness;
}

void keep_answers(const std::string& file, const Plan& plan) {
    if (const auto error = files::write_private(file, answers_to_keep(plan)))
        tell("Warning: a later run cannot propose these answers: " + error->message);
}

wire::Exit set_up_all_nodes(const Session& session) {
    Nodes nodes{session.command};
    const std::vector<Facts> facts = discover(session, nodes);
    if (facts.empty()) {
        tell("Without ssh to another node, this run sets up only this one.");
        return take_steps(session);
    }
    auto plan = make_plan(facts);
    if (!plan) stop(plan.error(), "");
    for (const std::string& name : drop_expired_invitations(*plan, std::time(nullptr)))
        tell(fmt::format("The invitation of {0} has expired. `inquest remove {0}` withdraws it.",
                         name));
    plan->unreached.merge(nodes.unreached);
    const std::string kept = session.command.run.string() + "-setup.json";
    recall_answers(*plan, files::read_private(kept).value_or(""));
    complete_plan(session, *plan);
    keep_answers(kept, *plan);
    if (agree_on_plan(session, *plan)) {
        keep_answers(kept, *plan);
        confirm_replacements(session, *plan);
        apply_plan(session, nodes, std::move(*plan));
    } else {
        tell("The plan is not applied.");
    }
    files::remove_own_file(kept);
    return wire::Exit::healthy;
}

}  // namespace

wire::Exit run_setup(const Command& command, RunCommand run) {
    if (::geteuid() != 0)
        return refused("setup has not begun", "it changes this host", "run it as root",
                       wire::Exit::not_permitted);
    if (command.json)
        return refused("setup has not begun", "it prints no JSON", "use --answers in scripts",
                       wire::Exit::usage);
    try {
        const Session session(command, run);
        if (!command.life.part.empty()) {
            take_part(session);
            return wire::Exit::healthy;
        }
        if (!session.is_scripted())
            tell("Enter takes the answer in [brackets]. Ctrl-C stops; `inquest setup` continues.");
        return is_for_all_nodes(session) ? set_up_all_nodes(session) : take_steps(session);
    } catch (const Stop& stopped) {
        return stopped.exit;
    }
}

}  // namespace inquest::cli::setup
