// From one thread to another without a lock: neither ever waits for the other, whatever holds it
// up.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace inquest::threads {

/// One place: what is put into it last is what is taken. One thread puts, one takes.
template <typename T>
class NewestWins {
 public:
    /// Fill it, then publish() it.
    T& place() { return places_[filling_]; }
    /// False: what was there before was never taken.
    bool publish() {
        const unsigned before = middle_.exchange(static_cast<std::uint8_t>(filling_ | fresh),
                                                 std::memory_order_acq_rel);
        filling_ = static_cast<std::uint8_t>(before & ~fresh);
        return (before & fresh) == 0;
    }
    /// nullptr: nothing new. Else it stays as it is until the next call.
    const T* take() {
        if ((middle_.load(std::memory_order_relaxed) & fresh) == 0) return nullptr;
        const unsigned before = middle_.exchange(taken_, std::memory_order_acq_rel);
        taken_ = static_cast<std::uint8_t>(before & ~fresh);
        return &places_[taken_];
    }

 private:
    static constexpr std::uint8_t fresh = 4;
    std::array<T, 3> places_{};
    std::uint8_t filling_ = 0;
    std::uint8_t taken_ = 1;
    std::atomic<std::uint8_t> middle_{2};
};

/// A bounded queue. One thread puts, one takes.
template <typename T>
class Queue {
 public:
    /// Pre: capacity > 0.
    explicit Queue(std::size_t capacity) : places_(capacity) {}

    /// False: it is full, and `value` is untouched.
    [[nodiscard]] bool push(T&& value) {
        T* const to = place();
        if (to == nullptr) return false;
        *to = std::move(value);
        put();
        return true;
    }
    std::optional<T> pop() {
        T* const from = first();
        if (from == nullptr) return std::nullopt;
        std::optional<T> value(std::exchange(*from, T{}));
        drop();
        return value;
    }

    // The same in place, for large values.

    /// nullptr: it is full. Else fill the place, then put() it.
    T* place() {
        const std::size_t end = end_.load(std::memory_order_relaxed);
        if (end - begin_.load(std::memory_order_acquire) == places_.size()) return nullptr;
        return &places_[end % places_.size()];
    }
    void put() { end_.store(end_.load(std::memory_order_relaxed) + 1, std::memory_order_release); }
    /// nullptr: it is empty. Else look at it, then drop() it.
    T* first() {
        const std::size_t begin = begin_.load(std::memory_order_relaxed);
        if (begin == end_.load(std::memory_order_acquire)) return nullptr;
        return &places_[begin % places_.size()];
    }
    void drop() {
        begin_.store(begin_.load(std::memory_order_relaxed) + 1, std::memory_order_release);
    }

 private:
    std::vector<T> places_;
    std::atomic<std::size_t> begin_{0};
    std::atomic<std::size_t> end_{0};
};

}  // namespace inquest::threads
