#include "vmguard/ceph/asking.hpp"

#include "heartbeat/base/service/program_output.hpp"

#include <nlohmann/json.hpp>

namespace inquest::wire {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Quorum::Voter, names, votes)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Quorum, name, needed, voters, storages)

}  // namespace inquest::wire

namespace inquest::ceph {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Pool, name, is_rbd, is_full, size, min_size)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Timer, name, value, proposed)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Watch, address, id, cookie, is_local)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Cluster, health, checks, daemons, pools, monitors, own, blocked,
                                   ranges, may_block, keeps_notes, cuts, long_timers, servers)

namespace {

using nlohmann::json;
using Is = ImageState::Is;

/// For Python's start on a busy node.
constexpr Duration margin = std::chrono::seconds(3);
constexpr const char* unreadable =
    "inquest-ceph gives no usable answer: install inquest and ceph-common";

/// Throws json::exception.
json ask(json question, const domain::CephLogin& login, Duration patience) {
    question["login"] = login;
    question["seconds"] = std::chrono::duration<double>(patience).count();
    const service::ProgramOutput answer =
        service::output_of({program}, patience + margin, service::Errors::dropped, question.dump());
    if (answer.is_late) return {{"state", "silent"}, {"why", "Ceph does not answer"}};
    return json::parse(answer.text);
}

Is state_of(const json& answer) {
    const std::map<std::string, Is> words{{"ready", Is::ready},   {"silent", Is::silent},
                                          {"full", Is::full},     {"missing", Is::missing},
                                          {"denied", Is::denied}, {"blocked", Is::blocked}};
    const auto found = words.find(answer.at("state").get<std::string>());
    return found == words.end() ? Is::unknown : found->second;
}

void fill(const std::vector<ImageState*>& states, const domain::CephLogin& login, Duration patience,
          const std::set<domain::CephLogin>& caps_to_test) try {
    json question{{"ask", "images"}, {"tests_caps", caps_to_test.contains(login)}};
    for (const ImageState* state : states) question["images"].push_back(state->image.name);
    const json answer = ask(question, login, patience);
    for (ImageState* state : states) {
        const json& said =
            answer.contains("images") ? answer.at("images").at(state->image.name) : answer;
        state->is = state_of(said);
        state->why = said.value("why", "");
        state->here = said.value("here", state->here);
        state->elsewhere = said.value("elsewhere", state->elsewhere);
        state->full_pool = said.value("full_pool", "");
        state->is_open_here = said.value("is_open_here", false);
        state->blocked_kernel = answer.value("blocked_kernel", "");
        state->may_break_locks = answer.value("may_break_locks", true);
    }
} catch (const json::exception&) {
    for (ImageState* state : states) *state = {.image = state->image, .why = unreadable};
}

/// The result has the name of the question.
template <typename Result>
tl::expected<Result, Failure> result_of(const json& question, const domain::CephLogin& login,
                                        Duration patience) try {
    const json answer = ask(question, login, patience);
    if (state_of(answer) != Is::ready)
        return tl::unexpected(Failure{answer.value("why", ""), state_of(answer) == Is::silent});
    return answer.at(question.value("ask", "")).get<Result>();
} catch (const json::exception&) {
    return tl::unexpected(Failure{unreadable});
}

}  // namespace

std::vector<ImageState> ask_images(const std::vector<domain::RbdImage>& images, Duration patience,
                                   const std::set<domain::CephLogin>& caps_to_test) {
    std::vector<ImageState> states;
    for (const domain::RbdImage& image : images) states.push_back({image});
    std::map<domain::CephLogin, std::vector<ImageState*>> by_login;
    for (ImageState& state : states) by_login[state.image.login].push_back(&state);
    for (const auto& [login, group] : by_login) fill(group, login, patience, caps_to_test);
    return states;
}

tl::expected<std::vector<Watch>, Failure> ask_watches(const domain::RbdImage& image,
                                                      Duration patience) {
    return result_of<std::vector<Watch>>({{"ask", "watches"}, {"image", image.name}}, image.login,
                                         patience);
}

tl::expected<std::vector<std::string>, Failure> evict(const std::vector<ImageClient>& clients,
                                                      const domain::CephLogin& login,
                                                      Duration patience) {
    json question{{"ask", "evict"}, {"clients", json::array()}};
    for (const ImageClient& client : clients)
        question["clients"].push_back(json{{"image", client.image.name}, {"watch", client.watch}});
    return result_of<std::vector<std::string>>(question, login, patience);
}

tl::expected<Cluster, Failure> ask_cluster(const domain::CephLogin& login, Duration patience) {
    return result_of<Cluster>({{"ask", "cluster"}}, login, patience);
}

tl::expected<std::vector<wire::Quorum>, Failure> ask_quorums(const domain::CephLogin& login,
                                                             Duration patience) {
    return result_of<std::vector<wire::Quorum>>({{"ask", "quorums"}}, login, patience);
}

tl::expected<std::string, Failure> fence_key(const std::string& user, Duration patience) {
    return result_of<std::string>({{"ask", "key"}, {"user", user}}, {}, patience);
}

tl::expected<std::vector<Timer>, Failure> shorten_timers(Duration patience) {
    return result_of<std::vector<Timer>>({{"ask", "shorten"}}, {}, patience);
}

std::string read_request(const domain::RbdImage& image, std::uint64_t number) {
    const json request{{"number", number}, {"image", image.name}, {"login", image.login}};
    return request.dump(-1, ' ', false, json::error_handler_t::replace) + "\n";
}

std::string watch_request(const std::vector<domain::RbdImage>& images, std::uint64_t number) {
    json request{{"number", number}, {"watched", json::array()}};
    for (const domain::RbdImage& image : images)
        request["watched"].push_back(json{{"image", image.name}, {"login", image.login}});
    return request.dump(-1, ' ', false, json::error_handler_t::replace) + "\n";
}

std::pair<std::uint64_t, domain::DiskRead> read_result(const std::string& line) try {
    using Outcome = domain::DiskRead::Outcome;
    const json answer = json::parse(line);
    const Is is = state_of(answer);
    const Outcome outcome = is == Is::ready     ? Outcome::good
                            : is == Is::missing ? Outcome::missing
                            : is == Is::blocked ? Outcome::failed
                                                : Outcome::untested;
    return {answer.at("number").get<std::uint64_t>(),
            {.outcome = outcome, .why = answer.value("why", ""), .awaits_login = is == Is::silent}};
} catch (const json::exception&) {
    return {};
}

}  // namespace inquest::ceph
