#include "app/input/warm_up.hpp"

#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include "app/input/profile_files.hpp"
#include "app/input/traffic_history.hpp"
#include "wire/profile/pre_swept.hpp"

namespace dynaplan::app {

namespace {

// Dynamo writes its default into every configuration, whether the folder is there or not.
constexpr std::string_view usual_profile = "profiling_results";

Result<void> add_profile(const AppConfig& config, WarmUp& warm_up) {
    const std::string name = config.metrics.profile_results_dir.value_or("");
    std::error_code error;
    // Generated configurations name a folder that is mounted only after a thorough sweep.
    const bool absent = !name.empty() && !wire::parse_pre_swept(name) &&
                        !std::filesystem::exists(name, error) && (!error || name == usual_profile);
    if (name.empty() || absent) {
        if (config.planner.throughput_method == ThroughputMethod::interpolation) {
            return failure("throughput_method: interpolation needs a profile; set profile_results_dir" +
                           (absent ? " (" + name + " does not exist)" : ""));
        }
        if (absent && name != usual_profile)
            warm_up.warnings.push_back("profile_results_dir: " + name +
                                       " does not exist; starting without a profile");
        return {};
    }
    LoadedProfile profile = load_profile(name);
    if (!profile.problems.empty()) {
        std::string all = "profile_results_dir: ";
        for (const std::string& problem : profile.problems) all += (all.back() == ' ' ? "" : "; ") + problem;
        return failure(all);
    }
    for (const std::string& note : profile.notes) warm_up.warnings.push_back("profile_results_dir: " + note);
    warm_up.prefill = std::move(profile.prefill.sweep);
    warm_up.decode = std::move(profile.decode.sweep);
    warm_up.remarks.push_back("initialized models from the profile " + name);
    return {};
}

}  // namespace

Result<void> WarmUp::give_to(plan::Planner& planner) const {
    if (!windows.empty()) planner.warm(windows);
    // After a restart the models hold measured passes, which the profile's passes must not displace.
    PerRole<std::vector<ForwardPass>> measured;
    for (const Role role : all_roles) {
        if ((prefill || decode) && has_role(planner.config().mode, role))
            measured[role] = planner.policy().samples(role);
    }
    if (auto used = planner.use_profile(prefill, decode); !used) return used;
    for (const Role role : all_roles) {
        if (!measured[role].empty()) planner.bootstrap(role, measured[role]);
    }
    return {};
}

Result<WarmUp> read_warm_up(const AppConfig& config, const HistoryReader& read_history) {
    const PlannerConfig& planner = config.planner;
    const std::string trace = config.metrics.warmup_trace.value_or("");
    WarmUp warm_up;
    if (planner.easy()) return warm_up;
    if (const auto added = add_profile(config, warm_up); !added) return tl::unexpected{added.error()};
    if (trace.empty()) return warm_up;

    const bool reference = planner.policy.warmup_trace == WarmupTrace::reference;
    const wire::WindowRules rules =
        reference ? wire::WindowRules{wire::EmptyWindows::left_out, wire::CutWindow::as_it_is}
                  : wire::WindowRules{};
    const bool is_url = is_http_url(trace);
    const WarmupConfig& given = config.warmup;
    wire::RequestTraceOptions options = static_cast<const wire::RequestTraceOptions&>(given);
    options.keep_outliers = given.keep_outliers || (reference && !is_url);
    options.skip_bad_rows = !is_url;
    options.from_config = true;
    if (const auto valid = options.validate(); !valid) return tl::unexpected{valid.error()};
    const Seconds interval = planner.throughput_adjustment_interval;
    const HistoryRequest request{trace, {given.period, given.selector}, options, interval};
    if (const auto valid = check_history_request(request); !valid)
        return failure("load_predictor_warmup_trace: " + valid.error().message);
    if (is_url && !read_history) return warm_up;
    const auto into_windows = [&](RequestFiles rows) {
        return traffic_history_of(std::move(rows), interval, rules);
    };
    auto history = is_url ? read_history(request, config).and_then(into_windows)
                          : read_traffic_history(trace, interval, rules, options);
    if (!history) {
        const std::string why = "load_predictor_warmup_trace: " + history.error().message;
        // The contents of a log change, and must not keep the planner from restarting.
        if (!reference && !history.error().recognized) return failure(why);
        warm_up.warnings.push_back(why + "; starting without warm-up");
        return warm_up;
    }
    warm_up.remarks.push_back("warmed up predictors with " + history->summary());
    for (const std::string& line : history->assumptions) warm_up.remarks.push_back(line);
    for (const std::string& remark : history->remarks())
        warm_up.warnings.push_back("load_predictor_warmup_trace: " + remark);
    warm_up.windows = std::move(history->traffic.windows);
    return warm_up;
}

}  // namespace dynaplan::app
