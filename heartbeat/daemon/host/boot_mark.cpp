#include "heartbeat/daemon/host/boot_mark.hpp"

#include "heartbeat/base/files/own_file.hpp"

#include <algorithm>
#include <cstdint>

namespace inquest::daemon {
namespace {

constexpr std::size_t bytes_max = 256;

enum class MarkState : std::uint8_t { clear, set, damaged };

/// The file has the boot id twice, which shows a changed byte. Releases up to 0.3 wrote it once.
bool is_intact_mark(const std::string& text) {
    const std::string id = text.substr(0, text.find('\n'));
    const bool is_printable =
        std::all_of(id.begin(), id.end(), [](char c) { return c > ' ' && c <= '~'; });
    const std::string line = id + "\n";
    return !id.empty() && is_printable && (text == line || text == line + line);
}

MarkState read_mark(const std::filesystem::path& file, const std::string& boot_id) {
    const auto text = files::read_own_file(file, bytes_max);
    if (!text) return MarkState::damaged;
    if (!*text) return MarkState::clear;
    if (!is_intact_mark(**text)) return MarkState::damaged;
    return (*text)->starts_with(boot_id + "\n") ? MarkState::set : MarkState::clear;
}

}  // namespace

bool BootMark::is_set() const { return read_mark(file_, boot_id_) != MarkState::clear; }

bool BootMark::repair() const {
    if (read_mark(file_, boot_id_) != MarkState::damaged) return false;
    // If the write fails, the damaged file stays and still counts as set.
    static_cast<void>(set());
    return true;
}

std::optional<Error> BootMark::set() const {
    const std::string line = boot_id_ + "\n";
    return files::write_own_file(file_, line + line, files::Readers::owner);
}

void BootMark::clear() const { files::remove_own_file(file_); }

}  // namespace inquest::daemon
