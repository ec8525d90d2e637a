// Turns successive /metrics pages of one inference server into FPM events and outcomes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/event.hpp"
#include "core/result.hpp"
#include "engines/engine_outcomes.hpp"
#include "engines/engine_window.hpp"

namespace dynaplan::engines {

struct EngineReaderOptions {
    std::string worker_id;
    std::optional<Role> role{};  // empty: from the page, otherwise decode
    bool aggregated = true;
    PerRole<Capabilities> capabilities{};  // as configured
    std::optional<double> input_length{};  // mean prompt tokens, for engines that do not count requests
};

struct EngineScrape {
    std::string_view engine;  // its name
    std::string model;
    Role role{};
    bool role_known = false;          // from the options or the page
    std::vector<std::int64_t> ranks;  // data-parallel, ascending
    Capabilities capabilities;        // of one rank, as far as the page has them
    // At most one per rank. None for the first page and after a counter reset, when the load is unknown.
    std::vector<FpmArrived> reports;
    std::optional<EngineOutcome> outcome;  // empty in the same cases
    bool reset = false;
    bool asleep = false;  // or paused; it serves no request
    // What the page does not tell, each with the setting or engine flag that supplies it.
    std::vector<std::string> notices;
};

class EngineReader {
public:
    explicit EngineReader(EngineReaderOptions options) : options_{std::move(options)} {}

    // `at` is the time of the response on a monotonic clock. A page that fails does not change the reader.
    [[nodiscard]] Result<EngineScrape> read(std::string_view page, Seconds at);

private:
    void add_reports(const wire::EnginePage&, Seconds at, EngineScrape& out);
    void follow_pauses(const wire::EnginePage&, bool first);

    EngineReaderOptions options_;
    wire::EnginePage last_;
    Seconds last_at_{0.0};
    std::optional<wire::EnginePage> before_reset_;
    std::optional<Seconds> reset_at_;
    std::optional<Seconds> unstable_until_;
    std::int64_t pages_ = 0;
    bool paused_ = false;
    std::map<std::int64_t, EngineWindow> windows_;
    OutcomeReader outcomes_;
};

}  // namespace dynaplan::engines
