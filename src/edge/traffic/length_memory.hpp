// Mean lengths of the last window that had any. Input lengths are told at a request's first token, output
// lengths at its last: a window in which many requests run and none finishes has none, and what comes in is
// still much like what came before.
#pragma once

#include <optional>
#include <string>

#include "core/traffic.hpp"

namespace dynaplan::traffic {

class LengthMemory {
public:
    // Fills in both lengths, each from this window or the last that had it. Says what is missing; empty when
    // nothing is.
    std::string fill(std::optional<double> isl, std::optional<double> osl, Traffic& traffic) {
        if (isl) isl_ = isl;
        if (osl) osl_ = osl;
        if (!isl_ || !osl_) return "input and output lengths unknown: no request has finished yet";
        traffic.isl = *isl_;
        traffic.osl = *osl_;
        return "";
    }

private:
    std::optional<double> isl_;
    std::optional<double> osl_;
};

}  // namespace dynaplan::traffic
