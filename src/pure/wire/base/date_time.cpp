#include "wire/base/date_time.hpp"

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

}  // namespace dynaplan::wire
