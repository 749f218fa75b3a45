#include "heartbeat/daemon/events/run_file.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/files/whole_file.hpp"
#include "heartbeat/reboot_reason/evidence.hpp"
#include "heartbeat/wire/beats/beat_handover.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>

namespace inquest::daemon {
namespace {

using std::filesystem::path;

// ---- Catching fatal signals --------------------------------------------------------------------

/// SIGXCPU is the kernel's word that a real-time thread computed for too long (privileges.cpp).
constexpr std::array fatal{SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGSYS, SIGXCPU};

/// What the catcher needs, made ready beforehand: it may call nothing but pwrite(2) and send(2).
struct FinalLog {
    int supervisor = -1;
    int fd = -1;
    std::array<std::array<char, 64>, fatal.size()> text{};
    std::size_t bytes = 0;
    off_t place = 0;
};
FinalLog final_log;

/// A stack that ran over has no room for this, and its end stays without a word. SA_RESETHAND has
/// put the default action back, which ends the process at the second time.
void catch_fatal(int signal) {
    const int error = errno;
    // Before anything that waits for a disk, as the kernel does when it keeps the dead one's
    // memory.
    static_cast<void>(
        ::send(final_log.supervisor, &wire::exit_notice, 1, MSG_DONTWAIT | MSG_NOSIGNAL));
    for (std::size_t i = 0; i < fatal.size(); ++i) {
        if (fatal[i] != signal) continue;
        const ssize_t written =
            ::pwrite(final_log.fd, final_log.text[i].data(), final_log.bytes, final_log.place);
        if (written < 0) break;
    }
    errno = error;
    ::raise(signal);
}

// ---- Files -------------------------------------------------------------------------------------

/// Where the record of the newest run goes when another one begins.
void set_aside(const path& state, const reboot_reason::RunRecord& record) {
    const path newest = state / reboot_reason::run_file;
    const path earlier = state / reboot_reason::earlier_run_file;
    const auto last = newest_run(state);
    if (!last) return;
    if (last->boot_id == record.boot_id) {
        ::rename(newest.c_str(), earlier.c_str());
    } else if (::rename(newest.c_str(), (state / reboot_reason::last_boot_file).c_str()) == 0) {
        ::unlink(earlier.c_str());
    }
}

Result<Descriptor> make(const path& file, const std::string& text) {
    Descriptor fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
    if (!fd.is_open()) return failed(errno);
    const ssize_t written = ::pwrite(fd.get(), text.data(), text.size(), 0);
    if (written < 0) return failed(errno);
    if (static_cast<std::size_t>(written) != text.size()) return failed(ENOSPC);
    if (::ftruncate(fd.get(), written) != 0 || ::fsync(fd.get()) != 0) return failed(errno);
    return fd;
}

}  // namespace

std::optional<reboot_reason::RunRecord> newest_run(const path& state) {
    const auto text =
        files::read_start(state / reboot_reason::run_file, reboot_reason::record_bytes + 1);
    const auto record = reboot_reason::parse_record(text.value_or(""));
    return record ? std::optional(*record) : std::nullopt;
}

void publish_run_records(const path& state, const path& run) {
    constexpr std::array names{reboot_reason::last_boot_file, reboot_reason::earlier_run_file,
                               reboot_reason::run_file};
    const auto remove_all = [&] {
        for (const char* name : names) ::unlink((run / name).c_str());
    };
    std::error_code error;
    if (std::filesystem::equivalent(state, run, error) || error) return;
    remove_all();
    for (const char* name : names) {
        const auto text = files::read_start(state / name, reboot_reason::record_bytes + 1);
        if (!text && text.error() == std::errc::no_such_file_or_directory) continue;
        if (!text || !files::write_whole(run / name, *text, files::Readers::everybody))
            return remove_all();
    }
}

Result<RunFile> RunFile::begin(const path& state, const reboot_reason::RunRecord& record) {
    set_aside(state, record);
    Result<Descriptor> fd =
        make(state / reboot_reason::run_file, reboot_reason::record_text(record));
    if (!fd) return tl::unexpected(fd.error());
    RunFile file;
    file.fd_ = std::move(*fd);
    if (const auto synced = files::sync_folder_of(state / reboot_reason::run_file); !synced)
        return tl::unexpected(synced.error());
    return file;
}

Result<void> RunFile::alive(Wall now) { return write(reboot_reason::alive_piece(now)); }

Result<void> RunFile::ending(const reboot_reason::Ending& ending) {
    return write(reboot_reason::ending_piece(ending));
}

Result<void> RunFile::write(const reboot_reason::Piece& piece) {
    const ssize_t written =
        ::pwrite(fd_.get(), piece.text.data(), piece.text.size(), static_cast<off_t>(piece.place));
    if (written < 0 || ::fdatasync(fd_.get()) != 0) return failed(errno);
    return {};
}

void report_fatal_signals_to(int line) {
    final_log.supervisor = line < 0 ? -1 : ::fcntl(line, F_DUPFD_CLOEXEC, 0);
}

void RunFile::catch_fatal_signals() const {
    final_log.fd = ::fcntl(fd_.get(), F_DUPFD_CLOEXEC, 0);
    for (std::size_t i = 0; i < fatal.size(); ++i) {
        const reboot_reason::Piece piece =
            reboot_reason::ending_piece({reboot_reason::Word::died, fatal[i]});
        final_log.bytes = piece.text.size();
        final_log.place = static_cast<off_t>(piece.place);
        std::memcpy(final_log.text[i].data(), piece.text.data(), piece.text.size());
    }
    struct sigaction action {};
    action.sa_handler = catch_fatal;
    action.sa_flags = SA_RESETHAND | SA_NODEFER;
    for (const int signal : fatal) ::sigaction(signal, &action, nullptr);
}

}  // namespace inquest::daemon
