#include "ledger/baseline.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>
#include <vector>

#include "core/duration.hpp"
#include "core/text.hpp"

namespace dynaplan::ledger {

namespace {

using backtest::FleetRule;
using Words = std::vector<std::string_view>;

Words words_of(std::string_view text) {
    Words words;
    while (!text.empty()) {
        const std::size_t length = std::min(text.find(' '), text.size());
        if (length > 0) words.push_back(text.substr(0, length));
        text.remove_prefix(std::min(length + 1, text.size()));
    }
    return words;
}

std::optional<double> stated_count(std::string_view text, std::uint32_t least) {
    constexpr std::uint32_t most = 1'000'000;
    const std::optional<std::uint32_t> count = parse_exact<std::uint32_t>(text);
    return count && *count >= least && *count <= most ? std::optional<double>{*count} : std::nullopt;
}

Result<Baseline> stated_fixed(std::string_view counts, Mode mode) {
    const std::size_t plus = counts.find('+');
    const bool by_role = plus != std::string_view::npos;
    if (by_role && roles_in(mode).size() == 1)
        return failure("has two counts, but the model has one role; write one, as in \"fixed 8\"");
    const std::optional<double> prefill = stated_count(counts.substr(0, plus), 1);
    const std::optional<double> decode = by_role ? stated_count(counts.substr(plus + 1), 1) : prefill;
    if (!prefill || !decode) return failure("the count must be a whole number from 1 to 1000000");
    return Baseline{RoleBaseline{FleetRule::fixed(*prefill)}, RoleBaseline{FleetRule::fixed(*decode)}};
}

Result<void> set_hpa_option(FleetRule& hpa, std::string_view name, std::string_view value) {
    constexpr double longest_window_s = 86'400.0;
    if (name == "window") {
        hpa.window_s = std::ceil(duration_in("s", value).value_or(-1.0));
        if (hpa.window_s >= 0.0 && hpa.window_s <= longest_window_s) return {};
        return failure("the window must be a duration of up to a day, such as 10m");
    }
    if (name != "min") return failure("an HPA takes only window and min, as in \"hpa 70% window 10m min 2\"");
    const std::optional<double> count = stated_count(value, 0);
    if (!count) return failure("min must be a whole number from 0 to 1000000");
    hpa.fewest = hpa.most = *count;
    return {};
}

// The words begin with "hpa" and the utilization.
Result<Baseline> stated_hpa(const Words& words) {
    constexpr double whole = 100.0;
    const std::string_view target = words[1];
    const double percent =
        target.ends_with('%') ? parse_exact<double>(target.substr(0, target.size() - 1)).value_or(0.0) : 0.0;
    if (!(percent >= 1.0 && percent <= whole))
        return failure("the utilization must be from 1% to 100%, as in \"hpa 70%\"");
    FleetRule hpa{.utilization = percent / whole};
    for (std::size_t i = 2; i < words.size(); i += 2) {
        if (std::ranges::count(words, words[i]) > 1) return failure("give window and min only once");
        const Result<void> set = set_hpa_option(hpa, words[i], i + 1 < words.size() ? words[i + 1] : "");
        if (!set) return tl::unexpected{set.error()};
    }
    return Baseline{RoleBaseline{hpa}, RoleBaseline{hpa}};
}

}  // namespace

Result<Baseline> parse_baseline(std::string_view text, Mode mode) {
    const std::string lower = ascii_lower(text);
    const Words words = words_of(lower);
    if (words.size() == 2 && words.front() == "fixed") return stated_fixed(words.back(), mode);
    if (words.size() >= 2 && words.front() == "hpa") return stated_hpa(words);
    return failure(R"(must be a fleet such as "fixed 8", "hpa 70%" or "hpa 70% window 10m min 2")");
}

}  // namespace dynaplan::ledger
