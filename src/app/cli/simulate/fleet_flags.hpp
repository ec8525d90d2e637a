// What the command line of `simulate` says of the fleet: how its engines are, how long they take to start,
// and what goes wrong.
#pragma once

#include <string>
#include <vector>

#include "app/cli/simulate/simulated_fleet.hpp"
#include "core/result.hpp"

namespace CLI {
class App;
}

namespace dynaplan::app {

class FleetFlags {
public:
    // The flags must outlive the parser.
    void add_to(CLI::App& simulate);
    // After the command line has been parsed. All that is wrong, one line each, in the error's message.
    [[nodiscard]] Result<FleetOptions> options() const;

private:
    void add_engines(CLI::App& simulate);
    void add_faults(CLI::App& simulate);
    void add_gateway(CLI::App& simulate);

    FleetOptions said_;
    std::vector<double> pass_time_;
    std::vector<double> first_passes_;
    double scrape_interval_s_ = 0.0;
    std::string router_skew_;
    std::vector<std::string> faults_;
};

}  // namespace dynaplan::app
