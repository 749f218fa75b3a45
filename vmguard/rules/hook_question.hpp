// The protocol between libvirt's hook and the guard: one request packet, and one reply.
//
//   prepare 2f1c9d4e-0b6a-4c55-9a57-3f0d8f6b7a10 marked        or listed, or plain
//   migrate 2f1c9d4e-0b6a-4c55-9a57-3f0d8f6b7a10 marked 4 817  with a migration's epoch and nonce
//   yes
//   no n2 owns it
//   no wait it is about to start                               only on Proxmox VE: ask again
//   no request n1                                              first ask the cluster for this node
//
// This header uses only the standard library: the hook runs at every start of every domain, and
// must exit within a few milliseconds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace inquest::vmguard {

inline constexpr const char* hook_socket = "/run/inquest/guard-hook.sock";
inline constexpr std::size_t hook_message_bytes_max = 512;

inline constexpr std::string_view wait_lead = "wait ";
inline constexpr std::string_view request_lead = "request ";
inline bool is_provisional(std::string_view refusal) {
    return refusal.starts_with(wait_lead) || refusal.starts_with(request_lead);
}

/// The uuids of the guarded VMs, one a line. inquestd writes the list, and it outlives the boot. It
/// identifies a guarded VM without the mark until the guard has a DesiredState. A VM that is
/// missing from it has only its mark; one that is listed wrongly is refused until then.
inline constexpr const char* guarded_list = "/var/lib/inquest/guarded";
/// The disks of guarded VMs (vmguard/domain/claims.hpp): as the ledger has them, written by
/// inquestd; and as this node finds them, written by the guard.
inline constexpr const char* agreed_claims = "/var/lib/inquest/guarded-disks";
inline constexpr const char* found_claims = "/run/inquest/guard.disks";
/// The checksums of the two lists that inquestd writes (vmguard/domain/guarded_lists.hpp).
inline constexpr const char* list_checksums = "/var/lib/inquest/guarded.sums";
inline constexpr std::size_t guarded_list_bytes_max = std::size_t{16} * 1024 * 1024;

/// The XML namespace of the mark, the metadata element that identifies a guarded domain. The hook
/// searches for this exact string.
inline constexpr const char* mark_uri = "urn:inquest:guarded";

/// The namespace of the mark on a migrating VM: `<handover epoch="4" complete="yes"/>`.
inline constexpr const char* handover_uri = "urn:inquest:handover";

/// The operations that could start a second copy. libvirt would destroy a running VM if a hook
/// refused `reconnect`, so every other operation passes, known or not.
inline bool is_asked(std::string_view operation) {
    return operation == "prepare" || operation == "migrate" || operation == "restore";
}

inline bool is_marked(std::string_view xml) { return xml.find(mark_uri) != std::string_view::npos; }

/// The UUID in XML that libvirt has formatted; empty if there is none.
inline std::string_view uuid_in(std::string_view xml) {
    constexpr std::string_view before = "<uuid>";
    const std::size_t begin = xml.find(before);
    if (begin == std::string_view::npos) return {};
    const std::string_view rest = xml.substr(begin + before.size());
    return rest.substr(0, rest.find('<'));
}

inline bool is_listed(std::string_view xml, std::string_view list) {
    const std::string_view uuid = uuid_in(xml);
    return !uuid.empty() && list.find(uuid) != std::string_view::npos;
}

/// The digits of that attribute in the mark of a migration that is under way; empty without one.
inline std::string_view migration_number_in(std::string_view xml, const std::string& attribute) {
    constexpr auto none = std::string_view::npos;
    const std::size_t uri = xml.find(handover_uri);
    const std::size_t begin = uri == none ? none : xml.rfind('<', uri);
    if (begin == none) return {};
    const std::string_view element = xml.substr(begin, xml.find('>', uri) - begin);
    const std::string before = " " + attribute + "=\"";
    const std::size_t position = element.find(before);
    if (position == none || element.find(" complete=\"no\"") == none) return {};
    const std::string_view rest = element.substr(position + before.size());
    return rest.substr(0, rest.find_first_not_of("0123456789"));
}

inline std::string_view migration_epoch_in(std::string_view xml) {
    return migration_number_in(xml, "epoch");
}

/// libvirt starts an incoming QEMU from the XML that the `migrate` hook has printed, and no other
/// start passes through that hook. So a nonce in that XML (the attribute `ticket`) identifies the
/// migration at `prepare`. The source's guard replaces the whole mark when the migration ends.
/// Pre: the XML has a migration's epoch.
inline std::string with_nonce(std::string xml, std::uint64_t nonce) {
    const auto digits = migration_epoch_in(xml);
    const auto behind_epoch = static_cast<std::size_t>(digits.data() - xml.data()) + digits.size();
    return xml.insert(behind_epoch, "\" ticket=\"" + std::to_string(nonce));
}

inline std::string hook_question(std::string_view operation, std::string_view xml, bool listed) {
    const char* const sign = is_marked(xml) ? " marked" : listed ? " listed" : " plain";
    const std::string epoch(migration_epoch_in(xml));
    const std::string nonce(epoch.empty() ? "" : migration_number_in(xml, "ticket"));
    return std::string(operation) + " " + std::string(uuid_in(xml)) + sign +
           (epoch.empty() ? "" : " " + epoch) + (nonce.empty() ? "" : " " + nonce);
}

/// The guard starts this domain to prove that libvirt asks the hook, which always refuses it.
inline constexpr const char* trial_uuid = "696e7175-6573-4074-8068-6f6f6b746573";
inline constexpr const char* trial_refusal = "inquest: the hook works; this start was only a test";

}  // namespace inquest::vmguard
