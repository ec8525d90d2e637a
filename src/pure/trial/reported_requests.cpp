#include "trial/reported_requests.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace dynaplan::trial {

void ReportedRequests::take(Role role, const Fpm& fpm, std::int64_t room, Seconds at,
                            const std::optional<PassTotals>& totals) {
    Seen& seen = seen_[role];
    const auto index = static_cast<std::size_t>(std::max(at / window, 0.0));
    if (seen.windows.size() <= index) seen.windows.resize(index + 1);
    Window& now = seen.windows[index];
    const ScheduledRequests& s = fpm.pass.scheduled;
    const auto finished = totals ? totals->requests : static_cast<double>(finished_prompts(s, room));
    const std::int64_t waiting = fpm.pass.queued.num_prefill_requests;
    std::string engine = fpm.worker_id + '/' + std::to_string(fpm.dp_rank);
    const std::int64_t before = std::exchange(seen.waiting[std::move(engine)], waiting);
    now.requests += finished + static_cast<double>(waiting - before);
    now.finished += finished;
    now.tokens +=
        totals ? totals->prompt_tokens + totals->cached_tokens : static_cast<double>(s.sum_prefill_tokens);
    seen.answered +=
        totals ? totals->decodes * totals->accept_length : static_cast<double>(s.num_decode_requests);
}

std::vector<sim::ListedRequests> ReportedRequests::list(Mode mode) const {
    const Seen& seen = has_prefill(mode) ? seen_.prefill : seen_.decode;
    double finished = 0.0;
    double tokens = 0.0;
    for (const Window& w : seen.windows) {
        finished += w.finished;
        tokens += w.tokens;
    }
    if (finished <= 0.0) return {};
    // The pass that finishes a prompt gives the first token.
    const double answered = seen_.decode.answered;
    const double osl = answered > 0.0 ? 1.0 + answered / finished : 0.0;
    std::vector<sim::ListedRequests> requests;
    double owed = 0.0;
    for (std::size_t i = 0; i < seen.windows.size(); ++i) {
        const Window& w = seen.windows[i];
        const double came = w.requests + std::exchange(owed, 0.0);
        if (came <= 0.0) {
            owed = came;
            continue;
        }
        const double isl = w.finished > 0.0 ? w.tokens / w.finished : tokens / finished;
        requests.push_back({static_cast<double>(i) * window, window, came, isl, osl});
    }
    return requests;
}

}  // namespace dynaplan::trial
