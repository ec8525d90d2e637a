#include "wire/kube/argument_limits.hpp"

#include <doctest/doctest.h>

namespace dynaplan::wire::argument_limits_test {
namespace {

// "SEQUENCES TOKENS", each a number or the reason why it is unknown.
std::string limits_text(const std::vector<std::string>& items) {
    const auto text = [](const ArgumentLimit& limit) {
        return limit.value ? std::to_string(*limit.value) : "(" + limit.origin + ")";
    };
    const ArgumentLimits limits = limits_of_arguments(items);
    return text(limits.max_num_seqs) + " " + text(limits.max_num_batched_tokens);
}

TEST_CASE("argument limits: the spellings of vLLM") {
    CHECK(limits_text({"vllm", "serve", "m", "--max-num-seqs", "64", "--max-num-batched-tokens=2048"}) ==
          "64 2048");
    CHECK(limits_text({"--max_num_seqs=1", "--max-num-seqs=2", "--max_num_batched_tokens", "8K"}) ==
          "2 8192");
    CHECK(limits_text({"--chat-template", "it's", "--max-num-batched-tokens", "25.6k"}) == "() 25600");
    CHECK(limits_text({"serve", "$(MODEL)", "--port", "$(PORT)"}) == "() ()");
}

TEST_CASE("argument limits: vLLM's limit of running requests lowers its batch limit") {
    CHECK(limits_text({"--max-num-seqs", "256", "--max-num-active-seqs", "32"}) == "32 ()");
    CHECK(limits_text({"--max_num_active_seqs=32"}) == "32 ()");
    CHECK(limits_text({"--max-num-active-seqs=$(N)", "--max-num-seqs=256"}) ==
          "(--max-num-active-seqs comes from a variable or a command) ()");
}

TEST_CASE("argument limits: SGLang divides its limits among ranks only with data-parallel attention") {
    const std::string flags = "--max-running-requests 256 --chunked-prefill-size 16384 ";
    CHECK(limits_text({flags + "--dp-size 8"}) == "256 16384");
    CHECK(limits_text({flags + "--dp 8 --enable-dp-attention"}) == "32 2048");
    CHECK(limits_text({flags + "--attn-dp-size 8"}) == "32 2048");
    CHECK(limits_text({flags + "--dp-size 1 --attention-data-parallel-size=4"}) == "64 4096");
    CHECK(limits_text({"--max-running-requests=8", "--enable-dp-attention", "--dp-size=$(N)"}) ==
          "(--dp-size comes from a variable or a command) ()");
    CHECK(limits_text({"--chunked-prefill-size", "-1"}) ==
          "() (--chunked-prefill-size is '-1', which is not a count)");
}

TEST_CASE("argument limits: command lines and scripts of a shell") {
    CHECK(
        limits_text({"sh", "-c", "vllm serve m --max-num-seqs '16' --max-num-batched-tokens 512; sleep 1"}) ==
        "16 512");
    CHECK(limits_text({"bash", "-c",
                       "# it's not --max-num-seqs 1\nexec vllm serve \\\n  --max-num-batched-tokens 9\n"}) ==
          "() 9");
    CHECK(limits_text({"bash", "-c", "eval \"vllm serve m \\\n --max-num-seqs 4 ${MORE}\""}) ==
          "4 (it may be in a variable)");
    CHECK(limits_text({"sh", "-c", "if a; then vllm --max-num-seqs 1\nelse vllm --max-num-seqs 2\nfi"}) ==
          "(a script chooses between several values of --max-num-seqs) ()");
}

TEST_CASE("argument limits: a value from a variable or a file is unknown") {
    for (const char* value : {"$(SEQS)", "$SEQS", "${SEQS:-64}", "`cat seqs`", "$((2 * 8))"})
        CHECK(limits_text({"--max-num-seqs", value}) ==
              "(--max-num-seqs comes from a variable or a command) ()");
    CHECK(limits_text({"--config", "engine.yaml", "--max-num-seqs", "8"}) ==
          "8 (it may be in the file of --config)");
    for (const char* value : {"0", "1.5", "1e3", "many", "99999999999"})
        CHECK(limits_text({"--max-num-seqs", value}).ends_with("which is not a count) ()"));
}

}  // namespace
}  // namespace dynaplan::wire::argument_limits_test
