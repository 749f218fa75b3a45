#include "heartbeat/cli/remote/upload.hpp"

#include "heartbeat/cli/client/conversation.hpp"

#include <fmt/format.h>

#include <random>

namespace inquest::cli::remote {

tl::expected<Upload, wire::ErrorReply> upload_packages(const Host& host,
                                                       const std::vector<std::string>& contents) {
    if (contents.empty()) return Upload{};
    const std::string what = "the packages are not copied to " + host.name;
    std::random_device random;
    Upload upload{fmt::format("/tmp/inquest-packages-{:08x}{:08x}", random(), random())};
    // apt reads the files as an ordinary user. mkdir refuses a name that exists.
    const auto made = output_on(host, {.words = {"mkdir", "-m", "755", upload.folder}}, what);
    if (!made) return tl::unexpected(made.error());
    for (const std::string& content : contents) {
        upload.files.push_back(fmt::format("{}/{}.deb", upload.folder, upload.files.size() + 1));
        const Call copy{.words = {"sh", "-c", R"(umask 022; cat >"$0")", upload.files.back()},
                        .input = content,
                        .timeout = std::chrono::minutes(10)};
        if (const auto copied = output_on(host, copy, what); !copied) {
            remove_upload(host, upload);
            return tl::unexpected(copied.error());
        }
    }
    return upload;
}

void remove_upload(const Host& host, const Upload& upload) {
    if (!upload.folder.empty() && !output_on(host, {.words = {"rm", "-r", upload.folder}}, ""))
        say("warning: " + upload.folder + " stays on " + host.name + "\n");
}

}  // namespace inquest::cli::remote
