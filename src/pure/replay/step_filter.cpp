#include "replay/step_filter.hpp"

#include <variant>

#include "plan/engine_limit.hpp"
#include "replay/time_gate.hpp"
#include "wire/step/json_effect.hpp"

namespace dynaplan::replay {

namespace {

constexpr std::string_view input_name = "stdin";
constexpr std::string_view white = " \t\r\n";

}  // namespace

StepFilter::StepFilter(const PlannerConfig& config, decision::CoordinatorConfig coordinator)
    : session_{config, Assume::nothing, coordinator} {}

void StepFilter::take(std::string_view bytes, std::string& out) {
    while (!bytes.empty()) {
        const std::size_t end = bytes.find('\n');
        const bool complete = end != std::string_view::npos;
        const std::string_view piece = bytes.substr(0, end);
        bytes.remove_prefix(complete ? end + 1 : bytes.size());
        if (complete && partial_.empty()) {
            take_line(piece, out);
            continue;
        }
        // One byte beyond the limit shows that the line is too long.
        partial_ += piece.substr(0, wire::step_line_bytes_max + 1 - partial_.size());
        if (complete) finish(out);
    }
}

void StepFilter::finish(std::string& out) {
    if (!partial_.empty()) take_line(partial_, out);
    partial_.clear();
}

void StepFilter::take_line(std::string_view line, std::string& out) {
    ++place_;
    const bool too_long = line.size() > wire::step_line_bytes_max;
    if (!too_long && line.find_first_not_of(white) == std::string_view::npos) return;
    ++lines_;
    const auto skip = [&](std::string_view cause, std::string_view message) {
        refuse(cause, message, out);
        done(session_.now(), out);
    };
    if (too_long) return skip("too_long", "the line is longer than 1 MiB");
    const auto parsed = parser_.parse(line, event_);
    if (!parsed) return skip("malformed", parsed.error().message);
    if (parsed->fpm_refused) {
        const std::string cause{wire::to_string(*parsed->fpm_refused)};
        return skip("bad_fpm: " + cause, "fpm: " + cause);
    }
    if (std::holds_alternative<DecisionPublished>(event_.body) ||
        std::holds_alternative<DecisionRefused>(event_.body))
        return skip("malformed",
                    "event: 'published' and 'refused' are generated internally and are not valid input");
    if (session_.started() && event_.at < session_.now())
        return skip("earlier", "t: is earlier than on the previous line");
    if (const std::string problem = time_problem(event_.at, session_.now(), session_.started());
        !problem.empty())
        return skip("time_jump", "t: " + problem);
    const auto fed = session_.run(event_);
    for (const Moment& moment : session_.moments()) {
        for (std::size_t i = 0; i < moment.effects.size(); ++i) {
            const Effect& effect = moment.effects[i];
            if (const auto* refused = std::get_if<ConfigRefused>(&effect.body))
                refusals_.add("config", input_name, place_, refused->message);
            wire::append_effect_json(out, effect, moment.fates[i]);
            out += '\n';
        }
    }
    if (!fed) refuse(plan::refusal_cause(session_.planner(), event_, "refused"), fed.error().message, out);
    done(event_.at, out);
}

void StepFilter::refuse(std::string_view cause, std::string_view message, std::string& out) {
    refusals_.add(cause, input_name, place_, message);
    wire::append_error(out, session_.started() ? std::optional{session_.now()} : std::nullopt, message);
    out += '\n';
}

// Before the first line that had a time there is none to give: null, as a number that is not finite is.
void StepFilter::done(TimePoint at, std::string& out) {
    wire::append_done(out, session_.started() ? at : at_seconds(std::numeric_limits<double>::quiet_NaN()));
    out += '\n';
}

}  // namespace dynaplan::replay
