// Asks for tests: one role, or two, with what they run and want.
#pragma once

#include "budget/ask.hpp"

namespace dynaplan::budget {

inline RoleAsk role_ask(std::int64_t each, std::int64_t running, std::int64_t wanted,
                        std::int64_t minimum = 1) {
    return {Gpus{each}, Replicas{minimum}, Replicas{wanted}, Replicas{running}, Replicas{running}};
}

inline Ask decode_ask(std::int64_t each, std::int64_t running, std::int64_t wanted, double weight = 1.0) {
    Ask ask;
    ask.role.decode = role_ask(each, running, wanted);
    ask.value = weight;
    return ask;
}

inline Ask pair_ask(const RoleAsk& prefill, const RoleAsk& decode, double weight = 1.0) {
    Ask ask;
    ask.role = {prefill, decode};
    ask.value = weight;
    return ask;
}

}  // namespace dynaplan::budget
