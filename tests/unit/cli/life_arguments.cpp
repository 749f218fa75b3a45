// The arguments of the commands that change a cluster.
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/arguments/placed_address.hpp"
#include "heartbeat/cli/client/node_files.hpp"

#include <doctest/doctest.h>

#include <sstream>
#include <string>
#include <vector>

namespace inquest::cli::life_arguments_test {
namespace {

std::vector<std::string> words_of(const std::string& typed) {
    std::istringstream stream(typed);
    std::vector<std::string> words;
    for (std::string word; stream >> word;) words.push_back(word);
    return words;
}

TEST_SUITE("cli life") {
    TEST_CASE("the verbs and what goes with them") {
        const auto init = parse_command(
            words_of("init --cluster prod --node n1 --address lan-a=192.0.2.1@sw-a --address "
                     "lan-b=198.51.100.1 --role witness --profile fast --no-start --timeout 5s"));
        REQUIRE(init);
        CHECK(init->verb == Verb::init);
        CHECK((init->life.cluster == "prod" && init->life.name == "n1"));
        CHECK(init->life.addresses ==
              std::vector<std::string>{"lan-a=192.0.2.1@sw-a", "lan-b=198.51.100.1"});
        CHECK((init->life.role == "witness" && init->life.profile == "fast"));
        CHECK((init->life.no_start && init->life.timeout == "5s"));
        CHECK(init->state == "/var/lib/inquest");

        const auto invite = parse_command(
            words_of("invite n2 --address lan-a=192.0.2.2 --no-vote --expires 2h --output t"));
        REQUIRE(invite);
        CHECK((invite->verb == Verb::invite && invite->life.name == "n2"));
        CHECK((invite->life.no_vote && invite->life.expires == "2h"));
        CHECK(invite->life.output == "t");

        const auto turned =
            parse_command(words_of("invite --address a=192.0.2.2 n2 --address b=192.0.2.3"));
        REQUIRE(turned);
        CHECK((turned->life.name == "n2" && turned->life.addresses.size() == 2));

        const auto join = parse_command(words_of("join - --state /s"));
        REQUIRE(join);
        CHECK((join->verb == Verb::join && join->life.file == "-" && join->state == "/s"));

        CHECK(parse_command({"leave"})->verb == Verb::leave);
        CHECK(parse_command({"remove", "n4"})->life.name == "n4");
        CHECK(parse_command({"reset-node", "--yes"})->life.yes);
        CHECK(parse_command({"rekey"})->verb == Verb::rekey);
        CHECK_FALSE(parse_command({"rekey"})->life.has_timeout);
        CHECK(parse_command({"rekey", "--timeout", "30s"})->life.has_timeout);

        const auto recover =
            parse_command(words_of("recover-quorum --for-real --confirm prod --timeout 9s"));
        REQUIRE(recover);
        CHECK((recover->verb == Verb::recover_quorum && recover->life.for_real));
        CHECK((recover->life.confirm == "prod" && recover->life.timeout == "9s"));
        CHECK_FALSE(parse_command({"recover-quorum"})->life.for_real);
        CHECK_FALSE(parse_command({"recover-quorum", "--dry-run"})->life.for_real);
        CHECK_FALSE(parse_command({"recover-quorum", "--dry-run", "--for-real"}));
        CHECK_FALSE(parse_command({"recover-quorum", "--confirm", "prod"}));

        const auto backup = parse_command(words_of("ledger backup b"));
        REQUIRE(backup);
        CHECK((backup->verb == Verb::ledger_backup && backup->life.file == "b"));
        const auto restore = parse_command(words_of("ledger restore b --node n1 --for-real"));
        REQUIRE(restore);
        CHECK((restore->verb == Verb::ledger_restore && restore->life.file == "b"));
        CHECK((restore->life.name == "n1" && restore->life.for_real));
        CHECK_FALSE(parse_command({"ledger"}));
        CHECK_FALSE(parse_command({"ledger", "backup"}));
        CHECK(parse_command({"arm"})->verb == Verb::arm);
        CHECK(parse_command({"disarm"})->verb == Verb::disarm);
        const auto maintenance = parse_command({"maintenance", "on", "n2"});
        REQUIRE(maintenance);
        CHECK((maintenance->verb == Verb::maintenance && maintenance->life.on));
        CHECK(maintenance->life.name == "n2");
        CHECK_FALSE(parse_command({"maintenance", "off"})->life.on);
        CHECK(parse_command({"config", "show"})->verb == Verb::config_show);
        CHECK(parse_command({"config", "diff", "f"})->life.file == "f");
        CHECK(parse_command({"config", "push", "--timeout", "1m"})->life.timeout == "1m");
    }

    TEST_CASE("what is wrong with what is typed is said before anything is done") {
        for (const char* typed :
             {"init", "init --cluster prod --node n1", "invite --address a=192.0.2.1", "invite n2",
              "join", "remove", "maintenance", "maintenance perhaps", "rekey --timeout soon",
              "rekey --timeout 0s", "invite n2 --address a=192.0.2.2 --role king",
              "invite n2 --address a=192.0.2.2 --expires tomorrow"}) {
            CAPTURE(std::string(typed));
            const auto command = parse_command(words_of(typed));
            REQUIRE_FALSE(command);
            CHECK(command.error().kind == Aside::Kind::wrong_usage);
            CHECK(command.error().text.starts_with("inquest: wrong usage: "));
        }
    }

    TEST_CASE("a mistake names the help of the verb that was typed") {
        struct Row {
            const char* typed;
            const char* help;
        };
        for (const Row& row : {Row{"--json", "see inquest --help\n"},
                               Row{"invite n2", "see inquest invite --help\n"},
                               Row{"maintenance n2 on", "see inquest maintenance --help\n"},
                               Row{"rekey --timeout soon", "see inquest rekey --help\n"},
                               Row{"ledger backup", "see inquest ledger backup --help\n"},
                               Row{"status --matrx", "see inquest status --help\n"}}) {
            CAPTURE(row.typed);
            const auto command = parse_command(words_of(row.typed));
            REQUIRE_FALSE(command);
            CHECK(command.error().text.ends_with(row.help));
        }
    }

    TEST_CASE("the help of the verbs of a cluster's life has an example or says what comes next") {
        struct Row {
            std::vector<std::string> words;
            const char* expect;
        };
        const Row rows[] = {{{"init", "--help"}, "inquest init --cluster prod"},
                            {{"init", "--help"}, "inquest invite --help"},
                            {{"invite", "--help"}, "inquest join n2.token"},
                            {{"join", "--help"}, "safe to run again"},
                            {{"leave", "--help"}, "inquest reset-node"},
                            {{"remove", "--help"}, "inquest reset-node"},
                            {{"reset-node", "--help"}, "inquest leave"},
                            {{"config", "push", "--help"}, "inquest config diff"}};
        for (const Row& row : rows) {
            CAPTURE(row.expect);
            CHECK(parse_command(row.words).error().text.find(row.expect) != std::string::npos);
        }
    }

    TEST_CASE("addresses as they are typed") {
        const auto good = parse_addresses({"lan-a=192.0.2.1@sw-a", "lan-b=2001:DB8::0:1"});
        REQUIRE(good);
        CHECK(*good == std::vector<PlacedAddress>{{"lan-a", "192.0.2.1", "sw-a"},
                                                  {"lan-b", "2001:db8::1", ""}});
        const auto disk = parse_addresses({"san=slot-3@san"});
        REQUIRE(disk);
        CHECK(*disk == std::vector<PlacedAddress>{{"san", "slot-3", "san", PathKind::disk}});
        const auto leg = parse_addresses({"leg-b=dev:eth1@sw-b"});
        REQUIRE(leg);
        CHECK(*leg == std::vector<PlacedAddress>{{"leg-b", "dev:eth1", "sw-b", PathKind::l2}});
        const auto card = parse_addresses({"ib=rdma:192.0.2.1@ibsw"});
        REQUIRE(card);
        CHECK(*card == std::vector<PlacedAddress>{{"ib", "192.0.2.1", "ibsw", PathKind::rdma}});
        struct Row {
            const char* why;
            std::vector<std::string> typed;
            const char* expect;
        };
        const Row rows[] = {
            {"an interface for RDMA", {"ib=rdma:dev:eth1"}, "the IP address of a card"},
            {"no path", {"192.0.2.1"}, "PATH=ADDRESS"},
            {"an empty path", {"=192.0.2.1"}, "PATH=ADDRESS"},
            {"a name", {"a=n1.example.org"}, "\"a=n1.example.org\""},
            {"an @ and nothing", {"a=192.0.2.1@"}, "names nothing after the @"},
            {"one path twice", {"a=192.0.2.1", "a=192.0.2.2"}, "has two addresses"}};
        for (const Row& row : rows) {
            CAPTURE(row.why);
            const auto bad = parse_addresses(row.typed);
            REQUIRE_FALSE(bad);
            CHECK(bad.error().find(row.expect) != std::string::npos);
        }
    }

    TEST_CASE("devices as they are typed, and as they are written") {
        const auto good = parse_devices({"san=/dev/disk/by-id/x=1", "tape=/dev/sdb"});
        REQUIRE(good);
        CHECK(*good ==
              std::vector<PlacedDevice>{{"san", "/dev/disk/by-id/x=1"}, {"tape", "/dev/sdb"}});
        CHECK(node_toml("n1", *good)
                  .ends_with("node = \"n1\"\n\n[device]\n"
                             "san = '/dev/disk/by-id/x=1'\n"
                             "tape = '/dev/sdb'\n"));
        for (const char* bad : {"san", "=/dev/sdb", "san=", "san=sdb"})
            CHECK_FALSE(parse_devices({bad}));
        CHECK_FALSE(parse_devices({"san=/dev/sdb", "san=/dev/sdc"}));
    }
}

}  // namespace
}  // namespace inquest::cli::life_arguments_test
