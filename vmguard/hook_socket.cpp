#include "vmguard/hook_socket.hpp"

#include "heartbeat/service/local_socket.hpp"
#include "vmguard/rules/hook_question.hpp"

#include <utility>

namespace inquest::vmguard {
namespace {

namespace asio = boost::asio;

}  // namespace

HookSocket::HookSocket(asio::io_context& io, std::filesystem::path path, Answer answer)
    : io_(io),
      answer_(std::move(answer)),
      acceptor_(io, std::move(path), "inquest-guardd",
                [this](Descriptor fd) { welcome(std::move(fd)); }) {}

void HookSocket::welcome(Descriptor fd) {
    if (service::is_trusted(fd.get()))
        receive(std::make_shared<asio::posix::stream_descriptor>(io_, fd.release()));
}

/// An invalid question gets no answer: the hook then decides by the mark alone.
void HookSocket::receive(const Asker& asker) {
    asker->async_wait(asio::posix::descriptor_base::wait_read,
                      [this, asker](boost::system::error_code error) {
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
