#include "app/cli/simulate/stated_baseline.hpp"

#include <fmt/format.h>

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace dynaplan::app {

namespace {

std::optional<std::int64_t> whole_number_in(std::string_view text, std::int64_t least, std::int64_t most) {
    std::int64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    const bool valid = error == std::errc{} && end == text.data() + text.size();
    return valid && value >= least && value <= most ? std::optional{value} : std::nullopt;
}

Result<StatedBaseline> parse_fixed_fleet(std::string_view counts, Mode mode) {
    constexpr std::int64_t most_replicas = 10'000;
    PerRole<Replicas> replicas;
    for (const Role role : roles_in(mode)) {
        const std::size_t end = role == roles_in(mode).back() ? std::string_view::npos : counts.find(',');
        const auto count = whole_number_in(counts.substr(0, end), 1, most_replicas);
        if (!count)
            return failure(fmt::format("mode {} needs fixed={}, with 1 to {} replicas", to_string(mode),
                                       mode == Mode::disagg ? "PREFILL,DECODE" : "N", most_replicas));
        replicas[role] = Replicas{*count};
        counts = end == std::string_view::npos ? "" : counts.substr(end + 1);
    }
    return StatedBaseline{replicas};
}

Result<StatedBaseline> parse_utilization_hpa(std::string_view text) {
    constexpr std::int64_t least_percent = 5;
    constexpr std::int64_t full_percent = 100;
    if (text.ends_with('%')) text.remove_suffix(1);
    const auto percent = whole_number_in(text, least_percent, full_percent);
    if (!percent)
        return failure(fmt::format("the utilization must be a whole percentage from {} to {}, as in hpa=70",
                                   least_percent, full_percent));
    return StatedBaseline{UtilizationHpa{static_cast<double>(*percent) / full_percent}};
}

}  // namespace

Result<StatedBaseline> parse_baseline(const std::string& text, Mode mode) {
    if (text == "keda-vllm") return StatedBaseline{trial::KedaGuide::vllm};
    if (text == "keda-llm-d") return StatedBaseline{trial::KedaGuide::llm_d};
    const std::string_view value = std::string_view{text}.substr(text.find('=') + 1);
    if (text.starts_with("fixed=")) return parse_fixed_fleet(value, mode);
    if (text.starts_with("hpa=")) return parse_utilization_hpa(value);
    return failure("must be fixed=N, fixed=PREFILL,DECODE, hpa=PERCENT, keda-vllm or keda-llm-d");
}

}  // namespace dynaplan::app
