// How fast requests arrive, from what engines report of them: what passes took in, and by how much the queues
// grew. It knows within seconds what a reading of the traffic tells at the end of its window.
//
// Engines count prompts, or parts of them; a reading counts requests. Their ratio over the last window turns
// one into the other, and with it every report that is lost. Until there was a reading nothing is known.
//
// The rate of each ten seconds enters a forecast by trend. Its own misses (forecast/outlook.hpp) say how much
// room to leave, so that traffic that jumps gets more of it than traffic that flows.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/units.hpp"
#include "forecast/outlook.hpp"
#include "forecast/trend.hpp"
#include "plan/demand/dispersion.hpp"
#include "plan/demand/length_shift.hpp"

namespace dynaplan::plan {

class ArrivalMeter {
public:
    static constexpr Seconds step{10.0};

    // What a pass took in: work, in any unit that is proportional to requests, and tokens of prompts.
    void passed(std::int64_t work, std::int64_t tokens) {
        passed_ += static_cast<double>(work);
        tokens_passed_ += static_cast<double>(tokens);
    }
    // Tokens of answers that a pass made.
    void answered(std::int64_t tokens) { answered_ += static_cast<double>(tokens); }
    // At a load tick: what waits now.
    void look(double waiting, double waiting_tokens, TimePoint now);
    // Engines are silent: what they take in is not known, and nothing can be said until all is heard again.
    void lose_sight();
    // The traffic of the window that ends now. `whole`: work counts whole prompts.
    void read(double num_req, Seconds window, bool whole, TimePoint now);

    // Requests per second that three of four times are not exceeded until `ahead` has passed; empty while too
    // little is known.
    [[nodiscard]] std::optional<double> demand(Seconds ahead);
    // Requests per second of the next step, and how many of them wait.
    [[nodiscard]] double rate() { return outlook_.predict(1) / work_per_request_.value_or(1.0); }
    [[nodiscard]] double waiting() const { return waiting_ / work_per_request_.value_or(1.0); }
    // Whether requests come, by the last step: one each second at least, where health checks come every few.
    [[nodiscard]] bool arriving() const {
        return at_step_ && !rates_.empty() && rates_.back() >= work_per_request_.value_or(1.0);
    }
    // Of the number of requests: 1 where they come independently, more where in bursts.
    [[nodiscard]] double burstiness() const { return requests_.value(); }
    // Of their work: burstiness, and the squared coefficient of variation of the prompts' lengths.
    [[nodiscard]] double work_dispersion() const { return tokens_.value(); }

    // How long prompts and answers are now, over what the last reading told of their lengths.
    [[nodiscard]] double prompt_shift() const { return prompts_.value(work_per_request_.value_or(1.0)); }
    [[nodiscard]] double answer_shift() const { return answers_.value(work_per_request_.value_or(1.0)); }

    // Whether the last minute is below the busiest of the last ten by more than chance explains. Constant
    // load never is, so that nothing shrinks on its noise.
    [[nodiscard]] bool fallen() const;

    template <class Archive>
    void archive(Archive& a) {
        outlook_.archive(a);
        a(passed_, waiting_, arrived_, at_step_, arrived_at_step_, arrived_at_reading_, since_reading_,
          work_per_request_, steps_, rates_, requests_, tokens_, tokens_passed_, tokens_at_step_,
          recent_tokens_, recent_work_, answered_, prompts_, answers_);
    }

private:
    void add(double rate, double tokens);
    [[nodiscard]] static std::int64_t steps_until(Seconds ahead);

    forecast::Outlook outlook_{std::make_unique<forecast::Trend>()};
    double passed_ = 0.0;   // since the start
    double waiting_ = 0.0;  // at the last look
    double arrived_ = 0.0;  // passed or waiting, likewise
    std::optional<TimePoint> at_step_;
    double arrived_at_step_ = 0.0;
    std::optional<double> arrived_at_reading_;
    TimePoint since_reading_{};
    std::optional<double> work_per_request_;
    std::int64_t steps_ = 0;
    std::vector<double> rates_;  // work per second, of the last ten minutes
    Dispersion requests_;
    Dispersion tokens_;
    double tokens_passed_ = 0.0;
    double tokens_at_step_ = 0.0;  // passed or waiting
    double recent_tokens_ = 0.0;   // sums over steps, older ones count for less
    double recent_work_ = 0.0;
    double answered_ = 0.0;  // tokens, since the last step
    LengthShift prompts_;
    LengthShift answers_;
};

}  // namespace dynaplan::plan
