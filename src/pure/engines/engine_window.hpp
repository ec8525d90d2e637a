// Estimates the work of one data-parallel rank from the change between two pages.
#pragma once

#include <optional>

#include "core/fpm.hpp"
#include "core/pass_totals.hpp"
#include "engines/engine_context.hpp"

namespace dynaplan::engines {

struct WindowWork {
    PassTotals totals;
    ForwardPass mean;
};

class EngineWindow {
public:
    // Empty while requests run and no pass ends: the engine is in a long pass, or hangs.
    [[nodiscard]] std::optional<WindowWork> advance(WindowInput);
    [[nodiscard]] bool rounded() const { return counters_.rounded(); }

private:
    [[nodiscard]] PassTotals count(const WindowInput&);
    [[nodiscard]] bool count_chunks(const WindowInput&, PassTotals&);
    void fit_into_window(const WindowInput&, double seconds, PassTotals&);
    [[nodiscard]] double pass_tokens(const WindowInput&, const PassTotals&);
    [[nodiscard]] double queue(const WindowInput&);
    [[nodiscard]] double busy_seconds(const WindowInput&, const PassTotals&, bool queued);
    [[nodiscard]] double timed_share(const WindowInput&, const PassTotals&, double itl_s);
    [[nodiscard]] double prefill_seconds(const WindowInput&, const PassTotals&) const;
    [[nodiscard]] double input_length(const WindowInput&) const;

    // Successive windows in which the engine counted every pass.
    struct Span {
        double windows = 0.0;
        double passes = 0.0;
        double tokens = 0.0;
        double most_tokens = 0.0;  // of one window
    };

    EngineCounters counters_;
    EngineContext context_;
    Span span_;
    wire::Quantities carried_;  // increases that no pass has accounted for yet
    wire::Quantities recent_;   // decayed sums of the increases
    double quiet_s_ = 0.0;      // since the last pass, while requests were running
    double since_pass_s_ = 0.0;
    double unspent_s_ = 0.0;   // elapsed time that was not attributed to passes
    double step_s_ = 0.0;      // the latest time between two tokens of a request
    double busy_share_ = 0.0;  // of the recent time
    double rate_ = 0.0;        // of the recent requests, per second
    // Decayed sums over the windows in which requests always ran: their length, and the time that the ITL
    // shows.
    double continuous_s_ = 0.0;
    double timed_s_ = 0.0;
    struct {
        double itl_s = 1.0;
        double pace_s = 1.0;   // from one pass to the next
    } last_;                   // of those windows
    bool starved_ = false;     // the deferred requests wait for something outside the engine
    double real_share_ = 1.0;  // of the counted passes
    double chunked_ = 0.0;     // prompt tokens that were reported before the engine counted them
};

}  // namespace dynaplan::engines
