#include "explain/schedule_text.hpp"

#include "core/plural.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::explain {

std::string schedule_sentence(const std::optional<ScheduleResult>& range) {
    if (!range) return "";
    std::string out =
        " Schedule: " + range->name + " asks for " + pluralized(range->replicas.count(), "replica");
    if (range->rps) out += " (" + wire::brief(*range->rps) + " requests/s are expected)";
    out += range->begins_in > Seconds{0.0} ? ", and begins in " + wire::brief(range->begins_in.count())
                                           : ", and ends in " + wire::brief(range->ends_in.count());
    return out + (range->capacity_unknown ? " s; the cost of a request has not been measured yet." : " s.");
}

std::string schedule_maximum_sentence(const std::optional<ScheduleResult>& range) {
    if (!range) return "";
    return " Schedule: " + range->name + " allows at most " + pluralized(range->replicas.count(), "replica") +
           ", and ends in " + wire::brief(range->ends_in.count()) + " s.";
}

}  // namespace dynaplan::explain
