#include "heartbeat/notify/daemon/host_name.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <chrono>
#include <future>
#include <netdb.h>
#include <thread>
#include <unistd.h>
#include <utility>

namespace inquest::notify {
namespace {

bool is_full_name(const std::string& name) {
    const auto fits = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '.'; };
    return name.find('.') != std::string::npos && !name.starts_with("localhost.") &&
           std::ranges::all_of(name, fits);
}

std::string canonical_host_name() {
    addrinfo hints{};
    hints.ai_flags = AI_CANONNAME;
    addrinfo* found = nullptr;
    if (::getaddrinfo(host_name().c_str(), nullptr, &hints, &found) != 0) return "";
    std::string name = found->ai_canonname != nullptr ? found->ai_canonname : "";
    ::freeaddrinfo(found);
    return name;
}

}  // namespace

std::string host_name() {
    std::array<char, 256> name{};
    ::gethostname(name.data(), name.size() - 1);
    return name.data();
}

std::optional<std::string> full_host_name() {
    std::string name = host_name();
    if (is_full_name(name)) return name;
    // The name server may be the very VM that the message is about.
    std::packaged_task<std::string()> lookup(canonical_host_name);
    std::future<std::string> answer = lookup.get_future();
    std::thread(std::move(lookup)).detach();
    if (answer.wait_for(std::chrono::seconds(2)) == std::future_status::ready) name = answer.get();
    if (is_full_name(name)) return name;
    return std::nullopt;
}

}  // namespace inquest::notify
