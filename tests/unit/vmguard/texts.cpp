// What the guard reads: notes, a domain's XML, the hook's questions, and packets from the network.
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "vmguard/hook_socket.hpp"
#include "vmguard/libvirt/xml/format.hpp"
#include "vmguard/libvirt/xml/marking.hpp"
#include "vmguard/life_packets.hpp"
#include "vmguard/rules/hook_question.hpp"
#include "vmguard/rules/vm_record.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <string>

namespace inquest::vmguard::texts_test {
namespace {

const std::string web = "11111111-2222-3333-4444-000000000001";

std::string domain(const std::string& disk, const std::string& uuid = web) {
    return "<domain type='kvm'><name>web</name><uuid>" + uuid + "</uuid><devices>" + disk +
           "</devices></domain>";
}

TEST_CASE("notes are read as they were written, and no other way") {
    const VmRecords notes{
        {*parse_uuid(web), {4, RecordedState::ended}},
        {*parse_uuid("ffffffff-2222-3333-4444-000000000001"), {1, RecordedState::started}}};
    const std::string text = to_text(notes);
    CHECK(text.substr(0, web.size() + 9) == web + " 4 ended\n");
    CHECK(parse_records(text) == notes);
    CHECK(parse_records("") == VmRecords{});
    struct Row {
        const char* why;
        std::string text;
    };
    const Row rows[] = {
        {"half a line", text.substr(0, text.size() - 1)},
        {"no uuid", "web 4 ended\n"},
        {"no number", web + " x ended\n"},
        {"a negative number", web + " -4 ended\n"},
        {"an unknown word", web + " 4 over\n"},
        {"one VM twice", web + " 4 ended\n" + web + " 5 begun\n"},
        {"an empty line", "\n"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK_FALSE(parse_records(row.text).has_value());
    }
}

TEST_CASE("a uuid has one form") {
    CHECK(uuid_text(*parse_uuid(web)) == web);
    for (const char* wrong :
         {"", "1111111-12222-3333-4444-000000000001", "11111111-2222-3333-4444-00000000000g",
          "11111111-2222-3333-4444-0000000000010"}) {
        CAPTURE(wrong);
        CHECK_FALSE(parse_uuid(wrong).has_value());
    }
}

TEST_CASE("a domain is started only from XML that loses nothing when its node is lost") {
    struct Row {
        const char* why;
        std::string xml;
        std::string named;  ///< in what is wrong; empty: nothing is
    };
    const auto disk = [](const std::string& driver) {
        return "<disk type='block' device='disk'>" + driver + "<target dev='vda'/></disk>";
    };
    const Row rows[] = {
        {"past the cache", domain(disk("<driver cache='none'/>")), ""},
        {"nothing is said: it is settled", domain(disk("<driver name='qemu' type='raw'/>")), ""},
        {"no driver at all", domain(disk("")), ""},
        {"written later", domain(disk("<driver cache='writeback'/>")), "cache='writeback'"},
        {"librbd's cache ends with QEMU",
         domain("<disk type='network'><driver cache='writeback'/><source protocol='rbd' "
                "name='a/b'/></disk>"),
         ""},
        {"librbd without flushes",
         domain("<disk type='network'><driver cache='unsafe'/><source protocol='rbd' "
                "name='a/b'/></disk>"),
         "cache='unsafe'"},
        {"in the cache while it is written", domain(disk("<driver cache='writethrough'/>")),
         "disk vda"},
        {"a medium in its drive",
         domain("<disk type='file' device='cdrom'><source file='/iso'/><target dev='sda'/></disk>"),
         ""},
        {"an empty drive", domain("<disk type='file' device='cdrom'><target dev='sda'/></disk>"),
         ""},
        {"a device of one node",
         domain("<disk type='nvme' device='disk'><target dev='vdb'/></disk>"), "type nvme"},
        {"another VM's", domain("", "21111111-2222-3333-4444-000000000001"), "not its own"},
        {"no uuid", "<domain><name>web</name></domain>", "not its own"},
        {"cut off", domain("").substr(0, 60), "does not parse"},
        {"no domain", "<network/>", "no domain"},
        {"nothing", "", "does not parse"},
        {"endless", domain(std::string(definition_bytes_max, ' ')), "more than"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        const auto xml = startable(row.xml, *parse_uuid(web));
        CHECK(xml.has_value() == row.named.empty());
        if (!xml) {
            CHECK_MESSAGE(xml.error().find(row.named) != std::string::npos, xml.error());
            continue;
        }
        CHECK(is_marked(*xml));
        CHECK(startable(*xml, *parse_uuid(web)) == xml);
        CHECK(inquest::domain::disks_of(*xml).size() == inquest::domain::disks_of(row.xml).size());
        CHECK(cached_disks(inquest::domain::disks_of(*xml)).empty());
    }
}

TEST_CASE("a domain with 256 disks fits into the ledger, and a refusal names size and limit") {
    std::string disks;
    for (int i = 0; i < 256; ++i)
        disks += fmt::format(
            "    <disk type='file' device='disk'>\n"
            "      <driver name='qemu' type='qcow2' cache='none'/>\n"
            "      <source file='/var/lib/libvirt/images/database-{0}.qcow2'/>\n"
            "      <target dev='sd{1:c}{2:c}' bus='scsi'/>\n"
            "      <address type='drive' controller='0' bus='0' target='0' unit='{0}'/>\n"
            "    </disk>\n",
            i, 'a' + i / 26, 'a' + i % 26);
    const std::string defined = domain(disks), agreed = as_guarded(defined);
    REQUIRE(defined.size() > limits_at(2).definition_bytes_of_vm);
    CHECK(agreed.size() <= limits_at(2).definition_bytes_of_vm);
    const wire::VmLookupResult answer = found({.name = "web", .definition = defined}, 0);
    CHECK(answer.problems.empty());
    CHECK(answer.definition_bytes == agreed.size());
    CHECK(inquest::domain::disks_of(agreed) == inquest::domain::disks_of(defined));
    CHECK(libvirt_xml().is_same_definition(agreed, defined));
    CHECK(startable(agreed, *parse_uuid(web)) == agreed);

    CHECK(found({.name = "web", .definition = domain(disks + disks)}, 0).problems.empty());
    const std::string larger = domain("<x>" + std::string(definition_bytes_max, 'x') + "</x>");
    CHECK(found({.name = "web", .definition = larger}, 0).problems.at(0) ==
          fmt::format("its XML has more than the 1048576 bytes that the ledger takes (it has {})",
                      as_guarded(larger).size()));
}

TEST_CASE("whoever would guard a domain is told all that hinders it") {
    Candidate candidate{.name = "web",
                        .definition = domain("<graphics type='vnc' passwd='secret'/>")};
    candidate.live = domain("<disk><driver cache='writeback'/></disk>");
    const wire::VmLookupResult hindered = found(candidate, 0);
    CHECK(hindered.problems.size() == 1);
    CHECK(hindered.definition.find("secret") == std::string::npos);

    candidate = {
        .name = "web", .definition = domain(""), .running = true, .memory_mib = 2048, .vcpus = 2};
    const wire::VmLookupResult whole = found(candidate, 0);
    CHECK(whole.problems.empty());
    CHECK(whole.uuid == *parse_uuid(web));
    const wire::VmLookupResult rest = found(candidate, 10);
    CHECK(rest.definition == whole.definition.substr(10));
    CHECK(rest.digest == whole.digest);
    CHECK(found(candidate, 1'000'000).definition.empty());

    candidate.error = Error{"Domain not found"};
    CHECK(found(candidate, 0).problems == std::vector<std::string>{"Domain not found"});
}

TEST_CASE("what stands on a guest that moves is read as it was written") {
    for (const Handover& handover :
         {Handover{4, false}, Handover{18'000'000'000'000'000'000U, true}})
        CHECK(parse_handover(to_text(handover)) == handover);
    for (const char* none : {"", "<handover/>", "<handover epoch=\"x\"/>", "epoch=4"})
        CHECK_FALSE(parse_handover(none).has_value());
}

TEST_CASE("the hook asks only where a second guest could begin") {
    for (const char* asked : {"prepare", "migrate", "restore"}) CHECK(is_asked(asked));
    for (const char* passes : {"reconnect", "start", "started", "stopped", "release", "attach", ""})
        CHECK_FALSE(is_asked(passes));
}

TEST_CASE("the hook's question is understood") {
    const std::string xml = *startable(domain(""), *parse_uuid(web));
    CHECK(parse_question(hook_question("prepare", xml, true)) ==
          HookRequest{HookRequest::Operation::prepare, *parse_uuid(web), true});
    CHECK(parse_question(hook_question("migrate", domain(""), false)) ==
          HookRequest{HookRequest::Operation::migrate, *parse_uuid(web), false});
    CHECK(parse_question(hook_question("prepare", domain(""), true)) ==
          HookRequest{HookRequest::Operation::prepare, *parse_uuid(web), false, true});
    CHECK_FALSE(is_listed("<domain/>", web + "\n"));
    for (const std::string& none :
         {hook_question("prepare", "", false), "migrate " + web + " marked 4x",
          "reconnect " + web + " marked", "prepare " + web, "prepare " + web + " maybe",
          std::string("prepare"), std::string()}) {
        CAPTURE(none);
        CHECK_FALSE(parse_question(none).has_value());
    }
}

TEST_CASE("a guest's answer is told from all other packets") {
    constexpr std::uint16_t id = 0x1234;
    EchoRequest echo = echo_request(EchoFamily::ipv4, id);
    // RFC 1071: with its own checksum a message sums up to ones.
    CHECK(((echo[0] << 8 | echo[1]) + (echo[2] << 8 | echo[3]) + (echo[4] << 8 | echo[5])) ==
          0xffff);
    CHECK_FALSE(is_echo_reply(EchoFamily::ipv4, id, std::as_bytes(std::span(echo))));
    echo[0] = 0;
    CHECK(is_echo_reply(EchoFamily::ipv4, id, std::as_bytes(std::span(echo))));
    CHECK_FALSE(is_echo_reply(EchoFamily::ipv4, id + 1, std::as_bytes(std::span(echo))));
    CHECK_FALSE(is_echo_reply(EchoFamily::ipv4, id, std::as_bytes(std::span(echo)).first(7)));

    const Ipv4 guest{192, 0, 2, 7};
    ArpRequest arp = arp_probe({2, 0, 0, 0, 0, 1}, guest);
    CHECK_FALSE(is_arp_reply(guest, std::as_bytes(std::span(arp))));
    arp[7] = 2;
    CHECK_FALSE(is_arp_reply(guest, std::as_bytes(std::span(arp))));
    std::copy(guest.begin(), guest.end(), arp.begin() + 14);
    CHECK(is_arp_reply(guest, std::as_bytes(std::span(arp))));
    CHECK_FALSE(is_arp_reply(guest, std::as_bytes(std::span(arp)).first(27)));
}

}  // namespace
}  // namespace inquest::vmguard::texts_test
