#include "model/pass_curve.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include <Eigen/Core>

namespace dynaplan::model {

namespace {

constexpr int states = CurveEstimator::size;
constexpr int knots = PassCurve::knots;
constexpr int context_cost = knots;
constexpr int prompt_cost = knots + 1;
constexpr int reference = CurvePrior::reference_knot;
using Vector = Eigen::Matrix<double, states, 1>;
using Matrix = Eigen::Matrix<double, states, states>;

// All errors are standard deviations of logarithms.
constexpr double unseen_model_factor =
    1.3;                                // another family of models differs more than the measured ones do
constexpr double group_error = 0.01;    // of the mean of many passes
constexpr double pass_error = 0.05;     // of one pass
constexpr double prompt_error = 0.2;    // of its prompts' time, which is not quite linear in the tokens
constexpr double lasting_error = 0.02;  // does not average out, so it is added to each curve
constexpr double hourly_speed_drift = 0.03;
constexpr double shape_memory_s = 86'400.0;
constexpr double drift_step_s = 60.0;  // it takes longer than all else
constexpr double outlier_deviations = 3.0;
constexpr double new_speed_error = 0.08;  // in two intervals in a row

struct Belief {
    Vector mean;
    Matrix covariance;
};

// For an engine whose reference pass takes exactly one second.
Belief shape_of(const CurvePrior& prior) {
    constexpr int doublings = CurvePrior::doublings;
    Eigen::Matrix<double, states, doublings> sums = Eigen::Matrix<double, states, doublings>::Zero();
    Belief shape{Vector::Zero(), Matrix::Zero()};
    for (int k = 0; k < doublings; ++k) {
        const CurvePrior::Normal& growth = prior.growth[static_cast<std::size_t>(k)];
        const Vector moved = Vector::NullaryExpr([k](Eigen::Index i) {
            return k < reference ? (i <= k ? -1.0 : 0.0) : (i > k && i < knots ? 1.0 : 0.0);
        });
        shape.mean += growth.mean * moved;
        sums.col(k) = growth.deviation * moved;
    }
    const Vector common = sums.rowwise().sum();
    shape.covariance = (1.0 - prior.correlation) * sums.lazyProduct(sums.transpose()) +
                       prior.correlation * common * common.transpose();
    for (const auto& [i, cost] :
         {std::pair{context_cost, prior.context_cost}, std::pair{prompt_cost, prior.prompt_cost}}) {
        shape.mean[i] = cost.mean;
        shape.covariance(i, i) = cost.deviation * cost.deviation;
    }
    shape.covariance *= unseen_model_factor * unseen_model_factor;
    return shape;
}

double batch_at(int knot) { return std::ldexp(1.0, knot); }

// The first knot of the piece that holds a batch, and how far along the piece it lies.
std::pair<int, double> piece_of(double batch) {
    if (!(batch > 1.0)) return {0, 0.0};
    const int knot = std::min(std::ilogb(batch), knots - 2);
    return {knot, batch / batch_at(knot) - 1.0};
}

// The seconds that each state adds to a pass. Beyond the last knot, the time grows with the batch.
Vector parts_of(const Vector& state, const PassShape& shape) {
    const auto [knot, along] = piece_of(shape.batch);
    Vector parts = Vector::Zero();
    parts[knot] = std::max(0.0, 1.0 - along) * std::exp(state[knot]);
    parts[knot + 1] = std::min(along, (1.0 + along) / 2.0) * std::exp(state[knot + 1]);
    parts[context_cost] = shape.kv * std::exp(state[context_cost]);
    parts[prompt_cost] = shape.tokens * std::exp(state[prompt_cost]);
    return parts;
}

// Half a doubling of the batch, and a factor of 4 in the prompt tokens.
std::int64_t key_of(const PassShape& shape) {
    constexpr int token_classes = 64;
    return std::ilogb(1.0 + shape.batch * shape.batch) * token_classes +
           (shape.has_prefill() ? 1 + std::ilogb(1.0 + shape.tokens) / 2 : 0);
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
    const std::int64_t key = key_of(pass.shape);
    const auto found = std::ranges::find(open_, key, &Group::key);
    Group& group = found != open_.end() ? *found : open_.emplace_back(Group{key, 0.0, {}});
    group.passes += passes;
    group.sum.seconds += passes * pass.seconds;
    group.sum.shape.tokens += passes * pass.shape.tokens;
    group.sum.shape.batch += passes * pass.shape.batch;
    group.sum.shape.kv += passes * pass.shape.kv;
}

void CurveEstimator::start_from(std::span<const PassSample> passes) {
    std::vector<Group> later = std::exchange(open_, {});
    for (const PassSample& pass : passes) add(pass, 1.0);
    close(0.0);
    open_ = std::move(later);
}

double CurveEstimator::close(double elapsed) {
    if (open_.empty()) return 0.0;
    if (!ready_) start();
    if ((undrifted_s_ += elapsed) >= drift_step_s) drift(std::exchange(undrifted_s_, 0.0));
    notice_new_speed();
    for (const Group& group : open_) learn(group);
    double expected = 0.0;
    for (const Group& group : open_)
        expected += group.passes * parts_of(Vector{mean_.data()}, group.mean().shape).sum();
    open_.clear();
    return expected;
}

void CurveEstimator::start() {
    const Belief shape = shape_of(*prior_);
    const PassSample first = std::ranges::max(open_, {}, &Group::passes).mean();
    Eigen::Map<Vector>{mean_.data()} =
        shape.mean.array() + std::log(first.seconds / parts_of(shape.mean, first.shape).sum());
    Eigen::Map<Matrix>{covariance_.data()} = shape.covariance.array() + 1.0;
    ready_ = true;
}

// The shape returns to the prior around the present speed.
void CurveEstimator::drift(double elapsed) {
    constexpr double hour_s = 3600.0;
    const Belief shape = shape_of(*prior_);
    Eigen::Map<Vector> mean{mean_.data()};
    Eigen::Map<Matrix> covariance{covariance_.data()};
    const double kept = std::exp(-elapsed / shape_memory_s);
    Matrix step = kept * Matrix::Identity();
    step.col(reference).array() += 1.0 - kept;
    mean = (step * mean + (1.0 - kept) * shape.mean).eval();
    covariance = (step * covariance * step.transpose() + (1.0 - kept * kept) * shape.covariance).eval();
    covariance.array() += hourly_speed_drift * hourly_speed_drift * elapsed / hour_s;
}

// One interval that is far off is an outlier. The second one in a row makes the speed uncertain again.
void CurveEstimator::notice_new_speed() {
    const Eigen::Map<const Vector> mean{mean_.data()};
    Eigen::Map<Matrix> covariance{covariance_.data()};
    double seconds = 0.0;
    Vector parts = Vector::Zero();
    for (const Group& group : open_) {
        seconds += group.sum.seconds;
        parts += group.passes * parts_of(mean, group.mean().shape);
    }
    const Vector shares = parts / parts.sum();
    const double error = std::log(seconds / parts.sum());
    const double usual =
        std::max(new_speed_error, outlier_deviations * std::sqrt(shares.dot(covariance * shares)));
    const double before = std::exchange(surprise_, std::abs(error) > usual ? error : 0.0);
    if (before * surprise_ > 0.0) covariance.array() += std::min(before * before, error * error);
}

// The time is not linear in the states, so the step is repeated from where it led.
void CurveEstimator::learn(const Group& group) {
    constexpr int most_rounds = 4;
    constexpr double small_step = 0.05;
    const PassSample pass = group.mean();
    Eigen::Map<Vector> mean{mean_.data()};
    Eigen::Map<Matrix> covariance{covariance_.data()};
    Vector state = mean;
    Vector moved;
    double variance = 0.0;
    for (int round = 0; round < most_rounds; ++round) {
        const Vector parts = parts_of(state, pass.shape);
        const Vector shares = parts / parts.sum();
        const double error = std::log(pass.seconds / parts.sum()) + shares.dot(state - mean);
        const double of_prompts = prompt_error * shares[prompt_cost];
        moved = covariance * shares;
        variance = shares.dot(moved) + group_error * group_error + of_prompts * of_prompts +
                   pass_error * pass_error / group.passes;
        variance = std::max(variance, error * error / (outlier_deviations * outlier_deviations));
        const Vector next = mean + moved * (error / variance);
        const double step = (next - state).cwiseAbs().maxCoeff();
        state = next;
        if (step < small_step) break;
    }
    if (!state.allFinite()) return;
    mean = state;
    covariance -= moved * moved.transpose() / variance;
}

PassTimes CurveEstimator::likely() const {
    PassTimes times{{}, std::exp(mean_[context_cost]), std::exp(mean_[prompt_cost])};
    double least = 0.0;
    for (std::size_t knot = 0; knot < PassCurve::knots; ++knot)
        times.by_batch.seconds[knot] = least = std::max(least, std::exp(mean_[knot]));
    return times;
}

CurveRange CurveEstimator::range(const RequestTokens& tokens) const {
    constexpr double deviations = 1.645;  // nine of ten normal errors are smaller
    const Eigen::Map<const Matrix> covariance{covariance_.data()};
    const PassTimes times = likely();
    CurveRange range;
    for (std::size_t k = 0; k < PassCurve::knots; ++k) {
        const int knot = static_cast<int>(k);
        const Eigen::Vector3d parts{times.by_batch.seconds[k],
                                    batch_at(knot) * tokens.context * times.context_token,
                                    batch_at(knot) * tokens.prompt * times.prompt_token};
        const Eigen::Vector3d shares = parts / parts.sum();
        const std::array<int, 3> used{knot, context_cost, prompt_cost};
        const Eigen::Matrix3d among = covariance(used, used);
        const double factor =
            std::exp(deviations * std::sqrt(shares.dot(among * shares) + lasting_error * lasting_error));
        const std::size_t before = k > 0 ? k - 1 : k;
        range.fast.seconds[k] = std::max(range.fast.seconds[before], parts.sum() / factor);
        range.likely.seconds[k] = parts.sum();
        range.slow.seconds[k] = std::max(range.slow.seconds[before], parts.sum() * factor);
    }
    return range;
}

}  // namespace dynaplan::model
