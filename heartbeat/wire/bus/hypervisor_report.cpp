#include "heartbeat/wire/bus/hypervisor_report.hpp"

#include "heartbeat/wire/bytes/packing.hpp"
#include "heartbeat/wire/bytes/sanitize.hpp"

namespace inquest::wire {
namespace {

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<HypervisorReport>& report) {
    pack.number(report.incarnation);
    pack.word(report.ready, truth_values);
    pack.text(report.error, guard_why_bytes_max);
    pack.number(report.memory_mib);
    pack.number(report.memory_free_mib);
    pack.number(report.vcpus);
    pack.list(report.vms, guarded_vms_max, [&](auto& vm) { fields(pack, vm); });
    pack.word(report.error_kind, word_count<HostError>());
}

Bytes encoded(const HypervisorReport& report) {
    Bytes bytes;
    Writer writer(bytes);
    writer.number(hypervisor_report_version);
    fields(writer, report);
    return bytes;
}

VmStatus fitting(VmStatus vm) {
    vm.why = sanitize(vm.why, guard_why_bytes_max);
    vm.storage = sanitize(vm.storage, guard_storage_bytes_max);
    return vm;
}

}  // namespace

std::vector<Bytes> encode(const HypervisorReport& report) {
    HypervisorReport part = report;
    part.error = sanitize(part.error, guard_why_bytes_max);
    part.vms.clear();
    const std::size_t header_bytes = encoded(part).size();
    std::size_t part_bytes = header_bytes;
    std::vector<Bytes> bodies;
    Bytes alone;
    for (const VmStatus& vm : report.vms) {
        const VmStatus next = fitting(vm);
        alone.clear();
        Writer writer(alone);
        fields(writer, next);
        if (part_bytes + alone.size() > report_bytes_max) {
            bodies.push_back(encoded(part));
            part.vms.clear();
            part_bytes = header_bytes;
        }
        part.vms.push_back(next);
        part_bytes += alone.size();
    }
    bodies.push_back(encoded(part));
    return bodies;
}

std::optional<HypervisorReport> decode_hypervisor_report(std::span<const std::byte> bytes) {
    if (bytes.size() > report_bytes_max) return std::nullopt;
    Reader reader(bytes);
    std::uint8_t version = 0;
    reader.number(version);
    reader.must(version == hypervisor_report_version);
    HypervisorReport report;
    fields(reader, report);
    if (!reader.complete()) return std::nullopt;
    return report;
}

std::vector<Bytes> encode(const DiskReport& disks) {
    std::vector<Bytes> bodies;
    const auto add = [&](const DiskReport& part) {
        Writer writer(bodies.emplace_back());
        writer.number(disk_report_version);
        fields(writer, part);
    };
    for (const DiskQuestion& question : disks.questions) add({.questions = {question}});
    if (!disks.reached.empty()) add({.reached = disks.reached});
    for (const VmRemark& remark : disks.remarks) add({.remarks = {remark}});
    return bodies;
}

std::optional<DiskReport> decode_disk_report(std::span<const std::byte> bytes) {
    Reader reader(bytes);
    std::uint8_t version = 0;
    reader.number(version);
    reader.must(version == disk_report_version);
    reader.must(bytes.size() <= report_bytes_max);
    DiskReport all;
    fields(reader, all);
    if (!reader.complete()) return std::nullopt;
    return all;
}

}  // namespace inquest::wire
