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
    }
    return "unknown";
}

std::string describe(RequestLineError error) {
    const std::string field{error.field};
    switch (error.cause) {
        case RequestLineCause::other_line: return "is not a line of the format";
        case RequestLineCause::missing_field: return field + " is missing";
        case RequestLineCause::wrong_type: return field + " has the wrong type";
        case RequestLineCause::negative: return field + " is negative";
        case RequestLineCause::out_of_range: return field + " is out of range";
        case RequestLineCause::too_long: return "is too long";
    }
    return "cannot be read";
}

}  // namespace dynaplan::wire
