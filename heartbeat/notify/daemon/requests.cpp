#include "heartbeat/notify/daemon/requests.hpp"

#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/base/shortage.hpp"
#include "heartbeat/notify/daemon/program.hpp"

#include <algorithm>
#include <chrono>
#include <poll.h>
#include <sys/socket.h>
#include <thread>
#include <utility>
#include <vector>

namespace inquest::notify {
namespace {

using namespace std::chrono_literals;

constexpr std::ptrdiff_t alerts_running_max = 4;
constexpr std::size_t alerts_waiting_max = 256;
constexpr std::size_t silent_clients_max = 64;

void reply(const Descriptor& client, const nlohmann::json& answer) {
    service::send(client.get(),
                  answer.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

std::optional<Error> run_alert(const wire::FenceNotify& job) {
    std::vector<std::string> variables;
    for (const FenceOption& one : job.environment) {
        if (one.name.starts_with("INQUEST_")) variables.push_back(one.name + "=" + one.value);
    }
    return run_program({job.program}, variables, "", job.timeout);
}

}  // namespace

Requests::Requests(const std::filesystem::path& run, Notifier& notifier)
    : notifier_(notifier),
      listening_(service::listening_socket(run / "notify.sock", program_name)) {
    // inquestd connects once for each alert of a burst, and never waits.
    ::listen(listening_.get(), alerts_waiting_max);
}

void Requests::take(Descriptor client) {
    const auto text = receive_message(client, 0s);
    if (!text) return;
    const auto job = wire::parse_agent_job(*text);
    if (const auto* alert = job ? std::get_if<wire::FenceNotify>(&*job) : nullptr) {
        if (alerts_.size() >= alerts_waiting_max)
            return notifier_.record(alerts_target,
                                    Error{"too many alerts wait, so one is dropped"});
        return alerts_.push_back({std::move(client), *alert});
    }
    const auto request = nlohmann::json::parse(*text, nullptr, false);
    if (request.contains("list")) return reply(client, notifier_.report());
    if (!request.contains("test") || !request.at("test").is_string())
        return reply(client, {{"error", "unknown request; restart inquest-notifyd"}});
    const auto target = request.at("test").get<std::string>();
    running_.push_back({std::move(client), target, notifier_.test(target)});
}

void Requests::start_alerts() {
    const auto is_alert = [](const Running& one) { return one.target == alerts_target; };
    while (!alerts_.empty() && std::ranges::count_if(running_, is_alert) < alerts_running_max) {
        running_.push_back({std::move(alerts_.front().client), alerts_target,
                            std::async(std::launch::async, run_alert, alerts_.front().job)});
        alerts_.pop_front();
    }
}

/// Takes the requests that have come. True: a new client waits to be accepted.
bool Requests::await_clients(Duration timeout) {
    std::vector<pollfd> ready{{.fd = listening_.get(), .events = POLLIN}};
    for (const Descriptor& client : silent_)
        ready.push_back({.fd = client.get(), .events = POLLIN});
    if (paced(::poll(ready.data(), ready.size(), static_cast<int>(timeout / 1ms))) <= 0)
        return false;
    for (std::size_t i = 0; i < silent_.size(); ++i) {
        if (ready[i + 1].revents != 0) take(std::exchange(silent_[i], {}));
    }
    std::erase_if(silent_, [](const Descriptor& client) { return !client.is_open(); });
    if (silent_.size() > silent_clients_max) silent_.pop_front();
    return ready.front().revents != 0;
}

void Requests::serve(Duration timeout) {
    constexpr Duration busy_pause = 50ms;
    if (await_clients(is_busy() ? busy_pause : timeout)) {
        Descriptor client(::accept4(listening_.get(), nullptr, nullptr, SOCK_CLOEXEC));
        if (client.is_open())
            silent_.push_back(std::move(client));
        else
            std::this_thread::sleep_for(busy_pause);
    }
    running_.remove_if([this](Running& one) {
        if (!has_ended(one.delivery)) return false;
        const std::optional<Error> error = one.delivery.get();
        notifier_.record(one.target, error);
        reply(one.client, {{"error", message_or_empty(error)}});
        return true;
    });
    start_alerts();
}

}  // namespace inquest::notify
