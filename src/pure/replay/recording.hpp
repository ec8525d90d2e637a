// What FPM trace files hold, before it is known which role an engine has and where the lines stand in time:
// reports in compact form, and the lines of the step protocol among them.
//
// Roles, the mode and the capabilities are inferred from the whole recording before its first line is
// replayed, so the entries wait in a spool.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/event.hpp"
#include "core/fpm.hpp"
#include "replay/refusals.hpp"
#include "replay/spool.hpp"
#include "wire/step/json_event.hpp"
#include "wire/trace/fpm_trace.hpp"

namespace dynaplan::replay {

struct RecordedEngine {
    std::string component;  // gives the role
    std::string worker_id;
    std::int64_t dp_rank = 0;
    std::uint64_t reports = 0;
    std::int64_t passes_with_prefill = 0;
    std::int64_t prefill_tokens_max = 0;  // of one pass
    std::int64_t kv_tokens_max = 0;
    std::int64_t handovers = 0;  // passes that a request joined with its prompt computed elsewhere
    std::int64_t gaps = 0;       // reports that do not follow the one before
    std::uint64_t next_counter = 0;
    // The batch sizes that the last passes explain: with pipeline parallelism, several batches take turns.
    std::array<std::int64_t, 4> explained{};
};

// A record of the spool: an FPM, or a step-protocol line.
struct RecordedEntry {
    static RecordedEntry decode(std::string_view record);

    bool is_pass = false;
    std::uint64_t engine = 0;      // of an FPM: index into engines()
    std::int64_t observed_ms = 0;  // of an FPM: Unix time
    std::uint64_t line = 0;        // of a line
    double at = 0.0;               // of a line: seconds since the first FPM of all files
    std::string_view body{};       // the packed FPM, or the text of the line
};

class Recording {
public:
    struct File {
        std::string name;
        std::uint64_t begin = 0;  // offsets in the spool
        std::uint64_t end = 0;
        std::uint64_t passes = 0;
    };

    explicit Recording(Spool spool = {}) : spool_{std::move(spool)} {}

    // The lines that follow are this file's.
    void begin_file(std::string name);
    void take(const wire::TraceRecord&, std::uint64_t line);
    // A line that is JSON but no report: of the step protocol, or refused.
    void take_line(std::string_view text, std::uint64_t line);
    void refuse(std::string_view cause, std::uint64_t line, std::string_view message);

    [[nodiscard]] const std::vector<RecordedEngine>& engines() const { return engines_; }
    [[nodiscard]] Spool::Reader read(const File& file) const { return {spool_, file.begin, file.end}; }
    [[nodiscard]] const std::vector<File>& files() const { return files_; }
    [[nodiscard]] bool has_traffic() const { return has_traffic_; }
    [[nodiscard]] bool has_inventory() const { return has_inventory_; }
    [[nodiscard]] Refusals& refusals() { return refusals_; }
    [[nodiscard]] const Refusals& refusals() const { return refusals_; }

private:
    std::uint32_t engine_of(const wire::TraceRecord&);
    void append_record();

    std::vector<File> files_;
    std::vector<RecordedEngine> engines_;
    // component, worker, rank; looked up for each report, so the last one is remembered.
    std::map<std::tuple<std::string, std::string, std::int64_t>, std::uint32_t> index_;
    std::uint32_t last_engine_ = 0;
    Spool spool_;
    std::string record_;
    wire::StepLineParser parser_;
    Event event_;
    bool has_traffic_ = false;
    bool has_inventory_ = false;
    Refusals refusals_;
};

}  // namespace dynaplan::replay
