#include "heartbeat/cli/setup/this_node.hpp"

#include "heartbeat/cli/setup/dialogue.hpp"
#include "heartbeat/cli/setup/discovery.hpp"
#include "heartbeat/cli/setup/plan/plan_paths.hpp"
#include "heartbeat/cli/setup/plan/token_choices.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/here.hpp"
#include "heartbeat/wire/bus/token_note.hpp"

namespace inquest::cli::setup {
namespace {

/// The appliance takes its addresses from the token.
Objection misplaced_token(const std::string& typed) {
    const auto token = wire::decode_token(token_in(typed));
    const auto local = config::addresses_here();
    if (!token || !local || is_appliance()) return std::nullopt;
    Names here;
    for (const config::LocalAddress& one : *local) here.push_back(one.address);
    return foreign_token(token->cluster, token->member, here);
}

/// Empty: this node creates a cluster, or is a member by now.
std::string ask_token(const Session& session, Nodes& nodes) {
    const Standing standing = standing_of(session.command);
    if (standing == Standing::member) return "";
    if (standing == Standing::bare && !is_appliance()) {
        tell("The first node creates the cluster, and prints a token for each other node.");
        if (ask_user({"action", "Create a cluster, or join one? (create/join)"}) == "create")
            return "";
    }
    Question question = token_question(standing == Standing::joining);
    question.check = [is_token = question.check](const std::string& answer) {
        const Objection fault = is_token(answer);
        return fault ? fault : misplaced_token(answer);
    };
    const std::string typed = ask_user(question);
    if (typed != "same") return token_in(typed);
    tell("Completing the join that has begun...");
    nodes.hosts.emplace("this node", remote::this_host("this node"));
    nodes.take("this node", "join", {{"watchdog", "none"}, {"plan.keeps_firewall", "yes"}});
    return "";
}

/// The token has the node's name and addresses, and the cluster's state as it was then.
Plan plan_of_join(Facts facts, const std::string& text) {
    const wire::JoinToken token = wire::decode_token(text).value();
    const AgreedMember& self = *token.cluster.member(token.member);
    facts.name = self.name;
    facts.cluster = token.cluster.name;
    facts.id = 0;
    facts.state = token.cluster;
    Plan plan = plan_of({facts});
    plan.token = wire::encode(token);
    Keys& addresses = plan.nodes.front().addresses;
    addresses.clear();
    for (const PathAddress& own : self.addresses)
        addresses[token.cluster.paths.at(own.path.value).name] = own.address;
    adopt_choices(plan, wire::note_of_token(text));
    const auto ask_and_keep = [&](const Question& one) {
        return plan.answers[one.key] = ask_user(one);
    };
    if (is_appliance()) appliance_network(token, appliance_cards(), ask_and_keep);
    return plan;
}

}  // namespace

Plan plan_of(const std::vector<Facts>& nodes) {
    auto plan = make_plan(nodes);
    if (!plan) stop(plan.error(), "");
    return std::move(*plan);
}

Plan plan_for_this_node(const Session& session, Nodes& nodes) {
    const std::string token = ask_token(session, nodes);
    Facts facts = survey_this_node(session, nodes, /*has_token=*/!token.empty());
    if (!token.empty()) return plan_of_join(std::move(facts), token);
    if (!is_valid_name(facts.name))
        facts.name = ask_user({"node", "Name of this node (lower case)"});
    return plan_of({facts});
}

}  // namespace inquest::cli::setup
