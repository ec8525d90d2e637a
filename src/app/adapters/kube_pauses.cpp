#include "app/adapters/kube_pauses.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "net/http/http_status.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

namespace {

constexpr Seconds repair_interval{30.0};  // in the long run
constexpr double repairs_at_once = 30.0;
constexpr Seconds refusal_wait{300.0};

TimePoint unix_time() { return TimePoint{} + Seconds{std::chrono::system_clock::now().time_since_epoch()}; }

TimePoint steady_time() { return TimePoint{} + Seconds{std::chrono::steady_clock::now().time_since_epoch()}; }

std::string without_kind(const std::string& name) { return name.substr(name.find('/') + 1); }

std::string patch_body(const cluster::PausePatch& patch, const wire::PauseMarks& marks, bool if_unchanged) {
    std::string body;
    wire::JsonWriter w{body};
    w.begin_object();
    if (patch.shares_ownership) w.member("apiVersion", marks.api_version).member("kind", marks.kind);
    w.key("metadata").begin_object();
    if (patch.shares_ownership) w.member("name", without_kind(patch.object));
    if (if_unchanged && !marks.resource_version.empty()) w.member("resourceVersion", marks.resource_version);
    w.key("annotations").begin_object();
    for (const auto& [name, value] : patch.annotations) w.member_or_null(name, value);
    w.end_object().end_object().end_object();
    return body;
}

}  // namespace

struct KubePauses::Write {
    std::vector<cluster::PausePatch> patches{};
    std::function<void(Result<void>)> done{};
    std::size_t next = 0;
    std::size_t sent = 0;
    std::size_t changed = 0;
    std::string error{};  // the first one

    [[nodiscard]] Result<void> failed(const std::string& cause) const {
        const std::string extent =
            changed == 0 ? "not changed" : fmt::format("changed on only {} of {} workloads", changed, sent);
        return failure(fmt::format("the annotation {} was {}: {}", wire::pause_annotation, extent, cause));
    }
};

void KubePauses::start(Planner planner, const std::vector<std::string>& workloads, wire::WorkerGraph graph) {
    std::vector<std::string> names(workloads.size());
    std::ranges::transform(workloads, names.begin(), without_kind);
    if (names.empty()) names.push_back(graph.name);
    kept_ = cluster::PauseOrders{std::move(names)};
    planner_ = std::move(planner);
    graph_ = std::move(graph);
    conclude();
}

std::optional<wire::Pause> KubePauses::in_force() const {
    return concluded_.in_force(planner_ ? planner_->settled_wall() : unix_time());
}

std::vector<cluster::PauseNotice> KubePauses::conclude() {
    if (std::string stored = planner_ ? planner_->stored_record() : record_; stored != record_) {
        record_ = std::move(stored);
        kept_.recall(record_);
    }
    concluded_ = kept_;
    return concluded_.observe(graph_, unix_time());
}

void KubePauses::publish() {
    if (!planner_) return;
    const Planner& planner = *planner_;
    planner.on_pause(in_force());
    if (!planner.leads() || !read_as_leader_) return;
    if (const std::string record = kept_.record(); std::exchange(record_, record) != record)
        planner.store_record(record);
}

void KubePauses::observe(const wire::WorkerGraph& graph) {
    if (!planner_) return;
    const Planner& planner = *planner_;
    graph_ = graph;
    const std::vector<cluster::PauseNotice> notices = conclude();
    read_as_leader_ = planner.leads();
    if (read_as_leader_) kept_ = concluded_;
    publish();
    if (!read_as_leader_) return;
    for (const cluster::PauseNotice& notice : notices) {
        if (std::exchange(told_, notice) != notice) planner.on_notice(notice);
    }
    const std::vector<cluster::PausePatch> patches =
        planner.advisory() ? std::vector<cluster::PausePatch>{} : kept_.repairs(unix_time());
    for (auto& [object, repairs] : repairs_) {
        if (std::ranges::count(patches, object, &cluster::PausePatch::object) == 0) repairs.trouble.clear();
    }
    for (const cluster::PausePatch& patch : patches) repair(patch);
}

void KubePauses::refresh() {
    if (!planner_) return;
    const bool leads = planner_->leads();
    conclude();
    publish();
    // A new leader keeps nothing from a graph that may be older than the record.
    if (!std::exchange(read_as_leader_, leads) && leads) fleet_.read([](const auto&) {});
}

std::vector<std::string> KubePauses::warnings() const {
    std::vector<std::string> texts = concluded_.warnings(unix_time());
    for (const auto& [object, repairs] : repairs_) {
        if (!repairs.trouble.empty() && concluded_.only_remembers(object)) texts.push_back(repairs.trouble);
    }
    return texts;
}

// Empty if the object is missing.
std::optional<wire::KubeCall> KubePauses::call_of(const cluster::PausePatch& patch, bool if_unchanged) const {
    const auto pool = std::ranges::find_if(graph_.pools, [&](const wire::GraphPool& one) {
        return cluster::pause_object(graph_, one) == patch.object;
    });
    if (pool == graph_.pools.end()) return std::nullopt;
    wire::KubeCall call = wire::read_graph(fleet_.address());
    if (const auto& scale = pool->scale) {
        call.path = scale->path.substr(0, scale->path.rfind('/'));
        call.resource = scale->resource.substr(0, scale->resource.rfind('/'));
    }
    call.method = "PATCH";
    call.verb = "patch";
    call.content_type =
        patch.shares_ownership ? "application/apply-patch+yaml" : "application/merge-patch+json";
    if (patch.shares_ownership) call.path += "?fieldManager=dynaplan";
    call.body = patch_body(patch, pool->pause, if_unchanged);
    return call;
}

void KubePauses::repair(const cluster::PausePatch& patch) {
    Repairs& repairs = repairs_[patch.object];
    const TimePoint now = steady_time();
    std::optional<wire::KubeCall> call = call_of(patch, true);
    if (!call || repairs.busy || now < repairs.refused_until ||
        repairs.paid_until - now > repairs_at_once * repair_interval)
        return;
    repairs.busy = true;
    repairs.paid_until = std::max(repairs.paid_until, now) + repair_interval;
    client_.call(std::move(*call),
                 [this, object = patch.object](const auto& answer) { repaired(object, answer); });
}

void KubePauses::repaired(const std::string& object, const net::KubeResult<std::string>& answer) {
    Repairs& repairs = repairs_[object];
    repairs.busy = false;
    if (!planner_) return;
    const unsigned status = answer ? net::http_status::ok : answer.error().status;
    if (answer) return fleet_.read([](const auto&) {});
    // The object has changed since it was read. The next read decides again.
    if (status == net::http_status::conflict || status == net::http_status::not_found) return;
    if (status == net::http_status::forbidden) repairs.refused_until = steady_time() + refusal_wait;
    const bool is_new = repairs.trouble.empty();
    repairs.trouble = fmt::format("Only the decision store has the last pause or resume of {}: {}", object,
                                  answer.error().message);
    if (is_new) planner_->on_trouble(repairs.trouble);
}

// The read finds the annotations that must go, and the serial to exceed.
void KubePauses::write(const std::optional<wire::Pause>& pause, std::function<void(Result<void>)> done) {
    fleet_.read([this, pause, done = std::move(done)](const net::KubeResult<wire::WorkerGraph>& graph) {
        if (!graph) return done(Write{}.failed(graph.error().message));
        std::vector<cluster::PausePatch> patches = concluded_.command(pause, unix_time());
        if (pause && patches.empty()) return done(Write{}.failed("the workload is missing"));
        patch_next(std::make_shared<Write>(Write{std::move(patches), done}));
    });
}

// One failure does not stop the others, since the annotation of any workload pauses the model.
void KubePauses::patch_next(const std::shared_ptr<Write>& write) {
    while (write->next < write->patches.size()) {
        const cluster::PausePatch& patch = write->patches[write->next++];
        const bool needs_no_write = planner_ && planner_->leads() && concluded_.only_remembers(patch.object);
        if (needs_no_write) kept_.accept(patch);
        std::optional<wire::KubeCall> call = call_of(patch, false);
        if (!call) continue;
        ++write->sent;
        return client_.call(std::move(*call), [this, write, patch](const auto& answer) {
            if (answer) {
                ++write->changed;
                kept_.accept(patch);
                repairs_[patch.object].refused_until = {};
            } else if (write->error.empty()) {
                write->error = answer.error().message;
            }
            patch_next(write);
        });
    }
    const auto finish = [this, write] {
        refresh();
        write->done(write->changed == write->sent ? Result<void>{} : write->failed(write->error));
    };
    if (write->changed == 0) return finish();
    fleet_.read([finish](const auto&) { finish(); });
}

}  // namespace dynaplan::app
