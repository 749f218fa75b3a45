#include "netmon/rtnetlink.hpp"

#include "netmon/link_message.hpp"
#include "netmon/netlink.hpp"

#include <netlink/attr.h>
#include <netlink/errno.h>
#include <netlink/msg.h>
#include <netlink/route/rtnl.h>

#include <arpa/inet.h>
#include <array>
#include <functional>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <optional>
#include <string>
#include <sys/socket.h>
#include <utility>

namespace inquest::netmon {

namespace {

constexpr int dump_attempts = 3;
/// Notices that come while a survey is made are kept for it, so many of them.
constexpr std::size_t kept_max = 2048;

/// An optimistic address is tentative too, but can be used.
AddressState address_state(unsigned flags) {
    if ((flags & IFA_F_DADFAILED) != 0) return AddressState::duplicate;
    if ((flags & IFA_F_OPTIMISTIC) != 0) return AddressState::usable;
    return (flags & IFA_F_TENTATIVE) != 0 ? AddressState::tentative : AddressState::usable;
}

/// libnl's own parser takes a lock that the event loop would share with the survey's thread.
std::optional<Address> address_in(nlmsghdr& header) {
    std::array<nlattr*, IFA_MAX + 1> parts{};
    if (nlmsg_parse(&header, sizeof(ifaddrmsg), parts.data(), IFA_MAX, nullptr) < 0)
        return std::nullopt;
    const auto& fixed = *static_cast<const ifaddrmsg*>(nlmsg_data(&header));
    // Where there are both, IFA_ADDRESS may be the other end of a point-to-point link.
    const nlattr* const local = parts[IFA_LOCAL] != nullptr ? parts[IFA_LOCAL] : parts[IFA_ADDRESS];
    std::array<char, INET6_ADDRSTRLEN> text{};
    if (local == nullptr || nla_len(local) != (fixed.ifa_family == AF_INET ? 4 : 16) ||
        inet_ntop(fixed.ifa_family, nla_data(local), text.data(), text.size()) == nullptr)
        return std::nullopt;
    return Address{.link = LinkIndex(static_cast<int>(fixed.ifa_index)),
                   .text = text.data(),
                   .state = address_state(fixed.ifa_flags),
                   .prefix_bits = fixed.ifa_prefixlen};
}

using Sink = std::function<void(Notice)>;

/// For surveys and notices alike.
void take(nl_msg& message, const Sink& sink) {
    nlmsghdr& header = *nlmsg_hdr(&message);
    if (header.nlmsg_type == RTM_NEWLINK) {
        if (auto link = link_of(header)) sink(std::move(*link));
    } else if (header.nlmsg_type == RTM_DELLINK) {
        if (const auto link = link_of(header)) sink(LinkGone{link->index});
    } else if (header.nlmsg_type == RTM_NEWADDR) {
        if (const auto address = address_in(header)) sink(*address);
    } else if (header.nlmsg_type == RTM_DELADDR) {
        if (const auto address = address_in(header)) sink(AddressGone{*address});
    }
}

void grow_buffer(nl_sock* socket, int bytes) {
    const int fd = nl_socket_get_fd(socket);
    if (::setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof bytes) != 0) {
        static_cast<void>(::setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes));
    }
}

Result<Socket> subscribe(Take& taken, int buffer_bytes) {
    Result<Socket> socket = connect(taken);
    if (!socket) return socket;
    nl_sock* const notices = socket->get();
    nl_socket_disable_seq_check(notices);  // notices answer nothing
    grow_buffer(notices, buffer_bytes);
    const int joined = nl_socket_add_memberships(notices, RTNLGRP_LINK, RTNLGRP_IPV4_IFADDR,
                                                 RTNLGRP_IPV6_IFADDR, RTNLGRP_NONE);
    if (joined < 0) return netlink_failed(joined);
    if (const int code = nl_socket_set_nonblocking(notices); code < 0) return netlink_failed(code);
    return socket;
}

}  // namespace

/// A socket of its own, so that notices do not mix with the answers.
Result<Table> survey() {
    Table table;
    const Sink sink = [&table](const Notice& notice) { table.apply(notice); };
    Take taken = [&sink](nl_msg& message) { take(message, sink); };
    Result<Socket> socket = connect(taken);
    if (!socket) return tl::unexpected(socket.error());
    int code = -NLE_DUMP_INTR;
    for (int attempt = 0; attempt < dump_attempts && code == -NLE_DUMP_INTR; ++attempt) {
        table = {};
        code = request(socket->get(), RTM_GETLINK);
        if (code >= 0) code = request(socket->get(), RTM_GETADDR);
    }
    if (code < 0) return netlink_failed(code);
    return table;
}

struct Watch::State {
    explicit State(std::vector<Wanted> wanted) : changes(std::move(wanted)) {}

    Table table;
    Changes changes;
    bool lost = false;  ///< notices, since a survey was expected
    bool watches_routes = false;
    bool has_changed = false;  ///< a notice came, or other paths, since a survey was expected
    bool expecting = false;    ///< a survey is being made
    std::vector<Notice> kept;  ///< what has come since, for a survey may be older than that
    Sink sink = [this](Notice notice) { take(std::move(notice)); };
    Take taken = [this](nl_msg& message) {
        has_changed = true;
        netmon::take(message, sink);
    };
    Socket socket;

    void take(Notice notice);
    Result<void> take_notices(News& news);
};

Watch::Watch(std::unique_ptr<State> state) : state_(std::move(state)) {}
Watch::Watch(Watch&&) noexcept = default;
Watch& Watch::operator=(Watch&&) noexcept = default;
Watch::~Watch() = default;

Result<Watch> Watch::open(std::vector<Wanted> wanted, int buffer_bytes) {
    auto state = std::make_unique<State>(std::move(wanted));
    Result<Socket> socket = subscribe(state->taken, buffer_bytes);
    if (!socket) return tl::unexpected(socket.error());
    state->socket = std::move(*socket);
    Result<Table> surveyed = survey();
    if (!surveyed) return tl::unexpected(surveyed.error());
    state->table = std::move(*surveyed);
    return Watch(std::move(state));
}

void Watch::update_from(std::vector<Wanted> wanted) {
    state_->changes.update_from(std::move(wanted));
    state_->has_changed = true;
}

void Watch::watch_routes() {
    if (state_->watches_routes) return;
    state_->watches_routes = nl_socket_add_memberships(state_->socket.get(), RTNLGRP_IPV4_ROUTE,
                                                       RTNLGRP_IPV6_ROUTE, RTNLGRP_NONE) >= 0;
    state_->has_changed = true;
}

bool Watch::routes_may_have_changed() const {
    return state_->watches_routes && state_->has_changed;
}

int Watch::fd() const { return nl_socket_get_fd(state_->socket.get()); }

const Table& Watch::table() const { return state_->table; }

void Watch::State::take(Notice notice) {
    table.apply(notice);
    if (!expecting) return;
    if (kept.size() < kept_max)
        kept.push_back(std::move(notice));
    else
        lost = true;  // one survey more costs less than memory without a bound
}

/// libnl says NLE_NOMEM for the kernel's ENOBUFS: notices were lost, those after them still come.
Result<void> Watch::State::take_notices(News& news) {
    for (int i = 0; i < notices_per_read; ++i) {
        const int code = nl_recvmsgs_default(socket.get());
        if (code == -NLE_AGAIN) return {};
        if (code == -NLE_NOMEM)
            lost = true;
        else if (code < 0)
            return netlink_failed(code);
    }
    news.complete = false;
    return {};
}

Result<News> Watch::read(std::span<const Way> ways) {
    News news;
    if (const auto taken = state_->take_notices(news); !taken) {
        return tl::unexpected(taken.error());
    }
    state_->changes.judge(state_->table, news.changes, ways);
    return news;
}

bool Watch::needs_survey() const { return state_->lost; }

void Watch::expect_survey() {
    state_->lost = false;
    state_->has_changed = false;
    state_->expecting = true;
    state_->kept.clear();
}

/// The last thing that was said of each link is right, whether the survey knows it already or not.
void Watch::learn(Table surveyed) {
    for (const Notice& notice : state_->kept) surveyed.apply(notice);
    state_->table = std::move(surveyed);
    state_->expecting = false;
    state_->kept = {};
}

}  // namespace inquest::netmon
