#include "vmguard/hook_socket.hpp"

#include "heartbeat/service/local_socket.hpp"
#include "vmguard/rules/hook_question.hpp"

#include <charconv>
#include <sstream>
#include <utility>

namespace inquest::vmguard {
namespace {

namespace asio = boost::asio;

/// A word that is left out counts as 0.
std::optional<std::uint64_t> number_in(const std::string& digits) {
    std::uint64_t number = 0;
    const char* const end = digits.data() + digits.size();
    const auto read = std::from_chars(digits.data(), end, number);
    const bool is_number = digits.empty() || (read.ec == std::errc() && read.ptr == end);
    return is_number ? std::optional(number) : std::nullopt;
}

}  // namespace

std::optional<HookRequest> parse_question(std::string_view text) {
    std::istringstream words{std::string(text)};
    std::string verb, id, sign, epoch_digits, nonce_digits, surplus;
    words >> verb >> id >> sign >> epoch_digits >> nonce_digits >> surplus;
    const auto uuid = parse_uuid(id);
    const auto operation = from_word<HookRequest::Operation>(verb);
    const bool is_known = sign == "marked" || sign == "listed" || sign == "plain";
    const auto epoch = number_in(epoch_digits), nonce = number_in(nonce_digits);
    if (!operation || !uuid || !is_known || !epoch || !nonce || !surplus.empty())
        return std::nullopt;
    return HookRequest{*operation, *uuid, sign == "marked", sign == "listed", *epoch, *nonce};
}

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
