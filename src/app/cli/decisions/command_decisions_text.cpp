#include "app/cli/decisions/command_decisions_text.hpp"

#include <cstdio>

#include <unistd.h>

#include "core/printable.hpp"
#include "core/role_name.hpp"
#include "wire/base/pool_counts.hpp"

namespace dynaplan::app {

std::string readable(const SeenDecision& decision) {
    std::string counts;
    const Mode mode = apparent_mode(decision.prefill.has_value());
    const auto add = [&counts, mode](Role role, const std::optional<std::int64_t>& n) {
        if (!n) return;
        counts += counts.empty() ? ": " : ", ";
        counts += RoleName{mode, role}.replicas();
        counts += ' ' + std::to_string(*n);
    };
    add(Role::prefill, decision.prefill);
    add(Role::decode, decision.decode);
    std::string line = "decision " + std::to_string(decision.id) + ' ' +
                       (decision.state.empty() ? "closed" : printable(decision.state)) + counts;
    if (!decision.reason.empty()) line += " (" + printable(decision.reason) + ')';
    if (!decision.published_at.empty()) line += ", " + printable(decision.published_at);
    if (!decision.pools.empty()) line += "; " + wire::pools_text(decision.pools);
    return line + runtime::removals_suffix(mode, decision.remove_workers);
}

bool writes_json(bool asked_for) { return asked_for || ::isatty(STDOUT_FILENO) != 1; }

bool print(const SeenDecision& decision, bool as_json, const std::string& label) {
    const std::string prefix = label.empty() ? "" : printable(label) + ": ";
    const std::string line = (as_json ? decision.json : prefix + readable(decision)) + '\n';
    return std::fwrite(line.data(), 1, line.size(), stdout) == line.size() && std::fflush(stdout) == 0;
}

void say(const std::string& what) { std::fprintf(stderr, "decisions: %s\n", printable(what).c_str()); }

}  // namespace dynaplan::app
