// The work of the row "step of a load tick, 1000 engines", in turns that tick_ratio.py controls. For each
// count on standard input, it runs that many load ticks and prints their mean time in seconds.
#include <iostream>

#include "bench/fleet_run.hpp"

int main() {
    constexpr std::int64_t engines = 1'000;
    dynaplan::bench::FleetRun run{engines};
    for (std::int64_t ticks = 0; std::cin >> ticks && ticks > 0;)
        std::cout << timed_ticks(run, false, ticks).value << '\n' << std::flush;
    return 0;
}
