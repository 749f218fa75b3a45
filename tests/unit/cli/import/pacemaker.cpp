// pacemaker/cib.xml is the work of crmsh 4.4.1 and Pacemaker 2.1.5:
//   cibadmin --empty > cib.xml; CIB_file=cib.xml crm --force configure load update cluster.crm
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/cli/import/pacemaker_report.hpp"
#include "heartbeat/cli/vm_file/checks.hpp"
#include "heartbeat/core/settings/fence_text.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

namespace inquest::cli::importing::pacemaker::test {
namespace {

using Settings = std::map<std::string, std::string>;

InputFile fixture(const std::string& name) {
    return {name, files::read_whole(PACEMAKER_FILES "/" + name, 1 << 20).value()};
}

Sources example() {
    return {fixture("cib.xml"), fixture("corosync.conf"),
            [](const std::string& file) {
                return "<domain><name>" + std::filesystem::path(file).stem().string() +
                       "</name></domain>";
            },
            [](const std::string&) { return ""; }};
}

/// Each result must pass the checks of `vm apply`.
Conversion converted(const Sources& sources) {
    Conversion result = convert(sources).value();
    const auto vms = vm_file::parse(vm_file::render(declared_vms(result.vms)));
    CHECK(vm_file::check_and_order(vms.value(), {.hosts = {"n1", "n2", "n3"}}).has_value());
    return result;
}

std::string pairs(const char* set, const Settings& settings) {
    std::string text;
    for (const auto& [name, value] : settings)
        text += fmt::format("<nvpair name='{}' value='{}'/>", name, value);
    return fmt::format("<{0}>{1}</{0}>", set, text);
}

std::string domain(const std::string& id, const Settings& meta = {}) {
    return fmt::format("<primitive id='{}' class='ocf' type='VirtualDomain'>{}{}</primitive>", id,
                       pairs("instance_attributes", {{"config", id + ".xml"}}),
                       pairs("meta_attributes", meta));
}

std::string stonith(const char* id, const char* agent, const Settings& parameters) {
    return fmt::format("<primitive id='{}' class='stonith' type='{}'>{}</primitive>", id, agent,
                       pairs("instance_attributes", parameters));
}

Conversion with(const std::string& resources, const std::string& sections = "") {
    Sources sources = example();
    sources.cib.text =
        "<configuration><resources>" + resources + "</resources>" + sections + "</configuration>";
    sources.corosync.text = "nodelist {\n";
    for (int i = 1; i <= 3; ++i)
        sources.corosync.text +=
            fmt::format("node {{\nname: n{0}\nring0_addr: 192.0.2.{0}\n}}\n", i);
    sources.corosync.text += "}";
    return converted(sources);
}

Conversion constrained(const std::string& constraints, const std::string& sections = "") {
    return with(domain("a") + domain("b") + domain("c"),
                "<constraints>" + constraints + "</constraints>" + sections);
}

std::string properties(const Settings& settings) {
    return "<crm_config>" + pairs("cluster_property_set", settings) + "</crm_config>";
}

bool has(const Notes::List& notes, const std::string& id, const std::string& words) {
    return std::ranges::any_of(notes, [&](const auto& note) {
        return note.second.contains(id) && note.first.find(words) != std::string::npos;
    });
}

std::string levels(const Conversion& result, std::string_view node) {
    return inquest::describe({result.cluster.member(node)->fence.levels});
}

TEST_CASE("a constraint with a key that the import does not understand is left out whole") {
    for (const char* constraint :
         {"<rsc_location id='x' rsc='a' node='n3' score='9' inverted='true'/>",
          "<rsc_location id='x' rsc='a' node='n3' score='9' role='Stopped'/>",
          "<rsc_location id='x' rsc='a' node='n3' score='9'><lifetime/></rsc_location>",
          "<rsc_location id='x' rsc='a'><rule score='9' boolean-op='not'>"
          "<expression attribute='#uname' operation='eq' value='n3'/></rule></rsc_location>",
          "<rsc_colocation id='x' rsc='a' with-rsc='b' with-rsc-role='Stopped' score='9'/>",
          "<rsc_order id='x'><resource_set reversed='true'><resource_ref id='b'/>"
          "<resource_ref id='a'/></resource_set></rsc_order>"}) {
        CAPTURE(constraint);
        const Conversion result = constrained(constraint);
        const Vm& vm = result.vms.at("a");
        CHECK((vm.prefer.empty() && vm.together.empty() && vm.after.empty()));
        CHECK(std::ranges::any_of(result.notes.tasks,
                                  [](const auto& task) { return task.second.contains("x"); }));
    }
}

TEST_CASE("pacemaker: templates, defaults, groups and sets become options") {
    const Conversion result = converted(example());
    const Vm &db = result.vms.at("vm-db"), &web = result.vms.at("vm-web");
    const Vm &dns = result.vms.at("vm-dns1"), &old = result.vms.at("vm-old");
    CHECK((db.priority == 20 && web.priority == 5));
    CHECK((db.shutdown_timeout == "115s" && old.shutdown_timeout == "40s"));
    CHECK((db.migration_timeout == "10m" && db.max_restarts == "5/10m"));
    CHECK((web.nodes == Words{"n1", "n2"} && web.prefer == Words{"n2"}));
    CHECK((dns.nodes.empty() && dns.prefer == Words{"n3"} && !dns.failback));
    CHECK((db.after == Words{"dns1", "dns2"} && web.after == Words{"db"}));
    CHECK((db.together == "together-1" && web.together == db.together));
    CHECK((dns.group == "apart-1" && old.group == dns.group && old.is_stopped));
    CHECK(!web.failback);
    CHECK(has(result.notes.tasks, "connected", "rule is left out"));
    CHECK(has(result.notes.tasks, "vm-web", "depends on address"));
    CHECK(has(result.notes.omissions, "vm-web", "migration_transport"));
    CHECK(has(result.notes.omissions, "crm_config", "no-quorum-policy"));
}

TEST_CASE("pacemaker: host maps and levels become devices and levels") {
    const Conversion result = converted(example());
    CHECK(levels(result, "n1") == "ipmi-n1, then pdu");
    CHECK(levels(result, "n3") == "ipmi-n3, then pdu+pdu-2");
    CHECK(result.cluster.device("pdu-2")->plugs == std::vector<FencePlug>{{MemberId(3), "4"}});
    CHECK(
        result.cluster.device("ipmi-n3")->options ==
        std::vector<FenceOption>{
            {"ip", "192.0.2.103"}, {"lanplus", "1"}, {"privlvl", "operator"}, {"username", "ha"}});
    CHECK(result.cluster.device("ipmi-n2")->timeout == 30s);
    CHECK(result.cluster.device("pdu")->timeout == 90s);
    CHECK(result.cluster.members[0].fence.delay == 5s);
    CHECK(result.secrets.at("ipmi-n1") == "password=first secret\n");
    CHECK(has(result.notes.omissions, "ipmi_n1", "method"));
}

TEST_CASE("pacemaker: a member is recognised by its address before its name") {
    Sources sources = example();
    sources.agreed = with("").cluster;
    std::swap(sources.agreed->members[0].name, sources.agreed->members[1].name);
    CHECK(levels(converted(sources), "n2") == "ipmi-n1, then pdu");
}

TEST_CASE("pacemaker: fencing that could confirm wrongly is left out") {
    const std::string feeds =
        stonith("a", "fence_apc", {{"ip", "192.0.2.9"}, {"pcmk_host_map", "n1:1"}}) +
        stonith("b", "external/rackpdu", {});
    Conversion result =
        with(feeds,
             "<fencing-topology><fencing-level id='both' target-pattern='n.' index='1' "
             "devices='a,b'/></fencing-topology>");
    CHECK((result.cluster.devices.empty() && has(result.notes.tasks, "both", "whole")));
    result = with(stonith("any", "fence_ipmilan", {{"ip", "192.0.2.9"}}));
    CHECK((result.cluster.devices.empty() && has(result.notes.tasks, "any", "one machine")));
    result = with(stonith("a", "fence_ipmilan", {{"ip", "192.0.2.9"}, {"pcmk_host_list", "n1"}}) +
                  stonith("b", "fence_ipmilan", {{"ip", "192.0.2.9"}, {"pcmk_host_list", "n2"}}));
    CHECK((result.cluster.devices.empty() && has(result.notes.tasks, "a", "same address")));
    result = with(stonith("a", "fence_apc", {{"password", "x&#10;plug=2"}}));
    CHECK((result.secrets.empty() && has(result.notes.tasks, "a", "line break")));
}

TEST_CASE("pacemaker: sbd becomes the level self") {
    CHECK(levels(with(stonith("sbd", "external/sbd", {})), "n2") == "self");
    for (const char* name : {"stonith-watchdog-timeout", "fencing-watchdog-timeout"}) {
        CHECK(levels(with("", properties({{name, "10s"}})), "n2") == "self");
        CHECK(levels(with("", properties({{name, "0"}})), "n2") == "nothing");
    }
}

TEST_CASE("pacemaker: an opt-in cluster allows only the named nodes, and bans follow colocations") {
    const Conversion result = constrained(
        "<rsc_location rsc='ab' node='n1' score='9'/><rsc_location rsc='ab' node='N2' score='0'/>"
        "<rsc_location rsc='b' node='n3' score='0'/><rsc_colocation rsc='b' with-rsc='a' "
        "score='INFINITY'/>",
        "<tags><tag id='ab'><obj_ref id='a'/><obj_ref id='b'/></tag></tags>" +
            properties({{"symmetric-cluster", "false"}}));
    CHECK(result.vms.at("b").nodes == Words{"n1", "n2"});
    CHECK((!result.vms.contains("c") && has(result.notes.tasks, "c", "no node")));
}

TEST_CASE("pacemaker: a VM fails back only where Pacemaker would move it") {
    const std::string first = "<rsc_location rsc='a' node='n1' score='9'/>";
    CHECK(constrained(first).vms.at("a").failback);
    CHECK(!constrained(first + "<rsc_location rsc='a' node='n2' score='9'/>").vms.at("a").failback);
}

TEST_CASE("pacemaker: VMs that may share a node get no common group") {
    const Conversion result = constrained(
        "<rsc_colocation id='ab' rsc='a' with-rsc='b' score='-INFINITY'/>"
        "<rsc_colocation id='bc' rsc='b' with-rsc='c' score='-INFINITY'/>");
    CHECK((result.vms.at("a").group == "apart-1" && result.vms.at("c").group.empty()));
    CHECK((result.vms.at("c").spread == "spread-1" && has(result.notes.tasks, "bc", "share")));
}

TEST_CASE("pacemaker: cycles and unknown constraints are reported") {
    const Conversion result = constrained(
        "<rsc_order first='a' then='b'/><rsc_order first='b' then='a'/><rsc_ticket id='t' rsc='a'/>"
        "<rsc_order id='s' first='a' then='c' kind='Serialize'/>"
        "<rsc_location id='l' rsc='c'><rule id='r' score='1'><rule "
        "id-ref='r'/></rule></rsc_location>");
    CHECK(has(result.notes.tasks, "b", "cycle"));
    CHECK((has(result.notes.tasks, "t", "rsc_ticket") && has(result.notes.tasks, "l", "left out")));
    CHECK((result.vms.at("c").after.empty() && has(result.notes.omissions, "s", "constraint")));
}

TEST_CASE("pacemaker: clones and unmanaged VMs stay out, and priorities keep their order") {
    const Conversion result =
        with("<clone id='k'>" + domain("a") + "</clone>" + domain("b", {{"is-managed", "false"}}) +
             domain("c", {{"priority", "-5"}}) + domain("d", {{"priority", "INFINITY"}}));
    CHECK((has(result.notes.tasks, "a", "clone") && has(result.notes.tasks, "b", "unmanaged")));
    CHECK((result.vms.size() == 2 && result.vms.at("c").priority < result.vms.at("d").priority));
}

TEST_CASE("pacemaker: Windows files are read, and errors name their line") {
    Sources sources = example();
    for (std::string* text : {&sources.cib.text, &sources.corosync.text}) {
        std::string windows = "\xEF\xBB\xBF";
        for (const char c : *text) windows += c == '\n' ? "\r\n" : std::string(1, c);
        *text = windows;
    }
    CHECK(converted(sources).cluster_toml == converted(example()).cluster_toml);
    for (const char* text :
         {"\n}", "a {\nb: 1", "a {\nb 1\n}", "nodelist {\nnode {\nring0_addr: x\n}\n}"}) {
        sources.corosync.text = text;
        const auto result = convert(sources);
        REQUIRE(!result);
        CHECK(result.error().line == 2);
    }
}

}  // namespace
}  // namespace inquest::cli::importing::pacemaker::test
