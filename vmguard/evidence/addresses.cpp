#include "vmguard/evidence/addresses.hpp"

#include "vmguard/domain/identity.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <future>
#include <ifaddrs.h>
#include <map>
#include <mutex>
#include <netdb.h>
#include <optional>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

namespace inquest::evidence {
namespace {

using Addresses = std::set<std::string>;
using Resolved = std::optional<Addresses>;  ///< none: the resolver has not answered

/// Empty if it is no IP address.
std::string numeric(const sockaddr* address) {
    std::array<char, NI_MAXHOST> text{};
    ::getnameinfo(address, sizeof(sockaddr_in6), text.data(), text.size(), nullptr, 0,
                  NI_NUMERICHOST);
    return text.data();
}

/// Without those that every machine may have.
void add_own_addresses(Addresses& all) {
    ifaddrs* first = nullptr;
    if (::getifaddrs(&first) != 0) return;
    for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
        const std::string_view link = one->ifa_name;
        if (one->ifa_addr == nullptr || link.starts_with("virbr") || link.starts_with("docker"))
            continue;
        const std::string address = numeric(one->ifa_addr);
        if (!address.empty() && !address.starts_with("fe80:") && !domain::is_this_node(address))
            all.insert(address);
    }
    ::freeifaddrs(first);
}

Resolved resolve(const std::string& name) {
    addrinfo* first = nullptr;
    const int error = ::getaddrinfo(name.c_str(), nullptr, nullptr, &first);
    if (error != 0) return error == EAI_NONAME ? Resolved(Addresses()) : std::nullopt;
    Addresses all;
    for (const addrinfo* one = first; one != nullptr; one = one->ai_next) {
        const std::string address = numeric(one->ai_addr);
        if (domain::is_this_node(address))
            add_own_addresses(all);
        else
            all.insert(address);
    }
    ::freeaddrinfo(first);
    return all;
}

struct Lookup {
    std::shared_future<Resolved> answer{};
    std::chrono::steady_clock::time_point deadline{};
    Resolved previous{};

    bool is_done() const {
        return answer.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    }
};

/// One thread at a time asks for a name. Its answer serves all disks and VMs for a second.
Resolved resolve_until(const std::string& name, std::chrono::steady_clock::time_point deadline) {
    static std::mutex mutex;
    // Never destroyed, because a detached storage lane may still call while the process exits.
    static auto& lookups = *new std::map<std::string, Lookup>();
    std::unique_lock lock(mutex);
    Lookup& kept = lookups[name];
    const bool is_first = !kept.answer.valid();
    if (is_first || (kept.is_done() && deadline > kept.deadline + std::chrono::seconds(1))) {
        std::packaged_task<Resolved()> task([name] { return resolve(name); });
        Lookup next{task.get_future().share(), deadline, is_first ? Resolved() : kept.answer.get()};
        try {
            std::thread(std::move(task)).detach();
        } catch (const std::system_error&) {
            return next.previous;
        }
        kept = std::move(next);
    }
    const Lookup lookup = kept;
    lock.unlock();
    lookup.answer.wait_until(lookup.deadline);
    return lookup.is_done() ? lookup.answer.get() : lookup.previous;
}

}  // namespace

std::set<std::string> addresses_of(const std::set<std::string>& servers) {
    if (std::ranges::none_of(servers, domain::is_host_name)) return {};
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(100);
    Addresses all;
    bool is_answered = true;
    for (const std::string& server : servers) {
        const bool is_ipv6 = std::ranges::count(server, ':') > 1;
        const std::string host = is_ipv6 ? server : server.substr(0, server.find(':'));
        Resolved found = domain::is_host_name(server) ? resolve_until(host, deadline)
                                                      : Resolved(Addresses{host});
        if (found) all.merge(*found);
        is_answered = is_answered && found.has_value();
    }
    return is_answered ? all : Addresses();
}

}  // namespace inquest::evidence
