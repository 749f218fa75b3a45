#include "heartbeat/base/files/kept_copy.hpp"

#include "heartbeat/base/files/own_file.hpp"

#include <system_error>

namespace inquest::files {

tl::expected<std::filesystem::path, Error> keep_copy(const std::filesystem::path& file) {
    namespace fs = std::filesystem;
    std::error_code error;
    if (fs::is_empty(file, error) || error == std::errc::no_such_file_or_directory)
        return fs::path();
    for (unsigned number = 1;; ++number) {
        fs::path copy = file.string() + std::string(kept_copy_suffix) + std::to_string(number);
        // An earlier attempt has kept it, and then failed to replace it.
        if (fs::equivalent(file, copy, error)) return copy;
        // A link needs no free space and no readable sector.
        fs::create_hard_link(file, copy, error);
        if (error && error != std::errc::file_exists) fs::copy_file(file, copy, error);
        if (!error) return copy;
        if (error != std::errc::file_exists)
            return tl::unexpected(Error{file.string() + " cannot be kept as " + copy.string() +
                                        " (" + error.message() + "): free space or fix the disk"});
    }
}

tl::expected<std::string, Error> restore_from_ledger(const std::filesystem::path& file,
                                                     std::string_view text, Readers readers) {
    const auto copy = keep_copy(file);
    if (!copy) return tl::unexpected(copy.error());
    if (const auto error = write_own_file(file, text, readers)) return tl::unexpected(*error);
    return file.string() + " is restored from the ledger; " +
           (copy->empty() ? "it was missing or empty"
                          : "the damaged or edited file is kept as " + copy->string());
}

}  // namespace inquest::files
