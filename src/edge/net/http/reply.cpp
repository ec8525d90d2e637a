#include "net/http/reply.hpp"

#include "core/assert.hpp"

namespace dynaplan::net {

void Reply::answer(HttpResponse response) {
    DYNAPLAN_ASSERT(target_ != nullptr);
    std::exchange(target_, nullptr)->answer(std::move(response));
}

Stream Reply::stream(HttpResponse head) {
    DYNAPLAN_ASSERT(target_ != nullptr);
    auto target = std::exchange(target_, nullptr);
    target->begin(std::move(head));
    return Stream{std::move(target)};
}

void Reply::on_gone(std::function<void()> callback) {
    DYNAPLAN_ASSERT(target_ != nullptr);
    target_->on_gone(std::move(callback));
}

void Reply::drop() {
    if (auto target = std::exchange(target_, nullptr))
        target->answer(error_response(500, "internal server error"));
}

}  // namespace dynaplan::net
