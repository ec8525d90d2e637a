#include "wire/base/date_time.hpp"

#include <algorithm>
#include <chrono>

namespace dynaplan::wire {

namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

// Takes one part after the other off the front of a text; after a part that is missing nothing fits any more.
class Parts {
public:
    explicit Parts(std::string_view text) : rest_{text} {}

    [[nodiscard]] bool sound() const { return sound_; }
    [[nodiscard]] bool empty() const { return rest_.empty(); }

    // Exactly `digits` of them, as a number up to `most`.
    int number(std::size_t digits, int most) {
        int value = 0;
        const bool enough = rest_.size() >= digits;
        for (std::size_t i = 0; enough && i < digits; ++i) {
            sound_ = sound_ && is_digit(rest_[i]);
            value = 10 * value + (rest_[i] - '0');
        }
        sound_ = sound_ && enough && value <= most;
        if (!sound_) return 0;
        rest_.remove_prefix(digits);
        return value;
    }
    void mark(char wanted) { sound_ = take(wanted) && sound_; }
    bool take(char wanted) {
        if (!rest_.starts_with(wanted)) return false;
        rest_.remove_prefix(1);
        return true;
    }
    // What follows the decimal point.
    double fraction() {
        std::size_t digits = 0;
        while (digits < rest_.size() && is_digit(rest_[digits])) ++digits;
        sound_ = sound_ && digits > 0;
        double numerator = 0.0;
        double denominator = 1.0;
        constexpr std::size_t digits_used = 15;  // as many as a double holds exactly
        for (std::size_t i = 0; i < digits && i < digits_used; ++i) {
            numerator = 10.0 * numerator + (rest_[i] - '0');
            denominator *= 10.0;
        }
        rest_.remove_prefix(digits);
        return numerator / denominator;
    }

private:
    std::string_view rest_;
    bool sound_ = true;
};

std::string zero_padded(std::int64_t value, std::size_t digits) {
    const std::string text = std::to_string(value);
    return std::string(digits - std::min(digits, text.size()), '0') + text;
}

}  // namespace

std::optional<TimePoint> read_date_time(std::string_view text) {
    using namespace std::chrono;
    Parts parts{text};
    const int y = parts.number(4, 9999);
    parts.mark('-');
    const int m = parts.number(2, 12);
    parts.mark('-');
    const int d = parts.number(2, 31);
    if (!parts.take('T')) parts.mark(' ');
    const hours hour{parts.number(2, 23)};
    parts.mark(':');
    const minutes minute{parts.number(2, 59)};
    parts.mark(':');
    const std::chrono::seconds second{parts.number(2, 59)};
    const double fraction = parts.take('.') ? parts.fraction() : 0.0;

    minutes offset{0};
    if (!parts.empty() && !parts.take('Z')) {
        const bool west = parts.take('-');
        if (!west) parts.mark('+');
        const hours away{parts.number(2, 23)};
        const bool has_minutes = parts.take(':') || !parts.empty();
        offset = away + minutes{has_minutes ? parts.number(2, 59) : 0};
        if (west) offset = -offset;
    }
    const year_month_day date{year{y}, month{static_cast<unsigned>(m)}, day{static_cast<unsigned>(d)}};
    if (!parts.sound() || !parts.empty() || !date.ok()) return std::nullopt;
    const auto whole = sys_days{date}.time_since_epoch() + hour + minute + second - offset;
    return TimePoint{Seconds{static_cast<double>(std::chrono::seconds{whole}.count()) + fraction}};
}

std::string utc_text(std::int64_t unix_seconds) {
    using namespace std::chrono;
    // The calendar repeats every 400 years, and year_month_day ends with the year 32767.
    constexpr std::int64_t cycle_s = std::int64_t{146'097} * 86'400;
    const sys_seconds at{std::chrono::seconds{unix_seconds % cycle_s}};
    const year_month_day date{floor<days>(at)};
    const hh_mm_ss of_day{at - floor<days>(at)};
    return zero_padded(int{date.year()} + unix_seconds / cycle_s * 400, 4) + '-' +
           zero_padded(unsigned{date.month()}, 2) + '-' + zero_padded(unsigned{date.day()}, 2) + 'T' +
           zero_padded(of_day.hours().count(), 2) + ':' + zero_padded(of_day.minutes().count(), 2) + ':' +
           zero_padded(of_day.seconds().count(), 2) + 'Z';
}

std::string utc_text_ms(std::int64_t unix_ms) {
    std::string text =
        utc_text(std::chrono::floor<std::chrono::seconds>(std::chrono::milliseconds{unix_ms}).count());
    return text.insert(text.size() - 1, '.' + zero_padded((unix_ms % 1000 + 1000) % 1000, 3));
}

}  // namespace dynaplan::wire
