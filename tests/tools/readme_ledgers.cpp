// Writes the past two weeks of the README's three models: their ledgers and load histories, from closed loops
// of the planner on real tenants' traffic. Usage: readme_ledgers JOURNAL_DIR PRICE
#include <fmt/format.h>

#include <ctime>
#include <exception>
#include <filesystem>
#include <fstream>
#include <string>

#include "backtest/history_record.hpp"
#include "ledger/ledger_record.hpp"
#include "score/takeover.hpp"

namespace dynaplan::score {

namespace {

struct SampleModel {
    const char* name;
    std::optional<EarlierKind> earlier;
};

constexpr std::array<SampleModel, 3> sample_models{
    {{"chat", EarlierKind{"fixed", Signal::none}},
     {"code", EarlierKind{"HPA", Signal::request_rate, 0.5, 1800.0}},
     {"summ", std::nullopt}}};

template <class Records>
void write_ring(const std::filesystem::path& path, const Records& records, std::int64_t ring) {
    std::ofstream file{path, std::ios::binary};
    for (const auto& [index, record] : records) {
        const std::string bytes = encode_record(record);
        file.seekp(index % ring * std::ssize(bytes)).write(bytes.data(), std::ssize(bytes));
    }
    if (!file.flush()) throw std::runtime_error{"cannot write to " + path.string()};
}

void write_models(const std::filesystem::path& folder, double price) {
    const auto now_s = static_cast<double>(std::time(nullptr));
    const std::vector<Tenant> tenants = two_week_tenants(sample_models.size(), {5.0, 4.0, 2.0});
    std::filesystem::create_directories(folder);
    for (std::size_t i = 0; i < tenants.size(); ++i) {
        const auto& [name, earlier] = sample_models.at(i);
        PlannerConfig config = tenants[i].day.deployment.config();
        MeteredPlanner scaling{config, now_s - week_s, price};
        if (earlier) {
            config.advisory = true;
            MeteredPlanner advising{config, now_s - 2.0 * week_s, price};
            run_week(tenants[i].day, advising, EarlierAutoscaler{*earlier, tenants[i].peak});
            scaling.hours = advising.hours;
            scaling.history = advising.history;
        }
        run_week(second_week_of(tenants[i].day), scaling, std::nullopt);
        write_ring(folder / (name + std::string{".ledger"}), scaling.hours, ledger::ledger_records);
        write_ring(folder / (name + std::string{".load"}), scaling.history,
                   backtest::history_days * backtest::blocks_per_day);
    }
}

}  // namespace

}  // namespace dynaplan::score

int main(int argc, char** argv) try {
    if (argc != 3) throw std::runtime_error{"give a directory for the journal, and the price of a replica"};
    dynaplan::score::write_models(argv[1], std::stod(argv[2]));
    return 0;
} catch (const std::exception& error) {
    fmt::print(stderr, "readme_ledgers: {}\n", error.what());
    return 1;
}
