#include "vmguard/domain/guarded_lists.hpp"

#include "heartbeat/core/settings/digest.hpp"
#include "vmguard/domain/claims.hpp"

#include <algorithm>
#include <set>
#include <sstream>

namespace inquest::domain {
namespace {

std::string checksum_line(const char* list, std::string_view text) {
    return std::string(list) + " " + std::to_string(digest_of(text)) + "\n";
}

bool agree_with_each_other(const std::string& vms, const std::string& disks) {
    constexpr std::size_t uuid_length = 36;
    std::set<std::string> uuids;
    std::istringstream lines(vms);
    for (std::string line; std::getline(lines, line); uuids.insert(line)) {
        if (line.size() != uuid_length) return false;
        if (line.find_first_not_of("0123456789abcdef-") != std::string::npos) return false;
    }
    const Claims claims = parse_claims(disks);
    const auto is_listed = [&](const Claim& claim) { return uuids.contains(claim.uuid); };
    return to_text(claims) == disks && std::all_of(claims.begin(), claims.end(), is_listed);
}

}  // namespace

std::string checksums_of(std::string_view vms, std::string_view disks) {
    return checksum_line("guarded", vms) + checksum_line("guarded-disks", disks);
}

bool is_intact(const GuardedLists& lists) {
    if (!lists.vms || !lists.disks || !lists.checksums) return false;
    if (lists.checksums->empty()) return agree_with_each_other(*lists.vms, *lists.disks);
    const auto has = [&](const std::string& line) {
        return lists.checksums->find(line) != std::string::npos;
    };
    return has(checksum_line("guarded", *lists.vms)) &&
           has(checksum_line("guarded-disks", *lists.disks));
}

bool has_boot_hold_ended(const std::filesystem::path& run) {
    std::error_code ignored;
    return std::filesystem::exists(run / caught_up_file, ignored) ||
           std::filesystem::exists(run / override_file, ignored);
}

}  // namespace inquest::domain
