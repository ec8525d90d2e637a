#include "wire/trace/request_trace.hpp"

namespace dynaplan::wire {

std::string_view to_string(RequestFormat format) {
    switch (format) {
        case RequestFormat::mooncake: return "Mooncake JSONL";
        case RequestFormat::ragpulse: return "RAGPulse JSONL";
        case RequestFormat::llmservingsim: return "LLMServingSim JSONL";
        case RequestFormat::dynamo: return "Dynamo request trace";
        case RequestFormat::azure: return "Azure CSV";
        case RequestFormat::burstgpt: return "BurstGPT CSV";
        case RequestFormat::servegen: return "ServeGen CSV";
        case RequestFormat::plain: return "plain CSV";
        case RequestFormat::bailian: return "Qwen-Bailian JSONL";
        case RequestFormat::aiperf: return "AIPerf JSONL";
        case RequestFormat::vllm_bench: return "vLLM benchmark JSON";
        case RequestFormat::json: return "plain JSON";
        case RequestFormat::otlp: return "OTLP JSON";
        case RequestFormat::guidellm: return "GuideLLM JSON";
        case RequestFormat::inference_perf: return "inference-perf JSON";
        case RequestFormat::aibrix: return "AIBrix workload";
    }
    return "unknown";
}

}  // namespace dynaplan::wire
