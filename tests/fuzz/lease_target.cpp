// A Lease and its decision survive a renewal, and errors are one line.
#include <string>

#include "connector/kube/lease_record.hpp"
#include "connector/kube/object_reference.hpp"
#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"

namespace dynaplan::fuzz {

std::string try_lease(std::string_view bytes) {
    const auto lease = connector::parse_lease(bytes);
    if (!lease) return one_line_problem(lease.error().message);
    const connector::LeaseClaim claim{"holder", Seconds{15.0}, 1, lease->decision};
    const auto renewed = connector::parse_lease(connector::lease_json({"ns", "name"}, *lease, claim));
    if (!renewed || renewed->holder != claim.holder) return "the renewed Lease is unreadable";
    if (connector::reference_to(renewed->object).uid != connector::reference_to(bytes).uid)
        return "a renewal changes the UID";
    if (renewed->schedules != lease->schedules) return "a renewal changes the schedules";
    if (renewed->decision != lease->decision) return "a renewal changes the decision";
    return lease->decision_problem.empty() ? "" : one_line_problem(lease->decision_problem);
}

}  // namespace dynaplan::fuzz
