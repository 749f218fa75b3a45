// Datagrams on their way, as the real codec makes and reads them.
//
// With Authentication::every each datagram is encoded, signed, checked and decoded. With `sampled`
// only every 64th and every damaged one is; the others are handed over as the beat that went in.
// The two make the same traces, because decode(encode(beat)) == beat, which is checked each time.
#pragma once

#include "heartbeat/base/random.hpp"
#include "heartbeat/core/detector/beat.hpp"
#include "heartbeat/wire/beats/beat_codec.hpp"
#include "tests/sim/world/keys.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace inquest::sim {

enum class Authentication : std::uint8_t { every, sampled };

class Post {
 public:
    using Letter = std::uint32_t;

    struct Counts {
        std::uint64_t authenticated = 0;     ///< through the codec and back
        std::uint64_t refused = 0;           ///< damaged ones that did not get through
        std::uint64_t damaged_accepted = 0;  ///< damaged ones that did: a fault of the codec
        std::uint64_t unfaithful = 0;        ///< sound ones that were refused, or came out changed
    };

    /// Pre: the keys outlive it.
    Post(const Keys& keys, Authentication authentication)
        : keys_(&keys), authentication_(authentication) {}

    /// A letter with no copy on its way yet, signed with this key.
    Letter write(const Beat& beat, KeyHandle signing);
    /// Another letter, with bytes of `letter` damaged at random.
    Letter damage(Letter letter, Random& random);
    /// Bytes of its datagram.
    std::size_t size(Letter letter);
    void send(Letter letter) { ++slots_[letter]->copies; }
    /// One copy has arrived, or will never. The last one frees the letter.
    void done(Letter letter);

    /// Which key it is signed with: whoever does not have it cannot read it.
    KeyHandle key(Letter letter) const { return slots_[letter]->key; }
    /// The beat as its receiver reads it, until the next call; nullptr where it is refused. Pre:
    /// the receiver has the key.
    const Beat* read(Letter letter);

    const Counts& counts() const { return counts_; }

 private:
    struct Slot {
        Beat beat;
        std::array<std::byte, wire::beat_bytes_max> bytes;
        std::size_t size = 0;  ///< 0: not encoded yet
        KeyHandle key = 0;
        bool damaged = false;
        int copies = 0;
    };

    Letter fresh();
    void encode(Slot& slot);
    const Beat* through_the_codec(Slot& slot);

    static constexpr std::uint64_t sample = 64;

    const Keys* keys_;
    Authentication authentication_;
    std::vector<std::unique_ptr<Slot>> slots_;
    std::vector<Letter> free_;
    Beat decoded_;
    std::uint64_t reads_ = 0;
    Counts counts_;
};

}  // namespace inquest::sim
