#include "heartbeat/cli/setup/discovery.hpp"

#include "heartbeat/cli/remote/packages.hpp"
#include "heartbeat/cli/setup/dialogue.hpp"
#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <ctime>

namespace inquest::cli::setup {
namespace {

remote::Host host_of_member(const ClusterState& state, const AgreedMember& member) {
    remote::Host host = remote::host_named(member.name);
    Names addresses;
    for (const PathAddress& one : member.addresses) {
        if (is_ip(state.paths.at(one.path.value).kind)) addresses.push_back(one.address);
    }
    host.addresses.insert(host.addresses.begin(), addresses.begin(), addresses.end());
    return host;
}

bool is_same_machine(const Facts& one, const Facts& other) {
    return one.name == other.name && one.id == other.id &&
           std::ranges::equal(one.networks, other.networks, {}, &Network::address,
                              &Network::address);
}

class Discovery {
 public:
    Discovery(const Session& session, Nodes& nodes) : session_(session), nodes_(nodes) {}

    std::vector<Facts> find_all() {
        const std::vector<remote::Host> listed = remote::proxmox_hosts();
        if (!visit(remote::this_host(short_host_name()))) throw Stop{};
        for (const remote::Host& host : listed) {
            if (!host.is_local) visit(host);
        }
        visit_members();
        if (listed.empty() && (found_.size() > 1 || nodes_.unreached.empty())) ask_for_nodes();
        if (found_.size() < 2) return {};
        return found_;
    }

    Facts find_this_node(bool has_token) {
        const remote::Host host = remote::this_host(short_host_name());
        found_.push_back(must(survey(host)));
        nodes_.hosts.insert_or_assign(found_.front().name, host);
        if (!has_token) known_state();
        return found_.front();
    }

    std::optional<Facts> find_witness(const std::string& name) {
        tell("Looking at " + name + "...");
        const remote::Host host = remote::host_named(name);
        Or<Facts> facts = prepare(host, Role::witness);
        if (!facts) {
            refused(facts.error());
            return std::nullopt;
        }
        nodes_.hosts.emplace(facts->name, host);
        return std::move(*facts);
    }

 private:
    /// Each package is asked for once, for all nodes.
    bool may_install(const remote::Host& host, const Names& packages) {
        const auto is_decided = [&](const std::string& one) { return wanted_.contains(one); };
        if (!std::ranges::all_of(packages, is_decided)) {
            tell(host.name + " lacks " + listing(packages) + ".");
            const bool is_wanted =
                user_agrees("Install that wherever it is missing?", /*is_proposed=*/true);
            for (const std::string& one : packages) wanted_[one] = is_wanted;
        }
        return !packages.empty() && std::ranges::all_of(packages, [&](const std::string& one) {
            return wanted_.at(one);
        });
    }

    Or<Facts> survey(const remote::Host& host) const {
        remote::Call call = part_call(session_.command, "survey");
        call.words = remote::inquest_words(host, session_.command, call.words);
        const auto outcome = remote::run(host, call);
        if (!outcome) return tl::unexpected(outcome.error().refusal);
        if (auto facts = decode_facts(outcome->output)) return std::move(*facts);
        const std::string what = host.name + " cannot be surveyed";
        if (outcome->exit != 0 && outcome->exit != static_cast<int>(wire::Exit::usage))
            return tl::unexpected(wire::ErrorReply{{what, outcome->last_line(), ""}});
        return tl::unexpected(wire::ErrorReply{
            {what, "it has another release of Inquest", "install the same one on all nodes"}});
    }

    /// A witness needs no guard and no fence agents.
    Or<Facts> prepare(const remote::Host& host, Role role = Role::voter) {
        if (const auto failure = remote::connect(host)) return tl::unexpected(failure->refusal);
        Names missing = host.is_local ? Names{} : remote::missing_packages(host).value_or(Names{});
        if (role == Role::witness) std::erase(missing, "inquest-guardd");
        if (may_install(host, missing)) {
            if (const auto failure = remote::install_packages(host, missing))
                return tl::unexpected(*failure);
        }
        Or<Facts> facts = survey(host);
        if (!facts || facts->id != 0 || role == Role::witness ||
            !may_install(host, facts->missing_packages))
            return facts;
        if (const auto failure = remote::install_packages(host, facts->missing_packages))
            refused(*failure);
        return survey(host);
    }

    bool visit(const remote::Host& host) {
        tell("Looking at " + host.name + "...");
        tried_.insert(lower_case(host.name));
        Or<Facts> facts = prepare(host);
        if (!facts) {
            refused(facts.error());
            nodes_.unreached.insert(lower_case(host.name));
            return false;
        }
        tried_.insert(facts->name);
        nodes_.unreached.erase(facts->name);
        const AgreedMember* self =
            facts->state ? facts->state->member(MemberId(facts->id)) : nullptr;
        if (self != nullptr && self->role == Role::witness) return true;
        if (std::ranges::any_of(found_,
                                [&](const Facts& one) { return is_same_machine(one, *facts); }))
            return true;
        nodes_.hosts.emplace(facts->name, host);
        found_.push_back(std::move(*facts));
        return true;
    }

    /// Only inquestd tells the cluster's state, and an interrupted run may have left it stopped.
    std::optional<ClusterState> known_state() {
        for (const Facts& facts : found_) {
            if (facts.state) return facts.state;
        }
        for (Facts& facts : found_) {
            if (facts.id == 0 || !facts.obstacle.empty()) continue;
            if (!user_agrees("inquestd does not answer on " + facts.name + ". Start it?",
                             /*is_proposed=*/true))
                stop("the cluster's state is not known",
                     "run `inquest setup` on a member that runs");
            nodes_.take(facts.name, "start");
            facts = must(survey(nodes_.hosts.at(facts.name)));
            return facts.state;
        }
        return std::nullopt;
    }

    void visit_members() {
        const ClusterState state = known_state().value_or(ClusterState{});
        for (const AgreedMember& member : state.members) {
            if (member.role != Role::witness && !tried_.contains(member.name) &&
                !has_expired_invitation(member, std::time(nullptr)))
                visit(host_of_member(state, member));
        }
    }

    void ask_for_nodes() {
        const bool is_bare = found_.front().id == 0;
        if (found_.size() == 1)
            tell(
                "Setup reaches the other nodes by `ssh root@NAME`. Without ssh, answer none: each "
                "node then joins with a token.");
        Question question{
            "plan.nodes",
            is_bare ? "The other nodes (names or addresses)" : "Nodes to add (names or addresses)",
            is_bare ? "" : "none"};
        for (;;) {
            Names failed;
            for (const std::string& name : items_of(ask_user(question))) {
                if (!visit(remote::host_named(name))) failed.push_back(name);
            }
            if (failed.empty()) return visit_members();
            for (const std::string& name : failed) nodes_.unreached.erase(lower_case(name));
            question = {"plan.nodes", "Nodes to try again, or none", join(failed, " ")};
        }
    }

    const Session& session_;
    Nodes& nodes_;
    std::vector<Facts> found_;
    std::set<std::string> tried_;
    std::map<std::string, bool> wanted_;  ///< by package
};

}  // namespace

std::vector<Facts> discover(const Session& session, Nodes& nodes) {
    return Discovery(session, nodes).find_all();
}

Facts survey_this_node(const Session& session, Nodes& nodes, bool has_token) {
    return Discovery(session, nodes).find_this_node(has_token);
}

std::optional<Facts> reach_witness(const Session& session, Nodes& nodes, const std::string& name) {
    return Discovery(session, nodes).find_witness(name);
}

}  // namespace inquest::cli::setup
