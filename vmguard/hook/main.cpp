// libvirt's hook for QEMU domains: asks the guard of this node before a guest begins, and refuses
// what would be a second one. Installed as /etc/libvirt/hooks/qemu.d/inquest.
//
//   inquest NAME OPERATION SUB-OPERATION EXTRA < XML        (libvirt.org/hooks.html)
//   inquest ID PHASE                                         (a hook script of Proxmox VE)
//
// Where no guard answers, guarded domains are refused and all others begin. Who is guarded is then
// known by the mark in the XML, and by what inquestd wrote down last. A domain that would write a
// disk of another, guarded VM is refused by the lists alone.
#include "vmguard/domain/claims.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/rules/hook_question.hpp"
#include "vmguard/storage/identify.hpp"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <string>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

namespace {

constexpr timeval patience{.tv_sec = 2, .tv_usec = 0};

std::string all_of(int fd, std::size_t bytes_max) {
    std::string text;
    char part[16 * 1024];
    while (text.size() < bytes_max) {
        const ssize_t length = ::read(fd, part, sizeof part);
        if (length < 0 && errno == EINTR) continue;
        if (length <= 0) break;
        text.append(part, static_cast<std::size_t>(length));
    }
    return text;
}

/// Empty where it was never written.
std::string list_in(const char* file) {
    using namespace inquest::vmguard;
    const int fd = ::open(file, O_RDONLY | O_CLOEXEC);
    return fd < 0 ? "" : all_of(fd, guarded_list_bytes_max);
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

bool takes_a_guarded_disk(const char* name, const std::string& xml) {
    using namespace inquest;
    const domain::Claims claims =
        domain::parse_claims(list_in(vmguard::found_claims) + list_in(vmguard::agreed_claims));
    const auto found =
        domain::collision(claims, vmguard::uuid_in(xml), domain::disks_of(xml), storage::identify);
    if (found)
        std::fprintf(stderr, "inquest: %s must not start: %s: %s\n", name, to_text(*found).c_str(),
                     domain::collision_remedy);
    return found.has_value();
}

/// `qm start --migratedfrom` alone would boot the guest. Only with --stateuri does QEMU wait for
/// its memory, and only the command line of the calling qm shows that.
bool is_incoming_migration() {
    using namespace std::string_literals;
    if (std::getenv("PVE_MIGRATED_FROM") == nullptr) return false;
    constexpr int ancestors_max = 8;
    long pid = ::getppid();
    for (int i = 0; i < ancestors_max && pid > 1; ++i) {
        const std::string process = "/proc/" + std::to_string(pid);
        if (list_in((process + "/cmdline").c_str()).find("\0--stateuri\0"s) != std::string::npos)
            return true;
        const std::string status = list_in((process + "/status").c_str());
        const std::size_t place = status.find("\nPPid:");
        if (place == std::string::npos) break;
        pid = std::strtol(status.c_str() + status.find(':', place) + 1, nullptr, 10);
    }
    return false;
}

/// Proxmox VE calls it only for a VM that names it, and shows its standard output. A clone names it
/// too, so the guard decides whether the VM is guarded.
int before_proxmox_start(const std::string& id) {
    if (!inquest::domain::is_vm_id(id)) return 1;
    const std::string file = "\n" + list_in(("/etc/pve/qemu-server/" + id + ".conf").c_str());
    const bool is_backup = file.find("\nlock: backup\n") < file.find("\n[");
    const std::string operation = is_incoming_migration() ? "migrate"
                                  : is_backup             ? "backup"
                                                          : "prepare";
    const std::string answer = asked(operation + " " + inquest::domain::uuid_of_id(id) + " listed");
    if (answer == "yes") return 0;
    ::dup2(STDOUT_FILENO, STDERR_FILENO);
    return refuse(id.c_str(),
                  answer.starts_with("no ") ? answer.substr(3) : "inquest-guardd does not answer");
}

}  // namespace

int main(int argc, char** argv) {
    using namespace inquest::vmguard;
    if (argc == 3 && argv[2] == std::string_view("pre-start")) return before_proxmox_start(argv[1]);
    if (argc < 3 || !is_asked(argv[2])) return 0;
    const std::string xml = all_of(STDIN_FILENO, std::string::npos);
    if (uuid_in(xml) == trial_uuid) {
        std::fprintf(stderr, "%s\n", trial_refusal);
        return 1;
    }
    if (takes_a_guarded_disk(argv[1], xml)) return 1;
    const std::string list = list_in(guarded_list);
    const std::string answer = asked(hook_question(argv[2], xml, list));
    if (answer == "yes") return 0;
    if (answer.rfind("no ", 0) == 0) return refuse(argv[1], answer.substr(3));
    if (!is_marked(xml) && !is_listed(xml, list)) return 0;
    return refuse(argv[1], "inquest-guardd does not answer: systemctl start inquest-guardd");
}
