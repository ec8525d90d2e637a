#include "bus/fpm_intake.hpp"

#include <utility>

#include "wire/fpm/fpm_admit.hpp"

namespace dynaplan::bus {

FpmIntake::FpmIntake(port::EventSink& sink, port::BusCounts& counts, const port::WorkerDirectory* directory)
    : sink_{sink}, counts_{counts}, directory_{directory} {
    event_.body.emplace<FpmArrived>();
}

std::string_view FpmIntake::take(std::optional<Role> role, std::string_view payload, WorkerName* sender,
                                 const wire::Envelope* envelope) {
    wire::FpmResult result = wire::decode_fpm(payload, decoded_);
    if (!result && result.error() == wire::FpmError::wrong_type)
        counts_.mistyped_field = wire::mistyped_field(payload);
    if (result && sender != nullptr && decoded_.fpm.worker_id.empty())
        decoded_.fpm.worker_id = sender->for_rank(decoded_.fpm.dp_rank);
    if (result) result = wire::admit(decoded_);
    if (!result) return refuse(wire::to_string(result.error()));
    if (decoded_.fpm.worker_id.size() > worker_id_bytes_most) return refuse("worker_id_length");
    if (directory_ != nullptr) {
        role = directory_->role_of(decoded_.fpm.worker_id);
        if (!role) return refuse("unknown_worker");
    }
    if (!role) return refuse("unknown_role");
    ++counts_.decoded;
    count_gap(decoded_.fpm, envelope);
    auto& arrived = std::get<FpmArrived>(event_.body);
    arrived.role = *role;
    std::swap(arrived.fpm, decoded_.fpm);  // both keep their room for the next one
    sink_.take(event_);
    return {};
}

std::string_view FpmIntake::refuse(std::string_view cause) {
    counts_.refuse(cause);
    return cause;
}

// A smaller counter means that the publisher has started anew, which is no loss (specification 1.5).
void FpmIntake::count_gap(const Fpm& fpm, const wire::Envelope* envelope) {
    const auto count = [&](std::uint64_t skipped) {
        counts_.gaps += envelope != nullptr ? losses_.among(skipped, *envelope) : skipped;
    };
    const std::int64_t counter = fpm.pass.counter_id;
    const std::size_t hash = hash_of(fpm.worker_id, fpm.dp_rank);
    const auto place = table_.find(hash, [&](std::uint32_t i) {
        return last_[i].engine.dp_rank == fpm.dp_rank && last_[i].engine.worker_id == fpm.worker_id;
    });
    if (!place) {
        if (last_.size() >= engines_most) {
            last_.clear();
            table_.clear();
        }
        table_.insert(hash, static_cast<std::uint32_t>(last_.size()));
        last_.push_back({{fpm.worker_id, fpm.dp_rank}, counter});
        return count(0);
    }
    // Both are at least 0, and the last one may be the largest there is.
    std::int64_t& last = last_[*place].counter_id;
    if (counter > last) count(static_cast<std::uint64_t>(counter - 1 - last));
    last = counter;
}

}  // namespace dynaplan::bus
