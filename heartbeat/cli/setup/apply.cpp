#include "heartbeat/cli/setup/apply.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/node_files.hpp"
#include "heartbeat/cli/remote/members.hpp"
#include "heartbeat/cli/setup/bmc_questions.hpp"
#include "heartbeat/cli/setup/dialogue.hpp"
#include "heartbeat/cli/setup/plan/plan_answers.hpp"
#include "heartbeat/cli/setup/plan/plan_options.hpp"
#include "heartbeat/cli/setup/plan/token_choices.hpp"
#include "heartbeat/cli/setup/questions.hpp"
#include "heartbeat/cli/setup/secret_questions.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/bus/token_note.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::cli::setup {
namespace {

void show_line(std::string_view said) {
    constexpr std::size_t width = 79, health_label_columns = 10;
    if (columns(said) <= width) return print(std::string(said) + "\n");
    const std::size_t lead = said.starts_with(' ') ? health_label_columns : 0;
    print(paragraph(said.substr(0, lead), said.substr(lead), width));
}

class Rounds {
 public:
    Rounds(const Session& session, const Nodes& nodes, Plan plan)
        : session_(session), nodes_(nodes), plan_(std::move(plan)), passwords_(session, plan_) {}

    void take_all() {
        for (const PlannedNode& node : plan_.nodes) {
            if (!node.is_new() && !node.facts.state) nodes_.take(node.name(), "start");
        }
        collect_secrets();
        for (const PlannedNode& node : plan_.nodes) give_secrets(node);
        retire_predecessors();
        if (!plan_.token.empty()) passwords_.ask_before_join();
        join_all();
        // A BMC that is set up after the invitation leaves the witness out of its runners.
        if (!plan_.is_for_one_node) invite_others();
        if (plan_.is_for_one_node) passwords_.ask_and_test();
        if (plan_.is_for_witness()) return finish_witness();
        mend_outdated_passwords();
        drop_swapped_bmcs();
        for (PlannedNode& node : plan_.nodes) set_bmc(node);
        if (!changes_only_bmcs(plan_)) set_services();
        for (const PlannedNode& node : plan_.nodes) take(node, "levels");
        set_messages();
        if (plan_.is_for_one_node) complete_this_node();
        finish();
        print_tokens();
    }

 private:
    const PlannedNode& first() const { return plan_.nodes.front(); }

    void take(const PlannedNode& node, const std::string& part) const {
        nodes_.take(node.name(), part, answers_of(plan_, node));
    }

    void collect_secrets() {
        for (const PlannedNode& node : plan_.nodes) {
            if (node.is_new()) continue;
            Secrets own =
                decode_secrets(nodes_.fetch(node.name(), part_call(nodes_.command, "give-secrets")))
                    .value_or(Secrets{});
            for (const auto& [file, bytes] : own.fence)
                copies_[file].emplace(bytes.begin(), bytes.end());
            secrets_.fence.merge(own.fence);
            secrets_.notify.merge(own.notify);
        }
    }

    /// A node probes the devices as soon as it has joined, so it gets their passwords before.
    void give_secrets(const PlannedNode& node) const {
        Secrets lacking;
        for (const std::string& file : lacking_fence_secrets(plan_, node)) {
            if (secrets_.fence.contains(file)) lacking.fence[file] = secrets_.fence.at(file);
        }
        if (!lacking.fence.empty())
            nodes_.fetch(node.name(), {.words = {"setup", "--part", "take-secrets"},
                                       .input = encode_secrets(lacking)});
    }

    void retire_predecessors() const {
        for (const PlannedNode& node : plan_.nodes) {
            if (node.entry != PlannedNode::Entry::replaces) continue;
            tell("Removing the old " + node.name() + "...");
            nodes_.take(first().name(), "retire",
                        {{"plan.node", node.name()},
                         {"plan.id", std::to_string(plan_.member(node)->id.value)}});
        }
    }

    std::string invite(const PlannedNode& node) const {
        Names words = invitation_of(plan_, node);
        words.insert(words.end(), {"--timeout", nodes_.command.life.timeout});
        const Names printed = items_of(nodes_.fetch(first().name(), {.words = words}));
        return printed.empty() ? "" : printed.back();
    }

    /// Only loading its driver shows whether the firmware has switched a watchdog off.
    void set_up_node(PlannedNode& node, const Keys& more = {}) {
        for (;;) {
            Keys answers = answers_of(plan_, node);
            answers.insert(more.begin(), more.end());
            const remote::Outcome outcome = nodes_.attempt(
                node.name(), part_call(nodes_.command, node.is_new() ? "join" : "member", answers));
            if (outcome.output.find("Left to do: the watchdog") != std::string::npos)
                to_reboot_.push_back(node.name());
            if (outcome.errors.find("choose another watchdog") == std::string::npos)
                return judge_outcome(node.name(), outcome);
            tell(node.watchdog.name + " does not work on " + node.name() +
                 ". The firmware's settings may have switched it off.");
            replace_failed_watchdog(plan_, node, spare_watchdog_);
            spare_watchdog_ = node.watchdog.name;
        }
    }

    /// All are invited first, so that a later run knows their names.
    void join_all() {
        std::vector<std::pair<PlannedNode*, std::string>> tokens;
        for (PlannedNode& node : plan_.nodes) {
            const bool founds = node.entry == PlannedNode::Entry::founds;
            if (founds) tell("Creating the cluster on " + node.name() + "...");
            if (founds || !node.is_new())
                set_up_node(node);
            else
                tokens.emplace_back(&node, "");
        }
        for (auto& [node, token] : tokens)
            token = plan_.token.empty() ? invite(*node) : plan_.token;
        for (const auto& [node, token] : tokens) {
            tell("Joining " + node->name() + ", and testing its paths...");
            set_up_node(*node, {{"token", token}});
        }
    }

    void invite_others() {
        for (const PlannedNode& node : plan_.invited) {
            const std::string token = invite(node);
            if (plan_.opens_firewall) {
                for (const PlannedNode& member : plan_.nodes) take(member, "firewall");
            }
            if (node.needs_token)
                tokens_[node.name()] = token;
            else
                join_witness(node, token);
        }
    }

    void join_witness(const PlannedNode& node, const std::string& token) const {
        tell("Joining the witness " + node.name() + ", and testing its paths...");
        give_secrets(node);
        Keys answers = witness_answers(plan_);
        answers["token"] = token;
        nodes_.take(node.name(), "join", answers);
        nodes_.take(node.name(), "bmc");
    }

    /// The tokens come last, so that they show the next node what this one has set up.
    void complete_this_node() {
        invite_others();
        passwords_.ask_for_invited();
        if (!plan_.invited.empty()) take(first(), "levels");
        if (first().gets_bmc()) await_first_probes(session_, {});
    }

    void finish_witness() {
        take(first(), "bmc");
        set_messages();
        conclude_on_witness(session_);
    }

    /// A token fills half a console, and scrolls away. Its copy lasts until the next boot.
    void print_tokens() const {
        for (const auto& [name, plain] : tokens_) {
            const auto token = wire::decode_token(plain);
            if (!token)
                stop("the token of " + name + " has not arrived", "run `inquest setup` again");
            const std::string text = wire::encode_with_note(*token, note_of_choices(plan_)) + "\n";
            heading("Token of " + name);
            print(text);
            tell_of_token(name);
            const std::filesystem::path file = nodes_.command.run / (name + ".token");
            if (write_file({file, text, Readers::owner}))
                tell("To see it again: cat " + file.string());
        }
    }

    /// A node may have missed a change. It takes another node's password only if its own fails and
    /// that one works.
    void mend_outdated_passwords() const {
        const std::string lead = "password=";
        for (const auto& [file, texts] : copies_) {
            if (texts.size() < 2 || !file.starts_with("bmc-")) continue;
            tell("The nodes have different passwords for " + file + ". Testing them...");
            for (const std::string& copy : texts) {
                if (!copy.starts_with(lead)) continue;
                const std::string key = "password." + file,
                                  password =
                                      copy.substr(lead.size(), copy.find('\n') - lead.size());
                if (answer_fault(key, password)) continue;
                for (const PlannedNode& node : plan_.nodes)
                    nodes_.take(node.name(), "other-bmcs", {{key, password}});
            }
        }
    }

    /// No two devices may have one address, even for a moment.
    void drop_swapped_bmcs() const {
        for (const PlannedNode& node : plan_.nodes) {
            const std::string stored = stored_bmc_answers(plan_, node)["bmc.address"];
            const auto takes_it = [&](const PlannedNode& other) {
                return other.gets_bmc() && other.bmc.at("bmc.address") == stored;
            };
            if (!node.bmc.empty() && !takes_it(node) && std::ranges::any_of(plan_.nodes, takes_it))
                nodes_.take(node.name(), "bmc", {{"bmc.address", "none"}, {"bmc.replace", "yes"}});
        }
    }

    Keys bmc_answers(const PlannedNode& node) const {
        Keys answers = node.bmc;
        if (plan_.is_for_one_node && node.gets_bmc() && passwords_.has_common_password())
            answers["bmc.same_password"] = "yes";
        answers.insert({{"plan.node", node.name()},
                        {"bmc.replace", "yes"},
                        {"bmc.same_password", "no"},
                        {"bmc.keep_untested", "yes"}});
        return answers;
    }

    const std::string& tester_of(const PlannedNode& node) const {
        return (&node == &first() ? plan_.nodes.back() : first()).name();
    }

    bool bmc_works(const PlannedNode& node) const {
        const std::string& tester = tester_of(node);
        tell("Asking the BMC of " + node.name() + " for its power state, from " + tester + "...");
        remote::Outcome outcome =
            nodes_.attempt(tester, part_call(nodes_.command, "try-bmc", bmc_answers(node)));
        if (outcome.exit == 0) return true;
        outcome.output.erase(0, outcome.output.rfind("FAILED"));
        std::ranges::replace(outcome.output, '\n', ' ');
        show_failure(tester, outcome);
        tell("Check the address, the login, and that IPMI over LAN or Redfish is on.");
        if (!plan_.is_for_one_node || outcome.exit != static_cast<int>(wire::Exit::degraded))
            return false;
        tell(
            "A BMC that shares a port with its host often answers only other hosts. The setup of "
            "the next node tests it.");
        return user_agrees("Keep it untested?", /*is_proposed=*/false);
    }

    /// What fails at the first BMC would most likely fail at all.
    void find_bmc_login(PlannedNode& node) {
        const Keys planned = node.bmc;
        while (node.gets_bmc() && !bmc_works(node)) correct_bmc(plan_, node);
        if (node.gets_bmc() && !std::exchange(has_working_bmc_, true))
            share_bmc_correction(plan_, node, planned);
    }

    /// A witness often has no ssh, so a failure does not stop the setup.
    bool witness_takes(const std::string& name, remote::Call call) const {
        const auto output =
            remote::reach_member(nodes_.command, name).and_then([&](const remote::Host& host) {
                call.words = remote::inquest_words(host, nodes_.command, call.words);
                return remote::output_on(host, call, "a step has failed on " + name);
            });
        if (!output) refused(output.error());
        return output.has_value();
    }

    void give_password_to_witnesses(const PlannedNode& node) {
        for (const std::string& name : fencing_witnesses(plan_, node)) {
            tell("Giving the password to the witness " + name + "...");
            Names& missed = missed_by_witness_[name];
            if (!missed.empty() ||
                !witness_takes(name, part_call(nodes_.command, "take-password", bmc_answers(node))))
                missed.push_back(node.name());
        }
    }

    void set_bmc(PlannedNode& node) {
        // Without answers, that part tests the stored BMC.
        if (node.bmc.empty() && plan_.is_for_one_node) nodes_.take(node.name(), "bmc");
        if (node.bmc.empty()) return;
        find_bmc_login(node);
        if (node.gets_bmc() && !plan_.is_for_one_node) give_password_to_witnesses(node);
        for (const PlannedNode& other : plan_.nodes) {
            if (node.gets_bmc() && &other != &node)
                nodes_.take(other.name(), "take-password", bmc_answers(node));
        }
        nodes_.take(node.name(), "bmc", bmc_answers(node));
        // A BMC that does not answer its own host is stored without its cipher suite and timeout.
        if (node.gets_bmc() && !plan_.is_for_one_node)
            nodes_.take(tester_of(node), "other-bmcs", {{"plan.node", node.name()}});
    }

    void set_services() const {
        for (const PlannedNode& node : plan_.nodes) {
            tell("Setting up the services of " + node.name() + "...");
            take(node, "services");
        }
    }

    bool test_message_is_sent() const {
        tell("Sending a test message...");
        remote::Outcome outcome =
            nodes_.attempt(first().name(), part_call(nodes_.command, "messages", plan_.messages));
        if (outcome.exit == 0)
            outcome = nodes_.attempt(
                first().name(), {.words = {"notify", "test"}, .timeout = std::chrono::minutes(10)});
        if (outcome.exit != 0) show_failure(first().name(), outcome);
        return outcome.exit == 0;
    }

    void set_messages() {
        while (!plan_.messages.empty() && !test_message_is_sent() &&
               user_agrees("Answer again, and repeat the test?", /*is_proposed=*/true))
            change_messages(plan_);
        for (const PlannedNode* node : plan_.all_nodes()) {
            if (node->needs_token) continue;
            Keys answers = plan_.messages;
            std::erase_if(answers, [](const auto& one) { return !is_secret(one.first); });
            for (const auto& [target, secret] : secrets_.notify) {
                if (!node->facts.notify_secrets.contains(target))
                    answers.emplace("notify.secret." + target, secret);
            }
            if (plan_.is_for_one_node) answers.merge(ask_notify_secrets(session_, plan_));
            if (!answers.empty()) nodes_.take(node->name(), "messages", answers);
        }
    }

    std::string password_file(const std::string& node) const {
        const ClusterState state = must(agreed_state(nodes_.command));
        const AgreedMember* member = state.member(std::string_view(node));
        if (member == nullptr) stop(node + " is no member", "see `inquest status`");
        return "/etc/inquest/fence/" + bmc_name(*member);
    }

    Names work_left() const {
        Names left;
        for (const std::string& name : plan_.unreached)
            left.push_back("run `inquest setup` again when ssh reaches " + name);
        if (!to_reboot_.empty())
            left.push_back("reboot " + join(to_reboot_, ", then ") +
                           " in maintenance mode, and run `inquest setup` again. Until then the "
                           "watchdog stays as it was");
        for (const auto& [witness, missed] : missed_by_witness_) {
            for (const std::string& node : missed)
                left.push_back(fmt::format(
                    "the witness {0} lacks the new password, which it needs to fence {1}. On {0}, "
                    "run `rm -f {2}` and then `inquest setup`, which asks for it",
                    witness, node, password_file(node)));
        }
        return left;
    }

    void finish() const {
        const bool arms = plan_.state.armed == Armed::no && ends_armed(plan_);
        tell(arms && !plan_.is_for_one_node ? "Checking all nodes, and arming the cluster..."
                                            : "Checking the cluster...");
        for (const PlannedNode& node : plan_.nodes)
            nodes_.fetch(node.name(), part_call(nodes_.command, "check"));
        for (const auto& [witness, missed] : missed_by_witness_) {
            if (missed.empty()) witness_takes(witness, part_call(nodes_.command, "check"));
        }
        const std::string said = nodes_.fetch(
            first().name(), part_call(nodes_.command, "arm", answers_of(plan_, first())));
        if (const std::size_t at = said.find("Memory overcommit"); at != std::string::npos)
            tell(said.substr(at, said.find('\n', at) - at));
        Keys answers;
        if (plan_.absent.empty() && tokens_.empty() && (arms || plan_.has_new_nodes()))
            answers["plan.settle"] = "yes";
        const Names left = work_left();
        if (!left.empty()) answers["plan.leaves_work"] = "yes";
        remote::Call call = part_call(nodes_.command, "result", answers);
        call.on_output = call.on_errors = show_line;
        if (nodes_.attempt(first().name(), call).exit != 0) throw Stop{};
        for (const std::string& work : left) tell("Left to do: " + work + ".");
    }

    const Session& session_;
    const Nodes& nodes_;
    Plan plan_;
    PasswordQuestions passwords_;
    Keys tokens_;  ///< by the nodes to which a person takes them
    Secrets secrets_;
    std::map<std::string, std::set<std::string>> copies_;  ///< the texts of each secrets file
    /// The nodes whose new passwords have not reached it.
    std::map<std::string, Names> missed_by_witness_;
    Names to_reboot_;
    std::string spare_watchdog_;  ///< what the person has chosen after one has failed
    bool has_working_bmc_ = false;
};

}  // namespace

void apply_plan(const Session& session, const Nodes& nodes, Plan plan) {
    heading("Applying the plan");
    Rounds(session, nodes, std::move(plan)).take_all();
}

}  // namespace inquest::cli::setup
