#include "vmguard/proxmox/page_certificate.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/config/proxmox_page.hpp"

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <fcntl.h>
#include <string>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::proxmox {
namespace {

using config::page_certificate_bytes_max;
using config::page_certificate_file;

constexpr Duration certificate_interval = std::chrono::seconds(3);

Result<std::string> read_chain_and_key(const std::string& stem) {
    std::string pem;
    for (const char* ending : {".pem", ".key"}) {
        auto part = files::read_whole(stem + ending, page_certificate_bytes_max / 2 - 1);
        if (!part) return part;
        pem += *part + "\n";
    }
    return pem;
}

/// Chooses as pveproxy does.
Result<std::string> read_node_certificate() {
    auto custom = read_chain_and_key("/etc/pve/local/pveproxy-ssl");
    if (custom || custom.error() != std::errc::no_such_file_or_directory) return custom;
    return read_chain_and_key("/etc/pve/local/pve-ssl");
}

bool is_certificate_copied(const std::string& pem, uid_t reader) {
    struct stat copy {};
    return ::lstat(page_certificate_file, &copy) == 0 && copy.st_uid == reader &&
           files::read_whole(page_certificate_file, pem.size()).value_or("") == pem;
}

/// The reader can put links and pipes into its folder, so only a new file is opened for writing.
Result<void> copy_certificate(uid_t reader) {
    const auto pem = read_node_certificate();
    if (!pem) return tl::unexpected(pem.error());
    if (is_certificate_copied(*pem, reader)) return {};
    const std::string fresh = std::string(page_certificate_file) + ".new";
    ::unlink(fresh.c_str());
    const Descriptor file(::open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0400));
    if (!file.is_open()) return failed(errno);
    const ssize_t written = ::write(file.get(), pem->data(), pem->size());
    if (written != std::ssize(*pem)) return failed(written < 0 ? errno : ENOSPC);
    if (::fchown(file.get(), reader, static_cast<gid_t>(-1)) != 0) return failed(errno);
    if (::rename(fresh.c_str(), page_certificate_file) != 0) return failed(errno);
    return {};
}

}  // namespace

void PageCertificate::look(const Context& context) {
    if (boot_now() < next_look_) return;
    next_look_ = boot_now() + certificate_interval;
    // systemd makes the folder for the user of inquest-webd, and removes it when that stops.
    struct stat folder {};
    if (::stat(std::filesystem::path(page_certificate_file).parent_path().c_str(), &folder) != 0)
        return copying_.succeed();
    if (!config::proxmox_page(etc_).endpoint) {
        ::unlink(page_certificate_file);
        return copying_.succeed();
    }
    const auto copied = copy_certificate(folder.st_uid);
    if (copied) return copying_.succeed();
    const std::string why = copied.error().message();
    if (copying_.fail("/etc/pve/local: " + why))
        context.log("page-certificate=not-copied from=/etc/pve/local why=\"" + why + "\"");
}

}  // namespace inquest::proxmox
