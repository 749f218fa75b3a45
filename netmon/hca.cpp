#include "netmon/hca.hpp"

#include "heartbeat/base/numbers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cmath>
#include <endian.h>
#include <fstream>
#include <string_view>
#include <system_error>

namespace inquest::netmon {
namespace {

namespace fs = std::filesystem;

/// Addresses and partitions beyond these are seldom in use, and each is a file.
constexpr int looked_at = 16;

/// The counters that mean a fault, of any kind of card. They lie in two folders. The last four are
/// mlx4's names for packets out of sequence, exceeded retries and timeouts.
constexpr std::array<std::string_view, 18> fault_names{"symbol_error",
                                                       "link_error_recovery",
                                                       "link_downed",
                                                       "port_rcv_errors",
                                                       "port_rcv_remote_physical_errors",
                                                       "port_xmit_discards",
                                                       "port_rcv_constraint_errors",
                                                       "local_link_integrity_errors",
                                                       "excessive_buffer_overrun_errors",
                                                       "VL15_dropped",
                                                       "out_of_sequence",
                                                       "packet_seq_err",
                                                       "retry_exceeded_err",
                                                       "local_ack_timeout_err",
                                                       "rq_num_oos",
                                                       "sq_num_oos",
                                                       "sq_num_tree",
                                                       "sq_num_to"};

/// The first line; empty where there is none.
std::string line_of(const fs::path& file) {
    std::ifstream in(file);
    std::string line;
    std::getline(in, line);
    return line;
}

/// "4: ACTIVE" -> "ACTIVE"
std::string word_of(const std::string& numbered) {
    const std::size_t colon = numbered.find(": ");
    return colon == std::string::npos ? numbered : numbered.substr(colon + 2);
}

unsigned number_of(std::string_view text, int base = 10) {
    if (text.starts_with("0x")) {
        text.remove_prefix(2);
        base = 16;
    }
    return leading_number<unsigned>(text, base).value_or(0);
}

void keep_new(std::vector<std::string>& all, const std::string& one) {
    if (!one.empty() && std::find(all.begin(), all.end(), one) == all.end()) all.push_back(one);
}

/// A GID is written like an IPv6 address, and its second half is a GUID. Unused entries have 0.
std::vector<Guid> guids_of(const fs::path& port) {
    std::vector<Guid> guids;
    for (int i = 0; i < looked_at; ++i) {
        const std::string gid = line_of(port / "gids" / std::to_string(i));
        std::array<std::uint64_t, 2> halves{};
        if (::inet_pton(AF_INET6, gid.c_str(), halves.data()) == 1 && halves[1] != 0)
            guids.emplace_back(be64toh(halves[1]));
    }
    return guids;
}

bool sends_on(const Link& link, const HcaPort& port) {
    if (!link.is_ipoib()) return link.name == port.roce_interface;
    return std::find(port.guids.begin(), port.guids.end(), link.guid) != port.guids.end();
}

std::vector<HcaPort::Count> faults_of(const fs::path& port) {
    std::vector<HcaPort::Count> faults;
    for (const std::string_view name : fault_names) {
        for (const char* folder : {"counters", "hw_counters"}) {
            const auto times = leading_number<std::uint64_t>(line_of(port / folder / name));
            if (!times) continue;
            faults.push_back({std::string(name), *times});
            break;
        }
    }
    return faults;
}

HcaPort port_at(const fs::path& place, const std::string& device) {
    HcaPort port{.device = device, .port = number_of(place.filename().string())};
    port.layer = line_of(place / "link_layer");
    port.state = word_of(line_of(place / "state"));
    port.physical = word_of(line_of(place / "phys_state"));
    port.rate = line_of(place / "rate");
    port.lid = number_of(line_of(place / "lid"));
    for (int i = 0; i < looked_at; ++i) {
        const std::string entry = std::to_string(i);
        if (port.roce_interface.empty())
            port.roce_interface = line_of(place / "gid_attrs" / "ndevs" / entry);
        keep_new(port.gid_types, line_of(place / "gid_attrs" / "types" / entry));
        const std::string partition = line_of(place / "pkeys" / entry);
        if (partition != "0x0000") keep_new(port.partitions, partition);
    }
    if (port.layer == "InfiniBand") port.guids = guids_of(place);
    port.faults = faults_of(place);
    return port;
}

std::vector<fs::path> sorted_entries(const fs::path& folder) {
    std::vector<fs::path> entries;
    std::error_code error;
    for (auto each = fs::directory_iterator(folder, error);
         !error && each != fs::directory_iterator(); each.increment(error))
        entries.push_back(each->path());
    std::sort(entries.begin(), entries.end());
    return entries;
}

}  // namespace

std::string HcaPort::name() const { return fmt::format("{} port {}", device, port); }

std::uint64_t HcaPort::bytes_per_second() const {
    constexpr double bytes_per_gigabit = 1e9 / 8;
    const double gigabits = is_up() ? leading_number<double>(rate).value_or(0) : 0;
    return static_cast<std::uint64_t>(std::llround(gigabits * bytes_per_gigabit));
}

std::vector<HcaPort> hca_ports(const fs::path& root) {
    std::vector<HcaPort> ports;
    for (const fs::path& device : sorted_entries(root)) {
        for (const fs::path& port : sorted_entries(device / "ports"))
            ports.push_back(port_at(port, device.filename().string()));
    }
    return ports;
}

const HcaPort* hca_port_of(std::span<const HcaPort> ports, const Link& link) {
    const auto found = std::find_if(ports.begin(), ports.end(),
                                    [&](const HcaPort& port) { return sends_on(link, port); });
    return found == ports.end() ? nullptr : &*found;
}

const Link* interface_of(const Table& table, const HcaPort& port) {
    for (const auto& [index, link] : table.links()) {
        const bool borrows_guid = link.is_ipoib() && (link.bond || link.lower != no_link);
        if (!borrows_guid && sends_on(link, port)) return &link;
    }
    return nullptr;
}

Bearer bearer_of(const Table& table, std::span<const HcaPort> ports, const Link* link,
                 std::string_view bound_to) {
    for (const HcaPort& port : ports) {
        if (port.name() == bound_to)
            return {link != nullptr ? link : interface_of(table, port), &port};
    }
    return {link, link != nullptr && link->is_ipoib() ? hca_port_of(ports, *link) : nullptr};
}

}  // namespace inquest::netmon
