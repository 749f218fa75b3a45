#include "vmguard/image_reader.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/service/program_output.hpp"
#include "vmguard/ceph/asking.hpp"

#include <array>
#include <csignal>
#include <limits>
#include <sys/socket.h>
#include <sys/wait.h>
#include <thread>
#include <utility>

namespace inquest::vmguard {
namespace {

/// A program that cannot run is not started again in each round.
constexpr auto reader_restart_pause = std::chrono::seconds(30);
constexpr auto confirmation_patience = std::chrono::seconds(1);
/// No read has this number, and at most one confirmation is open.
constexpr std::uint64_t confirmation_number = std::numeric_limits<std::uint64_t>::max();

}  // namespace

void ImageReader::read(const domain::RbdImage& image, std::uint64_t number, Done done) {
    send(ceph::read_request(image, number), number, std::move(done));
}

void ImageReader::confirm_watches(const std::vector<domain::RbdImage>& images, Confirmed done) {
    if (open_.contains(confirmation_number)) return done(false);
    confirmation_ = std::move(done);
    confirmation_timer_.expires_after(confirmation_patience);
    confirmation_timer_.async_wait([weak = weak_from_this()](boost::system::error_code error) {
        if (const auto self = weak.lock(); self && !error) self->end_confirmation(false);
    });
    send(ceph::watch_request(images, confirmation_number), confirmation_number,
         [this](const domain::DiskRead& result) {
             end_confirmation(result.outcome == domain::DiskRead::Outcome::good);
         });
}

void ImageReader::end_confirmation(bool is_confirmed) {
    confirmation_timer_.cancel();
    if (const Confirmed done = std::exchange(confirmation_, nullptr)) done(is_confirmed);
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
    child_ = service::begin_program({ceph::program, "--reads"}, other.get(),
                                    service::Errors::dropped, other.get());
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
