#include "heartbeat/cli/setup/bmc_questions.hpp"

#include "heartbeat/cli/setup/dialogue.hpp"
#include "heartbeat/cli/setup/steps/bmc_login.hpp"
#include "heartbeat/cli/setup/steps/fence_passwords.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>

namespace inquest::cli::setup {
namespace {

std::string usual_bmc_user(const Plan& plan) {
    return value_in(plan.earlier, "bmc.user", usual_user(plan.state));
}

/// Enter takes `known`, which the prompt calls `word`.
std::string ask_bmc_password(const PlannedNode& node, const std::string& known,
                             const std::string& word) {
    const std::string typed = ask_user(
        {"bmc.password", "Password of the BMC of " + node.name(), known.empty() ? "" : word});
    return !known.empty() && typed == word ? known : typed;
}

/// Any neighbour's BMC would pass the test, since it reports on too.
Objection foreign_bmc(const Plan& plan, const std::string& address) {
    for (const PlannedNode& other : plan.nodes) {
        if (other.facts.bmc == host_and_port(address).first)
            return Error{other.name() + " reports " + other.facts.bmc + " as its own BMC"};
    }
    return std::nullopt;
}

std::string ask_bmc_address(const Plan& plan, const PlannedNode& node,
                            const std::string& proposal) {
    const auto is_reported = [&](const std::string& typed) {
        return host_and_port(typed).first == node.facts.bmc;
    };
    const auto check = [&](const std::string& typed) {
        return is_reported(typed) ? std::nullopt : foreign_bmc(plan, typed);
    };
    for (;;) {
        std::string address = ask_user(
            {"bmc.address", "BMC address of " + node.name() + " (or none)", proposal, check});
        if (address == "none" || node.facts.bmc.empty() || is_reported(address)) return address;
        tell(node.name() + " reports " + node.facts.bmc +
             " as its BMC. A wrong BMC would power off the wrong machine.");
        if (user_agrees("Keep " + address + "?", /*is_proposed=*/false)) return address;
    }
}

/// One question for all nodes that do not report the address of their BMC.
Keys ask_bmc_addresses(const Plan& plan, const Names& nodes) {
    const auto check = [&](const std::string& typed) -> Objection {
        const Names addresses = items_of(typed);
        if (typed != "none" && addresses.size() != nodes.size())
            return Error{"give one address, or none, for each of " + listing(nodes)};
        for (const std::string& address : addresses) {
            if (auto fault = answer_fault("bmc.address", address)) return fault;
            if (auto fault = foreign_bmc(plan, address)) return fault;
        }
        return std::nullopt;
    };
    const std::string prompt =
        nodes.size() == 1 ? "BMC address of " + nodes.front() + " (or none)"
                          : "BMC addresses of " + listing(nodes) + " (in this order, or none)";
    Names earlier;
    for (const std::string& node : nodes)
        earlier.push_back(value_in(plan.earlier, "bmc.address." + node, ""));
    if (std::ranges::any_of(earlier, &std::string::empty)) earlier.clear();
    Names typed = items_of(ask_user({"plan.bmcs", prompt, join(earlier, " "), check}));
    typed.resize(nodes.size(), "none");
    Keys addresses;
    for (std::size_t i = 0; i < nodes.size(); ++i) addresses[nodes[i]] = typed[i];
    return addresses;
}

void ask_bmc_logins(const Plan& plan, const std::vector<PlannedNode*>& nodes) {
    const std::string user =
        ask_user({"bmc.user", "IPMI user (or none for no BMC)", usual_bmc_user(plan)});
    std::string password, hint;
    for (PlannedNode* node : nodes) {
        if (user == "none") {
            node->bmc["bmc.address"] = "none";
            continue;
        }
        password = ask_bmc_password(*node, password, hint);
        hint = "as for " + node->name();
        node->bmc["bmc.user"] = user;
        node->bmc["bmc.password"] = password;
    }
}

void ask_redfish(const Keys& before, Keys& bmc) {
    const auto ask_for = [&](const char* key, const char* prompt, const char* proposal) {
        return bmc[key] = ask_user({key, prompt, value_in(before, key, proposal)});
    };
    if (ask_for("bmc.redfish_port", "HTTPS port for Redfish, or none for IPMI", "none") == "none")
        return;
    tell(
        "A BMC that manages several machines needs the URI of this one. Otherwise it may power off "
        "the wrong machine.");
    if (user_agrees("Does this BMC manage only one machine?", before.contains("bmc.one_machine")))
        bmc["bmc.one_machine"] = "yes";
    else
        ask_for("bmc.systems_uri", "URI of this machine (such as /redfish/v1/Systems/1)", "");
    tell(
        "Most BMCs sign their own certificate. Without its check, another machine on that network "
        "could pose as the BMC and learn its password.");
    ask_for("bmc.ssl_insecure", "Skip the check of the certificate?", "no");
}

bool uses_redfish(const Keys& bmc) { return value_in(bmc, "bmc.redfish_port", "none") != "none"; }

void ask_bmc_login(const Plan& plan, const Keys& before, PlannedNode& node) {
    const std::string address =
        ask_bmc_address(plan, node, value_in(before, "bmc.address", node.facts.bmc));
    node.bmc = {{"bmc.address", address}};
    if (address == "none") return;

    node.bmc["bmc.user"] =
        ask_user({"bmc.user", "IPMI user", value_in(before, "bmc.user", usual_bmc_user(plan))});
    node.bmc["bmc.password"] =
        ask_bmc_password(node, value_in(before, "bmc.password", ""), "as before");
}

/// A setting in which `bmc` differs from the `failed` ones stays, and so does its address.
Keys with_correction(Keys bmc, const Keys& failed, const Keys& working) {
    for (const auto& [key, value] : working) {
        if (key != "bmc.address" && value_in(bmc, key, "") == value_in(failed, key, ""))
            bmc[key] = value;
    }
    return bmc;
}

}  // namespace

void ask_missing_bmcs(Plan& plan) {
    std::vector<PlannedNode*> lacking;
    for (PlannedNode& node : plan.nodes) {
        if (node.role != Role::witness && plan.is_unfinished(node) &&
            power_device(plan, node) == nullptr)
            lacking.push_back(&node);
    }
    if (lacking.empty()) return;
    std::ranges::sort(lacking, {}, &PlannedNode::name);
    tell("The cluster powers a lost node off through its BMC before it restarts its VMs.");
    Names unknown;
    for (const PlannedNode* node : lacking) {
        if (node->facts.bmc.empty()) unknown.push_back(node->name());
    }
    const Keys typed = unknown.empty() ? Keys{} : ask_bmc_addresses(plan, unknown);
    for (PlannedNode* node : lacking)
        node->bmc["bmc.address"] = value_in(typed, node->name(), node->facts.bmc);
    std::erase_if(lacking,
                  [](const PlannedNode* node) { return node->bmc.at("bmc.address") == "none"; });
    if (!lacking.empty()) ask_bmc_logins(plan, lacking);
    // With one password, a node that joins later needs no second run on this one.
    PlannedNode& first = plan.nodes.front();
    if (plan.is_for_one_node && first.gets_bmc() &&
        std::ranges::none_of(plan.state.devices, is_bmc) &&
        user_agrees("Is one password valid for all BMCs? (yes/no)", /*is_proposed=*/true))
        plan.shares_password = true;
}

void change_bmc(const Plan& plan, PlannedNode& node) {
    Keys before = node.bmc.empty() ? stored_bmc_answers(plan, node) : node.bmc;
    ask_bmc_login(plan, before, node);
    if (!node.gets_bmc()) return;
    if (before["bmc.address"] != node.bmc.at("bmc.address")) before.erase("bmc.one_machine");
    ask_redfish(before, node.bmc);
}

Keys stored_bmc_answers(const Plan& plan, const PlannedNode& node) {
    const FenceDevice* device = power_device(plan, node);
    if (device == nullptr || !device->plugs.empty()) return {};
    const std::string host = host_and_port(option_of(*device, "ip")).first,
                      port = option_of(*device, "ipport");
    Keys answers{{"bmc.address", host},
                 {"bmc.user", option_of(*device, "username")},
                 {"bmc.systems_uri", option_of(*device, "systems_uri")}};
    if (device->agent == "fence_redfish") {
        answers["bmc.redfish_port"] = port.empty() ? https_port : port;
        if (answers["bmc.systems_uri"].empty()) answers["bmc.one_machine"] = "yes";
        if (option_of(*device, "ssl_insecure") == "1") answers["bmc.ssl_insecure"] = "yes";
    } else if (!port.empty() && port != ipmi_port) {
        answers["bmc.address"] =
            (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" + port;
    }
    return answers;
}

void correct_bmc(const Plan& plan, PlannedNode& node) {
    if (uses_redfish(node.bmc)) return change_bmc(plan, node);
    const Keys before = node.bmc;
    tell("If IPMI over LAN is off, try Redfish on port 443. Answer none to correct the login.");
    ask_redfish(before, node.bmc);
    if (!uses_redfish(node.bmc)) ask_bmc_login(plan, before, node);
}

void share_bmc_correction(Plan& plan, const PlannedNode& node, const Keys& failed) {
    std::map<std::string, Keys> corrected;
    Names names;
    for (const PlannedNode& other : plan.nodes) {
        if (&other == &node || !other.gets_bmc()) continue;
        // The machines behind one BMC differ in their URIs.
        if (other.bmc.at("bmc.address") == node.bmc.at("bmc.address")) return;
        Keys bmc = with_correction(other.bmc, failed, node.bmc);
        if (bmc == other.bmc) continue;
        names.push_back(other.name());
        corrected[other.name()] = std::move(bmc);
    }
    if (names.empty() || !user_agrees("Do these answers hold for " + listing(names) + " too?",
                                      /*is_proposed=*/true))
        return;
    for (const auto& [name, bmc] : corrected)
        std::ranges::find(plan.nodes, name, &PlannedNode::name)->bmc = bmc;
}

}  // namespace inquest::cli::setup
