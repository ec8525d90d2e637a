#include "recurring_case.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <sstream>
#include <stdexcept>
#include <system_error>

#include "span.hpp"

namespace dynaplan::unattended {

namespace {

constexpr std::uint64_t fleet_seeds = 1'000'000;
constexpr double longest_period_s = 100.0 * minute_s;  // at least 3 episodes fit into the disturbed time
constexpr double downtime_s = 10.0;
constexpr double nudge = 0.1;  // standard deviation of a small change, as a share of the parameter's range

constexpr std::array<std::string_view, 7> trouble_names{"quota",      "extra_quota",       "late",  "gauge",
                                                        "rate_limit", "concurrency_limit", "bursts"};
constexpr std::array<std::string_view, 3> restart_names{"none", "once", "loop"};

// A range that begins at 0 is linear, and any other is logarithmic.
struct Parameter {
    // The value at a share of the range. It has 3 digits, so that a text holds it exactly.
    [[nodiscard]] double at(double share) const {
        share = std::clamp(share, 0.0, 1.0);
        std::ostringstream text;
        text.precision(3);
        text << (low > 0.0 ? low * std::pow(high / low, share) : high * share);
        return std::stod(text.str());
    }
    [[nodiscard]] double share_of(double value) const {
        return low > 0.0 ? std::log(value / low) / std::log(high / low) : value / high;
    }
    [[nodiscard]] double draw(sim::Random& random) const {
        return random.chance(zero_chance) ? 0.0 : at(random.uniform());
    }

    std::string_view name;
    double RecurringCase::*member;
    double low;
    double high;
    bool makes_twin = false;
    double zero_chance = 0.0;
};

constexpr std::array parameters{
    Parameter{"load", &RecurringCase::load, 1.0, 60.0, true},
    Parameter{"startup_s", &RecurringCase::startup_s, 30.0, 300.0, true},
    Parameter{"startup_spread", &RecurringCase::startup_spread, 0.0, 0.3, true, 0.3},
    Parameter{"wander", &RecurringCase::wander, 0.0, 0.2, true, 0.4},
    Parameter{"memory_s", &RecurringCase::memory_s, 100.0, 400.0, true},
    Parameter{"strength", &RecurringCase::strength, 0.0, 1.0},
    Parameter{"length", &RecurringCase::length, 0.4, 2.5},
    Parameter{"period", &RecurringCase::period, 3.0, 120.0},
    Parameter{"irregularity", &RecurringCase::irregularity, 0.0, 0.6, false, 0.5},
    Parameter{"queue_s", &RecurringCase::queue_s, 0.0, 30.0, false, 0.5},
    Parameter{"restart_s", &RecurringCase::restart_s, 120.0, 900.0},
};

Trouble draw_symptom(sim::Random& random) {
    return static_cast<Trouble>(random.bits() % static_cast<std::uint64_t>(Trouble::bursts));
}

template <class Number>
Number number_in(std::string_view name, std::string_view text, Number low, Number high) {
    Number value{};
    const char* last = text.data() + text.size();
    const auto [end, error] = std::from_chars(text.data(), last, value);
    if (error == std::errc{} && end == last && value >= low && value <= high) return value;
    throw std::invalid_argument{
        sentence(name, " must be a number from ", low, " to ", high, ", not '", text, "'")};
}

template <class Enum, std::size_t count>
Enum one_of(std::string_view name, std::string_view text, const std::array<std::string_view, count>& names) {
    const auto found = std::ranges::find(names, text);
    if (found != names.end()) return static_cast<Enum>(found - names.begin());
    std::string list;
    for (const std::string_view known : names) list += sentence(known, ", ");
    throw std::invalid_argument{sentence(name, " must be one of ", list, "not '", text, "'")};
}

void set_parameter(RecurringCase& c, std::string_view name, std::string_view value) {
    const auto parameter = std::ranges::find(parameters, name, &Parameter::name);
    if (parameter != parameters.end()) {
        c.*parameter->member = number_in(name, value, parameter->low, parameter->high);
    } else if (name == "fleet") {
        c.fleet = number_in<std::uint64_t>(name, value, 0, fleet_seeds - 1);
    } else if (name == "trouble") {
        c.trouble = one_of<Trouble>(name, value, trouble_names);
    } else if (name == "restarts") {
        c.restarts = one_of<Restarts>(name, value, restart_names);
    } else {
        throw std::invalid_argument{
            sentence("unknown parameter '", name, "'; write a case like ", RecurringCase{}.text())};
    }
}

// Sets the kind, the size and the largest trial that the rules allow.
void size_trouble(Disturbance& d, const RecurringCase& c, const Deployment& p) {
    const auto sized = [&](double mildest, double worst) { return std::lerp(mildest, worst, c.strength); };
    // The load has one peak, so it is lowest at one of the ends.
    const double lowest_rate = std::min(p.rate(d.begin_s), p.rate(d.end_s));
    d.trial = usual_trial;
    switch (c.trouble) {
        case Trouble::quota:
        case Trouble::extra_quota:
            d.kind = Kind::quota;
            d.on_top = c.trouble == Trouble::extra_quota;
            d.size = sized(0.02, 0.7);
            d.trial = trial_for(1.0 - d.size);
            break;
        case Trouble::late:
            d.kind = Kind::late_requests;
            d.size = sized(0.03, 0.3);
            break;
        case Trouble::gauge:
            d.kind = Kind::stuck_gauge;
            d.size = std::round(p.peak_rate * p.ttft_s * sized(2.0, 20.0)) + 10.0;
            d.trial += d.size / (lowest_rate * minute_s);  // works the queue off in a minute
            break;
        case Trouble::rate_limit:
            d.kind = Kind::rate_limit;
            d.size = sized(0.9, 0.4) * lowest_rate;
            d.trial = trial_for(d.size / p.peak_rate);
            break;
        case Trouble::concurrency_limit:
            // So low that the faster passes of more replicas let hardly any more requests through.
            d.kind = Kind::concurrency_limit;
            d.size = std::ceil(sized(0.2, 0.1) * lowest_rate * p.osl * p.speed.decode.fixed_s);
            d.trial = largest_trial;
            break;
        case Trouble::bursts:
            d.kind = Kind::spike;
            d.size = sized(1.5, 4.0);
            break;
    }
    if (d.limits_router()) d.queue_s = c.queue_s;
    d.trial = std::min(d.trial + d.queue_s / minute_s, largest_trial);
}

}  // namespace

RecurringCase RecurringCase::of_seed(std::uint64_t seed) {
    sim::Random shared = sim::Random{seed / seeds_per_twin}.fork(8);
    sim::Random own = sim::Random{seed}.fork(9);
    RecurringCase c;
    c.fleet = shared.bits() % fleet_seeds;
    for (const Parameter& p : parameters) c.*p.member = p.draw(p.makes_twin ? shared : own);
    c.trouble = own.chance(0.2) ? Trouble::bursts : draw_symptom(own);
    c.restarts = own.chance(0.6) ? Restarts::none : own.chance(0.5) ? Restarts::once : Restarts::loop;
    return c;
}

RecurringCase RecurringCase::parse(std::string_view text) {
    RecurringCase c;
    std::istringstream items{std::string{text}};
    for (std::string item; std::getline(items, item, ',');) {
        const std::size_t equals = item.find('=');
        set_parameter(c, item.substr(0, equals), equals == std::string::npos ? "" : item.substr(equals + 1));
    }
    return c;
}

std::string RecurringCase::text() const {
    std::string all =
        sentence("trouble=", trouble_names.at(static_cast<std::size_t>(trouble)),
                 ",restarts=", restart_names.at(static_cast<std::size_t>(restarts)), ",fleet=", fleet);
    for (const Parameter& p : parameters) all += sentence(',', p.name, '=', this->*p.member);
    return all;
}

RecurringCase RecurringCase::varied(sim::Random& random, double most_load) const {
    RecurringCase c = *this;
    for (std::uint64_t changes = 1 + random.bits() % 3; changes > 0; --changes) {
        const std::size_t index = random.bits() % (parameters.size() + 3);
        if (index < parameters.size()) {
            const Parameter& p = parameters.at(index);
            double& value = c.*p.member;
            value = random.chance(0.3) ? p.draw(random) : p.at(p.share_of(value) + nudge * random.normal());
        } else if (index == parameters.size()) {
            c.fleet = random.bits() % fleet_seeds;
        } else if (index == parameters.size() + 1) {
            c.trouble = draw_symptom(random);
        } else if (restarts != Restarts::loop) {
            c.restarts = c.restarts == Restarts::none ? Restarts::once : Restarts::none;
        }
    }
    c.load = std::min(c.load, most_load);
    return c;
}

Deployment RecurringCase::deployment() const {
    Deployment p{fleet};
    // Engines alone show few of the symptoms.
    if (p.source == Source::none) p.source = Source::gateway;
    p.set_peak_load(load);
    p.startup_s = startup_s;
    p.startup_spread = startup_spread;
    p.wander = wander;
    p.wander_memory_s = memory_s;
    p.rules_left_out = rules_left_out;
    return p;
}

std::vector<Disturbance> RecurringCase::disturbances() const {
    Disturbance d{.begin_s = warm_up_s, .end_s = recurs_until_s};
    size_trouble(d, *this, deployment());
    d.recur(std::min(period * startup_s, longest_period_s), length * startup_s, irregularity, fleet);
    if (restarts == Restarts::none) return {d};

    Disturbance restart{.kind = Kind::restart, .end_s = recurs_until_s, .loses_state = true};
    if (restarts == Restarts::loop) {
        restart.begin_s = warm_up_s + step_s * std::round(restart_s / step_s);
        restart.recur(restart_s, downtime_s);
    } else {
        restart.begin_s = warm_up_s + step_s * std::round(10.0 * restart_s / step_s);
        restart.end_s = restart.begin_s + downtime_s;
    }
    return {d, restart};
}

bool RecurringCase::has_twin_of(const RecurringCase& other) const {
    return fleet == other.fleet && std::ranges::all_of(parameters, [&](const Parameter& p) {
               return !p.makes_twin || this->*p.member == other.*p.member;
           });
}

}  // namespace dynaplan::unattended
