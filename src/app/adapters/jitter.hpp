#pragma once

namespace dynaplan::app {

// A number in [0, 1), for the spread of delays, so that many processes do not come back at one moment.
double random_part();

}  // namespace dynaplan::app
