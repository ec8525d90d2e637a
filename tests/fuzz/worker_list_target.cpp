// A router's list of workers: it is bounded and has no server twice, and an error is one line.
#include <algorithm>
#include <string>

#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "wire/discovery/worker_list.hpp"

namespace dynaplan::fuzz {

std::string try_worker_list(std::string_view bytes) {
    constexpr std::size_t max_workers = 3;
    const auto workers = wire::parse_worker_list(bytes, "", max_workers);
    if (!workers) return one_line_problem(workers.error().message);
    if (workers->size() > max_workers) return "too many workers";
    return std::ranges::adjacent_find(*workers, {}, &wire::RouterWorker::url) == workers->end()
               ? ""
               : "a duplicate worker";
}

}  // namespace dynaplan::fuzz
