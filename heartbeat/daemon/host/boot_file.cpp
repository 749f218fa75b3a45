#include "heartbeat/daemon/host/boot_file.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/files/whole_file.hpp"
#include "heartbeat/base/numbers.hpp"
#include "heartbeat/base/saved_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <sstream>
#include <unistd.h>

namespace inquest::daemon {
namespace {

/// One sector: the disk writes it whole or not at all.
constexpr std::size_t file_bytes = 512;
/// An administrator who restores the file by hand may add comments.
constexpr std::size_t read_bytes_max = 64 * 1024;
constexpr const char* header =
    "# inquestd counts this node's boots and its own runs here; do not edit.\n";

tl::expected<std::uint32_t, std::string> number(const std::string& text, int line,
                                                const char* key) {
    const std::uint32_t value = parse_number<std::uint32_t>(text).value_or(0);
    if (value == 0) {
        return tl::unexpected(
            fmt::format("line {}: {}: `{}` is not a positive number", line, key, text));
    }
    return value;
}

int write_over(const std::filesystem::path& file, const std::string& text, int flags) {
    const Descriptor fd(::open(file.c_str(), O_WRONLY | O_CLOEXEC | flags, 0600));
    if (!fd.is_open()) return errno;
    const ssize_t written = ::pwrite(fd.get(), text.data(), text.size(), 0);
    if (written < 0) return errno;
    if (static_cast<std::size_t>(written) != text.size()) return ENOSPC;
    return ::fsync(fd.get()) == 0 ? 0 : errno;
}

/// The new text under a name of its own first, so that a crash leaves the old file or the new one.
int replace(const std::filesystem::path& file, const std::string& text) {
    const std::filesystem::path fresh = file.string() + ".new";
    int error = write_over(fresh, text, O_CREAT | O_TRUNC);
    if (error == 0 && ::rename(fresh.c_str(), file.c_str()) != 0) error = errno;
    if (error != 0) {
        ::unlink(fresh.c_str());
        return error;
    }
    const Result<void> synced = files::sync_folder_of(file);
    return synced ? 0 : synced.error().value();
}

/// The later of the stored count and the spare file's, if both are of one boot.
BootCount with_spare(BootCount stored, const std::filesystem::path& spare) {
    const Result<std::string> text = files::read_start(spare, read_bytes_max);
    const auto other = parse_boot_file(text.value_or(""));
    if (other && other->boot_id == stored.boot_id && other->incarnation == stored.incarnation)
        stored.session = std::max(stored.session, other->session);
    return stored;
}

}  // namespace

tl::expected<BootCount, std::string> parse_boot_file(const std::string& text) {
    std::istringstream lines{std::string(without_byte_order_mark(text))};
    BootCount count;
    int line_number = 0;
    for (std::string line; std::getline(lines, line);) {
        ++line_number;
        const auto end = line.find_last_not_of(" \t\r");
        line.erase(end == std::string::npos ? 0 : end + 1);
        if (line.empty() || line.front() == '#') continue;
        const auto assignment = split_assignment(line);
        if (assignment.first.empty() || assignment.second.starts_with(' ')) {
            return tl::unexpected(fmt::format("line {}: expected `key = value`", line_number));
        }
        const std::string key(assignment.first);
        const std::string value(assignment.second);
        if (key == "boot_id") {
            count.boot_id = value;
        } else if (key == "incarnation" || key == "session") {
            const auto counted = number(value, line_number, key.c_str());
            if (!counted) return tl::unexpected(counted.error());
            if (key == "session")
                count.session = Session(*counted);
            else
                count.incarnation = Incarnation(*counted);
        } else {
            return tl::unexpected(fmt::format("line {}: unknown key `{}`", line_number, key));
        }
    }
    if (count.boot_id.empty() || count.incarnation == Incarnation{} || count.session == Session{}) {
        return tl::unexpected(std::string("it lacks incarnation, session or boot_id"));
    }
    return count;
}

std::string boot_file_text(const BootCount& count) {
    std::string text = fmt::format("{}incarnation = {}\nsession = {}\nboot_id = {}\n", header,
                                   count.incarnation.value, count.session.value, count.boot_id);
    text.resize(std::max(file_bytes, text.size() + 1), ' ');
    text.back() = '\n';
    return text;
}

BootCount next_count(const BootCount& last, const std::string& boot_id) {
    if (last.boot_id == boot_id) {
        return {last.incarnation, Session(last.session.value + 1), boot_id};
    }
    return {Incarnation(last.incarnation.value + 1), Session(1), boot_id};
}

tl::expected<BootCount, std::string> count_boot(const std::filesystem::path& folder,
                                                const std::string& boot_id,
                                                const std::filesystem::path& spare) {
    const std::filesystem::path file = folder / "boot";
    BootCount count{Incarnation(1), Session(1), boot_id};
    const Result<std::string> stored = files::read_start(file, read_bytes_max);
    if (stored || stored.error() != std::errc::no_such_file_or_directory) {
        const auto last = stored
                              ? parse_boot_file(*stored)
                              : tl::unexpected("cannot be read (" + stored.error().message() + ")");
        if (!last) {
            return tl::unexpected(fmt::format(
                "{}: {}: use no older copy. If inquestd has run since this node booted, shut down "
                "its VMs and reboot first. Then write the lines `incarnation = N`, `session = 1` "
                "and `boot_id = unknown`, with an incarnation above the one that `inquest status "
                "--json` shows for this node on its peers",
                file.string(), last.error()));
        }
        count = next_count(with_spare(*last, spare), boot_id);
    }
    if (count.session == Session{})
        return tl::unexpected(file.string() +
                              ": session is at its highest value: reboot this node");
    if (count.incarnation == Incarnation{}) {
        return tl::unexpected(file.string() +
                              ": incarnation is at its highest value: remove this node from the "
                              "cluster, delete this file, and join again");
    }
    const std::string text = boot_file_text(count);
    int error = replace(file, text);
    const bool full = error == ENOSPC || error == EDQUOT;
    if (full && write_over(file, text, 0) == 0) error = 0;
    if (error == 0 && !spare.empty()) ::unlink(spare.c_str());
    const bool is_restart = count.session > Session(1);
    if (error != 0 && is_restart && !spare.empty() && replace(spare, text) == 0) error = 0;
    if (error != 0) {
        return tl::unexpected(
            fmt::format("{}: cannot be written ({}): peers would reject a run that is not counted: "
                        "free space or make {} writable, then start again",
                        file.string(), std::strerror(error), folder.string()));
    }
    return count;
}

}  // namespace inquest::daemon
