// Queueing approximations for a pool of identical servers.
#pragma once

namespace dynaplan::plan {

// The fewest servers that keep all but `late` of the requests from waiting longer than `patience` services.
// `busy`: how many servers the load keeps busy. Sakasegawa 1977; burstiness as in Whitt's two-moment forms.
[[nodiscard]] double servers_for(double busy, double patience, double late, double burstiness);
// The servers beyond `busy` that servers_for() needs, without rounding.
[[nodiscard]] double spare_servers(double busy, double patience, double late, double burstiness);
// The burstiness, 1 to 50, with which so many servers let a request wait for so many services on average.
[[nodiscard]] double burstiness_of(double wait, double busy, double servers);

}  // namespace dynaplan::plan
