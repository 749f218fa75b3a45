// The VM file, and the plans that `vm apply` makes from it.
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/arguments/completion.hpp"
#include "heartbeat/cli/vm_file/diff.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>
#include <string>

namespace inquest::cli::vm_file::file_test {
namespace {

/// The VMs of `text` are guarded, and run on n1.
Cluster cluster_with(const std::string& text) {
    Cluster cluster{.self = "n1", .hosts = {"n1", "n2"}};
    Vms vms = parse(text).value();
    for (Vm& vm : vms) {
        vm.set("state", {"started"});
        cluster.guarded[vm.name] = {vm, "n1"};
    }
    return cluster;
}

/// The steps and what is pending, or the first complaint.
std::string outcome(const std::string& text, const Cluster& cluster,
                    Unlisted unlisted = Unlisted::unguard) {
    const auto vms = parse(text);
    if (!vms) return to_string(vms.error().front());
    const auto plan = make_plan(*vms, cluster, unlisted);
    if (!plan) return to_string(plan.error().front());
    Values words;
    for (const Step& step : plan->steps)
        words.push_back(std::string(word(step.action)) + " " + step.after.name);
    for (const Pending& pending : plan->pending) words.push_back("pending " + pending.vm);
    return join(words, ", ");
}

TEST_CASE("vm start and vm stop take and complete several names") {
    const auto names = [](const Command&) { return Values{"db", "web"}; };
    CHECK(completions({"vm", "stop", "a", "db", "w"}, names) == Values{"web"});
    CHECK(completions({"vm", "show", "db", "w"}, names).empty());
    CHECK(parse_command({"vm", "stop", "db", "web"})->vm.more_names == Values{"web"});
    CHECK(parse_command({"vm", "stop", "[a,b]"})->vm.name == "[a,b]");
    CHECK_FALSE(parse_command({"vm", "stop", "db", "[a,b]"}));
    CHECK_FALSE(parse_command({"vm", "start", "db", "web", "--override-veto"}));
}

TEST_CASE("the VM file has a key for each option of vm guard") {
    const Values options = completions({"vm", "guard", "--"}, {});
    std::set<std::string> keys{"--help", "--json", "--timeout"};
    for (const Key& key : all_keys()) {
        std::string name = key.name;
        std::ranges::replace(name, '_', '-');
        if (name != "state") keys.insert("--" + name);
    }
    CHECK(keys == std::set(options.begin(), options.end()));
}

TEST_CASE("equal settings have one spelling") {
    const std::string written = render(
        parse(
            "\xEF\xBB\xBF[vm.'a \"b\".c']\r\npriority = 0\r\nnodes = ['n2', 'n1', 'n2']\r\n"
            "health_timeout = '60s'\nmax_restarts = '3/60m'\nafter_delay = '1.5s'\nafter = [101]\n"
            "prefer = ['n2', 'n1']\nfailback = true\nprobe = ['2001:DB8:0::1']\nspread = 'none'")
            .value());
    CHECK(written.substr(written.find("[vm")) == R"([vm."a \"b\".c"]
nodes = ["n1", "n2"]
probe = ["2001:db8::1"]
after = ["101"]
after_delay = "2s"
prefer = ["n2", "n1"]
failback = "on"
)");
    CHECK(render(parse(written).value()) == written);
    CHECK(parse(render({})).value().empty());
}

TEST_CASE("a wrong VM file gets its line, its key and the reason") {
    const struct {
        const char* text;
        const char* expected;
    } rows[] = {
        {"# nothing", "is empty"},
        {"[vm", ":1: is not valid TOML"},
        {"[a]", ":1: a: is not the table of a VM"},
        {"[vm.a.example]", "name with dots"},
        {"vm.a.state = ''", "started, stopped"},
        {"[vm.\"a\\u001b\"]", "is not the name of a VM"},
        {"[vm.a]\non-shutdown = 'restart'", "did you mean `on_shutdown`"},
        {"[vm.a]\npriority = 65536", ":2: vm.a.priority: 65536 is out of bounds"},
        {"[vm.a]\nnodes = 'n1,n2'", "is not a list"},
        {"[vm.a]\nnodes = ['n9']", ":2: vm.a.nodes: n9 is not a node"},
        {"[vm.a]\nnodes = ['n1']\nprefer = ['n2']", ":3: vm.a.prefer: n2 is not among"},
        {"[vm.a]\nmax_restarts = '16/1h'", "at most 15"},
        {"[vm.a]\nhealth_timeout = '9s'", "from 10s to 24h"},
        {"[vm.a]\nhealth = 'tcp:22'", "needs the guest's address"},
        {"[vm.a]\nfailback = true", "needs preferred nodes"},
        {"[vm.a]\non_isolation = 'pause'", "cannot change while the VM runs"},
        {"[vm.a]\nafter = ['b']", "b is not in the file"},
        {"vm.a.after = ['b']\nvm.b.after = ['a']", "(a after b after a)"},
        {"vm.a = {after = ['b'], after_delay = '5m'}\nvm.b = {}", "is not shorter than 5m"},
        {"vm.a = {group = 'g', together = 't'}\nvm.b = {group = 'g', together = 't'}", "apart"},
    };
    for (const auto& row : rows) {
        const std::string said = outcome(row.text, cluster_with("[vm.a]\n[vm.b]"));
        CHECK_MESSAGE(said.find(row.expected) != std::string::npos, said);
    }
}

TEST_CASE("each step is valid after the steps before it") {
    const Cluster ordered = cluster_with("[vm.a]\n[vm.b]\nafter = ['a']");
    CHECK(outcome("[vm.a]\nafter = ['b']\n[vm.b]", ordered) == "change b, change a");
    CHECK(outcome("vm.a = {state = 'stopped', on_isolation = 'pause'}\n"
                  "vm.b = {state = 'stopped', after = ['a']}",
                  ordered) == "stop b, stop a, change a");
    const std::string x = "={group = 'g', together = 'x'}\n",
                      y = "={group = 'g', together = 'y'}\n";
    CHECK(outcome("vm.a" + y + "vm.b" + x, cluster_with("vm.a" + x + "vm.b" + y)) ==
          "change b, change a, change b");
}

TEST_CASE("a new VM neither starts out of order nor is taken from a stale copy") {
    Cluster cluster = cluster_with("[vm]");
    cluster.unguarded = {{"a", {"n1"}}, {"b", {""}}};
    const std::string text = "[vm.a]\nstate = 'started'\nafter = ['b']\n[vm.b]";
    CHECK(outcome(text, cluster) == "guard a, pending b, pending a");
    cluster.unguarded["b"] = {"n1", true};
    CHECK(outcome(text, cluster) == "guard b, guard a, start a");
    cluster.unguarded["a"].may_run_on = {"n2"};
    CHECK(outcome(text, cluster) == "guard b, pending a");
}

TEST_CASE("an unlisted VM is unguarded only where it keeps running") {
    Cluster cluster = cluster_with("[vm.a]\n[vm.b]\n[vm.c]");
    cluster.guarded["b"].owner = "n2";
    cluster.guarded["c"].is_in_transit = true;
    CHECK(outcome("[vm]", cluster) == "unguard a, pending b, pending c");
    CHECK(outcome("vm.a.after = ['b']", cluster, Unlisted::keep) == "change a");
}

TEST_CASE("an export applies although it names a node that has left") {
    const std::string text = "vm.a.prefer = ['member-7']";
    CHECK(outcome(text, cluster_with(text)).empty());
}

}  // namespace
}  // namespace inquest::cli::vm_file::file_test
