// Notices that an engine has become slower or faster, and rescales the samples from before.
//
// A steady load renews only the samples of its own pass sizes. A fit through those and the old ones would
// take a change of speed for a change of the fixed cost, and would move the capacity the wrong way. So the
// newest samples are compared with an earlier fit, for as long as the load stays the same. At another load, a
// difference could be an error of that fit.
#pragma once

#include "model/pass_store.hpp"

namespace dynaplan::model {

class SpeedWatch {
public:
    // Takes the time since the last call, and the fit that is in use. Returns whether it has rescaled the
    // samples.
    bool follow(double elapsed_s, PassStore&, const PassFit&);

    template <class Archive>
    void archive(Archive& a) {
        a(reference_, slowdown_, size_, rate_, unchecked_s_, other_load_s_, differs_s_, change_, changed_);
    }

private:
    PassFit reference_;
    double slowdown_ = 1.0;  // of the samples, over that fit
    double size_ = 0.0;      // of a pass, as that fit's seconds
    double rate_ = 0.0;      // decode tokens per second
    double unchecked_s_ = 0.0;
    double other_load_s_ = 0.0;
    double differs_s_ = 0.0;  // for how long passes have been slower, or faster
    double change_ = 1.0;     // the least factor in that time
    bool changed_ = false;    // the rest of a gradual change may follow
};

}  // namespace dynaplan::model
