// [alerts] of node.toml: the program that is told of what somebody should look at.
#include "heartbeat/config/reader.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::config::alerts_test {
namespace {

const std::string cluster_toml =
    "cluster = \"lab\"\n"
    "[[path]]\nname = \"lan-a\"\nkind = \"udp\"\nfate = \"sw-a\"\n"
    "[[path]]\nname = \"lan-b\"\nkind = \"udp\"\nfate = \"sw-b\"\n"
    "[[node]]\nname = \"n1\"\nid = 1\n"
    "address = {lan-a = \"192.0.2.1\", lan-b = \"198.51.100.1\"}\n"
    "[[node]]\nname = \"n2\"\nid = 2\n"
    "address = {lan-a = \"192.0.2.2\", lan-b = \"198.51.100.2\"}\n"
    "[[node]]\nname = \"n3\"\nid = 3\n"
    "address = {lan-a = \"192.0.2.3\", lan-b = \"198.51.100.3\"}\n";

std::vector<std::string> lines(const Complaints& complaints) {
    std::vector<std::string> said;
    for (const Complaint& complaint : complaints) said.push_back(to_string(complaint));
    return said;
}

}  // namespace

TEST_SUITE("config alerts") {
    TEST_CASE("[alerts] names a program from the root") {
        struct Row {
            std::string node;
            std::string notify;
            std::vector<std::string> expect;
        };
        const std::string named = "node = \"n1\"\n[alerts]\n";
        const Row rows[] = {
            {"node = \"n1\"\n", "", {}},
            {named + "notify = \"/usr/local/bin/page\"\n", "/usr/local/bin/page", {}},
            {named + "notify = \"page\"\n",
             "",
             {"node.toml:3: alerts.notify: is not a program path: use an absolute path, such as "
              "\"/usr/local/bin/page\""}},
            {named,
             "",
             {"node.toml:2: alerts.notify: is missing: name the program to notify, or remove "
              "[alerts]"}},
        };
        for (const Row& row : rows) {
            CAPTURE(row.node);
            const auto config = read({row.node, cluster_toml});
            CHECK(lines(config ? Complaints{} : config.error()) == row.expect);
            if (config) CHECK(config->notify == row.notify);
        }
    }
}

}  // namespace inquest::config::alerts_test
