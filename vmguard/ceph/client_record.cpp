#include "vmguard/ceph/client_record.hpp"

#include <iomanip>
#include <sstream>

namespace inquest::ceph {

std::string process_start(std::string_view boot_id, std::string_view stat) {
    // See proc_pid_stat(5). The name may hold blanks and parentheses.
    constexpr int name_field = 2;
    constexpr int start_time_field = 22;
    const std::string boot(boot_id.substr(0, boot_id.find('\n')));
    const std::size_t name_end = stat.rfind(')');
    if (boot.empty() || name_end == std::string_view::npos) return "";
    std::istringstream fields{std::string(stat.substr(name_end + 1))};
    std::string ticks;
    for (int field = name_field; field < start_time_field; ++field) fields >> ticks;
    return fields ? boot + "+" + ticks : "";
}

std::string records_text(const std::vector<ClientRecord>& records) {
    std::ostringstream text;
    for (const ClientRecord& one : records)
        text << one.pid << ' ' << one.start << ' ' << one.address << ' ' << one.id << ' '
             << std::quoted(one.image) << '\n';
    return text.str();
}

std::vector<ClientRecord> parse_client_records(std::string_view text) {
    std::istringstream lines{std::string(text)};
    std::vector<ClientRecord> records;
    ClientRecord one;
    while (lines >> one.pid >> one.start >> one.address >> one.id >> std::quoted(one.image) &&
           lines.get() == '\n' && one.pid > 0)
        records.push_back(one);
    return records;
}

}  // namespace inquest::ceph
