// The guard's record of the Ceph clients of its QEMUs, which outlives the guard and the boot. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::ceph {

struct ClientRecord {
    int pid = 0;
    std::string start;    ///< see process_start()
    std::string address;  ///< as in Watch
    std::uint64_t id = 0;
    std::string image;

    friend bool operator==(const ClientRecord&, const ClientRecord&) = default;
};

/// One word that tells apart all processes that ever have one PID, from the kernel's boot ID and
/// the text of /proc/PID/stat. Empty if either is unreadable.
std::string process_start(std::string_view boot_id, std::string_view stat);

std::string records_text(const std::vector<ClientRecord>& records);
/// Ends at the first damaged line. A client without a record only costs the wait for its watch.
std::vector<ClientRecord> parse_client_records(std::string_view text);

}  // namespace inquest::ceph
