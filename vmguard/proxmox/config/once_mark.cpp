#include "vmguard/proxmox/config/once_mark.hpp"

#include "heartbeat/base/descriptor.hpp"

#include <cerrno>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::proxmox {
namespace {

Once claim_and_do(const std::filesystem::path& mark, const std::function<bool()>& job) {
    std::error_code ignored;
    std::filesystem::create_directories(mark.parent_path(), ignored);
    Descriptor claim(::open(mark.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640));
    if (!claim.is_open()) return errno == EEXIST ? Once::claimed : Once::failed;
    claim.close();
    if (!job()) {
        std::filesystem::remove(mark, ignored);
        return Once::failed;
    }
    const Descriptor done(::open(mark.c_str(), O_WRONLY | O_CLOEXEC));
    static_cast<void>(!::write(done.get(), "\n", 1));
    return Once::done;
}

}  // namespace

Once do_once(const std::filesystem::path& mark, const std::function<bool()>& job) {
    using std::chrono::system_clock;
    // An expired claim stays: of two nodes that remove it, one might remove the other's new claim.
    std::filesystem::path next = mark;
    for (struct stat found{}; ::stat(next.c_str(), &found) == 0; next += "+") {
        if (found.st_size > 0) return Once::done;
        if (system_clock::now() - system_clock::from_time_t(found.st_mtime) < once_claim_lasts)
            return Once::claimed;
    }
    return claim_and_do(next, job);
}

}  // namespace inquest::proxmox
