#include "heartbeat/base/files/reading.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/shortage.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <sys/stat.h>

namespace inquest::files {
namespace {

struct Opened {
    Descriptor fd;
    std::size_t bytes = 0;  ///< as the system says; 0 for files of /proc
};

Result<Opened> open_ordinary(const std::filesystem::path& file, int flags = 0) {
    Opened opened;
    opened.fd =
        Descriptor(::open(file.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC | flags));
    if (!opened.fd.is_open()) note_shortage(errno);
    struct stat status {};
    if (!opened.fd.is_open() || ::fstat(opened.fd.get(), &status) != 0) return failed(errno);
    if (!S_ISREG(status.st_mode)) return failed(EINVAL);
    opened.bytes = static_cast<std::size_t>(status.st_size);
    return opened;
}

Result<std::string> read_from(const Opened& file, std::size_t place, std::size_t bytes_max) {
    constexpr std::size_t page_bytes = 4096;
    std::string text(std::min(bytes_max, file.bytes + page_bytes), '\0');
    std::size_t taken = 0;
    while (taken < bytes_max) {
        if (taken == text.size()) text.resize(std::min(bytes_max, 2 * taken));
        const ssize_t length = ::pread(file.fd.get(), text.data() + taken, text.size() - taken,
                                       static_cast<off_t>(place + taken));
        if (length < 0 && errno == EINTR) continue;
        if (length < 0) note_shortage(errno);
        if (length < 0) return failed(errno);
        if (length == 0) break;
        taken += static_cast<std::size_t>(length);
    }
    text.resize(taken);
    return text;
}

}  // namespace

Result<std::string> read_start(const std::filesystem::path& file, std::size_t bytes_max) {
    const Result<Opened> opened = open_ordinary(file);
    if (!opened) return tl::unexpected(opened.error());
    return read_from(*opened, 0, bytes_max);
}

Result<std::string> read_last_records(const std::filesystem::path& file, std::size_t record_bytes,
                                      std::size_t count) {
    const Result<Opened> opened = open_ordinary(file);
    if (!opened) return tl::unexpected(opened.error());
    const std::size_t records = opened->bytes / record_bytes;
    const std::size_t wanted = std::min(records, count);
    return read_from(*opened, (records - wanted) * record_bytes, wanted * record_bytes);
}

Result<std::string> read_whole(const std::filesystem::path& file, std::size_t bytes_max) {
    const Result<Opened> opened = open_ordinary(file, O_NOFOLLOW);
    if (!opened) return tl::unexpected(opened.error());
    if (opened->bytes > bytes_max) return failed(EFBIG);
    Result<std::string> text = read_from(*opened, 0, opened->bytes);
    if (text && text->size() != opened->bytes) return failed(EIO);
    return text;
}

}  // namespace inquest::files
