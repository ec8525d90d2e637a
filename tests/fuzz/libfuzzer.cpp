// The libFuzzer program. The environment variable FUZZ_TARGET names the target that it runs.
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>

#include "fuzz/targets.hpp"

namespace {

const dynaplan::fuzz::Target& chosen_target() {
    const char* name = std::getenv("FUZZ_TARGET");
    for (const auto& target : dynaplan::fuzz::targets) {
        if (name != nullptr && target.name == name) return target;
    }
    std::fputs("set FUZZ_TARGET to the name of a directory in tests/fuzz/corpus\n", stderr);
    std::_Exit(2);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    static const auto& target = chosen_target();
    const std::string problem = target.run({reinterpret_cast<const char*>(data), size});
    if (!problem.empty()) {
        std::fprintf(stderr, "%s\n", problem.c_str());
        std::abort();
    }
    return 0;
}
