// Gives up a part of the headroom while the error budget stays unspent. The headroom comes from queueing
// theory, and only the attainment shows whether real engines need all of it.
#pragma once

namespace dynaplan::backtest {

// What a measured time says about the headroom.
struct Outcomes {
    double requests = 0.0;
    double missed = 0.0;  // share of them, for any cause
    double used = 0.0;    // share of the whole headroom that the load took up
    bool breach = false;  // all engines missed a target for longer than chance explains
    bool follows = true;  // the fleet takes the policy's count, so it will try what is given up
};

class Relief {
public:
    void add(const Outcomes&, double seconds, double error_budget);
    // Of the headroom.
    [[nodiscard]] double share() const { return share_; }

    template <class Archive>
    void archive(Archive& a) {
        a(share_, tried_, used_, requests_, missed_, wait_s_, waiting_s_);
    }

private:
    double share_ = 0.0;
    double tried_ = 0.0;     // the largest share that the fleet has done without for some minutes; it fades
    double used_ = 0.0;      // the mean of those minutes
    double requests_ = 0.0;  // decayed sums of about a day
    double missed_ = 0.0;
    double wait_s_ = 0.0;     // after the last breach; it doubles with each, and fades
    double waiting_s_ = 0.0;  // the rest of it
};

}  // namespace dynaplan::backtest
