#include "model/pass_curve.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include <Eigen/Cholesky>
#include <Eigen/Core>
#include <Eigen/LU>

namespace dynaplan::model {

namespace {

// The costs are those of a pass of one request, of each doubling of its batch, and these three.
constexpr int knots = PassCurve::knots;
constexpr int context_cost = knots;
constexpr int prompt_cost = knots + 1;
constexpr int request_cost = knots + 2;
constexpr int count = CurveEstimator::size;
using Vector = Eigen::Matrix<double, count, 1>;
using Matrix = Eigen::Matrix<double, count, count>;

// All errors are standard deviations, as shares.
constexpr double unseen_model_factor = 1.3;  // other families differ more than the measured ones
// The sweeps hardly show these costs, and small models or slow devices have far higher ones.
constexpr double context_deviation = 1.0;
constexpr double request_deviation = 1.5;
constexpr double group_error = 0.01;    // of the mean of many passes
constexpr double pass_error = 0.05;     // of one pass
constexpr double prompt_error = 0.2;    // of its prompts' time, which is not quite linear in the tokens
constexpr double lasting_error = 0.02;  // does not average out, so it is added to each curve
constexpr double hourly_speed_drift = 0.03;
constexpr double hourly_cost_drift = 0.05;
constexpr double drift_step_s = 60.0;         // it takes longer than all else
constexpr double implausible_squares = 35.0;  // of deviations; by the prior, 1 engine in 1,000 has more
constexpr double outlier_deviations = 3.0;
constexpr double new_speed_error = 0.08;  // in two intervals in a row

// About each cost as a share of the first, so it says nothing about the speed.
struct Prior {
    Vector mean;
    Matrix precision;  // of the distances from it
};

Prior prior_of(const CurvePrior& measured) {
    Vector mean = Vector::Zero();
    Vector deviation = Vector::Ones();
    const auto set = [&](int cost, CurvePrior::Normal normal) {
        mean[cost] = normal.mean;
        deviation[cost] = unseen_model_factor * normal.deviation;
    };
    for (int k = 1; k < knots; ++k) set(k, measured.doubling_cost[static_cast<std::size_t>(k - 1)]);
    set(context_cost,
        {measured.context_cost.mean, std::max(measured.context_cost.deviation, context_deviation)});
    set(prompt_cost, measured.prompt_cost);
    // The token that a request decodes takes as much arithmetic as a prompt token.
    set(request_cost, {measured.prompt_cost.mean, request_deviation});
    Matrix among = Matrix::Identity();
    for (int j = 1; j < knots; ++j) {
        for (int k = 1; k < knots; ++k) among(j, k) = std::pow(measured.correlation, std::abs(j - k));
    }
    const Matrix covariance = deviation.asDiagonal() * among * deviation.asDiagonal();
    return {mean.array().exp(), covariance.llt().solve(Matrix::Identity())};
}

const Prior& prior() {
    static const Prior measured = prior_of(measured_prior);
    return measured;
}

// How far the costs are from the usual ones, and how that changes with the logarithm of each.
struct Distance {
    Vector value;
    Matrix slopes;
};

// A doubling costs nearly nothing on many engines, and far more than usual on none, so it counts by its size.
// The logarithm keeps it positive, and measures the other costs.
Distance distance_of(const Vector& costs) {
    constexpr double least_share = 0.2;
    const Vector shares = (costs / costs[0]).cwiseQuotient(prior().mean);
    Distance distance{shares.array().log(), Matrix::Identity()};
    for (int k = 1; k < knots; ++k) {
        const double size = distance.slopes(k, k) = std::max(least_share, shares[k]);
        distance.value[k] =
            size - 1.0 + least_share * std::min(0.0, distance.value[k] - std::log(least_share));
    }
    distance.slopes.col(0) -= distance.slopes.diagonal().eval();
    return distance;
}

double batch_at(int knot) { return static_cast<double>(1U << static_cast<unsigned>(knot)); }

// The first knot of the piece that holds a batch, and how far along the piece it lies.
std::pair<int, double> piece_of(double batch) {
    if (!(batch > 1.0)) return {0, 0.0};
    const int knot = std::min(std::ilogb(batch), knots - 2);
    return {knot, batch / batch_at(knot) - 1.0};
}

// How often a pass has each cost.
Vector terms_of(const PassShape& shape) {
    const auto [knot, along] = piece_of(shape.batch);
    Vector terms = Vector::Zero();
    terms.head(knot + 1).setOnes();
    terms[knot + 1] = std::min(1.0, along);
    terms *= std::max(1.0, shape.batch / PassCurve::largest_batch);
    terms[context_cost] = shape.kv;
    terms[prompt_cost] = shape.tokens;
    terms[request_cost] = std::max(0.0, shape.batch - 1.0);
    return terms;
}

// Half a doubling of the batch, and a factor of 4 in the prompt tokens.
std::int64_t key_of(const PassShape& shape) {
    constexpr int token_classes = 64;
    return std::ilogb(1.0 + shape.batch * shape.batch) * token_classes +
           (shape.has_prefill() ? 1 + std::ilogb(1.0 + shape.tokens) / 2 : 0);
}

// About a tenth of the context of a request. Only single passes measure that well enough to tell its cost.
std::int64_t context_key_of(const PassShape& shape) {
    constexpr double least_batch = 16.0;  // a smaller one varies enough by itself
    constexpr unsigned finer_bits = 20;   // of a float
    if (shape.has_prefill() || shape.batch < least_batch) return 0;
    const auto context = std::bit_cast<std::uint32_t>(static_cast<float>(shape.kv / shape.batch));
    return static_cast<std::int64_t>(context >> finer_bits) << finer_bits;
}

}  // namespace

double PassCurve::at(double batch) const {
    const auto [knot, along] = piece_of(batch);
    const auto first = static_cast<std::size_t>(knot);
    if (along > 1.0) return seconds.back() * (1.0 + along) / 2.0;
    return std::lerp(seconds[first], seconds[first + 1], along);
}

double PassCurve::batch_within(double longest, double most) const {
    most = std::min(most, largest_batch);
    if (at(most) <= longest) return most;
    if (seconds[0] > longest) return 0.0;
    std::size_t knot = 0;
    while (seconds[knot + 1] <= longest) ++knot;
    const double along = (longest - seconds[knot]) / (seconds[knot + 1] - seconds[knot]);
    return batch_at(static_cast<int>(knot)) * (1.0 + along);
}

PassSample CurveEstimator::Group::mean() const {
    return {{sum.shape.tokens / passes, 0.0, sum.shape.batch / passes, sum.shape.kv / passes},
            sum.seconds / passes};
}

void CurveEstimator::add(const PassSample& pass, double passes) {
    if (!(pass.seconds * passes > 0.0)) return;
    const std::int64_t key = key_of(pass.shape) + (passes == 1.0 ? context_key_of(pass.shape) : 0);
    const auto found = std::ranges::find(open_, key, &Group::key);
    Group& group = found != open_.end() ? *found : open_.emplace_back(Group{key, 0.0, {}});
    // A count of passes can be off by one. A batch that never varies would then seem to, and its time with
    // it.
    const double whole = std::round(pass.shape.batch);
    const double steady = whole > 0.0 ? passes * pass.shape.batch / whole : passes;
    group.passes += std::abs(steady - passes) <= 1.0 ? steady : passes;
    group.sum.seconds += passes * pass.seconds;
    group.sum.shape.tokens += passes * pass.shape.tokens;
    group.sum.shape.batch += passes * pass.shape.batch;
    group.sum.shape.kv += passes * pass.shape.kv;
}

CurveEstimator CurveEstimator::of(std::span<const PassSample> samples, double passes) {
    CurveEstimator curve;
    for (const PassSample& sample : samples) curve.add(sample, passes);
    curve.close(0.0);
    return curve;
}

void CurveEstimator::start_from(std::span<const PassSample> passes) {
    std::vector<Group> later = std::exchange(open_, {});
    for (const PassSample& pass : passes) add(pass, 1.0);
    close(0.0);
    open_ = std::move(later);
}

double CurveEstimator::close(double elapsed) {
    constexpr double hour_s = 3600.0;
    if (open_.empty()) return 0.0;
    if (!ready_) start();
    change_age_s_ = std::min(change_age_s_ + elapsed, 24.0 * hour_s);
    if (doubted_share() <= 0.0) change_ = largest_change_ = 0.0;
    bool has_news = (undrifted_s_ += elapsed) >= drift_step_s;
    if (has_news) {
        const double hours = std::exchange(undrifted_s_, 0.0) / hour_s;
        drift(hours * hourly_speed_drift * hourly_speed_drift, hours * hourly_cost_drift * hourly_cost_drift);
    }
    has_news |= notice_new_speed();
    for (const Group& group : open_) has_news |= learn(group);
    if (has_news) solve();
    double expected = 0.0;
    for (const Group& group : open_)
        expected += group.passes * terms_of(group.mean().shape).dot(Vector{costs_.data()});
    open_.clear();
    return expected;
}

void CurveEstimator::start() {
    const Vector usual = prior().mean;
    const PassSample first = std::ranges::max(open_, {}, &Group::passes).mean();
    Eigen::Map<Vector>{costs_.data()} = usual * (first.seconds / terms_of(first.shape).dot(usual));
    covariance_.fill(1.0);
    ready_ = true;
}

// Earlier passes tell less about costs that may have changed since.
void CurveEstimator::drift(double speed_variance, double cost_variance) {
    const Eigen::Map<const Vector> costs{costs_.data()};
    Eigen::Map<Matrix> information{information_.data()};
    Eigen::Map<Vector> evidence{evidence_.data()};
    const Matrix change = Matrix::Constant(speed_variance) + cost_variance * Matrix::Identity();
    const Matrix known = costs.asDiagonal() * information * costs.asDiagonal();
    const Matrix kept = costs.cwiseInverse().asDiagonal() * (Matrix::Identity() + known * change).inverse() *
                        costs.asDiagonal();
    const Matrix left = kept * information;
    information = (left + left.transpose()) / 2.0;
    evidence = (kept * evidence).eval();
}

// One interval that is far off is an outlier. The second one in a row shows a new speed.
bool CurveEstimator::notice_new_speed() {
    Eigen::Map<Vector> costs{costs_.data()};
    Eigen::Map<Matrix> covariance{covariance_.data()};
    double seconds = 0.0;
    Vector parts = Vector::Zero();
    for (const Group& group : open_) {
        seconds += group.sum.seconds;
        parts += group.passes * terms_of(group.mean().shape).cwiseProduct(costs);
    }
    const Vector shares = parts / parts.sum();
    const double error = std::log(seconds / parts.sum());
    const double of_prompts = prompt_error * shares[prompt_cost];
    const double usual =
        std::max(new_speed_error,
                 outlier_deviations * std::sqrt(shares.dot(covariance * shares) + of_prompts * of_prompts));
    const double before = std::exchange(surprise_, std::abs(error) > usual ? error : 0.0);
    if (before * surprise_ <= 0.0) return false;
    const double variance = std::min(before * before, error * error);
    const double factor = std::exp(std::copysign(std::sqrt(variance), error));
    change_ = doubted_share() * change_ + std::log(factor);
    largest_change_ = std::max(doubted_share() * largest_change_, std::sqrt(variance));
    change_age_s_ = 0.0;
    costs *= factor;
    Eigen::Map<Matrix>{information_.data()} /= factor * factor;
    Eigen::Map<Vector>{evidence_.data()} /= factor;
    covariance.array() += variance;
    drift(variance, 0.0);
    return true;
}

double CurveEstimator::doubted_share() const {
    constexpr double doubt_s = 180.0;  // new replicas have usually run smaller batches by then
    return std::max(0.0, 1.0 - std::pow(change_age_s_ / doubt_s, 2.0));
}

bool CurveEstimator::is_unsettled() const {
    constexpr double large_change = 0.2;
    return doubted_share() * largest_change_ > large_change;
}

// A time that is far from all that seemed possible counts less. Returns whether the passes tell enough
// to be worth a new solution now.
bool CurveEstimator::learn(const Group& group) {
    const PassSample pass = group.mean();
    const Vector terms = terms_of(pass.shape);
    const Vector parts = terms.cwiseProduct(Vector{costs_.data()});
    const Vector shares = parts / parts.sum();
    const double error = std::log(pass.seconds / parts.sum()) / outlier_deviations;
    const double of_prompts = prompt_error * shares[prompt_cost];
    const double noise =
        group_error * group_error + of_prompts * of_prompts + pass_error * pass_error / group.passes;
    const double doubt = shares.dot(Eigen::Map<const Matrix>{covariance_.data()} * shares);
    const double scale = doubt > noise ? std::max(pass.seconds, parts.sum()) : parts.sum();
    const double weight = 1.0 / (std::max(noise, error * error - doubt) * scale * scale);
    if (!std::isfinite(weight * pass.seconds)) return false;
    Eigen::Map<Matrix>{information_.data()}.noalias() += weight * terms * terms.transpose();
    Eigen::Map<Vector>{evidence_.data()} += weight * pass.seconds * terms;
    constexpr double news_share = 0.25;  // of what is known about such passes
    return doubt > news_share * noise;
}

// Gauss-Newton steps from the last result. The passes are linear in the costs, and the prior is not.
void CurveEstimator::solve() {
    constexpr int most_rounds = 24;
    constexpr int full_rounds = 3;
    constexpr double small_step = 0.05;
    constexpr double most_fall = 0.6;
    const Eigen::Map<const Matrix> information{information_.data()};
    Vector costs{costs_.data()};
    Eigen::LLT<Matrix> factors;
    double squares = 0.0;
    Vector moved;
    for (int round = 0; round < most_rounds; ++round) {
        const Distance distance = distance_of(costs);
        const Matrix pull = distance.slopes.transpose().lazyProduct(prior().precision);
        squares = distance.value.dot(prior().precision * distance.value);
        factors.compute(costs.asDiagonal() * information * costs.asDiagonal() +
                        pull.lazyProduct(distance.slopes));
        const Vector step = factors.solve(costs.cwiseProduct(Vector{evidence_.data()} - information * costs) -
                                          pull * distance.value);
        if (factors.info() != Eigen::Success || !step.allFinite()) return;
        // Full steps can swing for good between two costs that explain the same passes.
        const double divisor = std::max(round < full_rounds ? 1.0 : 2.0, -step.minCoeff() / most_fall);
        moved = Vector::Ones() + step / divisor;
        costs.array() *= moved.array();
        if (step.cwiseAbs().maxCoeff() < small_step) break;
    }
    Eigen::Map<Vector>{costs_.data()} = costs;
    // Only passes that contradict each other call for costs that no engine has. The newer ones then win.
    if (squares > implausible_squares) {
        Eigen::Map<Matrix>{information_.data()} /= 2.0;
        Eigen::Map<Vector>{evidence_.data()} /= 2.0;
    }
    Eigen::Map<Matrix>{covariance_.data()} =
        factors.solve(Matrix::Identity()).cwiseQuotient(moved * moved.transpose());
}

PassTimes CurveEstimator::likely() const {
    PassTimes times{{}, costs_[context_cost], costs_[prompt_cost]};
    double sum = 0.0;
    for (std::size_t knot = 0; knot < PassCurve::knots; ++knot)
        times.by_batch.seconds[knot] =
            (sum += costs_[knot]) + (batch_at(static_cast<int>(knot)) - 1.0) * costs_[request_cost];
    return times;
}

TimeRange<double> CurveEstimator::seconds(const PassShape& shape) const {
    constexpr double deviations = 1.645;  // nine of ten normal errors are smaller
    const Vector parts = terms_of(shape).cwiseProduct(Vector{costs_.data()});
    const double likely = parts.sum();
    const double variance =
        parts.dot(Eigen::Map<const Matrix>{covariance_.data()}.lazyProduct(parts)) / (likely * likely);
    const double factor = std::exp(deviations * std::sqrt(variance + lasting_error * lasting_error));
    return {likely / factor, likely, likely * factor};
}

TimeRange<PassCurve> CurveEstimator::range(const RequestTokens& tokens) const {
    TimeRange<PassCurve> range;
    const double earlier = std::exp(-doubted_share() * change_ - (change_age_s_ > 0.0 ? surprise_ : 0.0));
    for (std::size_t k = 0; k < PassCurve::knots; ++k) {
        const double batch = batch_at(static_cast<int>(k));
        const TimeRange<double> pass = seconds({batch * tokens.prompt, 0.0, batch, batch * tokens.context});
        const std::size_t before = k > 0 ? k - 1 : k;
        range.fast.seconds[k] =
            std::max(range.fast.seconds[before], std::min(pass.fast, earlier * pass.likely));
        range.likely.seconds[k] = pass.likely;
        range.slow.seconds[k] =
            std::max(range.slow.seconds[before], std::max(pass.slow, earlier * pass.likely));
    }
    return range;
}

}  // namespace dynaplan::model
