#include "vmguard/image_reader.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "vmguard/ceph/asking.hpp"

#include <boost/asio/steady_timer.hpp>

#include <array>
#include <csignal>
#include <iterator>
#include <sys/socket.h>
#include <sys/wait.h>
#include <thread>
#include <utility>

namespace inquest::vmguard {
namespace {

/// A program that cannot run is not started again in each round.
constexpr auto reader_restart_pause = std::chrono::seconds(30);
constexpr auto confirmation_patience = std::chrono::seconds(1);
/// Confirmations count from here, and no read gets that far.
constexpr std::uint64_t first_confirmation = std::uint64_t{1} << 63;
/// Each one that Ceph leaves unanswered holds a thread of the program.
constexpr std::ptrdiff_t open_confirmations_max = 16;

}  // namespace

void ImageReader::read(const domain::RbdImage& image, std::uint64_t number, Done done) {
    send(ceph::read_request(image, number), number, std::move(done));
}

void ImageReader::confirm_watches(const std::vector<domain::RbdImage>& images, Confirmed done) {
    if (std::distance(open_.lower_bound(first_confirmation), open_.end()) >= open_confirmations_max)
        return done(false);
    const auto conclude = [once = std::make_shared<Confirmed>(std::move(done))](bool is_confirmed) {
        if (const Confirmed first = std::exchange(*once, nullptr)) first(is_confirmed);
    };
    const auto timer =
        std::make_shared<boost::asio::steady_timer>(socket_.get_executor(), confirmation_patience);
    timer->async_wait([weak = weak_from_this(), conclude](boost::system::error_code error) {
        if (!error && !weak.expired()) conclude(false);
    });
    const std::uint64_t number = first_confirmation + confirmations_++;
    send(ceph::watch_request(images, number), number,
         [timer, conclude](const domain::DiskRead& result) {
             timer->cancel();
             conclude(result.outcome == domain::DiskRead::Outcome::good);
         });
}

void ImageReader::send(const std::string& line, std::uint64_t number, Done done) {
    if (child_ == 0 && !start()) return done({});
    open_.emplace(number, std::move(done));
    const ssize_t sent =
        ::send(socket_.native_handle(), line.data(), line.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (std::cmp_not_equal(sent, line.size())) give_up();
}

bool ImageReader::start() {
    if (std::chrono::steady_clock::now() < next_start_) return false;
    next_start_ = std::chrono::steady_clock::now() + reader_restart_pause;
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return false;
    const Descriptor other(ends[1]);
    socket_.assign({}, ends[0]);
    child_ = service::start_writing_to({program_.c_str(), "--reads"}, other.get(),
                                       service::Errors::dropped, other.get())
                 .value_or(0);
    if (child_ == 0) {
        stop();
        return false;
    }
    receive();
    return true;
}

void ImageReader::receive() {
    socket_.async_wait(
        boost::asio::socket_base::wait_read,
        [weak = weak_from_this(), child = child_](boost::system::error_code error) {
            const auto self = weak.lock();
            if (!self || error || self->child_ != child) return;
            std::array<char, 4096> bytes{};
            const ssize_t length =
                ::recv(self->socket_.native_handle(), bytes.data(), bytes.size(), MSG_DONTWAIT);
            if (length == 0 || (length < 0 && errno != EAGAIN)) return self->give_up();
            std::string& text = self->received_;
            if (length > 0) text.append(bytes.data(), static_cast<std::size_t>(length));
            for (std::size_t end = text.find('\n'); end != text.npos; end = text.find('\n')) {
                const std::string line = text.substr(0, end);
                text.erase(0, end + 1);
                self->answer(line);
            }
            if (self->child_ == child) self->receive();
        });
}

void ImageReader::answer(const std::string& line) {
    const auto [number, result] = ceph::read_result(line);
    if (const auto found = open_.find(number); found != open_.end())
        open_.extract(found).mapped()(result);
}

void ImageReader::stop() {
    boost::system::error_code ignored;
    socket_.close(ignored);
    received_.clear();
    const pid_t child = std::exchange(child_, 0);
    if (child == 0) return;
    ::kill(child, SIGKILL);
    std::thread([child] { ::waitpid(child, nullptr, 0); }).detach();
}

void ImageReader::give_up() {
    stop();
    for (const auto& [number, done] : std::exchange(open_, {})) done({});
}

}  // namespace inquest::vmguard
