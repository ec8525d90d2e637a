// Tables of series for gateways: the presets, the series that a user names, and figures that arrive without
// a page.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "wire/metrics/frontend_page.hpp"

namespace dynaplan::wire {

FrontendTable haproxy_gateway();
FrontendTable envoy_gateway();
FrontendTable endpoint_picker_gateway();  // llm-d's router
FrontendTable vllm_router_gateway();
FrontendTable sglang_gateway();  // sglang-router and smg

// Parses `name{label="value",label=~"one|other"}`, the part of PromQL that selects series of a page.
Result<FrontendSeries> parse_series(std::string_view text, Meaning);
// The series replaces the rows of its meaning, and must be on each page. After a series with the meaning
// `present`, only that one must be, and the others read as 0 while they are absent.
void set_series(FrontendTable&, FrontendSeries);

// An empty member is not measured.
struct GatewayFigures {
    std::optional<double> waiting{};   // now
    std::optional<double> rejected{};  // since the previous figures
    std::optional<double> requests{};
};
FrontendTable figures_gateway();
// The page that follows `before` under that table.
FrontendPage page_of_figures(const FrontendPage& before, const GatewayFigures&);

}  // namespace dynaplan::wire
