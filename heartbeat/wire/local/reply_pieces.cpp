#include "heartbeat/wire/local/reply_pieces.hpp"

#include <utility>

namespace inquest::wire {
namespace {

constexpr std::size_t reply_piece_bytes = std::size_t{64} * 1024;
constexpr char more_mark = '+';
constexpr char last_mark = '.';

}  // namespace

std::vector<std::string> pieces_of(std::string reply) {
    std::vector<std::string> pieces;
    if (reply.size() <= whole_reply_bytes_max) {
        pieces.push_back(std::move(reply));
        return pieces;
    }
    for (std::size_t from = 0; from < reply.size(); from += reply_piece_bytes)
        pieces.push_back(more_mark + reply.substr(from, reply_piece_bytes));
    pieces.back().front() = last_mark;
    return pieces;
}

bool add_piece(std::string& reply, std::string message) {
    if (!message.starts_with(more_mark) && !message.starts_with(last_mark)) {
        reply = std::move(message);
        return true;
    }
    reply.append(message, 1);
    return message.starts_with(last_mark);
}

}  // namespace inquest::wire
