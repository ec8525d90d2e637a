#include "plan/demand/arrival_meter.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>
#include <utility>

namespace dynaplan::plan {

namespace {

constexpr std::int64_t steps_least = 6;
// The value that is forecast for each moment is exceeded once in four times.
constexpr double room_quantile = 0.75;
constexpr double step_weight = 0.98;  // of each older one, in what a request brings
constexpr Seconds rounding{0.01};
constexpr std::size_t steps_of_minute = 6;
constexpr std::size_t steps_remembered = 60;

}  // namespace

void ArrivalMeter::look(double waiting, double waiting_tokens, TimePoint now) {
    waiting_ = waiting;
    arrived_ = passed_ + waiting;
    if (!arrived_at_reading_) {
        arrived_at_reading_ = arrived_;
        since_reading_ = now;
    }
    if (at_step_ && now - *at_step_ < step - rounding) return;
    const double tokens = tokens_passed_ + waiting_tokens;
    if (at_step_) {
        const double passed_s = (now - *at_step_).count();
        add(std::max(0.0, arrived_ - arrived_at_step_) / passed_s,
            std::max(0.0, tokens - tokens_at_step_) / passed_s);
    }
    tokens_at_step_ = tokens;
    at_step_ = now;
    arrived_at_step_ = arrived_;
}

void ArrivalMeter::lose_sight() {
    at_step_.reset();
    arrived_at_reading_.reset();
    answered_ = 0.0;
    prompts_.lose_sight();
    answers_.lose_sight();
}

void ArrivalMeter::add(double rate, double tokens) {
    outlook_.add(rate);
    ++steps_;
    const double work_per_request = work_per_request_.value_or(1.0);
    prompts_.add(tokens * step.count(), rate * step.count());
    answers_.add(std::exchange(answered_, 0.0), rate * step.count());
    requests_.add(rate, work_per_request, step);
    recent_work_ = step_weight * recent_work_ + rate;
    recent_tokens_ = step_weight * recent_tokens_ + tokens;
    if (recent_work_ > 0.0 && recent_tokens_ > 0.0)
        tokens_.add(tokens, recent_tokens_ / recent_work_ * work_per_request, step);
    rates_.push_back(rate);
    if (rates_.size() > steps_remembered) rates_.erase(rates_.begin());
}

bool ArrivalMeter::fallen() const {
    if (!work_per_request_ || rates_.size() <= steps_of_minute) return false;
    double sum = std::accumulate(rates_.begin(), rates_.begin() + steps_of_minute, 0.0);
    double busiest = sum;
    for (std::size_t i = steps_of_minute; i < rates_.size(); ++i) {
        sum += rates_[i] - rates_[i - steps_of_minute];
        busiest = std::max(busiest, sum);
    }
    const double requests = step.count() / *work_per_request_;  // of a sum
    constexpr double deviations = 4.0;
    return (busiest - sum) * requests > deviations * std::sqrt(2.0 * burstiness() * busiest * requests);
}

// What was seen of the window stands for all of it, where it was most of it. Engines take in no more prompts
// than came: where they seem to, the reading missed some, as one does that counts what has finished. Where
// they seem to take in far fewer, their reports do not count them: prompts that fill passes exactly, or
// passes that are not all reported.
void ArrivalMeter::read(double num_req, Seconds window, bool whole, TimePoint now) {
    constexpr double most = 1.05;
    constexpr double least = 0.25;
    const Seconds seen = now - since_reading_;
    if (arrived_at_reading_ && num_req > 0.0 && arrived_ > *arrived_at_reading_ && seen > window / 2.0) {
        const double work = (arrived_ - *arrived_at_reading_) * (window / seen) / num_req;
        work_per_request_ = whole ? std::min(work, most) : work;
        if (whole && work < least) work_per_request_.reset();
    }
    if (num_req > 0.0) {
        prompts_.read();
        answers_.read();
    }
    arrived_at_reading_.reset();  // the next look begins the next window
}

// Far forecasts are kept for some distances only: a start-up time that varies a little is to find what its
// forecasts were worth.
std::int64_t ArrivalMeter::steps_until(Seconds ahead) {
    const auto steps = std::max<std::uint64_t>(1, static_cast<std::uint64_t>(std::ceil(ahead / step)));
    const std::uint64_t unit = std::max<std::uint64_t>(1, std::bit_floor(steps) / 4);
    return static_cast<std::int64_t>((steps + unit - 1) / unit * unit);
}

std::optional<double> ArrivalMeter::demand(Seconds ahead) {
    if (!work_per_request_ || !at_step_ || steps_ < steps_least) return std::nullopt;
    const std::int64_t last = steps_until(ahead);
    double most = 0.0;
    for (const std::int64_t steps : {std::int64_t{1}, std::max<std::int64_t>(1, last / 2), last})
        most = std::max(most, outlook_.predict(steps, room_quantile));
    return most / *work_per_request_;
}

}  // namespace dynaplan::plan
