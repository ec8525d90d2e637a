#include "app/serve/worker_lanes.hpp"

#include <utility>

#include <boost/asio/post.hpp>

namespace dynaplan::app {

void WorkerLanes::run(const std::string& lane, Job job) {
    lanes_[lane].waiting.push_back(std::move(job));
    start_next();
}

std::chrono::steady_clock::duration WorkerLanes::stalled_for(const std::string& lane) const {
    const auto found = lanes_.find(lane);
    if (found == lanes_.end() || found->second.running == 0) return {};
    return std::chrono::steady_clock::now() - found->second.moved_at;
}

void WorkerLanes::stop() { stopped_ = true; }

void WorkerLanes::start_next() {
    auto next = lanes_.end();
    for (auto lane = lanes_.begin(); lane != lanes_.end(); ++lane) {
        const std::size_t fewest = next == lanes_.end() ? threads_per_lane : next->second.running;
        if (!lane->second.waiting.empty() && lane->second.running < fewest) next = lane;
    }
    if (stopped_ || running_ == threads || next == lanes_.end()) return;
    ++running_;
    if (++next->second.running == 1) next->second.moved_at = std::chrono::steady_clock::now();
    boost::asio::post(pool_, [this, next, job = std::move(next->second.waiting.front())] {
        boost::asio::post(io_, [this, next, done = job()] {
            if (stopped_) return;
            --running_;
            next->second.moved_at = std::chrono::steady_clock::now();
            if (--next->second.running == 0 && next->second.waiting.empty()) lanes_.erase(next);
            done();
            start_next();
        });
    });
    next->second.waiting.pop_front();
}

}  // namespace dynaplan::app
