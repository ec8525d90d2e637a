#include "engines/engine_reader.hpp"

#include <algorithm>
#include <utility>

namespace dynaplan::engines {

namespace {

// Counters that fall twice within this time come from several servers behind one address.
constexpr Seconds resets_apart{20.0};

bool counter_fell(const wire::Quantities& before, const wire::Quantities& now) {
    constexpr double rounding = 1e-12;  // the sum over a server's processes is not taken in a fixed order
    for (std::size_t i = 0; i < wire::counter_quantities; ++i) {
        const auto q = static_cast<wire::Quantity>(i);
        if (now[q] < before[q] * (1.0 - rounding)) return true;
    }
    return false;
}

bool restarted(const wire::EnginePage& before, const wire::EnginePage& now) {
    return before.engine != now.engine || counter_fell(before.shared, now.shared) ||
           !std::ranges::equal(before.ranks, now.ranks, [](const auto& a, const auto& b) {
               return a.first == b.first && !counter_fell(a.second, b.second);
           });
}

// Fills in the counters that `to` does not have yet.
void add_increase(wire::Quantities& to, const wire::Quantities& before, const wire::Quantities& now,
                  double share) {
    for (std::size_t i = 0; i < wire::counter_quantities; ++i) {
        const auto q = static_cast<wire::Quantity>(i);
        if (now.has(q) && !to.has(q)) to.set(q, share * std::max(0.0, now[q] - before[q]));
    }
}

// A setting overrides the page, whose KV size is wrong for hybrid models on some versions of vLLM.
Capabilities capabilities_on(const wire::Quantities& q, const Capabilities& configured) {
    const auto count = [&](wire::Quantity which) {
        constexpr double largest = 1e12;
        return q[which] >= 1.0 && q[which] <= largest ? std::optional{static_cast<std::int64_t>(q[which])}
                                                      : std::nullopt;
    };
    Capabilities c;
    if (!configured.max_kv_tokens) c.max_kv_tokens = count(wire::Quantity::kv_capacity);
    if (!configured.context_length) c.context_length = count(wire::Quantity::context_length);
    if (!configured.max_num_seqs) c.max_num_seqs = count(wire::Quantity::max_sequences);
    if (!configured.max_num_batched_tokens) c.max_num_batched_tokens = count(wire::Quantity::max_pass_tokens);
    return c;
}

std::vector<std::string> notices_for(const wire::EnginePage& page, const EngineScrape& scrape,
                                     const EngineReaderOptions& options) {
    const wire::Quantities& q = page.ranks.begin()->second;
    const Capabilities& configured = options.capabilities[scrape.role];
    const std::string setting = "set capabilities." + std::string{to_string(scrape.role)} + ".";
    std::vector<std::string> notices;
    const auto lacks = [&](const char* what, const std::string& remedy) {
        notices.push_back(std::string{page.engine->name} + " metrics do not include " + what + "; " + remedy);
    };
    if (q.has(wire::Quantity::kv_usage) && !scrape.capabilities.max_kv_tokens && !configured.max_kv_tokens)
        lacks("the KV cache size", setting + "max_kv_tokens");
    if (page.engine->itl_at_end && !options.input_length)
        lacks("a request count, so the request rate is a lower bound",
              "set scrape.input_length to the mean number of computed prompt tokens");
    if (page.engine->prefix == "sglang" && (options.aggregated || scrape.role == Role::prefill) &&
        !q.has(wire::Quantity::gpu_seconds))
        lacks("the time of prefill passes", "start the engine with SGLANG_ENABLE_METRICS_DEVICE_TIMER=1");
    return notices;
}

}  // namespace

// No gauge shows that vLLM is paused, but its HTTP server counts the calls. A first token ends any doubt.
void EngineReader::follow_pauses(const wire::EnginePage& page, bool first) {
    using enum wire::Quantity;
    const auto rose = [&](wire::Quantity q) {
        return page.total(q).value_or(0.0) > last_.total(q).value_or(0.0);
    };
    if (first) {
        paused_ = page.shared[pauses] > page.shared[resumes] && page.total(running) == 0.0;
    } else {
        paused_ = !rose(resumes) && (rose(pauses) || (paused_ && !rose(requests)));
    }
}

void EngineReader::add_reports(const wire::EnginePage& page, Seconds at, EngineScrape& out) {
    out.outcome = outcomes_.read(last_, page, out.role);
    for (const auto& [rank, now] : page.ranks) {
        const auto kv_capacity = out.capabilities.max_kv_tokens.value_or(
            options_.capabilities[out.role].max_kv_tokens.value_or(0));
        WindowInput in{.engine = *page.engine,
                       .before = last_.ranks[rank],
                       .now = now,
                       .increase = {},
                       .elapsed = std::max(0.0, (at - last_at_).count()),
                       .prefills = options_.aggregated || out.role == Role::prefill,
                       .decodes = out.role == Role::decode,
                       .kv_capacity = static_cast<double>(kv_capacity),
                       .input_length = options_.input_length};
        add_increase(in.increase, in.before, now, 1.0);
        add_increase(in.increase, last_.shared, page.shared, 1.0 / static_cast<double>(page.ranks.size()));
        // A prefill engine of SGLang counts each first token as ITL.
        if (out.role == Role::prefill) in.increase.set(wire::Quantity::itl_count, 0.0);
        std::optional<WindowWork> work = windows_[rank].advance(in);
        if (windows_[rank].rounded()) {
            out.outcome->itl.reset();
            out.notices.push_back("the counters of " + options_.worker_id + " have only " +
                                  std::to_string(page.engine->digits) +
                                  " digits and have lost their precision, so its pass time is a mean over "
                                  "minutes; restart the engine to restore it");
        }
        if (!work) continue;
        work->totals.cut_tokens = out.outcome->cut_tokens / static_cast<double>(page.ranks.size());
        work->mean.counter_id = pages_;
        out.reports.push_back({out.role, Fpm{1, options_.worker_id, rank, work->mean}, work->totals});
    }
}

Result<EngineScrape> EngineReader::read(std::string_view text, Seconds at) {
    Result<wire::EnginePage> page = wire::parse_engine_page(text);
    if (!page) return tl::unexpected{page.error()};
    if (page->role && (options_.aggregated || (options_.role && options_.role != page->role)))
        return failure("the engine reports the role " + std::string{to_string(page->role.value_or(Role{}))} +
                       "; correct mode or the role of its scrape target");
    EngineScrape out;
    out.engine = page->engine->name;
    out.model = page->model;
    out.role = options_.role.value_or(page->role.value_or(Role::decode));
    out.role_known = options_.role || page->role;
    for (const auto& rank : page->ranks) out.ranks.push_back(rank.first);
    out.capabilities = capabilities_on(page->ranks.begin()->second, options_.capabilities[out.role]);
    out.notices = notices_for(*page, out, options_);
    out.reset = pages_ > 0 && restarted(last_, *page);
    follow_pauses(*page, pages_ == 0 || out.reset);
    out.asleep = paused_ || page->total(wire::Quantity::awake) == 0.0;
    if (out.asleep) windows_.clear();  // a pause is no long pass
    if (out.reset) {
        if (reset_at_ > at - resets_apart) unstable_until_ = at + resets_apart;
        reset_at_ = at;
        before_reset_ = last_;
        windows_.clear();
    }
    // Counters that return to their level before a reset were only missing. Their jump is not new work.
    const bool returned = before_reset_ && !restarted(*before_reset_, *page);
    if (returned) before_reset_.reset();
    if (out.reset || returned || unstable_until_ > at) outcomes_.reset();
    if (unstable_until_ > at) {
        out.notices.push_back("the counters of " + options_.worker_id +
                              " reset repeatedly, so its load is unknown; if it is a load balancer, scrape "
                              "each replica directly");
    } else if (pages_ > 0 && !out.reset && !returned) {
        add_reports(*page, at, out);
    }
    ++pages_;
    last_ = std::move(*page);
    last_at_ = at;
    return out;
}

}  // namespace dynaplan::engines
