// The files are read as PVE::SectionConfig reads them, also where that surprises.
#include "heartbeat/cli/import/plan/ha_files.hpp"

#include "tests/unit/cli/import/cluster.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::importing::ha_files_test {
namespace {

SectionFile resources(const std::string& text) { return parse_ha_file(HaFile::resources, text); }

TEST_CASE("sections with comments, spaces and no last line end") {
    const SectionFile file = resources(
        "# mine\nvm: 101\n\tcomment a%3A b # c\n  # state stopped\n    state   enabled \n\n\n"
        "CT:200\n\tfailback\n\tauto-rebalance 0");
    CHECK(file.problems.empty());
    REQUIRE(file.sections.size() == 2);
    CHECK(file.sections[0].keys == proxmox::Keys{{"comment", "a%3A b # c"}, {"state", "enabled"}});
    CHECK(file.sections[1].type == "ct");
    CHECK(file.sections[1].keys == proxmox::Keys{{"failback", "1"}});
    CHECK(file.sections[1].unknown_keys == Words{"auto-rebalance"});
}

TEST_CASE("Windows line ends do no harm to one section, and hide the next") {
    const SectionFile one = resources("vm: 101\r\n\tstate stopped\r\n\r\n");
    CHECK(one.problems.empty());
    CHECK(one.sections.at(0).keys.at("state") == "stopped");

    const SectionFile two = resources("vm: 101\r\n\r\nvm: 102\r\n\tstate stopped\r\n");
    REQUIRE(two.sections.size() == 1);
    CHECK(two.sections[0].keys.at("state") == "stopped");
    CHECK(two.problems == Words{"ha-manager skips line 3 of /etc/pve/ha/resources.cfg: the file "
                                "has Windows line ends"});
}

TEST_CASE("a byte order mark hides the first section, unless a comment comes first") {
    const SectionFile file = resources("\xEF\xBB\xBFvm: 101\n\tstate started\n\nvm: 102\n");
    REQUIRE(file.sections.size() == 1);
    CHECK(file.sections[0].name == "102");
    REQUIRE(file.problems.size() == 1);
    CHECK(mentions(file.problems[0], "byte order mark"));

    const SectionFile commented = resources("\xEF\xBB\xBF# HA\nvm: 101\n");
    CHECK(commented.problems.empty());
    CHECK(commented.sections.size() == 1);
}

TEST_CASE("each line that ha-manager skips is named") {
    for (const char* text :
         {"vm: 101\nvm: 102\n", "vm: 101\n\tstate running\n", "vm: 101\n\tfailback yes\n",
          "vm: 101\n\tmax_restart -1\n", "vm: 101\n\tstate stopped\n\tstate started\n",
          "vm: web\n\tstate started\n", "ip: 101\n", "\tstate started\n", "vm: 101\n\tstate\n",
          "vm: 101\n\tstate started stopped\n", "101\n"}) {
        CAPTURE(text);
        CHECK(resources(text).problems.size() == 1);
    }
    const SectionFile rules = parse_ha_file(HaFile::rules, "node-affinity: a\n\tnodes n1\n");
    CHECK(rules.sections.empty());
    CHECK(mentions(rules.problems.at(0), "it lacks resources"));
}

TEST_CASE("a repeated section replaces the first") {
    const SectionFile file = resources("vm: 101\n\tstate stopped\n\nvm: 101\n");
    REQUIRE(file.sections.size() == 1);
    CHECK(file.sections[0].keys.empty());
}

TEST_CASE("the status of the CRM and of an LRM") {
    const auto status = parse_manager_status(
        R"({"timestamp":1700000000,"master_node":"n1","node_status":{"n1":"online"},
            "service_status":{"vm:101":{"node":"n1","running":1,"state":"started","uid":"x"},
                              "vm:102":{"node":"n1","state":"stopped","cmd":["migrate","n2"]}}})");
    REQUIRE(status);
    CHECK(status->timestamp == 1700000000);
    CHECK(status->services.at("vm:101").has_started);
    CHECK(status->services.at("vm:102").has_command);
    CHECK(parse_manager_status(R"({"disarm":{"mode":"freeze"}})")->is_disarmed);
    CHECK(parse_manager_status("")->services.empty());
    CHECK(parse_lrm_status(R"({"mode":"active","timestamp":"17","results":{}})")->timestamp == 17);
}

TEST_CASE("a damaged status never reads as one without resources") {
    for (const char* text : {"{", "[]", R"({"service_status":[]})", R"({"service_status":{"a":1}})",
                             R"({"service_status":{"vm:101":{"node":"n1"}}})"})
        CHECK(!parse_manager_status(text));
    CHECK(!parse_lrm_status(""));
}

TEST_CASE("a record is read back, also after an editor has saved it") {
    const Record record{Record::Step::returning, "disabled", {{"meta", "ctime=1"}}};
    CHECK(parse_record(to_text(record)) == record);
    CHECK(parse_record("\xEF\xBB\xBFstep: returning\r\nstate: disabled\r\nmeta: ctime=1\r\n") ==
          record);
    CHECK(!parse_record(""));
    CHECK(!parse_record("step: imported\nstate: ignored\n"));
}

}  // namespace
}  // namespace inquest::cli::importing::ha_files_test
