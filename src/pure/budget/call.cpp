#include "budget/call.hpp"

#include <numeric>
#include <utility>

#include "budget/grant_json.hpp"
#include "core/archive.hpp"

namespace dynaplan::budget {

namespace {

constexpr std::uint8_t call_version = 2;  // version 1 has no length prefixes

bool names_one(const Arbiter& arbiter, std::int64_t deployment) {
    return deployment >= 0 && deployment < static_cast<std::int64_t>(arbiter.config().names.size());
}

Answer answer(Arbiter& arbiter, const Asked& c, TimePoint at) {
    Answer a;
    if (names_one(arbiter, c.deployment)) a.grants = arbiter.ask(c.deployment, c.ask, at, c.further);
    return a;
}

Answer answer(Arbiter& arbiter, const Proposed& c, TimePoint at) {
    Answer a;
    if (!names_one(arbiter, c.deployment)) return a;
    a.permission = arbiter.propose(c.deployment, c.targets, c.further);
    if (a.permission == Permission::granted) return a;
    const Gpus targets = std::accumulate(c.further.begin(), c.further.end(), c.targets);
    append_refusal_json(a.lines.emplace_back(), arbiter.config(), at, c.deployment, targets, a.permission,
                        arbiter.limit(c.deployment));
    return a;
}

Answer answer(Arbiter& arbiter, const Changed& c, TimePoint at) {
    Answer a;
    auto changed = arbiter.change(c.most, c.least, at);
    if (changed) {
        a.grants = std::move(*changed);
    } else {
        a.refused = changed.error().message;
    }
    return a;
}

Answer answer(Arbiter& arbiter, const Reviewed&, TimePoint at) {
    Answer a;
    a.grants = arbiter.review(at);
    return a;
}

}  // namespace

Answer take(Arbiter& arbiter, const Call& call) {
    Answer a = std::visit([&](const auto& body) { return answer(arbiter, body, call.at); }, call.body);
    for (const Grant& grant : a.grants)
        append_grant_json(a.lines.emplace_back(), arbiter.config(), call.at, grant);
    return a;
}

std::string bytes_of(Call call) {
    StateWriter out{0, Layout::prefixed};
    out.plain(call_version);
    out(call);
    return out.take();
}

Result<Call> call_of(std::string_view bytes) {
    const auto version = static_cast<std::uint8_t>(bytes.empty() ? 0 : bytes.front());
    if (version < 1 || version > call_version)
        return failure("unsupported budget call version " + std::to_string(version) + ", expected " +
                       std::to_string(call_version));
    StateReader in{bytes.substr(1), version == 1 ? Layout::positional : Layout::prefixed};
    Call call;
    in(call);
    if (bytes.size() == 1 || !in.at_end()) return failure("corrupt budget call");
    return call;
}

}  // namespace dynaplan::budget
