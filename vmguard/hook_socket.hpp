// The socket for libvirt's hook (hook_question.hpp). The guard answers at once, on its main thread,
// which never calls libvirt: libvirt waits for the hook, and the guard's starts wait for libvirt.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/service/acceptor.hpp"
#include "vmguard/hook_request.hpp"
#include "vmguard/rules/reconciler.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::vmguard {

class HookSocket {
 public:
    /// Returns the reason for a refusal, or nothing to admit the operation.
    using Answer = std::function<std::optional<Error>(const HookRequest&)>;

    /// Throws Failure where the socket cannot be made.
    HookSocket(boost::asio::io_context& io, std::filesystem::path path, Answer answer);
    HookSocket(const HookSocket&) = delete;
    HookSocket& operator=(const HookSocket&) = delete;

 private:
    using Asker = std::shared_ptr<boost::asio::posix::stream_descriptor>;
    void welcome(Descriptor fd);
    void receive(const Asker& asker);

    boost::asio::io_context& io_;
    Answer answer_;
    std::vector<Asker> silent_;  ///< have not asked yet
    service::Acceptor acceptor_;
};

}  // namespace inquest::vmguard
