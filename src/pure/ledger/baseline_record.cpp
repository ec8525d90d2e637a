#include "ledger/baseline_record.hpp"

#include <cstdint>
#include <utility>

namespace dynaplan::ledger {

namespace {

constexpr std::string_view baselines_magic = "DPBL";
constexpr std::uint16_t baselines_version = 1;

void put_flag(std::string& out, bool flag) { wire::put_fixed(out, static_cast<std::uint8_t>(flag)); }

void put_baseline(std::string& out, const Baseline& baseline) {
    for (const Role role : all_roles) {
        const RoleBaseline own = baseline[role].value_or(RoleBaseline{});
        const backtest::FleetRule& rule = own.rule;
        for (const bool flag :
             {baseline[role].has_value(), rule.has_minimum, rule.has_maximum, own.follows_tokens})
            put_flag(out, flag);
        for (const double value :
             {rule.utilization, rule.window_s, rule.fewest, rule.most, own.load_per_token})
            wire::put_f64(out, value);
    }
}

struct BaselineReader {
    bool flag() {
        const std::uint8_t value = in.u8();
        sound = sound && value <= 1;
        return value == 1;
    }

    double amount() {
        constexpr double least = 1e-30;  // so that products and quotients stay finite
        constexpr double most = 1e30;
        const double value = in.f64();
        sound = sound && (value == 0.0 || (value >= least && value <= most));
        return value;
    }

    Baseline baseline() {
        Baseline read;
        for (const Role role : all_roles) {
            const bool exists = flag();
            RoleBaseline own;
            backtest::FleetRule& rule = own.rule;
            for (bool* value : {&rule.has_minimum, &rule.has_maximum, &own.follows_tokens}) *value = flag();
            for (double* value :
                 {&rule.utilization, &rule.window_s, &rule.fewest, &rule.most, &own.load_per_token})
                *value = amount();
            sound = sound && rule.fewest <= rule.most;
            if (exists) read[role] = own;
        }
        return read;
    }

    wire::ByteCursor in;
    bool sound = true;
};

}  // namespace

std::string encode_baselines(const KnownBaselines& known) {
    std::string out = wire::begin_ring_record(baselines_magic, baselines_version);
    const EarlierFleet earlier = known.earlier.value_or(EarlierFleet{});
    put_flag(out, known.earlier.has_value());
    wire::put_f64(out, earlier.seconds);
    put_baseline(out, earlier.baseline);
    put_baseline(out, known.stated);
    return wire::seal_ring_record(std::move(out));
}

tl::expected<KnownBaselines, wire::NoRecord> decode_baselines(std::string_view bytes) {
    const auto opened = wire::open_ring_record(bytes, baselines_magic, baselines_version);
    if (!opened) return tl::unexpected{opened.error()};
    BaselineReader reader{*opened};
    const bool taken_over = reader.flag();
    const EarlierFleet earlier{reader.amount(), reader.baseline()};
    const Baseline stated = reader.baseline();
    if (!reader.sound) return tl::unexpected{wire::NoRecord::damaged};
    return KnownBaselines{taken_over ? std::optional{earlier} : std::nullopt, stated};
}

}  // namespace dynaplan::ledger
