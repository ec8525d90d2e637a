// Queueing approximations for a pool of identical servers.
#pragma once

namespace dynaplan::plan {

// The servers beyond `busy` that keep all but `late` of the requests from waiting longer than `patience`
// services, without rounding. `busy`: how many servers the load keeps busy. Sakasegawa 1977; burstiness as in
// Whitt's two-moment forms.
[[nodiscard]] double spare_servers(double busy, double patience, double late, double burstiness);

}  // namespace dynaplan::plan
