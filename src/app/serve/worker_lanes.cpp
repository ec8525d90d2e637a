#include "app/serve/worker_lanes.hpp"

#include <utility>

#include <boost/asio/post.hpp>

namespace dynaplan::app {

void WorkerLanes::run(const std::string& lane, Job job) {
    lanes_[{lane, false}].waiting.push_back(std::move(job));
    start_next();
}

void WorkerLanes::retry(const std::string& lane, Job job) {
    lanes_[{lane, true}].waiting.push_back(std::move(job));
    start_next();
}

std::chrono::steady_clock::duration WorkerLanes::stalled_for(const std::string& lane) const {
    const auto found = lanes_.find({lane, false});
    if (found == lanes_.end() || found->second.running == 0) return {};
    return std::chrono::steady_clock::now() - found->second.moved_at;
}

void WorkerLanes::stop() { stopped_ = true; }

WorkerLanes::Lanes::iterator WorkerLanes::next_lane() {
    const auto rank = [](const Lane& lane) { return std::pair{lane.running, lane.moved_at}; };
    auto next = lanes_.end();
    for (auto entry = lanes_.begin(); entry != lanes_.end(); ++entry) {
        const auto& [key, lane] = *entry;
        const bool has_room = key.of_retries ? lane.running == 0 && running_retries_ < threads_for_retries
                                             : lane.running < threads_per_lane;
        if (has_room && !lane.waiting.empty() && (next == lanes_.end() || rank(lane) < rank(next->second)))
            next = entry;
    }
    return next;
}

void WorkerLanes::start_next() {
    const auto next = next_lane();
    if (stopped_ || running_ == threads || next == lanes_.end()) return;
    ++running_;
    if (next->first.of_retries) ++running_retries_;
    if (++next->second.running == 1) next->second.moved_at = std::chrono::steady_clock::now();
    boost::asio::post(pool_, [this, next, job = std::move(next->second.waiting.front())] {
        boost::asio::post(io_, [this, next, done = job()] {
            if (stopped_) return;
            --running_;
            if (next->first.of_retries) --running_retries_;
            next->second.moved_at = std::chrono::steady_clock::now();
            if (--next->second.running == 0 && next->second.waiting.empty()) lanes_.erase(next);
            done();
            start_next();
        });
    });
    next->second.waiting.pop_front();
}

}  // namespace dynaplan::app
