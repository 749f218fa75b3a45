// What a domain needs of the node that it is to run on, and which of its own policies would have it
// go on, end or stand still past its guard.
//
// Pure: whether the node has it is asked elsewhere (examination.hpp).
#pragma once

#include "heartbeat/wire/local/guard_line.hpp"
#include "vmguard/rules/driver_traits.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::vmguard {

/// The machine that QEMU is to be for it. What is empty is libvirt's own choice.
struct Machine {
    std::string driver;  ///< kvm or qemu
    std::string emulator;
    std::string architecture;
    std::string type;
    std::string processor;  ///< its element in the XML; empty: that of any host will do

    friend auto operator<=>(const Machine&, const Machine&) = default;
};

struct Needs {
    Machine machine;
    std::vector<Need> things;
};
Needs needs_of(std::string_view xml);

/// The network filters that a domain, or another filter, refers to.
std::set<std::string> filters_of(std::string_view xml);
/// The uuids of the secrets that open the TLS keys of its disks, ports and console. `qemu_conf` is
/// the text of this node's /etc/libvirt/qemu.conf, which names them.
std::set<std::string> tls_secrets_of(std::string_view xml, std::string_view qemu_conf);
/// Where libvirt looks for the certificates of one such service.
struct TlsFolder {
    std::string path;
    std::string fallback;  ///< if `path` does not exist
};
std::vector<TlsFolder> tls_folders_of(std::string_view xml, std::string_view qemu_conf);
/// Nothing: it runs on ordinary memory. 0: on huge pages of the host's default size.
std::optional<std::uint32_t> huge_page_kib_of(std::string_view xml);

/// State of a VM that libvirt keeps in a file of the host.
struct FirmwareFile {
    std::string what;  ///< `NVRAM` or `TPM`
    std::string path;

    friend bool operator==(const FirmwareFile&, const FirmwareFile&) = default;
};
std::vector<FirmwareFile> firmware_files(std::string_view xml);

/// What libvirt would do with it here by itself, where it has it.
std::vector<wire::VmFault> habits_of(const Examined& vm);

/// Does QEMU offer this processor as it is? What it offers only in part has to be compared feature
/// by feature, which says no to some that are offered. `capabilities` are libvirt's of a domain.
bool is_offered(std::string_view processor, std::string_view capabilities);

}  // namespace inquest::vmguard
