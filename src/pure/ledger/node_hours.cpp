#include "ledger/node_hours.hpp"

#include <algorithm>

#include "ledger/usage.hpp"

namespace dynaplan::ledger {

namespace {

constexpr std::string_view node_magic = "DPND";
constexpr std::uint16_t node_version = 1;
constexpr std::array node_times{&NodeTotals::seconds, &NodeTotals::model_node_s, &NodeTotals::paid_s,
                                &NodeTotals::paid_node_s, &NodeTotals::priced_s};

// Calls `visit` with each number of the totals, in the order of the record.
void each_number(const auto& visit, auto&... totals) {
    for (const auto member : node_times) visit(totals.*member...);
    for (const auto parts : {&NodeTotals::gpu_s, &NodeTotals::cost}) {
        for (std::size_t i = 0; i < gpu_part_names.size(); ++i) visit((totals.*parts).at(i)...);
    }
}

// Calls `add(hour, seconds)` for each hour that lacks some of the sample's time.
void count_new_time(auto& hours, const NodeSample& sample, const auto& add) {
    double from = std::max(0.0, sample.at - sample.seconds);
    const auto later = hours.upper_bound(hour_of(from));
    if (later != hours.begin() && std::prev(later)->second.counted_until >= from - longest_restart_s)
        from = std::prev(later)->second.counted_until;
    for (std::int64_t index = hour_of(from); index <= hour_of(sample.at); ++index) {
        const double begin = static_cast<double>(index) * hour_s;
        const double end = std::min(sample.at, begin + hour_s);
        const auto known = hours.find(index);
        const double seconds =
            end - std::max(from, known != hours.end() ? known->second.counted_until : begin);
        if (seconds <= 0.0) continue;
        auto& hour = hours[index];
        hour.index = index;
        hour.counted_until = end;
        add(hour, seconds);
    }
}

}  // namespace

void NodeTotals::add(const NodeRates& rates, double duration_s) {
    seconds += duration_s;
    model_node_s += rates.model_nodes * duration_s;
    if (!rates.paid_nodes) return;
    paid_s += duration_s;
    paid_node_s += *rates.paid_nodes * duration_s;
    if (rates.cost_per_hour) priced_s += duration_s;
    for (std::size_t i = 0; i < gpu_s.size(); ++i) {
        gpu_s.at(i) += rates.gpus.at(i) * duration_s;
        cost.at(i) += rates.cost_per_hour.value_or(GpuParts{}).at(i) * duration_s / hour_s;
    }
}

void NodeTotals::add(const NodeTotals& other) {
    each_number([](double& sum, double more) { sum += more; }, *this, other);
}

void record(NodeHours& hours, const NodeSample& sample) {
    count_new_time(hours, sample,
                   [&](NodeHour& hour, double seconds) { hour.totals.add(sample.rates, seconds); });
}

void record(BillHours& hours, const NodeSample& sample) {
    count_new_time(hours, sample, [&](BillHour& hour, double seconds) {
        if (!sample.rates.bill) return;
        for (const auto& [payer, charge] : *sample.rates.bill) hour.bill[payer].add(charge, seconds / hour_s);
    });
}

Bill bill_of(const NodeHour& hour, const BillHours& bills) {
    GpuParts gpu_hours = hour.totals.gpu_s;
    for (double& part : gpu_hours) part /= hour_s;
    const auto known = bills.find(hour.index);
    return completed(known != bills.end() ? known->second.bill : Bill{}, gpu_hours, hour.totals.cost);
}

std::string encode_node_hour(const NodeHour& hour) {
    std::string out = wire::begin_ring_record(node_magic, node_version);
    wire::put_fixed(out, static_cast<std::uint32_t>(hour.index));
    wire::put_f64(out, hour.counted_until);
    each_number([&out](double value) { wire::put_f64(out, value); }, hour.totals);
    return wire::seal_ring_record(std::move(out));
}

tl::expected<NodeHour, wire::NoRecord> decode_node_hour(std::string_view bytes) {
    constexpr double most = 1e30;  // sums stay finite
    auto in = wire::open_ring_record(bytes, node_magic, node_version);
    if (!in) return tl::unexpected{in.error()};
    NodeHour hour{in->fixed<std::uint32_t>()};
    hour.counted_until = in->f64();
    const double counted = hour.counted_until - static_cast<double>(hour.index) * hour_s;
    bool sound = counted >= 0.0 && counted <= hour_s;
    each_number(
        [&](double& value) {
            value = in->f64();
            sound = sound && value >= 0.0 && value <= most;
        },
        hour.totals);
    if (!sound) return tl::unexpected{wire::NoRecord::damaged};
    return hour;
}

}  // namespace dynaplan::ledger
