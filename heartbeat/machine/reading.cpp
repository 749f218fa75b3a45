#include "heartbeat/machine/reading.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/core/settings/digest.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstring>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <new>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace inquest::machine {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t ethernet_bytes = 6;
constexpr std::size_t address_bytes_longest = 32;  ///< MAX_ADDR_LEN of the kernel

std::string first_line(const fs::path& file) {
    const auto text = files::read_start(file);
    std::string line = text ? text->substr(0, text->find('\n')) : "";
    std::transform(line.begin(), line.end(), line.begin(),
                   [](unsigned char letter) { return static_cast<char>(std::tolower(letter)); });
    return line;
}

/// A bond gives its legs one address: what was burnt in is asked of the driver.
std::string burnt_in(int socket, const std::string& interface) {
    alignas(ethtool_perm_addr)
        std::array<std::byte, sizeof(ethtool_perm_addr) + address_bytes_longest>
            room{};
    auto* const asked = new (room.data()) ethtool_perm_addr{};
    asked->cmd = ETHTOOL_GPERMADDR;
    asked->size = address_bytes_longest;
    ifreq request{};
    std::strncpy(request.ifr_name, interface.c_str(), IFNAMSIZ - 1);
    request.ifr_data = reinterpret_cast<char*>(asked);
    if (::ioctl(socket, SIOCETHTOOL, &request) != 0 || asked->size != ethernet_bytes) return "";
    const std::uint8_t* const byte = asked->data;
    std::string text = fmt::format("{:02x}:{:02x}:{:02x}:{:02x}:{:02x}:{:02x}", byte[0], byte[1],
                                   byte[2], byte[3], byte[4], byte[5]);
    return text == "00:00:00:00:00:00" ? "" : text;
}

/// Cards alone: bridges, bonds and guests' taps have no device below them.
void add_ethernet(const fs::path& root, std::vector<std::string>& cards) {
    const int socket = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    std::error_code error;
    for (fs::directory_iterator entry(root / "sys/class/net", error), end; !error && entry != end;
         entry.increment(error)) {
        std::error_code none;
        if (!fs::exists(entry->path() / "device", none)) continue;
        std::string address;
        if (root == "/") address = burnt_in(socket, entry->path().filename());
        if (address.empty() && first_line(entry->path() / "addr_assign_type") == "0")
            address = first_line(entry->path() / "address");
        if (!address.empty()) cards.push_back(std::move(address));
    }
    if (socket >= 0) ::close(socket);
}

void add_infiniband(const fs::path& root, std::vector<std::string>& cards) {
    std::error_code error;
    for (fs::directory_iterator entry(root / "sys/class/infiniband", error), end;
         !error && entry != end; entry.increment(error)) {
        std::error_code none;
        if (!fs::exists(entry->path() / "device", none)) continue;
        if (std::string guid = first_line(entry->path() / "node_guid"); !guid.empty())
            cards.push_back(std::move(guid));
    }
}

}  // namespace

Marks read_marks(const fs::path& etc, const fs::path& root) {
    if (std::string stand_in = first_line(etc / "machine-marks"); !stand_in.empty())
        return {.installation = std::move(stand_in)};
    Marks marks{.product = first_line(root / "sys/class/dmi/id/product_uuid"),
                .cards = {},
                .installation = {}};
    add_ethernet(root, marks.cards);
    add_infiniband(root, marks.cards);
    std::sort(marks.cards.begin(), marks.cards.end());
    marks.cards.erase(std::unique(marks.cards.begin(), marks.cards.end()), marks.cards.end());
    // The system's own id is to be kept to itself (machine-id(5)).
    if (const std::string id = first_line(root / "etc/machine-id"); !id.empty())
        marks.installation = fmt::format("{:016x}", digest_of(id));
    return marks;
}

}  // namespace inquest::machine
