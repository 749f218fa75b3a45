#include "heartbeat/cli/setup/setup.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/cli/setup/apply.hpp"
#include "heartbeat/cli/setup/discovery.hpp"
#include "heartbeat/cli/setup/parts.hpp"
#include "heartbeat/cli/setup/plan/earlier_answers.hpp"
#include "heartbeat/cli/setup/questions.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/cli/setup/this_node.hpp"

#include <fmt/format.h>

#include <ctime>
#include <unistd.h>

namespace inquest::cli::setup {
namespace {

/// A witness, and a join that has begun, are matters of this node alone.
bool is_for_all_nodes(const Session& session) {
    const Standing standing = standing_of(session.command);
    if (session.command.life.this_node || is_appliance() || standing == Standing::joining)
        return false;
    return standing == Standing::bare || is_vm_host(session);
}

Plan first_plan(const Session& session, Nodes& nodes) {
    if (!is_for_all_nodes(session)) return plan_for_this_node(session, nodes);
    const std::vector<Facts> facts = discover(session, nodes);
    if (facts.empty()) {
        tell("Without ssh to another node, this run sets up only this one.");
        return plan_for_this_node(session, nodes);
    }
    Plan plan = plan_of(facts);
    for (const std::string& name : drop_expired_invitations(plan, std::time(nullptr)))
        tell(fmt::format("The invitation of {0} has expired. `inquest remove {0}` withdraws it.",
                         name));
    plan.unreached.merge(nodes.unreached);
    return plan;
}

void keep_answers(const std::string& file, const Plan& plan) {
    if (const auto error = files::write_private(file, answers_to_keep(plan)))
        tell("Warning: a later run cannot propose these answers: " + error->message);
}

wire::Exit set_up_by_plan(const Session& session) {
    tell("Enter takes the answer in [brackets]. Ctrl-C stops; `inquest setup` continues.");
    Nodes nodes{session.command};
    Plan plan = first_plan(session, nodes);
    ReachWitness reach;
    if (!plan.is_for_one_node)
        reach = [&](const std::string& name) { return reach_witness(session, nodes, name); };
    const std::string kept = session.command.run.string() + "-setup.json";
    recall_answers(plan, files::read_private(kept).value_or(""));
    complete_plan(plan, reach);
    keep_answers(kept, plan);
    if (agree_on_plan(plan, reach)) {
        keep_answers(kept, plan);
        confirm_replacements(plan);
        // A token or the person may have given this node another name.
        const std::string& first = plan.nodes.front().name();
        if (plan.is_for_one_node) nodes.hosts.insert_or_assign(first, remote::this_host(first));
        apply_plan(session, nodes, std::move(plan));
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
    const bool asks = command.life.file.empty() && command.life.part.empty();
    if (asks && ::isatty(STDIN_FILENO) == 0)
        return refused("setup has not begun", "its questions need a terminal",
                       "use --answers in scripts", wire::Exit::usage);
    try {
        const Session session(command, run);
        if (!command.life.part.empty()) {
            take_part(session);
            return wire::Exit::healthy;
        }
        return asks ? set_up_by_plan(session) : take_steps(session);
    } catch (const Stop& stopped) {
        return stopped.exit;
    }
}

}  // namespace inquest::cli::setup
