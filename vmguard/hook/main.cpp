// libvirt's hook for QEMU domains: asks the guard of this node before a guest begins, and refuses
// what would be a second one. Installed as /etc/libvirt/hooks/qemu.d/inquest.
//
//   inquest NAME OPERATION SUB-OPERATION EXTRA < XML        (libvirt.org/hooks.html)
//   inquest ID PHASE                                         (a hook script of Proxmox VE)
//
// Where no guard answers, guarded domains are refused and all others begin. Who is guarded is then
// known by the mark in the XML, and by what inquestd wrote down last. A domain that would write a
// disk of another, guarded VM is refused by the lists alone. While they are damaged, every domain
// counts as guarded. While they are from an earlier boot, boot_hold.hpp applies.
#include "heartbeat/base/printable.hpp"
#include "vmguard/domain/claims.hpp"
#include "vmguard/domain/guarded_lists.hpp"
#include "vmguard/hook/asking.hpp"
#include "vmguard/hook/boot_hold.hpp"
#include "vmguard/hook/proxmox.hpp"
#include "vmguard/rules/hook_question.hpp"
#include "vmguard/storage/identify.hpp"

#include <cstdio>
#include <string>
#include <sys/random.h>
#include <unistd.h>

namespace {

using namespace inquest::hook;

bool takes_a_guarded_disk(const char* name, const std::string& xml, const std::string& lists) {
    using namespace inquest;
    const domain::Claims claims = domain::parse_claims(lists);
    const auto found =
        domain::collision(claims, vmguard::uuid_in(xml), domain::disks_of(xml), storage::identify);
    if (found)
        std::fprintf(stderr, "inquest: %s must not start: %s: %s\n", name,
                     inquest::escape_controls(to_text(*found)).c_str(), domain::collision_remedy);
    return found.has_value();
}

int before_libvirt_start(const char* name, const char* operation, const std::string& xml) {
    using namespace inquest::vmguard;
    // This comes first, since inquestd may replace the lists and end the hold at any time.
    if (!is_marked(xml) && holds_back(name, operation, xml)) return 1;
    const inquest::domain::GuardedLists lists{text_in(guarded_list), text_in(agreed_claims),
                                              text_in(list_checksums)};
    const auto found = text_in(found_claims);
    if (takes_a_guarded_disk(name, xml, found.value_or("") + lists.disks.value_or(""))) return 1;
    const bool listed = is_listed(xml, lists.vms.value_or(""));
    // With a damaged list any domain may be guarded, until the guard has heard from inquestd.
    const bool is_damaged = !found || !is_intact(lists);
    const std::string answer = asked(hook_question(operation, xml, listed || is_damaged));
    if (answer == "yes") return 0;
    const bool is_refused = answer.starts_with("no ");
    const std::string why =
        (is_refused ? answer.substr(3)
                    : "inquest-guardd does not answer: systemctl start inquest-guardd") +
        note_without_cluster(std::string("virsh metadata DOMAIN ") + mark_uri +
                             " --config --remove");
    if (is_marked(xml) && !listed && !is_damaged) {
        std::fprintf(stderr,
                     "inquest: %s has the mark of a guarded VM and must not start here: %s\n", name,
                     why.c_str());
        return 1;
    }
    if (is_marked(xml) || listed || (is_refused && !is_damaged)) return refuse(name, why);
    if (!is_damaged) return 0;
    std::fprintf(stderr,
                 "inquest: %s must not start: the list of guarded VMs (%s*) is damaged; restart "
                 "inquestd, which writes it again once it has a quorum; do not delete it\n",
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
    if (argc == 3 && is_proxmox_phase(argv[2])) return run_proxmox_phase(argv[1], argv[2]);
    if (argc < 3 || !is_asked(argv[2])) return 0;
    const std::string xml = all_of(STDIN_FILENO, std::string::npos).value_or("");
    const std::string shown_name = inquest::escape_controls(argv[1]);
    if (uuid_in(xml).empty()) {
        std::fprintf(stderr, "inquest: %s must not start: the hook got no XML with a uuid\n",
                     shown_name.c_str());
        return 1;
    }
    if (uuid_in(xml) == trial_uuid) {
        std::fprintf(stderr, "%s\n", trial_refusal);
        return 1;
    }
    if (argv[2] == std::string_view("migrate") && !migration_epoch_in(xml).empty())
        return before_libvirt_migration(shown_name.c_str(), xml);
    return before_libvirt_start(shown_name.c_str(), argv[2], xml);
}
