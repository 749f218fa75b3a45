#include "vmguard/hook_socket.hpp"

#include "heartbeat/base/service/fair_share.hpp"
#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "vmguard/rules/hook_question.hpp"

#include <utility>

namespace inquest::vmguard {
namespace {

namespace asio = boost::asio;

/// Beyond this, a process with several connections loses one. A hook has only one.
constexpr std::size_t silent_askers_max = 64;

}  // namespace

HookSocket::HookSocket(asio::io_context& io, std::filesystem::path path, Answer answer)
    : io_(io),
      answer_(std::move(answer)),
      acceptor_(io, std::move(path), "inquest-guardd",
                [this](Descriptor fd) { welcome(std::move(fd)); }) {}

/// A guard without descriptors cannot read its permits, and leaves the decision to the hook.
void HookSocket::welcome(Descriptor fd) {
    if (!service::is_trusted(fd.get()) || service::current_shortage()) return;
    if (silent_.size() >= silent_askers_max) {
        const auto loser = service::over_fair_share(silent_, pid_t{-1}, [](const Asker& one) {
            return service::peer_credentials(one->native_handle()).pid;
        });
        if (loser != silent_.end()) {
            boost::system::error_code ignored;
            (*loser)->close(ignored);
            silent_.erase(loser);
        }
    }
    receive(
        silent_.emplace_back(std::make_shared<asio::posix::stream_descriptor>(io_, fd.release())));
}

/// An invalid question gets no answer: the hook then decides by the mark alone.
void HookSocket::receive(const Asker& asker) {
    asker->async_wait(asio::posix::descriptor_base::wait_read,
                      [this, asker](boost::system::error_code error) {
                          std::erase(silent_, asker);
                          std::string text;
                          const int fd = asker->native_handle();
                          if (error || service::receive_up_to(fd, text, hook_message_bytes_max) !=
                                           service::Received::message)
                              return;
                          const auto question = parse_question(text);
                          if (!question) return;
                          const auto refusal = answer_(*question);
                          const std::string answer = refusal ? "no " + refusal->message : "yes";
                          service::send(fd, answer);
                      });
}

}  // namespace inquest::vmguard
