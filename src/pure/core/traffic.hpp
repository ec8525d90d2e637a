// Traffic over one window, as the frontend's metrics or a log tell it.
#pragma once

#include <optional>
#include <vector>

#include "core/archive.hpp"
#include "core/units.hpp"

namespace dynaplan {

// Earlier releases stored two histograms of lengths with the traffic.
struct StoredLengthBuckets {
    std::vector<double> up_to;
    std::vector<double> requests;
    template <class Archive>
    void archive(Archive& a) {
        a(up_to, requests);
    }
};

struct Traffic {
    Seconds duration{0.0};
    double num_req = 0.0;               // arrivals in the window
    double isl = 0.0;                   // mean input length, tokens
    double osl = 0.0;                   // mean output length, tokens
    std::optional<double> kv_hit_rate;  // 0..1
    std::optional<Millis> ttft;         // observed means: they correct what a profile expects
    std::optional<Millis> itl;
    std::optional<Seconds> request_duration{};  // mean, from arrival to the last token
    std::optional<double> accept_length{};      // tokens that a pass yields per request, with speculation
    template <class Archive>
    void archive(Archive& a) {
        a(duration, num_req, isl, osl, kv_hit_rate, ttft, itl, request_duration, accept_length,
          Dropped<StoredLengthBuckets>{}, Dropped<StoredLengthBuckets>{});
    }
};

}  // namespace dynaplan
