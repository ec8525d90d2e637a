#include "app/cli/simulate/simulated_engine.hpp"

#include <fmt/format.h>

#include <cstdint>
#include <utility>

#include "app/input/files.hpp"
#include "app/input/trace_files.hpp"
#include "wire/base/cell_text.hpp"
#include "wire/trace/fpm_trace_reader.hpp"

namespace dynaplan::app {

namespace {

Result<void> read_trace(const std::string& path, sim::PassLearner& learner,
                        std::vector<std::string>& warnings) {
    using Step = wire::TraceReader::Step;
    auto input = InputFile::open(path);
    if (!input) return tl::unexpected{input.error()};
    if (input->kind() == InputKind::journal) return failure(path + ": is a journal; use --from");
    wire::TraceReader reader;
    Progress progress;
    std::uint64_t invalid = 0;
    std::string first_invalid;
    for (Step step = reader.next(); step != Step::end; step = reader.next()) {
        if (step == Step::record) learner.add(reader.record().fpm);
        if (step == Step::refused && ++invalid == 1) {
            first_invalid =
                fmt::format(" (line {}: {}: {})", reader.line_number(), wire::describe(reader.error()),
                            wire::quote_cell(wire::explain_trace_line(reader.error(), reader.text())));
        }
        if (step != Step::need_more) continue;
        if (interrupted()) return failure(path + ": interrupted");
        if (auto fed = input->feed(reader); !fed) return fed;
        progress.show("reading " + path, input->done(), input->size());
    }
    if (reader.counts().records == 0) return failure(path + ": contains no FPM records" + first_invalid);
    for (const wire::TraceDamage& damage : reader.damage()) warnings.push_back(damage_line(path, damage));
    if (invalid > 0)
        warnings.push_back(fmt::format("{}: skipped invalid lines: {}{}", path, invalid, first_invalid));
    return {};
}

std::string coverage(const sim::BinnedTime& model, const char* unit) {
    return fmt::format(
        "recorded passes have up to {:.0f} {} and {:.2g} % stall; larger passes are extrapolated",
        model.largest_size(), unit, 100.0 * model.stall_share());
}

}  // namespace

Result<RecordedEngine> read_recorded_engine(const std::vector<std::string>& sources, Mode mode) {
    RecordedEngine engine;
    sim::PassLearner learner;
    for (const std::string& source : sources) {
        const auto paths = find_trace_files(source);
        if (!paths) return tl::unexpected{paths.error()};
        for (const std::string& path : *paths) {
            if (auto read = read_trace(path, learner, engine.warnings); !read)
                return tl::unexpected{read.error()};
        }
        engine.name += (engine.name.empty() ? "" : ", ") + source;
    }
    auto passes = learner.learn(mode);
    if (!passes) return failure(engine.name + ": " + passes.error().message);
    engine.passes = std::move(*passes);
    if (const auto& model = engine.passes->prefill)
        engine.notes.push_back(coverage(*model, "prefill tokens"));
    if (const auto& model = engine.passes->decode)
        engine.notes.push_back(coverage(*model, "decode requests"));
    return engine;
}

}  // namespace dynaplan::app
