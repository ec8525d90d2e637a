// The answer of GET /v1/usage. It takes one deployment at a time, so that long periods need little memory.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "estimate/node_json.hpp"
#include "estimate/summary.hpp"
#include "ledger/time_range.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::estimate {

struct Period {
    std::int64_t first_hour = 0;
    double end = 0.0;
    bool hourly = false;  // the answer lists each hour
    std::vector<WhatIf> what_ifs{};

    [[nodiscard]] std::int64_t last_hour() const;
};
// A ledger has only sums by the hour, so the range grows to whole hours. It still ends by `now`.
[[nodiscard]] Period period_of(const ledger::TimeRange&, double now);

struct Excerpt {
    ledger::Hours hours;
    std::vector<std::string> warnings;
    backtest::History history{};
    ledger::KnownBaselines baselines{};
    std::string name_space{};  // empty if it is unknown
    std::string note{};        // on the present state of the model
    bool running = true;       // false if the planner that answers has only its ledger
};

class UsageJson {
public:
    explicit UsageJson(Period);
    UsageJson(const UsageJson&) = delete;
    UsageJson& operator=(const UsageJson&) = delete;

    void add(const std::string& deployment, const Excerpt&);
    [[nodiscard]] std::string finish(const NodeExcerpt& = {});

private:
    void write_gaps(const ledger::Hours&);
    void write_hours(const ledger::Hours&);
    [[nodiscard]] double length_s() const;

    Period period_;
    std::string text_;
    wire::JsonWriter w_{text_};
    Summary total_;
    double deployments_ = 0.0;
    double longest_s_ = 0.0;  // that one of them has data for
    std::map<std::string, std::pair<std::int64_t, ledger::Totals>>
        namespaces_;  // with their numbers of models
};

}  // namespace dynaplan::estimate
