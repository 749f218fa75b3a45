#include "vmguard/evidence/content.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/core/settings/digest.hpp"

#include <sodium.h>

#include <array>
#include <fcntl.h>
#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <sys/stat.h>
#include <thread>
#include <tuple>
#include <unistd.h>
#include <vector>

namespace inquest::evidence {
namespace {

using Result = std::optional<std::uint64_t>;
using Version = std::tuple<dev_t, ino_t, off_t, time_t, long>;

/// Every write changes the ctime, and no program can set that back.
Version version_of(const std::string& path) {
    struct stat found {};
    if (::stat(path.c_str(), &found) != 0) return {};
    return {found.st_dev, found.st_ino, found.st_size, found.st_ctim.tv_sec, found.st_ctim.tv_nsec};
}

Result read_digest(const std::string& path) {
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (::sodium_init() < 0) return std::nullopt;
    std::array<unsigned char, crypto_generichash_BYTES> hash{};
    crypto_generichash_state state;
    ::crypto_generichash_init(&state, nullptr, 0, hash.size());
    std::vector<unsigned char> block(std::size_t{1} << 20);
    for (ssize_t size = 0; (size = ::read(file.get(), block.data(), block.size())) != 0;) {
        if (size < 0) return std::nullopt;
        ::crypto_generichash_update(&state, block.data(), static_cast<std::size_t>(size));
    }
    ::crypto_generichash_final(&state, hash.data(), hash.size());
    Digest digest;
    digest.add(std::as_bytes(std::span(hash)));
    return digest.value();
}

bool has_failed(const std::shared_future<Result>& reading) {
    return reading.wait_for(Duration::zero()) == std::future_status::ready && !reading.get();
}

std::shared_future<Result> reading_of(const std::string& path) {
    static std::mutex mutex;
    static std::map<std::string, std::pair<Version, std::shared_future<Result>>> readings;
    const Version version = version_of(path);
    const std::lock_guard lock(mutex);
    auto& [known, reading] = readings[path];
    if (reading.valid() && known == version && !has_failed(reading)) return reading;
    std::packaged_task<Result()> task([path] { return read_digest(path); });
    std::future<Result> next = task.get_future();
    std::thread(std::move(task)).detach();
    known = version;
    return reading = next.share();
}

}  // namespace

tl::expected<std::uint64_t, std::string> content_digest(const std::string& path,
                                                        Duration patience) {
    try {
        const std::shared_future<Result> reading = reading_of(path);
        if (reading.wait_for(patience) != std::future_status::ready)
            return tl::unexpected<std::string>("is still being read, to compare its content");
        if (const Result digest = reading.get()) return *digest;
        return tl::unexpected<std::string>("cannot be read");
    } catch (const std::system_error& shortage) {
        return tl::unexpected("cannot be read: " + shortage.code().message());
    }
}

}  // namespace inquest::evidence
