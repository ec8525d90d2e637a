#include "app/adapters/jitter.hpp"

#include <random>

namespace dynaplan::app {

double random_part() {
    thread_local std::minstd_rand generator{std::random_device{}()};
    return std::generate_canonical<double, 32>(generator);
}

}  // namespace dynaplan::app
