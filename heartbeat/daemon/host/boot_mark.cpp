#include "heartbeat/daemon/host/boot_mark.hpp"

#include "heartbeat/files/own_file.hpp"

namespace inquest::daemon {
namespace {

constexpr std::size_t bytes_max = 256;

}  // namespace

bool BootMark::is_set() const {
    const auto text = files::read_own_file(file_, bytes_max);
    if (!text) return true;
    return *text && (*text)->starts_with(boot_id_ + "\n");
}

std::optional<std::string> BootMark::set() const {
    return files::write_own_file(file_, boot_id_ + "\n", files::Readers::owner);
}

void BootMark::clear() const { files::remove_own_file(file_); }

}  // namespace inquest::daemon
