// The files that Inquest writes and reads back, after any damage.
#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/daemon/host/boot_file.hpp"
#include "heartbeat/daemon/membership/bootstrap.hpp"
#include "heartbeat/daemon/membership/recovering.hpp"
#include "heartbeat/machine/marks.hpp"
#include "heartbeat/reboot_reason/run_record.hpp"
#include "heartbeat/store/rows.hpp"
#include "heartbeat/store/write_ahead.hpp"
#include "heartbeat/watchdog/measurement.hpp"
#include "heartbeat/wire/bus/ledger_backup.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "heartbeat/wire/bytes/seal.hpp"
#include "tests/fuzz/formats.hpp"
#include "vmguard/ceph/client_record.hpp"
#include "vmguard/domain/claims.hpp"
#include "vmguard/domain/guarded_lists.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/rules/definition.hpp"
#include "vmguard/rules/vm_record.hpp"

#include <sys/mman.h>
#include <unistd.h>

namespace inquest::fuzz {
namespace {

/// Also with a fresh seal, which no mutation finds.
void check_backup(Input input) {
    const std::string above(input.substr(0, input.rfind("seal ")));
    const std::string sealed = above + "seal " + wire::hex(wire::seal_of(bytes_of(above))) + "\n";
    for (const Input text : {input, Input(sealed)}) {
        if (const auto backup = wire::decode_backup(text))
            INQUEST_ASSERT(wire::decode_backup(encode(*backup)) == *backup);
    }
}

/// `guarded`, a form feed, `guarded-disks`.
void check_lists(Input input) {
    const auto [vms, disks] = split(input, '\f');
    const domain::Claims claims = domain::parse_claims(disks);
    INQUEST_ASSERT(domain::parse_claims(to_text(claims)) == claims);
    domain::GuardedLists lists{std::string(vms), std::string(disks), ""};
    if (is_intact(lists)) {
        for (const domain::Claim& claim : claims)
            INQUEST_ASSERT(vms.find(claim.uuid) != Input::npos);
    }
    lists.checksums = domain::checksums_of(vms, disks);
    INQUEST_ASSERT(is_intact(lists));
    *lists.vms += '0';
    INQUEST_ASSERT(!is_intact(lists));
}

void check_records(Input input) {
    const auto records = vmguard::parse_records(input);
    if (!records) return;
    const auto again = vmguard::parse_records(to_text(*records));
    INQUEST_ASSERT(again && to_text(*again) == to_text(*records));
}

void check_definition(Input input) {
    const auto definition = vmguard::parse_definition(input);
    if (!definition) return;
    const auto again = vmguard::parse_definition(to_text(*definition));
    INQUEST_ASSERT(again && again->rests_on == definition->rests_on &&
                   again->drifted == definition->drifted);
}

void check_clients(Input input) {
    const auto records = ceph::parse_client_records(input);
    INQUEST_ASSERT(ceph::parse_client_records(ceph::records_text(records)) == records);
    INQUEST_ASSERT(ceph::process_start("boot", input).find_first_of(" \n") == Input::npos);
}

void check_summary(Input input) {
    const domain::Summary summary = domain::parse_summary(input);
    if (!domain::is_vm_id(summary.id)) return;
    INQUEST_ASSERT(domain::parse_summary(to_text(summary)).disks == summary.disks);
    INQUEST_ASSERT(domain::id_of_uuid(domain::uuid_of_id(summary.id)) == summary.id);
}

void check_boot(Input input) {
    const auto count = daemon::parse_boot_file(std::string(input));
    if (!count) return INQUEST_ASSERT(!count.error().empty());
    INQUEST_ASSERT(daemon::parse_boot_file(boot_file_text(*count)) == *count);
}

void check_machine(Input input) {
    const auto tie = machine::parse_tie(input);
    if (!tie) return INQUEST_ASSERT(!tie.error().empty());
    INQUEST_ASSERT(machine::parse_tie(text_of(*tie)).value().id == tie->id);
}

void check_run(Input input) {
    std::string sector(input);
    sector.resize(reboot_reason::record_bytes, ' ');
    if (const auto record = reboot_reason::parse_record(sector))
        INQUEST_ASSERT(reboot_reason::parse_record(record_text(*record)) == *record);
}

void check_measurement(Input input) {
    if (const auto measured = watchdog::parse_measurement(std::string(input)))
        INQUEST_ASSERT(watchdog::parse_measurement(to_text(*measured)) == measured);
}

void check_begin(Input input) {
    const auto begin = daemon::parse_begin(input);
    const auto recovery = daemon::parse_recovery(input);
    INQUEST_ASSERT(begin || !begin.error().empty());
    if (recovery) INQUEST_ASSERT(!begin && recovery_text(*recovery) == input);
}

void check_rows(Input input) {
    if (const auto members = store::decoded_members(bytes_of(input)))
        INQUEST_ASSERT(std::ranges::equal(store::encoded(*members), bytes_of(input)));
    if (const auto membership = store::decoded_membership(bytes_of(input)))
        INQUEST_ASSERT(std::ranges::equal(store::encoded(*membership), bytes_of(input)));
}

void check_write_ahead(Input input) {
    constexpr std::size_t page_bytes_min = 512;
    const Descriptor file(::memfd_create("wal", MFD_CLOEXEC));
    INQUEST_ASSERT(::write(file.get(), input.data(), input.size()) == std::ssize(input));
    const auto log = store::inspect_write_ahead("/proc/self/fd/" + std::to_string(file.get()));
    INQUEST_ASSERT(log && log->frames <= input.size() / page_bytes_min);
}

constexpr Format formats[]{
    {"backup", check_backup},
    {"lists", check_lists},
    {"records", check_records},
    {"definition", check_definition},
    {"clients", check_clients},
    {"summary", check_summary},
    {"boot", check_boot},
    {"machine", check_machine},
    {"run", check_run},
    {"measurement", check_measurement},
    {"begin", check_begin},
    {"rows", check_rows},
    {"write_ahead", check_write_ahead},
};

}  // namespace
}  // namespace inquest::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
