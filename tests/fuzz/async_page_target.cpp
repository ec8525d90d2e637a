// The metrics page of llm-d-async: what is read can be reported, and an error is one line.
#include <cmath>
#include <string>

#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "wire/metrics/async_page.hpp"

namespace dynaplan::fuzz {

std::string try_async_page(std::string_view bytes) {
    const auto all = wire::read_async_page(bytes, std::nullopt);
    if (!all) return one_line_problem(all.error().message);
    if (all->in_flight < 0 || all->buffered < 0 || all->backlog.value_or(0) < 0) return "a count is negative";
    if (!std::isfinite(all->successful + all->input_tokens + all->output_tokens))
        return "a sum is not finite";
    const auto one = wire::read_async_page(bytes, "chat");
    return one && one->in_flight > all->in_flight ? "a pool has more than all pools" : "";
}

}  // namespace dynaplan::fuzz
