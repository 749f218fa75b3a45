// Reads RBD images through one lasting `inquest-ceph --reads`, since a new client for each read
// would cost a third of a second. No call blocks, and a read may stay open for ever.
#pragma once

#include "vmguard/domain/disk_read.hpp"
#include "vmguard/domain/rbd_image.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <sys/types.h>
#include <utility>
#include <vector>

namespace inquest::vmguard {

class ImageReader : public std::enable_shared_from_this<ImageReader> {
 public:
    using Done = std::function<void(const domain::DiskRead&)>;
    using Confirmed = std::function<void(bool)>;

    ImageReader(boost::asio::io_context& io, std::string program)
        : socket_(io), program_(std::move(program)) {}
    ~ImageReader() { stop(); }
    ImageReader(const ImageReader&) = delete;
    ImageReader& operator=(const ImageReader&) = delete;

    /// Calls `done` once, unless the reader is destroyed first. Pre: a shared_ptr owns the reader.
    void read(const domain::RbdImage& image, std::uint64_t number, Done done);
    /// Likewise, and within a second. True: a client of this host watches each image. False proves
    /// nothing.
    void confirm_watches(const std::vector<domain::RbdImage>& images, Confirmed done);

 private:
    void send(const std::string& line, std::uint64_t number, Done done);
    bool start();
    void receive();
    void answer(const std::string& line);
    void stop();
    /// The program has ended: its open reads count as untested.
    void give_up();

    boost::asio::local::stream_protocol::socket socket_;
    std::string program_;
    std::uint64_t confirmations_ = 0;
    pid_t child_ = 0;
    std::string received_;
    std::map<std::uint64_t, Done> open_;  ///< by their numbers, which differ
    std::chrono::steady_clock::time_point next_start_;
};

}  // namespace inquest::vmguard
