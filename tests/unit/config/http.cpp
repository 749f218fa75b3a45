// `http` of node.toml: where the status page is served.
#include "heartbeat/config/reader.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <string>

namespace inquest::config::http_test {
namespace {

const std::string cluster_toml =
    "cluster = \"lab\"\n"
    "[[path]]\nname = \"lan-a\"\nkind = \"udp\"\nfate = \"sw-a\"\n"
    "[[path]]\nname = \"lan-b\"\nkind = \"udp\"\nfate = \"sw-b\"\n"
    "[[node]]\nname = \"n1\"\nid = 1\n"
    "address = {lan-a = \"192.0.2.1\", lan-b = \"198.51.100.1\"}\n"
    "[[node]]\nname = \"n2\"\nid = 2\n"
    "address = {lan-a = \"192.0.2.2\", lan-b = \"198.51.100.2\"}\n";

}  // namespace

TEST_SUITE("config http") {
    TEST_CASE("an address of this host with a port") {
        struct Row {
            const char* written;
            std::optional<HttpEndpoint> expect;
        };
        const Row rows[] = {
            {"127.0.0.1:9740", HttpEndpoint{}},
            {"0.0.0.0:80", HttpEndpoint{"0.0.0.0", 80}},
            {"[::1]:9740", HttpEndpoint{"::1", 9740}},
            {"[2001:db8::1]:1", HttpEndpoint{"2001:db8::1", 1}},
            {"", std::nullopt},
            {"127.0.0.1", std::nullopt},
            {"127.0.0.1:", std::nullopt},
            {"127.0.0.1:0", std::nullopt},
            {"127.0.0.1:65536", std::nullopt},
            {"127.0.0.1:97x", std::nullopt},
            {":9740", std::nullopt},
            {"n1:9740", std::nullopt},
            {"::1:9740", std::nullopt},
            {"[127.0.0.1]:9740", std::nullopt},
        };
        for (const Row& row : rows) {
            CAPTURE(row.written);
            const auto read = parse_http_endpoint(row.written);
            CHECK(read == row.expect);
            if (read) CHECK(to_text(*read) == row.written);
        }
    }

    TEST_CASE("node.toml may name another one, none at all, or a wrong one") {
        const auto with = [](const std::string& line) {
            return read({"node = \"n1\"\n" + line, cluster_toml});
        };
        REQUIRE(with(""));
        CHECK(with("")->http == HttpEndpoint{});
        CHECK(with("http = \"192.0.2.1:80\"\n")->http == HttpEndpoint{"192.0.2.1", 80});
        CHECK(with("http = \"\"\n")->http == std::nullopt);
        const auto wrong = with("http = \"n1\"\n");
        REQUIRE_FALSE(wrong);
        CHECK(to_string(wrong.error().front()) ==
              "node.toml:2: http: \"n1\" is not an address with a port: write it as in "
              "\"127.0.0.1:9740\" or \"[::1]:9740\"; \"\" is off");
    }
}

}  // namespace inquest::config::http_test
