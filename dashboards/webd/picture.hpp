// What inquestd says of the cluster now, for all who look: however many they are, it is asked once
// a second at most, and while nobody looks not at all.
#pragma once

#include "dashboards/webd/conversation.hpp"
#include "heartbeat/api/findings.hpp"
#include "heartbeat/api/paths.hpp"
#include "heartbeat/api/status.hpp"
#include "heartbeat/api/vms.hpp"

#include <boost/asio/io_context.hpp>

#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace inquest::web {

/// JSON, as inquestd wrote it.
struct ReplyTexts {
    std::string status{};
    std::string paths{};
    std::string vms{};
    std::string counters{};  ///< the reply `health`, which is about the daemon itself
    std::string findings = "{}";
};

struct Picture {
    ReplyTexts texts;
    api::Status status;
    api::Paths paths;
    api::Vms vms;
    api::Health health;
};

using Shown = tl::expected<std::shared_ptr<const Picture>, wire::ErrorReply>;

/// Reads the replies, and assesses them.
Shown picture_of(ReplyTexts texts);

wire::ErrorReply invalid_reply(std::string why);

class Pictures {
 public:
    Pictures(boost::asio::io_context& io, std::filesystem::path run, std::string node)
        : io_(io), run_(std::move(run)), node_(std::move(node)) {}

    /// Hands over a picture that is at most a second old, at once or as soon as there is one.
    void look(std::function<void(Shown)> show);
    /// The list of findings as JSON. Without a picture, its one item is the silent inquestd.
    std::string health_json(const Shown& shown) const;

 private:
    void take(std::size_t part);
    void show(const Shown& shown);

    boost::asio::io_context& io_;
    std::filesystem::path run_;
    std::string node_;
    std::string silent_since_;  ///< empty: inquestd answers
    std::optional<ReplyTexts> taking_;
    std::shared_ptr<const Picture> newest_;
    std::chrono::steady_clock::time_point taken_{};
    std::vector<std::function<void(Shown)>> waiting_;
};

}  // namespace inquest::web
