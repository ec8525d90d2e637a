// The loads of the scoreboard, in classes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

namespace dynaplan::score {

struct Figures {
    double attainment = 0.0;  // percent
    double cost = 0.0;        // mean GPUs, or with pools the mean price of an hour
    double starts = 0.0;      // for each replica and hour
};

struct RunResult {
    std::optional<Figures> figures;
    std::string broken_bound{};  // the first one of a seeded case
    std::string violation{};     // of an invariant
};

using Seeds = std::vector<std::uint64_t>;

struct Day;

// Several threads may call the functions at once.
struct Load {
    std::string name;
    // Runs the default policy without the rules whose bits are set.
    std::function<RunResult(std::uint64_t seed, std::uint64_t rules_left_out)> run;
    // A text that changes with the load and with the fleet, but not with the policy.
    std::function<std::string()> identity;
    // Tunes an HPA on the first seed, and runs it on each. Empty if the load has no baseline.
    std::function<std::vector<Figures>(const Seeds&)> tuned_hpa{};
    std::function<void(std::ostream&, std::uint64_t seed, double every_s)> print_timeline{};
    Seeds seeds{1, 2, 3, 4, 5};
    std::shared_ptr<const Day> day{};  // if it runs on the fluid fleet
    // Baselines that do not know the future: their names, and their figures in the same order.
    std::vector<std::string> alternatives{};
    std::function<std::vector<Figures>(std::uint64_t seed)> run_alternatives{};
    bool checked = true;  // `tools/score --check` runs only some loads of a slow class
};

struct LoadClass {
    std::string name;
    std::vector<Load> (*loads)();  // throws std::runtime_error if a data set is damaged
    bool needs_data = false;
};

const std::vector<LoadClass>& load_classes();

// With all digits.
std::string exact_text(const Figures&);
// 8 hexadecimal digits.
std::string digest_of(std::string_view);

// Days of public traffic on the fluid fleet.
std::vector<Load> second_week_loads();
std::vector<Load> tenant_loads();
std::vector<Load> production_loads();

// Those tenants on shared nodes. The baseline is an HPA at 70%.
std::vector<Load> node_loads();

// The tenants with batch work. The baseline is a gate at 80%, or with a deadline an even rate.
std::vector<Load> short_batch_days();
std::vector<Load> long_batch_days();
std::vector<Load> deadline_days();

// Generated days on the fluid fleet.
std::vector<Load> wandering_days();
std::vector<Load> small_days();
std::vector<Load> bursty_days();
std::vector<Load> symptom_days();
std::vector<Load> upgrade_days();
std::vector<Load> change_days();
std::vector<Load> pool_days();
std::vector<Load> budget_days();

// Hours of single requests on the simulator.
std::vector<Load> smooth_hours();
std::vector<Load> small_hours();
std::vector<Load> disaggregated_hours();
std::vector<Load> scraped_hours();
std::vector<Load> abrupt_hours();
std::vector<Load> bursty_hours();
std::vector<Load> engine_hours();
std::vector<Load> limited_hours();
std::vector<Load> late_acknowledgement_hours();
std::vector<Load> lost_replica_hours();

// Engines that follow real GPUs. The baseline is the smallest fixed fleet.
std::vector<Load> curve_loads();

// Days of single requests. The baseline is the smallest fixed fleet.
std::vector<Load> small_model_days();
std::vector<Load> small_tenant_loads();
// `shares` of the peak are 10 minutes apart.
Load small_tenant_days(const std::string& name, const std::vector<double>& shares, double peak_replicas);
std::vector<Load> eviction_days();
std::vector<Load> hidden_limit_days();
std::vector<Load> prefix_cache_days();

// Random fleets and disturbances, judged by bounds.
std::vector<Load> seeded_loads();

}  // namespace dynaplan::score
