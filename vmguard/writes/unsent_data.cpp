#include "vmguard/writes/unsent_data.hpp"

#include "vmguard/domain/summary.hpp"
#include "vmguard/writes/send_queues.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <sstream>

namespace inquest::writes {
namespace {

unsigned long number_after_colon(const std::string& text, int base) {
    return std::strtoul(text.c_str() + (text.rfind(':') + 1), nullptr, base);
}

bool is_served_at(const domain::Source& source, unsigned long port) {
    constexpr unsigned long iscsi = 3260, nbd = 10809, nfs = 2049, ssh = 22;
    const std::string& protocol = source.protocol;
    if (protocol == "rbd") return osd_ports.has(port);
    const auto names_it = [&](const std::string& host) {
        return host.find(':') != std::string::npos && !host.ends_with(']') &&
               number_after_colon(host, 10) == port;
    };
    if (std::any_of(source.hosts.begin(), source.hosts.end(), names_it)) return true;
    // Proxmox VE's `iscsidirect` and `zfs` storages use QEMU's own initiator.
    if (protocol == "iscsi" || protocol == domain::shared_volume) return port == iscsi;
    if (protocol == "nbd") return port == nbd;
    if (protocol == "nfs") return port == nfs;
    if (protocol == "ssh") return port == ssh;
    // Gluster's bricks listen where glusterd puts them, and the XML names only glusterd. So any
    // port counts, as it does for a protocol that is not known here.
    return protocol != domain::local_volume;
}

}  // namespace

bool has_unsent_data(std::istream& table, const domain::Source& source) {
    constexpr int hex = 16;
    for (std::string line; std::getline(table, line);) {
        std::string skipped, remote, state, queues, timer, inode, references;
        std::istringstream(line) >> skipped >> skipped >> remote >> state >> queues >> timer >>
            skipped >> skipped >> skipped >> inode >> references;
        // `tcp_close` ends the timers of the kernel's own sockets, such as Ceph's. One whose peer
        // is lost then stays for ever, and sends nothing. A timer that is firing holds a reference.
        if (timer.starts_with("00:") && references == "1") continue;
        // FIN_WAIT1, LAST_ACK and CLOSING. The FIN itself counts as one byte.
        const bool is_closed = inode == "0" && (state == "04" || state == "09" || state == "0B");
        if (is_closed && std::strtoul(queues.c_str(), nullptr, hex) > 1 &&
            is_served_at(source, number_after_colon(remote, hex)))
            return true;
    }
    return false;
}

std::optional<Error> unsent_data(const domain::Source& source) {
    for (const std::string file : {"/proc/net/tcp", "/proc/net/tcp6"}) {
        std::ifstream table(file);
        // A kernel without IPv6 lacks the second.
        if (!table && errno != ENOENT) return Error{file + " cannot be read"};
        if (has_unsent_data(table, source))
            return Error{"the kernel still sends its writes to " + domain::text_of(source)};
    }
    return std::nullopt;
}

}  // namespace inquest::writes
