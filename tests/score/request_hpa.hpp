// The figures of a run on the simulator of single requests, and its baseline.
#pragma once

#include "score/load.hpp"
#include "trial/trial.hpp"

namespace dynaplan::score {

using SetupOfSeed = std::function<trial::Setup(std::uint64_t)>;

// Each replica must have one GPU.
Figures figures_of(const trial::Outcome&);
std::string identity_of_setup(const trial::Setup&);
// The HPA follows the request rate or the requests in flight, whichever is cheaper. It begins with at least
// its minimum.
std::vector<Figures> hpa_figures(const SetupOfSeed&, const Seeds&);

}  // namespace dynaplan::score
