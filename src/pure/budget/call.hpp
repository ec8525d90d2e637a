// The arbiter's calls as values: whoever runs it makes each through take(), and writes the call and the lines
// that came of it into a journal. The same calls give the same lines again (replay/budget_player.hpp).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "budget/arbiter.hpp"

namespace dynaplan::budget {

struct Asked {
    std::int64_t deployment = 0;
    Ask ask;
    std::vector<Ask> further{};
    template <class Archive>
    void archive(Archive& a) {
        a(deployment, ask);
        a.added(further);
    }
};
struct Proposed {
    std::int64_t deployment = 0;
    Gpus targets{};
    std::vector<Gpus> further{};
    template <class Archive>
    void archive(Archive& a) {
        a(deployment, targets);
        a.added(further);
    }
};
struct Changed {  // max_gpu_budget, min_gpu_budget
    Gpus most{};
    Gpus least{};
    template <class Archive>
    void archive(Archive& a) {
        a(most, least);
    }
};
struct Reviewed {  // what is due
    template <class Archive>
    void archive(Archive&) {}
};

struct Call {
    TimePoint at{};
    std::variant<Asked, Proposed, Changed, Reviewed> body;
    template <class Archive>
    void archive(Archive& a) {
        a(at, body);
    }
};

struct Answer {
    Permission permission = Permission::granted;  // of Proposed
    std::string refused;                          // of Changed: why; empty when it was taken
    Grants grants;
    std::vector<std::string> lines;  // all of it as JSON, a line for each grant and refusal
};

[[nodiscard]] Answer take(Arbiter&, const Call&);

// Plain versioned bytes.
[[nodiscard]] std::string bytes_of(Call);
[[nodiscard]] Result<Call> call_of(std::string_view bytes);

}  // namespace dynaplan::budget
