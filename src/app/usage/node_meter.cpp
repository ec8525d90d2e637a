#include "app/usage/node_meter.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "ledger/ledger_record.hpp"

namespace dynaplan::app {

std::string node_ledger_path_of(const std::string& journal_dir, bool several) {
    if (several) return journal_dir + "/_cluster.nodes";
    const std::string ledger = ledger_path_of(journal_dir);
    return ledger.substr(0, ledger.rfind(".ledger")) + ".nodes";
}

NodeLedger::NodeLedger(const std::optional<std::string>& path)
    : hours_{path,
             {ledger::encode_node_hour, ledger::decode_node_hour, ledger::ledger_records,
              ledger::ledger_records}},
      bills_{path ? std::optional{path->substr(0, path->rfind(".nodes")) + ".teams"} : std::nullopt,
             {.encode = ledger::encode_bill_hour,
              .decode = ledger::decode_bill_hour,
              .records = ledger::ledger_records,
              .kept_in_memory = ledger::ledger_records,
              .bytes = ledger::BillHour::record_bytes}} {}

std::string NodeLedger::add(const std::vector<ledger::NodeSample>& samples) {
    const auto add_samples = [&](auto& hours, const auto& load) {
        for (const ledger::NodeSample& sample : samples) {
            load(ledger::hour_of(std::max(0.0, sample.at - sample.seconds - ledger::longest_restart_s)),
                 ledger::hour_of(sample.at));
            ledger::record(hours, sample);
        }
    };
    const std::string trouble = hours_.update(add_samples);
    const bool has_bill =
        std::ranges::any_of(samples, [](const auto& one) { return one.rates.bill != nullptr; });
    const std::string of_bills = has_bill ? bills_.update(add_samples) : "";
    return trouble.empty() ? of_bills : trouble;
}

// The bills of a year need too much memory to be read at once.
estimate::NodeExcerpt NodeLedger::read(const estimate::Period& period) const {
    constexpr std::int64_t hours_at_once = 744;  // the longest month
    estimate::NodeExcerpt excerpt;
    excerpt.hours =
        hours_.read(period.first_hour, period.last_hour(), "no data of the nodes for", excerpt.warnings);
    ledger::BillHours bills;
    std::int64_t last_read = period.first_hour - 1;
    for (const auto& [index, hour] : excerpt.hours) {
        if (hour.totals.paid_s <= 0.0) continue;
        if (index > last_read) {
            last_read = std::min(index + hours_at_once - 1, period.last_hour());
            bills = bills_.read(index, last_read, "no namespaces for", excerpt.warnings);
        }
        excerpt.add_bill(index, ledger::bill_of(hour, bills), period.hourly);
    }
    return excerpt;
}

NodeMeter::NodeMeter(const std::optional<std::string>& path, UsageMeter::Parts parts)
    : parts_{std::move(parts)}, ledger_{std::make_shared<NodeLedger>(path)} {}

void NodeMeter::observe(UsageMeter::Moment now, const std::optional<ledger::NodeRates>& rates, bool leading) {
    constexpr std::size_t most_waiting = 100'000;  // behind a disk that hangs: about a day
    const double seconds = now.steady_s - std::exchange(observed_at_, now.steady_s);
    // A process that stood still has seen nothing.
    if (const auto before = std::exchange(rates_, rates); before && seconds <= ledger::longest_restart_s) {
        totals_.add(*before, seconds);
        if (waiting_.size() < most_waiting) waiting_.push_back({now.unix_s, seconds, *before});
        if (rates_ && rates_->bill && before->bill && *rates_->bill == *before->bill)
            rates_->bill = before->bill;
    }
    while (due_ < waiting_.size() &&
           (leading || std::abs(now.unix_s - waiting_[due_].at) >= UsageMeter::standby_delay_s))
        ++due_;
    if (writes_ > 0 || now.steady_s - written_at_ < UsageMeter::write_interval_s) return;
    written_at_ = now.steady_s;
    write_due();
}

std::future<void> NodeMeter::flush() { return write(waiting_.size()); }

void NodeMeter::write_due() { write(due_); }

std::future<void> NodeMeter::write(std::size_t samples) {
    const auto done = std::make_shared<std::promise<void>>();
    std::future<void> future = done->get_future();
    if (samples == 0 && writes_ == 0) {
        done->set_value();
        return future;
    }
    const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(samples);
    std::vector<ledger::NodeSample> batch{waiting_.begin(), end};
    waiting_.erase(waiting_.begin(), end);
    due_ = 0;
    ++writes_;
    parts_.to_disk([this, ledger = ledger_, to_loop = parts_.to_loop, done, batch = std::move(batch)] {
        to_loop([this, trouble = ledger->add(batch)] {
            --writes_;
            if (std::exchange(trouble_, trouble) == trouble) return;
            parts_.log(!trouble.empty(),
                       "ledger of the nodes: " + (trouble.empty() ? "it is written again" : trouble));
        });
        done->set_value();
    });
    return future;
}

}  // namespace dynaplan::app
