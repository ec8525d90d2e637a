#include "estimate/node_json.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "ledger/usage.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::estimate {

namespace {

// A cost of only some of the hours would not belong to the GPU-hours beside it.
std::optional<double> if_priced(const ledger::NodeTotals& totals, double cost) {
    constexpr double nearly_all = 0.999;
    return totals.priced_s >= nearly_all * totals.paid_s ? std::optional{cost} : std::nullopt;
}

// As elements of an array. `from` is empty unless they are of one hour.
void write_bill_lines(wire::JsonWriter& w, const ledger::Bill& bill, const ledger::NodeTotals& totals,
                      const std::string& from) {
    for (const auto& [payer, charge] : bill) {
        w.begin_object();
        if (!from.empty()) w.member("from", from);
        w.member("namespace", payer.name_space)
            .member("use", ledger::gpu_part_names.at(index_of(payer.part)));
        w.member("model", payer.model).member("gpu_hours", charge.gpus);
        w.member_or_null("cost", if_priced(totals, charge.cost)).end_object();
    }
}

void write_bills(wire::JsonWriter& w, const NodeExcerpt& excerpt, const ledger::NodeTotals& totals,
                 double models_s) {
    write_bill_lines(w.key("bill").begin_array(), excerpt.bill, totals, "");
    const bool has_unknown_payer = std::ranges::any_of(excerpt.bill, [](const auto& line) {
        return line.first.name_space.empty() && line.first.part == ledger::GpuPart::models;
    });
    w.end_array().member("bill_is_complete",
                         !has_unknown_payer && totals.paid_s >= models_s - ledger::longest_restart_s);
    if (excerpt.hourly_bills.empty()) return;
    w.key("hourly_bill").begin_array();
    for (const auto& [index, bill] : excerpt.hourly_bills)
        write_bill_lines(w, bill, excerpt.hours.at(index).totals,
                         wire::utc_text(index * std::llround(ledger::hour_s)));
    w.end_array();
}

void write_paid_parts(wire::JsonWriter& w, const ledger::NodeTotals& totals) {
    const auto write = [&](std::string_view name, double gpu_s, double cost) {
        w.key(name).begin_object().member("gpu_hours", gpu_s / ledger::hour_s);
        w.member_or_null("cost", if_priced(totals, cost)).end_object();
    };
    w.key("paid").begin_object().member("hours", totals.paid_s / ledger::hour_s);
    w.member("node_hours", totals.paid_node_s / ledger::hour_s);
    for (std::size_t i = 0; i < totals.cost.size(); ++i)
        write(ledger::gpu_part_names.at(i), totals.gpu_s.at(i), totals.cost.at(i));
    write("total", std::reduce(totals.gpu_s.begin(), totals.gpu_s.end()),
          std::reduce(totals.cost.begin(), totals.cost.end()));
    w.end_object();
}

std::string node_summary(const ledger::NodeTotals& totals) {
    const auto hours = [](double seconds) { return wire::brief(seconds / ledger::hour_s); };
    const std::string models = "The models' pods ran on " + hours(totals.model_node_s) + " node-hours in " +
                               hours(totals.seconds) + " hours.";
    if (totals.paid_s <= 0.0)
        return models + " To see the idle GPUs of the nodes, set kubernetes.whole_nodes.";
    const bool lacks_prices = totals.priced_s > 0.0 && totals.priced_s < 0.999 * totals.paid_s;
    return models + " All GPU nodes had " + hours(totals.paid_node_s) + " node-hours in the " +
           hours(totals.paid_s) + " hours that the table covers." +
           (lacks_prices ? " It has no cost, because gpu_price was not set for all of that time." : "");
}

}  // namespace

void NodeExcerpt::add_bill(std::int64_t hour, ledger::Bill of_hour, bool hourly) {
    constexpr std::size_t most_lines = 100'000;
    for (const auto& [payer, charge] : of_hour) bill[payer].add(charge);
    if (!hourly || hourly_lines > most_lines) return;
    hourly_lines += of_hour.size();
    hourly_bills[hour] = std::move(of_hour);
    if (hourly_lines > most_lines)
        warnings.push_back("the hourly bill is too long, and ends with the hour of " +
                           wire::utc_text(hour * std::llround(ledger::hour_s)) + "; shorten the period");
}

void write_node_usage(wire::JsonWriter& w, const NodeExcerpt& excerpt, double models_s) {
    ledger::NodeTotals totals;
    for (const auto& [index, hour] : excerpt.hours) totals.add(hour.totals);
    if (totals.model_node_s <= 0.0 && totals.paid_node_s <= 0.0 && excerpt.warnings.empty()) return;
    w.key("nodes").begin_object().member("hours", totals.seconds / ledger::hour_s);
    w.member("model_node_hours", totals.model_node_s / ledger::hour_s);
    if (totals.paid_s > 0.0) {
        write_paid_parts(w, totals);
        write_bills(w, excerpt, totals, models_s);
    }
    w.member("summary", node_summary(totals)).key("warnings").begin_array();
    for (const std::string& warning : excerpt.warnings) w.value(warning);
    w.end_array().end_object();
}

}  // namespace dynaplan::estimate
