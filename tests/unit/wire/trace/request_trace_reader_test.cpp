#include "wire/trace/request_trace_reader.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "wire/base/gzip.hpp"

namespace dynaplan::wire {
namespace {

using Step = RequestTraceReader::Step;
using Lines = std::vector<std::string>;
using Requests = std::vector<Arrivals>;

// Everything that a reader says.
struct Story {
    std::string format;
    bool dated = false;
    Requests requests;
    Lines refused;  // "3: input_length is negative"
    Lines damage;
    bool operator==(const Story&) const = default;
};

Story read(std::string_view bytes, std::size_t piece = 1 << 16,
           TraceReaderLimits limits = request_trace_limits) {
    Story story;
    RequestTraceReader reader{limits};
    for (Step step{}; step != Step::end && step != Step::unknown;) {
        step = reader.next();
        if (step == Step::arrivals) story.requests.push_back(reader.arrivals());
        if (step == Step::refused || step == Step::unknown)
            story.refused.push_back(std::to_string(reader.line_number()) + ": " + describe(reader.error()));
        if (step == Step::need_more) {
            if (bytes.empty()) reader.finish();
            reader.feed(bytes.substr(0, piece));
            bytes.remove_prefix(std::min(piece, bytes.size()));
        }
    }
    if (reader.format()) story.format = to_string(*reader.format());
    story.dated = reader.dated();
    for (const TraceDamage& damage : reader.damage()) story.damage.emplace_back(to_string(damage.kind));
    return story;
}

Arrivals request(double at, double isl, double osl) { return {at_seconds(at), Seconds{0.0}, 1.0, isl, osl}; }
Arrivals window(double at, double length, double requests, double isl, double osl) {
    return {at_seconds(at), Seconds{length}, requests, isl, osl};
}

}  // namespace

TEST_CASE("request traces: Mooncake's lines, in milliseconds, with what they have beside") {
    const Story story = read(
        "\n{\"timestamp\": 0, \"input_length\": 6758, \"output_length\": 500, \"hash_ids\": [0, 1, 2]}\n"
        "{\"output_length\":0,\"input_length\":0,\"timestamp\":1500.5}\r\n"
        "\n"
        "{\"timestamp\": -20, \"input_length\": 7, \"output_length\": 3}\n");
    CHECK(story.format == "Mooncake JSONL");
    CHECK(!story.dated);
    CHECK(story.requests == Requests{request(0, 6758, 500), request(1.5005, 0, 0), request(-0.02, 7, 3)});
    CHECK(story.refused == Lines{});
}

TEST_CASE("request traces: what is no request of Mooncake is told with its line and its field") {
    const std::string good = "{\"timestamp\": 1000, \"input_length\": 5, \"output_length\": 6}\n";
    const auto refusal = [&](const std::string& line) {
        const Story story = read(good + line + "\n" + good);
        CHECK(story.requests.size() == 2);
        return story.refused.size() == 1 ? story.refused.front() : "none";
    };
    CHECK(refusal("{\"timestamp\": 1, \"input_length\": -5, \"output_length\": 6}") ==
          "2: input_length is negative");
    CHECK(refusal("{\"timestamp\": 1, \"input_length\": 5, \"output_length\": 6.0}") ==
          "2: output_length has the wrong type");
    CHECK(refusal("{\"timestamp\": 1, \"input_length\": true, \"output_length\": 6}") ==
          "2: input_length has the wrong type");
    CHECK(refusal("{\"timestamp\": 1, \"input_length\": null, \"output_length\": 6}") ==
          "2: input_length has the wrong type");
    CHECK(refusal("{\"timestamp\": 1, \"input_length\": 5}") == "2: output_length is missing");
    CHECK(refusal("{\"timestamp\": true, \"input_length\": 5, \"output_length\": 6}") ==
          "2: timestamp has the wrong type");
    CHECK(refusal("{\"timestamp\": \"1\", \"input_length\": 5, \"output_length\": 6}") ==
          "2: timestamp has the wrong type");
    CHECK(refusal("{\"timestamp\": 1e300, \"input_length\": 5, \"output_length\": 6}") ==
          "2: timestamp is out of range");
    CHECK(refusal("{\"timestamp\": 1, \"input_length\": 18446744073709551615, \"output_length\": 6}") ==
          "2: input_length is out of range");
    CHECK(refusal("{\"timestamp\": 1, \"input_length\": 5, \"output_length\": 1000000001}") ==
          "2: output_length is out of range");
    CHECK(refusal("{\"other\": 1}") == "2: is not a line of the format");
    CHECK(refusal("[1, 2]") == "2: is not a line of the format");
    CHECK(refusal("no json") == "2: is not a line of the format");
}

TEST_CASE("request traces: a byte order mark is no part of the first line, compressed or not") {
    const std::string text = "\xef\xbb\xbf{\"timestamp\": 0, \"input_length\": 5, \"output_length\": 6}\n";
    CHECK(read(text).requests == Requests{request(0, 5, 6)});
    CHECK(read(gzip_member(text)).requests == Requests{request(0, 5, 6)});
}

TEST_CASE("request traces: RAGPulse has the same names, but its times are texts and count seconds") {
    const Story story = read(
        "{\"timestamp\": \"82\", \"input_length\": 3112, \"output_length\": 192, \"hash_ids\": "
        "{\"user_input\": [1]}}\n"
        "{\"timestamp\": \"7.5\", \"input_length\": 1, \"output_length\": 2}\n"
        "{\"timestamp\": 7, \"input_length\": 1, \"output_length\": 2}\n"
        "{\"timestamp\": \"nan\", \"input_length\": 1, \"output_length\": 2}\n"
        "{\"timestamp\": \"7s\", \"input_length\": 1, \"output_length\": 2}\n");
    CHECK(story.format == "RAGPulse JSONL");
    CHECK(story.requests == Requests{request(82, 3112, 192), request(7.5, 1, 2)});
    CHECK(story.refused == Lines{"3: timestamp has the wrong type", "4: timestamp is out of range",
                                 "5: timestamp has the wrong type"});
}

TEST_CASE("request traces: LLMServingSim's workloads, in nanoseconds") {
    const Story story = read("{\"input_toks\": 2358, \"output_toks\": 531, \"arrival_time_ns\": 46926808}");
    CHECK(story.format == "LLMServingSim JSONL");
    CHECK(story.requests == Requests{request(0.046926808, 2358, 531)});
}

TEST_CASE("request traces: of Dynamo's records only the end of a request counts, bare or in an envelope") {
    const std::string body =
        "\"schema\":\"dynamo.request.trace.v1\",\"event_type\":\"request_end\",\"request\":{"
        "\"request_received_ms\":1779163080006,\"input_tokens\":9,\"output_tokens\":709,"
        "\"replay\":{\"input_length\":4736}}";
    const Story story = read(
        "{\"timestamp\":3,\"event\":{\"schema\":\"dynamo.request.trace.v1\",\"event_type\":\"tool_start\"}}\n"
        "{" +
        body + "}\n{\"timestamp\":4,\"event\":{" + body +
        "}}\n"
        "{\"schema\":\"dynamo.request.trace.v1\",\"event_type\":\"request_end\",\"request\":{"
        "\"request_received_ms\":1779163080007,\"input_tokens\":9,\"output_tokens\":1}}\n"
        "{\"schema\":\"dynamo.request.trace.v1\",\"event_type\":\"request_end\",\"request\":{}}\n"
        "{\"schema\":\"dynamo.request.trace.v1\",\"event_type\":\"request_end\"}\n"
        "{\"schema\":\"dynamo.fpm.trace.v1\"}\n");
    CHECK(story.format == "Dynamo request trace");
    CHECK(story.dated);
    const Arrivals first = request(1779163080.006, 4736, 709);
    CHECK(story.requests == Requests{first, first, request(1779163080.007, 9, 1)});
    CHECK(story.refused == Lines{"5: request_received_ms is missing", "6: request is missing",
                                 "7: is not a line of the format"});
}

TEST_CASE("request traces: Azure's table of dates, whose last line has no end") {
    const Story story = read(
        "TIMESTAMP,ContextTokens,GeneratedTokens\r\n"
        "2023-11-16 18:15:46.5000000,374,44\r\n"
        "1700158547,1,2\r\n"
        "2023-11-16 18:15:47.0000000,,2\r\n"
        "2023-11-16 18:15:50.2500000+00:00,396,109");
    CHECK(story.format == "Azure CSV");
    CHECK(story.dated);
    CHECK(story.requests == Requests{request(1700158546.5, 374, 44), request(1700158550.25, 396, 109)});
    CHECK(story.refused == Lines{"3: TIMESTAMP has the wrong type", "4: ContextTokens is missing"});
}

TEST_CASE("request traces: BurstGPT's tables of both releases") {
    const Story first = read(
        "\xef\xbb\xbfTimestamp,Model,Request tokens,Response tokens,Total tokens,Log Type\n"
        "5,ChatGPT,472,18,490,Conversation log\n"
        "45,\"GPT-4, \"\"new\"\"\",1087,0,1317,API log\n");
    CHECK(first.format == "BurstGPT CSV");
    CHECK(!first.dated);
    CHECK(first.requests == Requests{request(5, 472, 18), request(45, 1087, 0)});
    const Story second = read(
        "Timestamp,Session ID,Elapsed time,Model,Request tokens,Response tokens,Total tokens,Log Type\n"
        "5.5,,0,ChatGPT,472,18,490,Conversation log\n");
    CHECK(second.requests == Requests{request(5.5, 472, 18)});
}

TEST_CASE("request traces: ServeGen's windows have a rate, and the length that most are apart") {
    const Story story = read(
        "t_s,rate_rps,active_clients,cv_rate_weighted,isl_mean,osl_mean,length_coverage\n"
        "0,2.5,43,2.1179,355.43,292.51,0.6754\n"
        "600,0.000000,0,0.0000,,,0.0000\n"
        "1200,1.0,40,1.4923,364.88,285.46,0.8763\n");
    CHECK(story.format == "ServeGen CSV");
    CHECK(story.requests == Requests{window(0, 600, 1500, 355.43, 292.51), window(600, 600, 0, 0, 0),
                                     window(1200, 600, 600, 364.88, 285.46)});
    CHECK(read("t_s,rate_rps,isl_mean,osl_mean\n0,1,2,3\n").requests == Requests{window(0, 600, 600, 2, 3)});
}

TEST_CASE("request traces: the plain table, in seconds or with dates, in any order of columns and rows") {
    const Story seconds = read("time,requests,isl,osl\n120,30,1000,200\n0,10,500.5,100\n60,20,800,150\n");
    CHECK(seconds.format == "plain CSV");
    CHECK(!seconds.dated);
    CHECK(seconds.requests == Requests{window(120, 60, 30, 1000, 200), window(0, 60, 10, 500.5, 100),
                                       window(60, 60, 20, 800, 150)});
    const Story dates = read(
        "OSL, ISL, Requests, \"Time\", comment\n"
        "1, 2, 3, 1970-01-01T00:00:10Z, begins here\n"
        "1, 2, 3, 1970-01-01T00:01:10Z, \n");
    CHECK(dates.dated);
    CHECK(dates.requests == Requests{window(10, 60, 3, 2, 1), window(70, 60, 3, 2, 1)});
}

TEST_CASE("request traces: a table of windows with gaps and an odd last row keeps the length of the others") {
    std::string text = "time,requests,isl,osl\n";
    for (int i = 0; i < 600; ++i) {
        if (i % 10 == 3) continue;
        text += std::to_string(60 * i) + ",9,2,3\n";
    }
    text += "35999,9,2,3\n";
    const Story story = read(text);
    CHECK(story.requests.size() == 541);
    for (const Arrivals& a : story.requests) CHECK(a.length == Seconds{60.0});
}

TEST_CASE("request traces: a row of one request is that request, whatever the rows are apart") {
    const Story story = read("time,requests,isl,osl\n0,1,100,10\n50,2,200,20\n100,1,300,30\n");
    CHECK(story.requests == Requests{request(0, 100, 10), window(50, 50, 2, 200, 20), request(100, 300, 30)});
}

TEST_CASE("request traces: numbers of a table are checked by column") {
    const std::string header = "time,requests,isl,osl\n";
    const auto refusal = [&](const std::string& row) {
        const Story story = read(header + row + "\n0,1,2,3\n");
        return story.refused.size() == 1 ? story.refused.front() : "none";
    };
    CHECK(refusal(",1,2,3") == "2: time is missing");
    CHECK(refusal("soon,1,2,3") == "2: time has the wrong type");
    CHECK(refusal("1776800000000,1,2,3") == "2: time is out of range");  // milliseconds
    CHECK(refusal("0,-1,2,3") == "2: requests is negative");
    CHECK(refusal("0,inf,2,3") == "2: requests is out of range");
    CHECK(refusal("0,1,many,3") == "2: isl has the wrong type");
    CHECK(refusal("0,1,2") == "2: osl is missing");
    CHECK(refusal("0,1,2,1e12") == "2: osl is out of range");
    CHECK(refusal("0,0,,") == "none");
    CHECK(refusal("time,requests,isl,osl") == "2: time has the wrong type");
}

TEST_CASE("request traces: a file of no known format is left at its first line") {
    for (const char* text :
         {"\n{\"t\":0,\"event\":\"tick\"}\n{\"timestamp\": 1, \"input_length\": 5, \"output_length\": 6}\n",
          "\n0,0,0,,0,0\n600,0,0,,0,0\n", "\ntime,requests,isl\n0,1,2\n", "\nPK\x03\x04\n",
          "\nt_s,burstgpt_request_tokens,prompt_tokens_sent,event_id\n0,472,476,0\n"}) {
        CAPTURE(text);
        const Story story = read(text);
        CHECK(story.format.empty());
        CHECK(story.requests.empty());
        CHECK(story.refused == Lines{"2: is not a line of the format"});
    }
    CHECK(read("") == Story{});
}

TEST_CASE("request traces: compressed or not, in whatever pieces, it is the same trace") {
    std::string text = "time,requests,isl,osl\n";
    for (int i = 0; i < 300; ++i) text += std::to_string(30 * i) + (i == 70 ? ",x,1,1\n" : ",4,100,20\n");
    const Story whole = read(text);
    CHECK(whole.requests.size() == 299);
    CHECK(whole.refused == Lines{"72: requests has the wrong type"});
    for (const std::size_t piece : {1, 7, 4096}) {
        CAPTURE(piece);
        CHECK(read(text, piece) == whole);
        CHECK(read(gzip_member(text.substr(0, 1001)) + gzip_member(text.substr(1001)), piece) == whole);
    }
}

TEST_CASE("request traces: a torn end is damage, and no line") {
    const std::string good = "{\"timestamp\": 1, \"input_length\": 5, \"output_length\": 6}\n";
    const Story plain = read(good + good.substr(0, 30));
    CHECK(plain.requests.size() == 1);
    CHECK(plain.refused == Lines{});
    CHECK(plain.damage == Lines{"cut_line"});
    const std::string member = gzip_member(good);
    const Story compressed = read(member + member.substr(0, member.size() - 9));
    CHECK(compressed.damage == Lines{"cut_member"});
}

TEST_CASE("request traces: a line beyond the limit is refused, and costs no memory") {
    const std::string good = "{\"timestamp\": 1, \"input_length\": 5, \"output_length\": 6}\n";
    const Story story = read(good + std::string(5000, 'x') + "\n" + good, 64, {1000});
    CHECK(story.requests.size() == 2);
    CHECK(story.refused == Lines{"2: is too long"});
    CHECK(read(std::string(5000, 'x') + "\n" + good, 64, {1000}).refused == Lines{"1: is too long"});
}

}  // namespace dynaplan::wire
