// The time scales of a load, which is measured in engines at their limit.
#pragma once

namespace dynaplan::forecast {

inline constexpr double swing_window_s = 20.0;   // queues and batches absorb any shorter swing of the load
inline constexpr double level_window_s = 120.0;  // the level of the load has settled after this time
inline constexpr double negligible_load = 0.01;  // below this, relative changes mean nothing

}  // namespace dynaplan::forecast
