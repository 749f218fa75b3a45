// The fixtures have the forms of fs/proc/meminfo.c, mm/hugetlb.c and OpenZFS's spl-kstat.c.
#include "vmguard/storage/host_memory.hpp"

#include "tests/unit/vmguard/tree.hpp"
#include "vmguard/storage/disk_read.hpp"

#include <doctest/doctest.h>

#include <cerrno>
#include <unistd.h>

namespace inquest::storage::host_memory_test {
namespace {

constexpr const char* meminfo = R"(MemTotal:       67108864 kB
MemFree:         1048576 kB
MemAvailable:    4194304 kB
HugePages_Total:    1024
HugePages_Free:      600
HugePages_Rsvd:      100
HugePages_Surp:        0
Hugepagesize:       2048 kB
Hugetlb:         6291456 kB)";

std::string arcstats(const std::string& size) {
    return "13 1 0x01 123 33456 3718437427 91230471234\n"
           "name                            type data\n"
           "c_min                           4    1073741824\n"
           "c_max                           4    17179869184\n"
           "size                            4    " +
           size + "\ncompressed_size                 4    3000000000";
}

}  // namespace

TEST_CASE("host memory: the ZFS cache gives way down to its minimum") {
    const Tree host;
    CHECK(host_memory({}, host.root) == HostMemory{});
    host.put("proc/meminfo", meminfo);
    CHECK(host_memory({}, host.root).total_mib == 65536);
    CHECK(host_memory({}, host.root).available_mib == 4096);
    host.put("proc/spl/kstat/zfs/arcstats", arcstats("9663676416"));
    CHECK(host_memory({}, host.root).available_mib == 4096 + 8192);
    host.put("proc/spl/kstat/zfs/arcstats", arcstats("3460568"));
    CHECK(host_memory({}, host.root).available_mib == 4096);
}

TEST_CASE("host memory: a guest may still take what it has not touched") {
    const Tree host;
    const std::string gib = std::to_string((1 << 30) / ::sysconf(_SC_PAGESIZE));
    host.put("proc/71/statm", "2400000 " + gib + " 5000 1500 0 2200000 0");
    CHECK(host_memory({{71, 8192}}, host.root).committed_mib == 7168);
    // QEMU's own memory in one guest pays for no other.
    CHECK(host_memory({{71, 512}, {0, 2048}}, host.root).committed_mib == 2048);
}

TEST_CASE("host memory: huge pages count by size, without the reserved ones") {
    const Tree host;
    CHECK(default_huge_page_kib(host.root) == 2048);
    host.put("proc/meminfo", meminfo);
    host.put("sys/kernel/mm/hugepages/hugepages-2048kB/free_hugepages", "0");
    host.put("sys/kernel/mm/hugepages/hugepages-1048576kB/free_hugepages", "4");
    host.put("sys/kernel/mm/hugepages/hugepages-1048576kB/resv_hugepages", "1");
    CHECK(host_memory({}, host.root).pools ==
          std::vector<HugePagePool>{{2048, 1000}, {1048576, 3072}});
    host.put("proc/meminfo", "Hugepagesize:    1048576 kB");
    CHECK(default_huge_page_kib(host.root) == 1048576);
}

TEST_CASE("disk reads: only a failure of the storage counts") {
    for (const int error : {EIO, ESTALE, ETIMEDOUT, ENOTCONN}) CHECK(is_storage_failure(error));
    for (const int error : {0, ENOENT, EACCES, EINVAL, EBADE, EBUSY})
        CHECK_FALSE(is_storage_failure(error));
    const Tree host;
    CHECK_FALSE(read_error({.kind = domain::Source::Kind::file, .path = host.root / "absent"}));
}

}  // namespace inquest::storage::host_memory_test
