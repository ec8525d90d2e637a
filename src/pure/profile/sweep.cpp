#include "profile/sweep.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <initializer_list>
#include <limits>

#include "core/plural.hpp"
#include "profile/triangulation.hpp"

namespace dynaplan::profile {

namespace {

constexpr std::size_t points_max = 2000;

std::string text_of(double value) {
    std::array<char, 32> digits{};
    return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr};
}

struct Bounds {
    double least = 0.0;
    double most = 1e12;
    std::string_view above = "value is too large";  // what to say of values beyond `most`
};

// The first value that breaks a bound stands for all; the number of the point counts from 1.
bool check_column(const ProfileColumn& column, Bounds bounds, Findings& findings) {
    const auto refuse = [&](const std::string& what) {
        findings.problems.push_back(std::string{column.name} + ' ' + what);
        return false;
    };
    if (!column.problem.empty()) return refuse(column.problem);
    if (column.values.empty()) return refuse("has no values");
    for (std::size_t i = 0; i < column.values.size(); ++i) {
        const double value = column.values[i];
        const std::string place = " at point " + std::to_string(i + 1);
        if (!std::isfinite(value)) return refuse("has a missing or non-finite value" + place);
        if (value < bounds.least)
            return refuse("is " + text_of(value) + place + ": must be at least " + text_of(bounds.least));
        if (value > bounds.most)
            return refuse("is " + text_of(value) + place + ": " + std::string{bounds.above});
    }
    return true;
}

// Columns that cannot be used have been reported already.
bool check_lengths(std::initializer_list<const ProfileColumn*> columns, Findings& findings) {
    std::string lengths;
    std::size_t shortest = std::numeric_limits<std::size_t>::max();
    std::size_t longest = 0;
    for (const ProfileColumn* column : columns) {
        if (column->values.empty()) continue;
        shortest = std::min(shortest, column->values.size());
        longest = std::max(longest, column->values.size());
        lengths += (lengths.empty() ? "" : ", ") + std::string{column->name} + ' ' +
                   std::to_string(column->values.size());
    }
    if (longest > points_max) {
        findings.problems.push_back("too many points: " + std::to_string(longest) + " (limit " +
                                    std::to_string(points_max) + ")");
        return false;
    }
    if (shortest < longest) {
        findings.problems.push_back("column lengths differ: " + lengths);
        return false;
    }
    return true;
}

// True when there is no triangle that deserves the name. Both axes are brought to 0..1 first.
bool on_one_line(const std::vector<DecodePoint>& points) {
    const auto [left, right] = std::minmax_element(
        points.begin(), points.end(), [](const auto& a, const auto& b) { return a.kv_usage < b.kv_usage; });
    const auto [low, high] =
        std::minmax_element(points.begin(), points.end(),
                            [](const auto& a, const auto& b) { return a.context_length < b.context_length; });
    const double width = right->kv_usage - left->kv_usage;
    const double height = high->context_length - low->context_length;
    if (!(width > 0.0) || !(height > 0.0)) return true;
    const auto from_first = [&](const DecodePoint& p) {
        return PlanePoint{(p.kv_usage - points[0].kv_usage) / width,
                          (p.context_length - points[0].context_length) / height};
    };
    PlanePoint far;
    for (const DecodePoint& p : points) {
        const PlanePoint way = from_first(p);
        if (std::hypot(way.x, way.y) > std::hypot(far.x, far.y)) far = way;
    }
    constexpr double breadth_min = 1e-9;
    return std::none_of(points.begin(), points.end(), [&](const DecodePoint& p) {
        const PlanePoint way = from_first(p);
        return std::abs(far.x * way.y - far.y * way.x) > breadth_min * std::hypot(far.x, far.y);
    });
}

// Of points at the same place the first one stays.
void drop_repeated(std::vector<DecodePoint>& points, Findings& findings) {
    std::vector<DecodePoint> kept;
    for (const DecodePoint& p : points) {
        const bool known = std::any_of(kept.begin(), kept.end(), [&](const DecodePoint& k) {
            return k.kv_usage == p.kv_usage && k.context_length == p.context_length;
        });
        if (!known) kept.push_back(p);
    }
    if (kept.size() < points.size()) {
        findings.notes.push_back(pluralized(points.size() - kept.size(), "duplicate point") +
                                 " ignored (same load as an earlier point)");
    }
    points = std::move(kept);
}

}  // namespace

std::optional<PrefillSweep> check(const PrefillColumns& c, Findings& findings) {
    bool fine = check_column(c.isl, {1.0}, findings);
    if (fine) {
        std::vector<double> isl = c.isl.values;
        std::sort(isl.begin(), isl.end());
        const auto twice = std::adjacent_find(isl.begin(), isl.end());
        if (twice != isl.end()) {
            findings.problems.push_back(std::string{c.isl.name} + " has " + text_of(*twice) +
                                        " more than once");
            fine = false;
        }
    }
    fine = check_column(c.ttft_ms, {}, findings) && fine;
    fine = check_column(c.throughput_per_gpu, {}, findings) && fine;
    fine = check_lengths({&c.isl, &c.ttft_ms, &c.throughput_per_gpu}, findings) && fine;
    if (!fine) return std::nullopt;

    PrefillSweep sweep;
    for (std::size_t i = 0; i < c.isl.values.size(); ++i)
        sweep.points.push_back(
            {c.isl.values[i], Millis{c.ttft_ms.values[i]}, c.throughput_per_gpu.values[i]});
    const auto shorter = [](const PrefillPoint& a, const PrefillPoint& b) { return a.isl < b.isl; };
    if (!std::is_sorted(sweep.points.begin(), sweep.points.end(), shorter)) {
        std::sort(sweep.points.begin(), sweep.points.end(), shorter);
        findings.notes.push_back(std::string{c.isl.name} +
                                 " is not in ascending order: the points were sorted");
    }
    constexpr std::array few{"only 1 point: using it for every input length",
                             "only 2 points: using linear interpolation",
                             "only 3 points: using quadratic interpolation"};
    if (sweep.points.size() <= few.size()) findings.notes.emplace_back(few.at(sweep.points.size() - 1));
    return sweep;
}

std::optional<DecodeSweep> check(const DecodeColumns& c, Findings& findings) {
    // The profiler's own shares end below 1; a little more is a cache that was full to the last block.
    const Bounds share{0.0, 1.5, "must be a fraction from 0 to 1, not a percentage"};
    bool fine = check_column(c.kv_usage, share, findings);
    fine = check_column(c.context_length, {1.0}, findings) && fine;
    fine = check_column(c.itl_ms, {}, findings) && fine;
    fine = check_column(c.throughput_per_gpu, {}, findings) && fine;
    fine =
        check_lengths({&c.kv_usage, &c.context_length, &c.itl_ms, &c.throughput_per_gpu}, findings) && fine;
    if (!check_column(c.max_kv_tokens, {1.0}, findings)) {
        fine = false;
    } else if (c.max_kv_tokens.values.size() > 1) {
        findings.problems.push_back(std::string{c.max_kv_tokens.name} + " has " +
                                    std::to_string(c.max_kv_tokens.values.size()) + " values, expected 1");
        fine = false;
    }
    if (!fine) return std::nullopt;

    DecodeSweep sweep;
    sweep.max_kv_tokens = c.max_kv_tokens.values[0];
    for (std::size_t i = 0; i < c.kv_usage.values.size(); ++i) {
        sweep.points.push_back({c.kv_usage.values[i], c.context_length.values[i], Millis{c.itl_ms.values[i]},
                                c.throughput_per_gpu.values[i]});
    }
    drop_repeated(sweep.points, findings);
    if (on_one_line(sweep.points)) {
        findings.problems.push_back(
            "the points are collinear: measure at least 2 context lengths, each under several loads");
        return std::nullopt;
    }
    return sweep;
}

bool is_sound(const PrefillSweep& sweep) {
    PrefillColumns columns;
    for (const PrefillPoint& p : sweep.points) {
        columns.isl.values.push_back(p.isl);
        columns.ttft_ms.values.push_back(p.ttft.count());
        columns.throughput_per_gpu.values.push_back(p.throughput_per_gpu);
    }
    Findings findings;
    return check(columns, findings) && std::is_sorted(columns.isl.values.begin(), columns.isl.values.end());
}

bool is_sound(const DecodeSweep& sweep) {
    DecodeColumns columns;
    for (const DecodePoint& p : sweep.points) {
        columns.kv_usage.values.push_back(p.kv_usage);
        columns.context_length.values.push_back(p.context_length);
        columns.itl_ms.values.push_back(p.itl.count());
        columns.throughput_per_gpu.values.push_back(p.throughput_per_gpu);
    }
    columns.max_kv_tokens.values.push_back(sweep.max_kv_tokens);
    Findings findings;
    const auto checked = check(columns, findings);
    return checked && checked->points.size() == sweep.points.size();
}

}  // namespace dynaplan::profile
