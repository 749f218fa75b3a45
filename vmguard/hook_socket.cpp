#include "vmguard/hook_socket.hpp"

#include "heartbeat/service/local_socket.hpp"
#include "vmguard/rules/hook_question.hpp"

#include <array>
#include <utility>

namespace inquest::vmguard {
namespace {

namespace asio = boost::asio;

}  // namespace

std::optional<HookQuestion> parse_question(std::string_view text) {
    const std::size_t first = text.find(' ');
    const std::size_t last = text.rfind(' ');
    if (first == std::string_view::npos || last == first) return std::nullopt;
    const std::string_view said = text.substr(last + 1);
    const auto uuid = parse_uuid(text.substr(first + 1, last - first - 1));
    const auto operation = from_word<HookQuestion::Operation>(text.substr(0, first));
    const bool is_known = said == "marked" || said == "listed" || said == "plain";
    if (!operation || !uuid || !is_known) return std::nullopt;
    return HookQuestion{*operation, *uuid, said == "marked", said == "listed"};
}

HookSocket::HookSocket(asio::io_context& io, std::filesystem::path path, Answer answer)
    : io_(io),
      answer_(std::move(answer)),
      acceptor_(io, std::move(path), "inquest-guardd",
                [this](Descriptor fd) { welcome(std::move(fd)); }) {}

void HookSocket::welcome(Descriptor fd) {
    if (service::is_trusted(fd.get()))
        hear(std::make_shared<asio::posix::stream_descriptor>(io_, fd.release()));
}

/// What is no question gets no answer: the hook then goes by the mark alone.
void HookSocket::hear(const Asker& asker) {
    asker->async_wait(asio::posix::descriptor_base::wait_read,
                      [this, asker](boost::system::error_code error) {
                          std::string text;
                          const int fd = asker->native_handle();
                          if (error || service::receive_up_to(fd, text, hook_message_bytes_max) !=
                                           service::Received::message)
                              return;
                          const auto question = parse_question(text);
                          if (!question) return;
                          const std::string why = answer_(*question);
                          const std::string answer = why.empty() ? "yes" : "no " + why;
                          service::send(fd, answer);
                      });
}

}  // namespace inquest::vmguard
