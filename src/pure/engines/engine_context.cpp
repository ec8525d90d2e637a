#include "engines/engine_context.hpp"

namespace dynaplan::engines {

namespace {

constexpr double kept_share = 0.9;  // per page with several requests; the lengths have about the same memory
constexpr double least_shared_share = 0.1;  // of the input; less may be an error of the mean lengths
constexpr double most_shared_share = 0.99;  // of a context; each request has at least a block of its own

// A model with a sliding window or a recurrent state has two pools. SGLang's share is that of the fuller one,
// and its tokens may be those of the other.
double cache_in_use(const wire::Quantities& q, double capacity) {
    constexpr double rounding = 0.01;  // older versions print two digits
    const double share = q[wire::Quantity::kv_usage];
    return q.has(wire::Quantity::kv_tokens)
               ? std::max(q[wire::Quantity::kv_tokens], (share - rounding) * capacity)
               : share * capacity;
}

// A decode engine allocates a request's KV before the transfer, which waits for a prefill engine.
double holders(const wire::Quantities& q, const WindowInput& in) {
    return q[wire::Quantity::running] + (in.prefills ? 0.0 : q[wire::Quantity::in_transit]);
}

}  // namespace

// n requests with a context of c, of which they share s, use n * c - (n - 1) * s tokens of the cache. Cache
// hits alone do not show s: the turns of a conversation hit the cache, but do not run at the same time.
void EngineContext::observe(const WindowInput& in, const MeanLengths& lengths) {
    const double running = holders(in.now, in);
    const double used = cache_in_use(in.now, in.kv_capacity);
    if (running > 1.0 && used > 0.0 && in.increase[wire::Quantity::itl_count] > 0.0) {
        saved_ = kept_share * saved_ + running * (lengths.input + lengths.output / 2.0) - used;
        others_ = kept_share * others_ + running - 1.0;
    }
    double requests = 0.0;
    double all_used = 0.0;
    double others = 0.0;
    // Of the requests that share a prefix, all but one have found it in the cache.
    double shared = std::clamp(quotient(saved_, others_, lengths.cached), 0.0, 2.0 * lengths.cached);
    for (const wire::Quantities* page : {&in.before, &in.now}) {
        const double own = cache_in_use(*page, in.kv_capacity);
        requests += holders(*page, in);
        all_used += own;
        others += std::max(0.0, holders(*page, in) - 1.0);
        if (own > 0.0) shared = std::min(shared, most_shared_share * own);
    }
    if (all_used <= 0.0 || requests <= 0.0) return;
    shared_ = shared >= least_shared_share * lengths.input ? shared : 0.0;
    tokens_ = (all_used + others * shared_) / requests;
}

}  // namespace dynaplan::engines
