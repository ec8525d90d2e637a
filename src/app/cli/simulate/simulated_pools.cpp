#include "app/cli/simulate/simulated_pools.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <map>
#include <string>
#include <utility>

#include "app/input/files.hpp"
#include "core/fields/pool_fields.hpp"
#include "core/text.hpp"
#include "trial/foresight.hpp"
#include "wire/trace/stock_file.hpp"

namespace dynaplan::app {

namespace {

constexpr std::array<std::string_view, 10> pool_keys{"speed",   "engine-trace", "engine", "kv-tokens",
                                                     "startup", "stock",        "losses", "lost-share",
                                                     "outage",  "replicas"};
constexpr std::uint64_t stock_file_bytes_max = std::uint64_t{64} << 20U;

using PoolValues = std::map<std::string, std::string, std::less<>>;

// "NAME=KEY=VALUE,...". A name may contain any character, and a path may contain commas.
Result<void> parse_pool_flag(const std::string& text, const std::vector<PoolConfig>& pools,
                             std::vector<PoolValues>& values) {
    const auto refused = [&](const std::string& why) { return failure("--pool " + text + ": " + why); };
    if (pools.empty()) return refused("the configuration has no pools; add `pools` with names and prices");
    const auto fit = [&](const PoolConfig& p) { return text.starts_with(p.name + "=") ? p.name.size() : 0; };
    const auto pool = std::ranges::max_element(pools, {}, fit);
    if (fit(*pool) == 0) {
        std::vector<std::string> names;
        names.reserve(pools.size());
        for (const PoolConfig& p : pools) names.push_back(p.name);
        return refused(
            fmt::format("expected NAME=KEY=VALUE,..., where NAME is one of {}", fmt::join(names, ", ")));
    }
    const auto next_key = [&](std::size_t at) {
        for (at = text.find(',', at); at != std::string::npos; at = text.find(',', at + 1)) {
            const std::size_t end = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz-_", at + 1);
            if (end != std::string::npos && text[end] == '=') return at;
        }
        return text.size();
    };
    for (std::size_t at = fit(*pool), end = 0; at < text.size(); at = end) {
        end = next_key(++at);
        const std::size_t sign = std::min(text.find('=', at), end);
        const std::string key = text.substr(at, sign - at);
        if (std::ranges::count(pool_keys, key) == 0 || sign + 1 >= end)
            return refused(fmt::format(
                "expected KEY=VALUE, where KEY is one of {}; prices and limits are in the configuration",
                fmt::join(pool_keys, ", ")));
        if (!values[static_cast<std::size_t>(pool - pools.begin())]
                 .emplace(key, text.substr(sign + 1, end - sign - 1))
                 .second)
            return refused(key + " is given twice; remove one");
    }
    return {};
}

class PoolMaker {
public:
    PoolMaker(const trial::Setup& setup, const PoolConfig& config, const PoolValues& values,
              const InputSources& sources, Remarks& remarks)
        : setup_{setup},
          values_{values},
          remarks_{remarks},
          pool_{config.name, config.role, setup.fleet.role[config.role]} {
        using Measured = trial::Measurements::Pool;
        const auto of_pool = [&](const trial::Measurements& m) {
            return m.pools.contains(config.name) ? m.pools.at(config.name) : Measured{};
        };
        const auto gpus = sources.measured<std::int64_t>([&](const auto& m) { return of_pool(m).gpus; });
        pool_.config.engine.num_gpu = config.gpus.value_or(gpus.value.value_or(pool_.config.engine.num_gpu));
        if (config.price) pool_.config.price = config.price;
        // A startup time on the command line outranks measurements.
        const auto given = [&](const Input& i) {
            return i.origin == InputOrigin::flag &&
                   i.name == std::string{to_string(config.role)} + ".startup_s";
        };
        if (!values.contains("startup") && std::ranges::none_of(remarks.inputs, given))
            startup_ = sources.measured<double>([&](const auto& m) { return of_pool(m).startup_s; });
    }

    Result<sim::Pool> make(const WorkloadClock& clock) {
        constexpr double day_s = 86'400.0;
        sim::RoleConfig& r = pool_.config;
        choose_engine();
        r.variants = {{1.0 / number("speed", 1.0, 0.01, 100.0, true)}};
        r.engine.max_kv_tokens =
            std::llround(number("kv-tokens", static_cast<double>(r.engine.max_kv_tokens), 2.0, 1e12));
        r.startup.typical =
            Seconds{number("startup", startup_.value.value_or(r.startup.typical.count()), 0.0, day_s, true)};
        if (startup_.value) {
            remarks_.inputs.back().origin = startup_.origin;
            remarks_.inputs.back().from = startup_.from;
        }
        r.replicas = std::llround(number("replicas", 0.0, 0.0, 10'000.0));
        sim::Losses& losses = pool_.losses;
        losses.per_day = number("losses", 0.0, 0.0, 1440.0);
        losses.share = number("lost-share", losses.share, 0.0, 1.0, losses.per_day > 0.0);
        losses.outage = Seconds{number("outage", 0.0, 0.0, 7.0 * day_s, losses.per_day > 0.0)};
        if (!values_.contains("losses") && (values_.contains("lost-share") || values_.contains("outage")))
            wrong_.emplace_back("lost-share and outage require losses");
        if (const auto path = text("stock")) {
            if (const auto read = read_stock(*path, clock); !read) wrong_.push_back(read.error().message);
        }
        if (wrong_.empty()) return pool_;
        const std::string place = "--pool " + pool_.name + ": ";
        return failure(place + fmt::format("{}", fmt::join(wrong_, "\n" + place)));
    }

    bool aligned = false;  // its stock has the workload's dates

private:
    void note(const std::string& key, FieldValue value) {
        remarks_.inputs.push_back({"pools." + pool_.name + "." + key, std::move(value),
                                   values_.contains(key) ? InputOrigin::flag : InputOrigin::assumed, "",
                                   "--pool " + pool_.name + "=" + key + "=..."});
    }
    std::optional<std::string> text(const std::string& key) {
        if (!values_.contains(key)) return std::nullopt;
        note(key, values_.at(key));
        return values_.at(key);
    }
    double number(const std::string& key, double usual, double least, double most,
                  bool always_shown = false) {
        const bool given = values_.contains(key);
        const double value = given ? parse_exact<double>(values_.at(key)).value_or(-1.0) : usual;
        const bool whole = key == "replicas" || key == "kv-tokens";
        if (given && (!(value >= least && value <= most) || (whole && value != std::floor(value)))) {
            wrong_.push_back(fmt::format("{}={}: must be a {}number from {:g} to {:g}", key, values_.at(key),
                                         whole ? "whole " : "", least, most));
            return usual;
        }
        if (given || always_shown) note(key, value);
        return value;
    }

    void choose_engine() {
        FleetOptions source;
        source.profile = text("engine");
        if (const auto trace = text("engine-trace")) source.engine_traces = {*trace};
        if (source.profile && !source.engine_traces.empty())
            wrong_.emplace_back("engine and engine-trace exclude each other; remove one");
        const Mode mode = setup_.fleet.mode;
        const Mode of_role = pool_.role == Role::prefill ? Mode::prefill : Mode::decode;
        const auto speed = speed_of_flags(source, mode == Mode::disagg ? of_role : mode, remarks_);
        if (!speed) return wrong_.push_back(speed.error().message);
        if (!*speed) return;
        sim::EngineConfig& engine = pool_.config.engine;
        engine.pass_time = (*speed)->time;
        engine.max_kv_tokens = (*speed)->max_kv_tokens.value_or(engine.max_kv_tokens);
        if (engine.pass_time.recorded) engine.dp_ranks = engine.pass_time.recorded->ranks;
    }

    Result<void> read_stock(const std::string& path, const WorkloadClock& clock) {
        const auto bytes = InputFile::open(path).and_then(
            [](InputFile file) { return file.read_all(stock_file_bytes_max); });
        if (!bytes) return tl::unexpected{bytes.error()};
        const auto file = wire::read_stock_file(*bytes);
        if (!file) return failure(path + ": " + file.error().message);
        double origin_s = file->dated ? file->rows.front().seconds : 0.0;
        if (file->dated) {
            const double start_s = seconds_of(clock.start.value_or(TimePoint{}));
            aligned = origin_s < start_s + setup_.length.count() * clock.speed &&
                      file->rows.back().seconds >= start_s;
            if (aligned) origin_s = start_s;
            remarks_.notes.push_back(path + (aligned
                                                 ? ": its dates are those of the workload"
                                                 : ": the run begins at its first row; see --start-time"));
        }
        for (const auto& [seconds, replicas] : file->rows) {
            const Seconds from{std::max(0.0, seconds - origin_s) / clock.speed};
            if (from >= setup_.length) break;
            if (from.count() == 0.0) pool_.stock.clear();
            if (pool_.stock.empty() || pool_.stock.back().replicas != replicas)
                pool_.stock.push_back({from, replicas});
        }
        if (pool_.stock.empty())
            remarks_.warnings.push_back(path +
                                        ": has no effect, since its first row is after the end of the run");
        return {};
    }

    const trial::Setup& setup_;
    const PoolValues& values_;
    Remarks& remarks_;
    sim::Pool pool_;
    Offer<double> startup_;  // as measured
    std::vector<std::string> wrong_;
};

// The replicas that the pool would need for the first minute's load by itself.
double initial_need(trial::Setup setup, const sim::Pool& pool, std::uint64_t seed) {
    const double slowness = pool.config.variants.front().slowness;
    setup.fleet.role[pool.role] = pool.config;
    setup.fleet.itl /= slowness;
    return std::ceil(slowness * static_cast<double>(trial::initial_size(setup, seed)[pool.role].count()));
}

// Fills the role's pools in the order of the list, except the `fixed` ones, within all limits.
void place_replicas(trial::Setup& setup, Role role, const FleetOptions& options, std::uint64_t seed,
                    const std::vector<bool>& fixed) {
    constexpr std::int64_t unlimited = std::numeric_limits<std::int64_t>::max();
    std::vector<sim::Pool>& pools = setup.fleet.pools;
    const PlannerConfig& planner = setup.planner;
    std::int64_t gpus = planner.max_gpu_budget < 0 ? unlimited : planner.max_gpu_budget;
    std::int64_t& sum = setup.fleet.role[role].replicas = 0;
    std::vector<double> need(pools.size());
    double uncovered = 1.0;  // share of the load
    const auto add = [&](std::size_t i, std::int64_t n) {
        pools[i].config.replicas += n;
        sum += n;
        gpus -= n * pools[i].config.engine.num_gpu;
        uncovered -= static_cast<double>(n) / need[i];
    };
    for (std::size_t i = 0; i < pools.size(); ++i) {
        sim::RoleConfig& r = pools[i].config;
        if (pools[i].role != role) {
            gpus -= r.replicas * r.engine.num_gpu;
            continue;
        }
        need[i] = options.replicas[role] ? std::max(1.0, static_cast<double>(*options.replicas[role]))
                                         : initial_need(setup, pools[i], seed);
        const std::int64_t given = std::exchange(r.replicas, 0);
        add(i, fixed[i] ? given : planner.pools[i].min_replicas);
    }
    if (options.replicas[role] == 0) return;
    const std::int64_t most = planner.maximum(role).value_or(Replicas{unlimited}).count();
    const std::int64_t least = planner.minimum(role).count();
    // The second round orders what no pool has in stock.
    for (const bool in_stock : {true, false}) {
        for (std::size_t i = 0; i < pools.size(); ++i) {
            const sim::Pool& pool = pools[i];
            if (pool.role != role || fixed[i]) continue;
            std::int64_t room = planner.pools[i].max_replicas.value_or(unlimited);
            if (in_stock && !pool.stock.empty() && pool.stock.front().from.count() == 0.0)
                room = std::min(room, pool.stock.front().replicas);
            while (pool.config.replicas < room && sum < most && gpus >= pool.config.engine.num_gpu &&
                   (uncovered > 1e-9 || sum < least))
                add(i, 1);
        }
    }
}

}  // namespace

Result<bool> equip_pools(trial::Setup& setup, const FleetOptions& options, const InputSources& sources,
                         const WorkloadClock& clock, std::uint64_t seed, Remarks& remarks) {
    std::vector<PoolConfig>& configs = setup.planner.pools;
    std::vector<PoolValues> values(configs.size());
    for (const std::string& text : options.pools) {
        if (const auto parsed = parse_pool_flag(text, configs, values); !parsed)
            return tl::unexpected{parsed.error()};
    }
    if (configs.empty()) return false;
    bool aligned = false;
    std::vector<bool> fixed;
    for (std::size_t i = 0; i < configs.size(); ++i) {
        PoolMaker maker{setup, configs[i], values[i], sources, remarks};
        auto pool = maker.make(clock);
        if (!pool) return tl::unexpected{pool.error()};
        aligned = aligned || maker.aligned;
        fixed.push_back(values[i].contains("replicas"));
        configs[i].gpus = pool->config.engine.num_gpu;
        setup.fleet.pools.push_back(std::move(*pool));
    }
    // Until decode is placed, one of its pools holds its share of the budget.
    if (const auto decode = std::ranges::find(setup.fleet.pools, Role::decode, &sim::Pool::role);
        decode != setup.fleet.pools.end() &&
        !fixed[static_cast<std::size_t>(decode - setup.fleet.pools.begin())])
        decode->config.replicas = setup.fleet.role.decode.replicas;
    if (const auto wrong = sim::problems(setup.fleet); !wrong.empty())
        return failure(fmt::format("{}", fmt::join(wrong, "\n")));
    for (const Role role : roles_in(setup.fleet.mode)) {
        place_replicas(setup, role, options, seed, fixed);
        for (Input& input : remarks.inputs) {
            if (input.name == std::string{to_string(role)} + ".initial_replicas")
                input.value = setup.fleet.role[role].replicas;
        }
    }
    return aligned;
}

std::vector<Contestant> pools_alone(const trial::Setup& setup, const FleetOptions& options,
                                    std::uint64_t seed, Remarks& remarks) {
    std::vector<Contestant> all;
    for (const PoolConfig& pool : setup.planner.pools) {
        const auto rival = [&](const auto& other) {
            return other.role == pool.role && other.name != pool.name;
        };
        Contestant c{pool.name + " alone", setup, pool.name};
        if (std::erase_if(c.setup.planner.pools, rival) == 0) continue;
        std::erase_if(c.setup.fleet.pools, rival);
        if (!find_pool_problems(c.setup.planner).empty() || pool.max_replicas == 0) {
            remarks.notes.push_back(
                pool.name +
                " is not simulated alone: its limits or the budget do not allow the role's minimum");
            continue;
        }
        place_replicas(c.setup, pool.role, options, seed, std::vector<bool>(c.setup.fleet.pools.size()));
        all.push_back(std::move(c));
    }
    return all;
}

}  // namespace dynaplan::app
