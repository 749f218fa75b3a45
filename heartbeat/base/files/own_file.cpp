#include "heartbeat/base/files/own_file.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/log_line.hpp"

#include <cerrno>
#include <unistd.h>

namespace inquest::files {
namespace {

/// The NVRAM of an ARM guest, the largest, has 64 MiB.
constexpr std::size_t private_bytes_max = std::size_t{128} << 20;

std::string trouble(const std::filesystem::path& file, const std::error_code& error) {
    return file.string() + ": " + error.message();
}

}  // namespace

std::optional<Error> write_own_file(const std::filesystem::path& file, std::string_view text,
                                    Readers readers) {
    const Result<void> written = write_whole(file, text, readers);
    if (written) return std::nullopt;
    return Error{trouble(file, written.error()) + ": free space, or make the directory writable"};
}

tl::expected<std::optional<std::string>, std::string> read_own_file(
    const std::filesystem::path& file, std::size_t most) {
    Result<std::string> text = read_whole(file, most);
    if (text) return std::move(*text);
    switch (text.error().value()) {
        case ENOENT: return std::nullopt;
        case EINVAL: return tl::unexpected(file.string() + ": not an ordinary file");
        case EFBIG:
            return tl::unexpected(file.string() + ": longer than " + std::to_string(most) +
                                  " bytes");
        default: return tl::unexpected(trouble(file, text.error()));
    }
}

void remove_own_file(const std::filesystem::path& file) {
    const bool is_gone = ::unlink(file.c_str()) == 0 || errno == ENOENT;
    const Result<void> removed = is_gone ? sync_folder_of(file) : failed(errno);
    if (!removed && removed.error() != std::errc::no_such_file_or_directory)
        service::log_line(program_invocation_short_name,
                          "cannot remove " + trouble(file, removed.error()));
}

FileText read_private(const std::filesystem::path& file) {
    auto text = read_own_file(file, private_bytes_max);
    if (!text) return tl::unexpected(text.error());
    return std::move(*text).value_or("");
}

std::optional<Error> write_private(const std::filesystem::path& file, std::string_view text) {
    std::error_code error;
    std::filesystem::create_directories(file.parent_path(), error);
    if (error) return Error{trouble(file.parent_path(), error)};
    const Result<void> written = write_whole(file, text, Readers::owner);
    if (written) return std::nullopt;
    return Error{trouble(file, written.error())};
}

}  // namespace inquest::files
