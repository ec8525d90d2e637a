// Scales the fluid fleet for scaling_picture.py. The input has request rates, 10 minutes apart.
// Each line of the output is a step, in replicas: the load, the forecast without and with its margin, the
// tuned minimum, and the ready replicas.
#include <cstdio>
#include <exception>
#include <iostream>
#include <iterator>
#include <stdexcept>

#include <fmt/format.h>

#include "sim/unattended/run.hpp"

int main() try {
    using namespace dynaplan;
    unattended::Deployment d = unattended::plain_deployment(1);
    d.source = unattended::Source::none;
    d.shape = unattended::Shape::recorded;
    d.peak_rate = 1.0;
    d.rates.assign(std::istream_iterator<double>{std::cin}, {});
    if (d.rates.size() < 2) throw std::runtime_error{"give at least 2 request rates on standard input"};
    d.length_s = static_cast<double>(d.rates.size() - 1) * unattended::recorded_interval_s;
    d.startup_s = 300.0;
    for (const unattended::Step& step : unattended::run(d, {}).steps) {
        const unattended::RoleStep& role = step.role.decode;
        const double forecast = role.demand.forecast.value_or(0.0);
        fmt::print("{} {} {} {} {}\n", role.demand.load.value_or(0.0),
                   forecast - role.demand.margin.value_or(0.0), forecast,
                   role.tuning ? role.tuning->minimum.count() : 0, role.ready);
    }
    return 0;
} catch (const std::exception& error) {
    fmt::print(stderr, "scaling_day: {}\n", error.what());
    return 1;
}
