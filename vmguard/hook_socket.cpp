#include "vmguard/hook_socket.hpp"

#include "heartbeat/service/local_socket.hpp"
#include "vmguard/packet_socket.hpp"
#include "vmguard/rules/hook_question.hpp"

#include <array>
#include <sys/socket.h>
#include <unistd.h>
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
      path_(std::move(path)),
      answer_(std::move(answer)),
      listening_(io, service::listening_socket(path_, "inquest-guardd").release()) {
    accept();
}

HookSocket::~HookSocket() { ::unlink(path_.c_str()); }

void HookSocket::accept() {
    listening_.async_wait(
        asio::posix::descriptor_base::wait_read, [this](boost::system::error_code error) {
            if (error) return;
            Descriptor fd(::accept4(listening_.native_handle(), nullptr, nullptr,
                                    SOCK_NONBLOCK | SOCK_CLOEXEC));
            if (fd.is_open() && service::is_trusted(fd.get()))
                hear(std::make_shared<asio::posix::stream_descriptor>(io_, fd.release()));
            accept();
        });
}

/// What is no question gets no answer: the hook then goes by the mark alone.
void HookSocket::hear(const Asker& asker) {
    asker->async_wait(
        asio::posix::descriptor_base::wait_read, [this, asker](boost::system::error_code error) {
            wire::Bytes message;
            const int fd = asker->native_handle();
            if (error || receive(fd, message, hook_message_bytes_max) != Received::message) return;
            const std::string_view text(reinterpret_cast<const char*>(message.data()),
                                        message.size());
            const auto question = parse_question(text);
            if (!question) return;
            const std::string why = answer_(*question);
            const std::string answer = why.empty() ? "yes" : "no " + why;
            send(fd, std::as_bytes(std::span(answer)));
        });
}

}  // namespace inquest::vmguard
