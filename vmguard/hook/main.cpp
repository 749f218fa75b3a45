// libvirt's hook for QEMU domains: asks the guard of this node before a guest begins, and refuses
// what would be a second one. Installed as /etc/libvirt/hooks/qemu.d/inquest.
//
//   inquest NAME OPERATION SUB-OPERATION EXTRA < XML        (libvirt.org/hooks.html)
//   inquest ID PHASE                                         (a hook script of Proxmox VE)
//
// Where no guard answers, guarded domains are refused and all others begin. Who is guarded is then
// known by the mark in the XML, and by what inquestd wrote down last. A domain that would write a
// disk of another, guarded VM is refused by the lists alone. While they are damaged, every domain
// counts as guarded.
#include "heartbeat/base/descriptor.hpp"
#include "vmguard/domain/claims.hpp"
#include "vmguard/domain/guarded_lists.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/rules/hook_question.hpp"
#include "vmguard/storage/identify.hpp"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <optional>
#include <string>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

namespace {

constexpr timeval patience{.tv_sec = 2, .tv_usec = 0};

/// Nothing after an error, or beyond the limit.
std::optional<std::string> all_of(int fd, std::size_t bytes_max) {
    std::string text;
    char part[16 * 1024];
    while (text.size() <= bytes_max) {
        const ssize_t length = ::read(fd, part, sizeof part);
        if (length == 0) return text;
        if (length < 0 && errno != EINTR) break;
        if (length > 0) text.append(part, static_cast<std::size_t>(length));
    }
    return std::nullopt;
}

/// Empty where it was never written; nothing where it cannot be read.
std::optional<std::string> text_in(const std::string& file) {
    const inquest::Descriptor fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (fd.is_open()) return all_of(fd.get(), inquest::vmguard::guarded_list_bytes_max);
    return errno == ENOENT ? std::optional<std::string>("") : std::nullopt;
}

/// Empty: nobody answers.
std::string asked(const std::string& question) {
    const int fd = ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::strncpy(address.sun_path, inquest::vmguard::hook_socket, sizeof address.sun_path - 1);
    ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    if (::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return "";
    if (::send(fd, question.data(), question.size(), MSG_NOSIGNAL) < 0) return "";
    char answer[inquest::vmguard::hook_message_bytes_max];
    const ssize_t length = ::recv(fd, answer, sizeof answer, 0);
    return length <= 0 ? "" : std::string(answer, static_cast<std::size_t>(length));
}

int refuse(const char* name, const std::string& why) {
    std::fprintf(stderr, "inquest: %s is guarded and must not start here: %s\n", name, why.c_str());
    return 1;
}

bool takes_a_guarded_disk(const char* name, const std::string& xml, const std::string& lists) {
    using namespace inquest;
    const domain::Claims claims = domain::parse_claims(lists);
    const auto found =
        domain::collision(claims, vmguard::uuid_in(xml), domain::disks_of(xml), storage::identify);
    if (found)
        std::fprintf(stderr, "inquest: %s must not start: %s: %s\n", name, to_text(*found).c_str(),
                     domain::collision_remedy);
    return found.has_value();
}

/// Does the command line of a calling process have this text? Its words end with a zero byte.
bool is_called_by(const std::string& text) {
    constexpr int ancestors_max = 8;
    long pid = ::getppid();
    for (int i = 0; i < ancestors_max && pid > 1; ++i) {
        const std::string process = "/proc/" + std::to_string(pid);
        if (text_in(process + "/cmdline").value_or("").find(text) != std::string::npos) return true;
        const std::string status = text_in(process + "/status").value_or("");
        const std::size_t place = status.find("\nPPid:");
        if (place == std::string::npos) break;
        pid = std::strtol(status.c_str() + status.find(':', place) + 1, nullptr, 10);
    }
    return false;
}

/// `qm start --migratedfrom` alone would boot the guest. Only with --stateuri does QEMU wait for
/// its memory, and only the command line of the calling qm shows that.
bool is_incoming_migration() {
    using namespace std::string_literals;
    return std::getenv("PVE_MIGRATED_FROM") != nullptr && is_called_by("\0--stateuri\0"s);
}

/// The lock outlives a backup that has died, and `qm start --skiplock` would then boot the guest.
/// So the caller must be vzdump, or its task: `task UPID:n1:...:vzdump:101:root@pam:`.
bool is_backup(const std::string& id) {
    using namespace std::string_literals;
    const std::string file = "\n" + text_in("/etc/pve/qemu-server/" + id + ".conf").value_or("");
    return file.find("\nlock: backup\n") < file.find("\n[") &&
           (is_called_by(":vzdump:") || is_called_by("/vzdump\0"s));
}

/// Proxmox VE calls it only for a VM that names it, and shows its standard output. A clone names it
/// too, so the guard decides whether the VM is guarded.
int before_proxmox_start(const std::string& id) {
    if (!inquest::domain::is_vm_id(id)) return 1;
    const std::string operation = is_incoming_migration() ? "migrate"
                                  : is_backup(id)         ? "backup"
                                                          : "prepare";
    const std::string answer = asked(operation + " " + inquest::domain::uuid_of_id(id) + " listed");
    if (answer == "yes") return 0;
    ::dup2(STDOUT_FILENO, STDERR_FILENO);
    return refuse(id.c_str(),
                  answer.starts_with("no ") ? answer.substr(3) : "inquest-guardd does not answer");
}

/// A guard of release 0.3, which runs for a moment after an upgrade, ignores a question with an
/// epoch.
std::string asked_of_any_release(const std::string& question, const std::string& xml) {
    const std::string answer = asked(question);
    if (!answer.empty() || inquest::vmguard::migration_epoch_in(xml).empty()) return answer;
    return asked(question.substr(0, question.find_last_not_of(" 0123456789") + 1));
}

int before_libvirt_start(const char* name, const char* operation, const std::string& xml) {
    using namespace inquest::vmguard;
    const inquest::domain::GuardedLists lists{text_in(guarded_list), text_in(agreed_claims),
                                              text_in(list_checksums)};
    const auto found = text_in(found_claims);
    if (takes_a_guarded_disk(name, xml, found.value_or("") + lists.disks.value_or(""))) return 1;
    const bool listed = is_listed(xml, lists.vms.value_or(""));
    // With a damaged list any domain may be guarded, until the guard has heard from inquestd.
    const bool is_damaged = !found || !is_intact(lists);
    const std::string answer =
        asked_of_any_release(hook_question(operation, xml, listed || is_damaged), xml);
    if (answer == "yes") return 0;
    const bool is_refused = answer.starts_with("no ");
    const std::string why = is_refused
                                ? answer.substr(3)
                                : "inquest-guardd does not answer: systemctl start inquest-guardd";
    if (is_marked(xml) || listed || (is_refused && !is_damaged)) return refuse(name, why);
    if (!is_damaged) return 0;
    std::fprintf(stderr,
                 "inquest: %s must not start: the list of guarded VMs (%s*) is damaged; restart "
                 "inquestd, which writes it again\n",
                 name, guarded_list);
    return 1;
}

/// Prints the XML that libvirt is to go on with. See with_nonce().
int before_libvirt_migration(const char* name, const std::string& xml) {
    std::uint64_t nonce = 0;
    if (::getrandom(&nonce, sizeof nonce, 0) != sizeof nonce)
        return refuse(name, "the kernel gives the hook no random number");
    const std::string xml_with_nonce = inquest::vmguard::with_nonce(xml, nonce | 1);
    if (before_libvirt_start(name, "migrate", xml_with_nonce) != 0) return 1;
    return std::fputs(xml_with_nonce.c_str(), stdout) >= 0 && std::fflush(stdout) == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
    using namespace inquest::vmguard;
    if (argc == 3 && argv[2] == std::string_view("pre-start")) return before_proxmox_start(argv[1]);
    if (argc < 3 || !is_asked(argv[2])) return 0;
    const std::string xml = all_of(STDIN_FILENO, std::string::npos).value_or("");
    if (uuid_in(xml).empty()) {
        std::fprintf(stderr, "inquest: %s must not start: the hook got no XML with a uuid\n",
                     argv[1]);
        return 1;
    }
    if (uuid_in(xml) == trial_uuid) {
        std::fprintf(stderr, "%s\n", trial_refusal);
        return 1;
    }
    if (argv[2] == std::string_view("migrate") && !migration_epoch_in(xml).empty())
        return before_libvirt_migration(argv[1], xml);
    return before_libvirt_start(argv[1], argv[2], xml);
}
