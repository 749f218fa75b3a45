#include "heartbeat/base/wall/wall.hpp"

#include <fmt/format.h>

#include <cstddef>

namespace inquest {
namespace {

/// 2026-11-22T14:02:07, and what is left of the second.
std::string date_and_time(Wall wall) {
    using namespace std::chrono;
    const auto day = floor<days>(wall);
    const year_month_day date(day);
    const hh_mm_ss time(floor<seconds>(wall) - day);
    return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}", int{date.year()},
                       unsigned{date.month()}, unsigned{date.day()}, time.hours().count(),
                       time.minutes().count(), time.seconds().count());
}

/// Takes fixed fields off the front of a text; after the first that does not fit, `sound` is false.
class Fields {
 public:
    explicit Fields(std::string_view text) : rest_(text) {}

    int digits(std::size_t count) {
        int value = 0;
        if (rest_.size() < count) {
            sound_ = false;
            return 0;
        }
        for (std::size_t i = 0; i < count; ++i) {
            if (rest_[i] < '0' || rest_[i] > '9') sound_ = false;
            value = value * 10 + (rest_[i] - '0');
        }
        rest_.remove_prefix(count);
        return value;
    }
    bool next_is(std::string_view any) {
        if (rest_.empty() || any.find(rest_.front()) == std::string_view::npos) return false;
        rest_.remove_prefix(1);
        return true;
    }
    void must(std::string_view any) { sound_ = next_is(any) && sound_; }
    bool next_is_digit() const { return !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '9'; }
    bool sound() const { return sound_; }
    bool at_end() const { return rest_.empty(); }

 private:
    std::string_view rest_;
    bool sound_ = true;
};

Duration fraction(Fields& fields) {
    Duration sum{0};
    for (Duration worth = std::chrono::milliseconds(100); fields.next_is_digit(); worth /= 10) {
        sum += worth * fields.digits(1);
    }
    return sum;
}

Duration offset(Fields& fields) {
    if (fields.next_is("Zz") || fields.at_end()) return Duration{0};
    const bool east = fields.next_is("+");
    if (!east) fields.must("-");
    const Duration hours = std::chrono::hours(fields.digits(2));
    fields.next_is(":");
    const Duration length = hours + std::chrono::minutes(fields.digits(2));
    return east ? length : -length;
}

}  // namespace

std::string wall_text(Wall wall) {
    using namespace std::chrono;
    const auto micro = floor<microseconds>(wall) - floor<seconds>(wall);
    return fmt::format("{}.{:06}Z", date_and_time(wall), micro.count());
}

std::string wall_phrase(Wall wall) { return date_and_time(wall) + "Z"; }

std::optional<Wall> parse_wall(std::string_view written) {
    Fields fields(written);
    const std::chrono::year year(fields.digits(4));
    fields.must("-");
    const std::chrono::month month(static_cast<unsigned>(fields.digits(2)));
    fields.must("-");
    const std::chrono::day day(static_cast<unsigned>(fields.digits(2)));
    const std::chrono::year_month_day date(year, month, day);
    fields.must("T ");
    const int hours = fields.digits(2);
    fields.must(":");
    const int minutes = fields.digits(2);
    const int seconds = fields.next_is(":") ? fields.digits(2) : 0;
    const Duration part = fields.next_is(".") ? fraction(fields) : Duration{0};
    const Duration east = offset(fields);
    if (!fields.sound() || !fields.at_end() || !date.ok()) return std::nullopt;
    if (int{year} < 1970 || int{year} > 2200 || hours > 23 || minutes > 59 || seconds > 60) {
        return std::nullopt;
    }
    return Wall(std::chrono::sys_days(date)) + std::chrono::hours(hours) +
           std::chrono::minutes(minutes) + std::chrono::seconds(seconds) + part - east;
}

}  // namespace inquest
