// The typed replies against recorded ones, and against bad input.
#include "heartbeat/api/status.hpp"
#include "heartbeat/forecast/forecast.hpp"
#include "netmon/ways.hpp"
#include "vmguard/domain/guest_names.hpp"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <filesystem>
#include <fstream>

namespace inquest::api::replies_test {
namespace {

using namespace std::chrono_literals;

std::string recorded(const std::string& release, const std::string& name) {
    std::string text;
    std::getline(std::ifstream(RECORDED_REPLIES "/compat/" + release + "/json/" + name + ".json"),
                 text);
    return text;
}

void drop_new_fields(nlohmann::ordered_json& now, const nlohmann::ordered_json& old) {
    if (now.is_array()) {
        for (std::size_t i = 0; i < now.size(); ++i) drop_new_fields(now[i], old.at(i));
    } else if (now.is_object()) {
        const nlohmann::ordered_json all = now;
        for (const auto& field : all.items()) {
            if (old.contains(field.key()))
                drop_new_fields(now[field.key()], old[field.key()]);
            else
                now.erase(field.key());
        }
    }
}

/// The reply as it is written again, without the fields that later releases have added.
template <typename T>
std::string rewritten(const std::string& text) {
    auto again = nlohmann::ordered_json::parse(to_json(parse<T>(text).value()));
    drop_new_fields(again, nlohmann::ordered_json::parse(text));
    return again.dump();
}

template <typename T>
void check_no_loss(const std::string& text) {
    using nlohmann::json;
    CHECK(json::diff(json::parse(text), json::parse(rewritten<T>(text))).dump() == "[]");
}

template <typename Theirs, typename Ours>
void check_words() {
    for (const std::string& text : words_of<Theirs, std::string>())
        CHECK_MESSAGE(Word<Ours>(text).known().has_value(), text);
}

TEST_CASE("api: the replies of 0.5 keep their fields, values and order") {
    auto printed = nlohmann::ordered_json::parse(recorded("dbe9fb9", "status_matrix"));
    printed.erase("health");  // the command adds it to the daemon's reply
    const std::string status = printed.dump(), vms = recorded("dbe9fb9", "vm_list"),
                      paths = recorded("dbe9fb9", "paths");
    CHECK(rewritten<Status>(status) == status);
    CHECK(rewritten<Vms>(vms) == vms);
    CHECK(rewritten<Paths>(paths) == paths);
}

TEST_CASE("api: no field of a rack with faults is lost") {
    for (const auto& entry :
         std::filesystem::directory_iterator(RECORDED_REPLIES "/unit/cli/drill/replies")) {
        std::ifstream file(entry.path());
        std::string status, paths;
        std::getline(std::getline(file, status), paths);
        check_no_loss<Status>(status);
        check_no_loss<Paths>(paths);
    }
}

TEST_CASE("api: an unknown or missing word is not healthy, and still prints") {
    const Status status =
        parse<Status>(
            R"({"peers":[{"verdict":"dozing"},{},7,{"verdict":"partitioned","name":"n4"}]})")
            .value();
    REQUIRE(status.peers.size() == 4);
    for (std::size_t i = 0; i < 3; ++i) CHECK_FALSE(is_up(status.peers[i]));
    CHECK(status.peers[0].verdict.text() == "dozing");
    CHECK(status.peers[1].verdict.empty());
    CHECK(is_up(status.peers[3]));
    CHECK_FALSE(is_heard(status.peers[3]));
    CHECK(find_peer(status, "n4") == &status.peers[3]);
    CHECK(find_peer(status, "n5") == nullptr);
}

TEST_CASE("api: its own enums have the words of those that they mirror") {
    check_words<Cause, CondemnedFor>();
    check_words<forecast::Fault, ForecastFault>();
    check_words<forecast::ServiceFault, ForecastFault>();
    check_words<netmon::Answer, NeighbourAnswer>();
}

TEST_CASE("api: a field of another type, or out of range, keeps its default") {
    const auto status =
        parse<Status>(R"({"new":{"node":"x"},"node":[],"quorate":"yes","peers":{"a":1},
        "voters":1e300,"session":-1,"lease":[1],"terms":5,"lease_remaining_ms":9000000000000000,
        "watchdog":{"starved_for_ms":-1}})");
    CHECK(to_json(status.value()) == to_json(Status{}));
}

TEST_CASE("api: the name of a field gives its unit") {
    const PeerPath path = parse<PeerPath>(R"({"rtt_us":7,"age_ms":7})").value();
    CHECK((path.rtt == 7us && path.age == 7ms));
}

TEST_CASE("api: text that is no reply is refused") {
    for (const char* text : {"", "null", "[]", "7", "{", "{}x", "{\"node\":\"\xff\"}"})
        CHECK_FALSE(parse<Status>(text).has_value());
    CHECK_FALSE(parse<Status>("{\"a\":" + std::string(9999, '[') + std::string(9999, ']') + "}")
                    .has_value());
    CHECK_FALSE(parse<Vms>("{\"vms\":" + to_json(std::vector<int>(100'001)) + "}").has_value());
}

TEST_CASE("api: texts are cleaned, and a VM keeps its exact name") {
    Vm vm;
    vm.name = "a\x1b\u009b\"\\ä";
    vm.why = std::string(9999, 'x');
    vm.group = "\xff";
    vm.options = {{"after", "a,b"}, {"x\"", ""}};
    const Vm read = parse<Vm>(to_json(vm)).value();
    CHECK(label(read) == "a??\"\\ä");
    CHECK(exact_name(read) == vm.name);
    CHECK(read.why.size() == reply_text_bytes_max);
    CHECK(read.group == "\ufffd");
    CHECK((read.options == vm.options));
}

TEST_CASE("api: a guest of Proxmox VE has its name beside its ID") {
    const std::string text =
        domain::guest_names_text({{"101", "web"}, {"102", "a\n7 b"}, {"103", ""}});
    const domain::GuestNames names =
        domain::parse_guest_names(text + "\n104\nx y\n105 \x1b\n106 cut");
    CHECK(names.size() == 1);
    CHECK(label({.name = "101", .guest_name = names.at("101")}) == "101 (web)");
}

}  // namespace
}  // namespace inquest::api::replies_test
