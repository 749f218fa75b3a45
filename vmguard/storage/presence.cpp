#include "vmguard/storage/presence.hpp"

#include "vmguard/storage/disk_read.hpp"

#include <cerrno>
#include <future>
#include <map>
#include <mutex>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <system_error>
#include <thread>
#include <utility>

namespace inquest::storage {
namespace {

/// The guard's unit has PrivateTmp=.
bool is_hidden(const std::string& path) {
    return path.starts_with("/tmp/") || path.starts_with("/var/tmp/");
}

/// statfs() asks a file server, where stat() may answer from the cache.
Presence look_for(const std::string& path) {
    struct statfs found {};
    if (::statfs(path.c_str(), &found) == 0) return Presence::there;
    if (errno == ENOENT || errno == ENOTDIR) return Presence::absent;
    return is_storage_failure(errno) ? Presence::silent : Presence::there;
}

Presence try_to_read(const std::string& path) {
    const bool fails = read_error({.kind = domain::Source::Kind::file, .path = path}).has_value();
    return fails ? Presence::silent : Presence::there;
}

enum class Depth : std::uint8_t { name, content };

struct PathQuestion {
    std::chrono::steady_clock::time_point asked;
    std::shared_future<Presence> answer;
};

/// A path that hangs keeps one thread, however often the guard asks.
PathQuestion question_about(const std::string& path, Depth depth) {
    static std::mutex mutex;
    static std::map<std::pair<std::string, Depth>, PathQuestion> unanswered;
    const std::lock_guard lock(mutex);
    std::erase_if(unanswered, [](const auto& one) {
        return one.second.answer.wait_for(Duration::zero()) == std::future_status::ready;
    });
    const std::pair key(path, depth);
    if (unanswered.contains(key)) return unanswered.at(key);
    std::packaged_task task(
        [path, depth] { return depth == Depth::name ? look_for(path) : try_to_read(path); });
    const PathQuestion question{std::chrono::steady_clock::now(), task.get_future()};
    std::thread(std::move(task)).detach();
    return unanswered[key] = question;
}

Presence seen_presence(const std::string& path, Duration patience, Depth depth = Depth::name) {
    try {
        const auto [asked, answer] = question_about(path, depth);
        const bool is_answered = answer.wait_until(asked + patience) == std::future_status::ready;
        return is_answered ? answer.get() : Presence::silent;
    } catch (const std::system_error&) {
        // The guard's lack of threads says nothing about the file.
        return Presence::there;
    }
}

bool lacks_execute_bits(const std::string& path) {
    struct stat found {};
    return ::stat(path.c_str(), &found) == 0 &&
           (found.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH)) == 0;
}

}  // namespace

Presence presence_of(const std::string& path, Duration patience) {
    return is_hidden(path) ? Presence::there : seen_presence(path, patience);
}

bool is_disk_silent(const std::string& path, Duration patience) {
    return seen_presence(path, patience, Depth::content) == Presence::silent;
}

std::optional<Lack> lack_of(const domain::HostPath& file) {
    const std::string path = domain::prerequisite_of(file);
    if (path.empty()) return std::nullopt;
    const std::string named = path + " (" + file.key + ")";
    switch (seen_presence(path, examination_patience)) {
        case Presence::absent:
            if (is_hidden(path))
                return Lack{
                    {"Inquest cannot check " + named, "move it out of the temporary folder"}};
            if (!file.is_needed())
                return Lack{{named + " does not exist", "provide it here, if the VM needs it"}};
            return Lack{{named + " does not exist", "keep it on storage that all nodes share"},
                        true};
        case Presence::silent:
            return Lack{{named + " does not answer", "check its storage"}, file.is_needed()};
        case Presence::there: break;
    }
    if (file.use == domain::HostPath::Use::executed && lacks_execute_bits(path))
        return Lack{{named + " is not executable", "run `chmod +x` on it"}, true};
    return std::nullopt;
}

}  // namespace inquest::storage
