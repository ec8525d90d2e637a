#include "app/usage/usage_meter.hpp"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

namespace dynaplan::app {

namespace {

constexpr double summary_interval_s = 300.0;
constexpr double clock_jump_s = 2.0;           // a smaller difference between the clocks is an adjustment
constexpr std::size_t most_waiting = 100'000;  // samples, behind a disk that hangs: about a day

}  // namespace

UsageMeter::UsageMeter(const std::optional<std::string>& path, Parts parts)
    : parts_{std::move(parts)}, ledger_{std::make_shared<LedgerFile>(path)} {}

void UsageMeter::count_until(Moment now) {
    const double seconds = now.steady_s - last_.steady_s;
    const double jump = now.unix_s - last_.unix_s - seconds;
    const bool jumped = std::abs(jump) > clock_jump_s;
    if (jumped) {
        parts_.log(true, fmt::format("ledger: the clock has jumped {} by {:.0f} s; {}",
                                     jump > 0.0 ? "ahead" : "back", std::abs(jump),
                                     jump > 0.0 ? "that time has no data" : "no time is counted twice"));
    }
    // A process that stood still has seen nothing.
    if (!rates_ || seconds > ledger::longest_restart_s || now.unix_s < seconds) return;
    const ledger::Rates billed = ledger::in_installed_gpus(*rates_);
    totals_.add(billed, seconds);
    const double requests = rates_->requests * seconds;
    if (rates_->attainment) {
        missed_requests_ += std::max(1.0 - *rates_->attainment, 0.0) * requests;
    } else {
        unjudged_requests_ += requests;
    }
    const bool first = !std::exchange(counted_, true);
    if (waiting_.size() < most_waiting)
        waiting_.push_back({jumped ? now.unix_s - seconds : last_.unix_s, now.unix_s, billed, first});
}

void UsageMeter::observe(Moment now, const std::optional<ledger::Rates>& rates, bool leading) {
    if (rates_) count_until(now);
    last_ = now;
    rates_ = rates;
    if (rates && (gpu_changes_.empty() || gpu_changes_.back().second != rates->gpus)) {
        if (gpu_changes_.size() == most_gpu_changes) gpu_changes_.pop_front();
        gpu_changes_.emplace_back(now.unix_s, rates->gpus);
    }
    const bool decided = !waiting_decisions_.empty() && writes_ == 0;
    if (!decided && now.steady_s - written_at_ < write_interval_s) return;
    written_at_ = now.steady_s;
    if (writes_ > 0) {
        if (trouble_.empty()) trouble_ = "the disk does not answer; new samples wait in memory";
        return;
    }
    write_due(leading);
    if (!counted_ || (summarized_at_ && now.steady_s - *summarized_at_ < summary_interval_s)) return;
    summarized_at_ = now.steady_s;
    summarize_last_day(now.unix_s);
}

void UsageMeter::note(const std::vector<ledger::PastDecision>& decisions) {
    if (waiting_decisions_.size() < most_waiting)
        waiting_decisions_.insert(waiting_decisions_.end(), decisions.begin(), decisions.end());
}

void UsageMeter::state_baseline(const std::optional<std::string>& text, Mode mode) {
    const ledger::Baseline stated =
        text ? ledger::parse_baseline(*text, mode).value_or(ledger::Baseline{}) : ledger::Baseline{};
    parts_.to_disk([ledger = ledger_, stated] { ledger->state_baseline(stated); });
    summarized_at_.reset();
}

void UsageMeter::summarize_last_day(double unix_s) {
    constexpr double day_s = 86'400.0;
    const estimate::Period period{ledger::hour_of(std::max(0.0, unix_s - day_s)), unix_s};
    parts_.to_disk([this, ledger = ledger_, to_loop = parts_.to_loop, period] {
        const estimate::Excerpt excerpt = ledger->read(period);
        to_loop([this, summary = estimate::summarize(excerpt.hours, excerpt.history, {}, excerpt.baselines)] {
            last_day_ = summary;
        });
    });
}

std::future<void> UsageMeter::flush() { return write(waiting_.size()); }

void UsageMeter::write_due(bool leading) {
    const auto recent = [&](const ledger::Sample& sample) {
        return !leading && std::abs(last_.unix_s - sample.to) < standby_delay_s;
    };
    write(static_cast<std::size_t>(std::ranges::find_if(waiting_, recent) - waiting_.begin()));
}

std::future<void> UsageMeter::write(std::size_t samples) {
    const auto done = std::make_shared<std::promise<void>>();
    if (samples == 0 && waiting_decisions_.empty() && writes_ == 0) {
        done->set_value();
        return done->get_future();
    }
    const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(samples);
    std::vector<ledger::Sample> batch{waiting_.begin(), end};
    waiting_.erase(waiting_.begin(), end);
    std::future<void> future = done->get_future();
    ++writes_;
    parts_.to_disk([this, ledger = ledger_, to_loop = parts_.to_loop, done, batch = std::move(batch),
                    decisions = std::exchange(waiting_decisions_, {})] {
        to_loop([this, trouble = ledger->add(batch, decisions)] {
            --writes_;
            if (std::exchange(trouble_, trouble) == trouble) return;
            parts_.log(!trouble.empty(), "ledger: " + (trouble.empty() ? "it is written again" : trouble));
        });
        done->set_value();
    });
    return future;
}

}  // namespace dynaplan::app
