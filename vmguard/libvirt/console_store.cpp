#include "vmguard/libvirt/console_store.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "vmguard/libvirt/firmware_state.hpp"
#include "vmguard/libvirt/xml/consoles.hpp"
#include "vmguard/rules/hook_question.hpp"

#include <fmt/format.h>
#include <sodium.h>

namespace inquest::vmguard {
namespace {

std::string copy_digest(const std::string& passwords) {
    return std::to_string(digest_of(passwords));
}

std::string random_password() {
    constexpr std::uint32_t letters = 26;
    std::string word(8, 'a');
    for (char& letter : word) letter = static_cast<char>('a' + randombytes_uniform(letters));
    return word;
}

}  // namespace

ConsoleStore::ConsoleStore(const std::filesystem::path& state, std::string_view xml)
    : xml_(xml), shared_(state / "shared") {
    if (!has_console_password(xml)) return;
    const std::string name = fmt::format("{}.console", uuid_in(xml));
    const std::filesystem::path folder = folder_of_copies(state, xml);
    if (!folder.empty()) copy_ = folder / name;
    synced_ = state / "synced" / name;
}

std::optional<Error> ConsoleStore::save(const std::string& own) const {
    if (copy_.empty() && has_console_password(xml_))
        return Error{fmt::format(
            "its console would stay shut, as it has no disk on a shared file system: mount one at "
            "{} on each node",
            shared_.string())};
    if (copy_.empty() || own.empty()) return std::nullopt;
    const files::FileText copy = files::read_private(copy_);
    if (!copy) return Error{copy.error()};
    // A console that was started locked here keeps its password in the copy.
    const std::string passwords = console_passwords(own, *copy);
    auto error = passwords == *copy ? std::nullopt : files::write_private(copy_, passwords);
    if (!error && files::read_private(synced_) != copy_digest(passwords))
        error = files::write_private(synced_, copy_digest(passwords));
    return error;
}

bool ConsoleStore::has_copy() const {
    return !copy_.empty() && !files::read_private(copy_).value_or("").empty();
}

/// If no other node has saved since this one did, libvirt's definition here is at least as new.
std::string ConsoleStore::newest(const std::string& own) const {
    const std::string copy = copy_.empty() ? "" : files::read_private(copy_).value_or("");
    const bool is_own_newest = copy.empty() || files::read_private(synced_) == copy_digest(copy);
    return is_own_newest ? console_passwords(own, copy) : console_passwords(copy, own);
}

std::string ConsoleStore::unmasked(const std::string& own) const {
    return has_console_password(xml_) ? with_passwords(xml_, newest(own), random_password()) : xml_;
}

domain::Defect ConsoleStore::finding(const std::string& own) const {
    if (with_passwords_required(xml_, own) != xml_)
        return {
            "its console has a password here that the cluster's definition lacks, so it would "
            "start open",
            "set it again with `virsh edit` where the VM runs, or undefine the VM here"};
    if (const std::string type =
            open_console(xml_, files::read_private("/etc/libvirt/qemu.conf").value_or(""));
        !type.empty())
        return {
            fmt::format(
                "its {} console is open to the network without a password, which Inquest dropped "
                "before 0.4 if it had one",
                type),
            "set one with `virsh edit` where the VM runs, or listen on 127.0.0.1"};
    if (!lacks_password(xml_, newest(own))) return {};
    return {
        "this node lacks its console password, and keeps the console shut",
        fmt::format("{}set the password with "
                    "`virsh edit` where the VM runs",
                    copy_.empty() ? "mount shared storage at " + shared_.string() + ", or " : "")};
}

std::string ConsoleStore::note() const {
    if (!has_console_password(xml_)) return "";
    if (!copy_.empty())
        return fmt::format("Its console password goes with it, by a copy in {}.",
                           copy_.parent_path().string());
    return fmt::format(
        "Its console password is on this node alone. After a failover the console stays shut. To "
        "keep the password, mount shared storage at {} on each node.",
        shared_.string());
}

}  // namespace inquest::vmguard
