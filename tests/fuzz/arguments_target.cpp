// A container's command line: a limit is one that the configuration accepts, and its origin is one line.
#include <string>

#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "wire/kube/argument_limits.hpp"

namespace dynaplan::fuzz {

std::string try_arguments(std::string_view bytes) {
    const wire::ArgumentLimits limits = wire::limits_of_arguments({std::string{bytes}});
    for (const wire::ArgumentLimit& limit : {limits.max_num_seqs, limits.max_num_batched_tokens}) {
        if (limit.value && (*limit.value < 1 || *limit.value > 1'000'000'000)) return "a limit out of range";
        if (limit.origin.empty()) continue;
        if (std::string problem = one_line_problem(limit.origin); !problem.empty()) return problem;
    }
    return "";
}

}  // namespace dynaplan::fuzz
