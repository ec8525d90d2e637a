// What a profiling sweep measured, as its files hold it: columns of numbers with one entry per measured
// point. Nothing is checked yet: wire/profile/profile_columns fills them, profile/sweep makes a sweep of them
// or says all that is wrong. They stand here because neither of those two layers may know the other.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace dynaplan {

struct ProfileColumn {
    std::string_view name;  // as files call it; messages do too
    std::vector<double> values{};
    std::string problem{};  // why there are no values: "is missing"
};

struct PrefillColumns {
    ProfileColumn isl{"prefill_isl"};                          // tokens
    ProfileColumn ttft_ms{"prefill_ttft"};                     // of a single prompt on an idle engine
    ProfileColumn throughput_per_gpu{"prefill_thpt_per_gpu"};  // prompt tokens per second and GPU
};

struct DecodeColumns {
    ProfileColumn kv_usage{"x_kv_usage"};              // share of the KV cache in use, 0..1
    ProfileColumn context_length{"y_context_length"};  // tokens that a request holds: ISL + OSL/2
    ProfileColumn itl_ms{"z_itl"};
    ProfileColumn throughput_per_gpu{"z_thpt_per_gpu"};  // output tokens per second and GPU
    ProfileColumn max_kv_tokens{"max_kv_tokens"};        // one entry: what the KV cache of an engine holds
};

}  // namespace dynaplan
