#include "profile/decode_interpolator.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "core/assert.hpp"
#include "profile/delaunay.hpp"
#include "profile/surface.hpp"

namespace dynaplan::profile {

namespace {

constexpr std::size_t resolution = 100;  // cells along each axis

// Cell i of an axis from 0 to `end`; the last one is exactly there.
double axis(std::size_t i, double end) {
    constexpr auto steps = static_cast<double>(resolution - 1);
    return i == resolution - 1 ? end : static_cast<double>(i) * (end / steps);
}

// The cell nearest to a place on the axis; what is no number is taken as 0.
std::size_t cell_of(double place, double end) {
    const double cell = std::nearbyint(place / axis(1, end));  // halves to even, as the reference rounds
    if (!(cell > 0.0)) return 0;
    return cell < static_cast<double>(resolution) ? static_cast<std::size_t>(cell) : resolution - 1;
}

std::vector<PlanePoint> places_of(const DecodeSweep& sweep) {
    std::vector<PlanePoint> places;
    for (const DecodePoint& p : sweep.points) places.push_back({p.kv_usage, p.context_length});
    return places;
}

template <class Value>
Surface surface_of(const Triangulation& mesh, const DecodeSweep& sweep, const Value& value) {
    std::vector<double> values;
    for (const DecodePoint& p : sweep.points) values.push_back(value(p));
    return {mesh, values};
}

// By plain distance, as the reference has it: since context lengths are thousands and usage ends at 1, that
// is the nearest context length, then the nearest usage. The first of several.
const DecodePoint& nearest(const DecodeSweep& sweep, PlanePoint place) {
    const auto distance = [&](const DecodePoint& p) {
        const PlanePoint way = PlanePoint{p.kv_usage, p.context_length} - place;
        return way.x * way.x + way.y * way.y;
    };
    return *std::min_element(sweep.points.begin(), sweep.points.end(),
                             [&](const auto& a, const auto& b) { return distance(a) < distance(b); });
}

bool is_better(const DecodeLoad& a, const DecodeLoad& b) {
    if (a.measured != b.measured) return a.measured;
    return a.throughput_per_gpu > b.throughput_per_gpu;
}

}  // namespace

Result<DecodeInterpolator> DecodeInterpolator::make(DecodeSweep sweep) {
    Result<std::vector<Triangle>> triangles = delaunay(places_of(sweep));
    if (!triangles) return tl::unexpected{triangles.error()};
    return DecodeInterpolator{std::move(sweep), std::move(*triangles)};
}

DecodeInterpolator::DecodeInterpolator(DecodeSweep sweep, std::vector<Triangle> triangles)
    : sweep_{std::move(sweep)}, triangles_{std::move(triangles)} {
    DYNAPLAN_ASSERT(!sweep_.points.empty());
    for (const DecodePoint& p : sweep_.points) context_max_ = std::max(context_max_, p.context_length);
    const Triangulation mesh{places_of(sweep_), triangles_};
    const Surface itl_ms = surface_of(mesh, sweep_, [](const DecodePoint& p) { return p.itl.count(); });
    const Surface throughput =
        surface_of(mesh, sweep_, [](const DecodePoint& p) { return p.throughput_per_gpu; });
    cells_.reserve(resolution * resolution);
    for (std::size_t row = 0; row < resolution; ++row) {
        for (std::size_t column = 0; column < resolution; ++column) {
            const PlanePoint place{axis(column, 1.0), axis(row, context_max_)};
            if (const auto inside = mesh.locate(place)) {
                cells_.push_back({itl_ms(*inside), throughput(*inside), true});
            } else {
                const DecodePoint& p = nearest(sweep_, place);
                cells_.push_back({p.itl.count(), p.throughput_per_gpu, false});
            }
        }
    }
}

std::size_t DecodeInterpolator::row_of(double context_length) const {
    return cell_of(context_length, context_max_);
}

DecodeLoad DecodeInterpolator::load(std::size_t row, std::size_t column) const {
    const Cell& cell = cells_[row * resolution + column];
    return {axis(column, 1.0), Millis{cell.itl_ms}, cell.throughput_per_gpu, cell.measured};
}

DecodeLoad DecodeInterpolator::at(double concurrency, double context_length) const {
    const double usage = concurrency * context_length / sweep_.max_kv_tokens;
    DecodeLoad found = load(row_of(context_length), cell_of(usage, 1.0));
    found.measured = found.measured && usage <= 1.0 && context_length <= context_max_;
    return found;
}

DecodeLoad DecodeInterpolator::best(Millis itl_target, double context_length, BestLoad rule) const {
    const std::size_t row = row_of(context_length);
    std::optional<DecodeLoad> best;
    for (std::size_t column = resolution; column-- > 0;) {
        const DecodeLoad next = load(row, column);
        if (next.itl <= itl_target && (!best || is_better(next, *best))) best = next;
        if (best && rule == BestLoad::highest_usage) break;
    }
    if (!best) best = load(row, 0);
    best->measured = best->measured && context_length <= context_max_;
    return *best;
}

}  // namespace dynaplan::profile
