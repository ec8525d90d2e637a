#include "net/kube/kube_watch.hpp"

#include <optional>
#include <utility>

#include <nlohmann/json.hpp>

#include "net/http/http_status.hpp"
#include "net/http/url.hpp"
#include "net/http/watch_retry.hpp"

namespace dynaplan::net {

namespace {

using nlohmann::json;

// Large collections come in pages, so that reading one does not keep the loop for long.
constexpr int page_size = 50;
// Between a watch and the next one, for a server that ends each at once.
constexpr std::chrono::milliseconds pause{100};

// After so long, the API server has dropped the changes since the break.
constexpr std::chrono::minutes resumable_for{5};

std::string text_of(const json& object, const char* group, const char* name) {
    const auto part = object.find(group);
    if (part == object.end() || !part->is_object()) return {};
    const auto member = part->find(name);
    return member != part->end() && member->is_string() ? member->get<std::string>() : std::string{};
}

}  // namespace

class KubeWatch::Impl : public WatchRetry<Impl> {
public:
    Impl(boost::asio::io_context& loop, KubeClient& client, KubeWatchOptions options,
         std::function<double()> random, Callbacks callbacks)
        : WatchRetry{loop, options.backoff, std::move(random)},
          client_{client},
          options_{std::move(options)},
          callbacks_{std::move(callbacks)} {}

    bool polling = false;

private:
    friend class WatchRetry<Impl>;

    void start_listing() {
        listed_.clear();
        watching_since_.reset();
        broken_since_.reset();
        resumed_from_.reset();
        list({});
    }

    [[nodiscard]] wire::KubeCall call(const std::string& verb, const std::string& query) const {
        wire::KubeCall call;
        call.path = options_.path + '?' + query;
        if (!options_.label_selector.empty())
            call.path += "&labelSelector=" + percent_encoded(options_.label_selector);
        if (!options_.field_selector.empty())
            call.path += "&fieldSelector=" + percent_encoded(options_.field_selector);
        call.verb = verb;
        call.resource = options_.resource;
        return call;
    }

    void list(const std::string& page) {
        std::string query = "limit=" + std::to_string(page_size);
        if (!page.empty()) query += "&continue=" + percent_encoded(page);
        // The API server then answers from its cache. Otherwise, each selector reads all objects from etcd.
        if (page.empty() && options_.needs_version) query += "&resourceVersion=0";
        client_.call(call("list", query), guarded<KubeResult<std::string>>([](Impl& self, auto answer) {
                         if (!answer) return self.broken(answer.error());
                         self.take_page(*answer);
                     }));
    }

    void take_page(const std::string& body) {
        const json list_object = json::parse(body, nullptr, false);
        const auto items = list_object.is_object() ? list_object.find("items") : list_object.end();
        if (!list_object.is_object() || items == list_object.end() ||
            !(items->is_array() || items->is_null()))
            return broken(failure_of(0, "invalid list response"));
        for (const json& item : *items) {
            auto object = object_of(item);
            if (object && (!options_.lists || options_.lists(*object))) listed_.push_back(std::move(*object));
        }
        version_ = text_of(list_object, "metadata", "resourceVersion");
        const std::string next = text_of(list_object, "metadata", "continue");
        if (!next.empty()) return list(next);
        stale = false;
        watching_since_ = std::chrono::steady_clock::now();
        const auto round = current_round();
        const auto listed = std::exchange(listed_, {});
        callbacks_.on_listing(listed);
        if (current_round() != round) return;
        if (options_.needs_version && version_.empty()) return poll("the list has no resourceVersion");
        watch();
    }

    void poll(const std::string& why) {
        polling = true;
        reset_backoff();
        relist_after(options_.poll_every);
        if (callbacks_.on_polling) callbacks_.on_polling(why);
    }

    [[nodiscard]] std::optional<KubeObject> object_of(const json& item) const {
        if (!item.is_object()) return std::nullopt;
        std::string name = text_of(item, "metadata", "name");
        if (name.empty()) return std::nullopt;
        if (options_.names_namespace) name = text_of(item, "metadata", "namespace") + '/' + name;
        return KubeObject{std::move(name), item.dump(-1, ' ', false, json::error_handler_t::replace)};
    }

    void watch() {
        const std::string seconds = std::to_string(options_.watch_for.count());
        KubeClient::Lines lines;
        lines.on_line = guarded<std::string_view>([](Impl& self, std::string_view line) { self.take(line); });
        lines.on_open = [open = guarded<bool>([](Impl& self, bool) { self.opened(); })] { open(true); };
        lines.silence_max = options_.watch_for + std::chrono::seconds{15};
        lines.on_end = guarded<KubeResult<void>>([](Impl& self, const KubeResult<void>& end) {
            self.watch_.reset();
            if (end) {
                self.polling = false;
                self.resumed_from_.reset();
                self.reset_backoff();
                self.wait(pause, [](Impl& i) { i.watch(); });
            } else if (end.error().status == http_status::forbidden) {
                self.poll(end.error().message);
            } else {
                self.broken(end.error(), self.may_resume(end.error()));
            }
        });
        watch_ = client_.stream(call("watch", "watch=1&allowWatchBookmarks=true&timeoutSeconds=" + seconds +
                                                  "&resourceVersion=" + percent_encoded(version_)),
                                std::move(lines));
    }

    // What works is told by the watch: a server that lists and lets nobody watch is listed ever less often.
    void take(std::string_view line) {
        if (line.empty()) return;
        const json event = json::parse(line, nullptr, false);
        const auto object = event.is_object() ? event.find("object") : event.end();
        if (!event.is_object() || object == event.end() || !object->is_object() || !event.contains("type"))
            return broken(failure_of(0, "invalid watch event"));
        const json& type = event.at("type");
        // The server no longer knows the place from which to go on, or cannot go on for another reason.
        if (type == "ERROR") {
            const auto words = object->find("message");
            const auto code = object->find("code");
            const std::string why =
                words != object->end() && words->is_string() ? words->get<std::string>() : "no reason given";
            const bool has_code = code != object->end() && code->is_number_unsigned();
            return broken(failure_of(has_code ? code->get<unsigned>() : 0, "watch failed: " + why));
        }
        const std::string version = text_of(*object, "metadata", "resourceVersion");
        if (!version.empty()) version_ = version;
        polling = false;
        reset_backoff();
        auto changed = type == "BOOKMARK" ? std::nullopt : object_of(*object);
        if (!changed) return;
        if (type == "DELETED") {
            callbacks_.on_delete(changed->name);
        } else {
            callbacks_.on_put(*changed);
        }
    }

    [[nodiscard]] KubeFailure failure_of(unsigned status, const std::string& what) const {
        return {status, client_.server() + options_.path + ": " + what};
    }

    void opened() {
        has_watched_ = true;
        if (!std::exchange(broken_since_, std::nullopt)) return;
        stale = false;
        resumed_from_ = version_;
        watching_since_ = std::chrono::steady_clock::now();
        callbacks_.on_resumed();
    }

    [[nodiscard]] bool may_resume(const KubeFailure& why) const {
        const auto now = std::chrono::steady_clock::now();
        if (!callbacks_.on_resumed || now - broken_since_.value_or(now) > resumable_for) return false;
        if (why.status == http_status::too_many_requests) return true;
        // A proxy may let no watch through, and an event that cannot be read would break each one.
        const bool is_away = why.status == 0 || why.status == http_status::unavailable;
        return is_away && has_watched_ && resumed_from_ != version_;
    }

    void broken(const KubeFailure& why, bool resumes = false) {
        const auto since = std::exchange(watching_since_, std::nullopt);
        if (resumes) {
            resumed_from_.reset();
            broken_since_ = broken_since_.value_or(std::chrono::steady_clock::now());
            retry_with_backoff([](Impl& self) { self.watch(); });
        } else {
            retry_with_backoff();
        }
        if (!since || std::chrono::steady_clock::now() - *since < options_.routine_after)
            callbacks_.on_stale(why);
    }

    void cancel_watch() {
        if (watch_) client_.cancel(*std::exchange(watch_, std::nullopt));
    }

    KubeClient& client_;
    KubeWatchOptions options_;
    Callbacks callbacks_;
    std::string version_;  // where a watch goes on
    std::vector<KubeObject> listed_;
    std::optional<std::chrono::steady_clock::time_point> watching_since_;
    std::optional<std::chrono::steady_clock::time_point> broken_since_;  // while it tries to resume
    std::optional<std::string> resumed_from_;  // of the open watch, if a break came before it
    bool has_watched_ = false;
    std::optional<KubeClient::StreamId> watch_;
};

KubeWatch::KubeWatch(boost::asio::io_context& loop, KubeClient& client, KubeWatchOptions options,
                     std::function<double()> random, Callbacks callbacks)
    : impl_{std::make_shared<Impl>(loop, client, std::move(options), std::move(random),
                                   std::move(callbacks))} {}
KubeWatch::~KubeWatch() { stop(); }

void KubeWatch::start() { impl_->begin_round(); }
void KubeWatch::stop() { impl_->stop(); }
bool KubeWatch::stale() const { return impl_->stale; }
bool KubeWatch::watching() const { return !impl_->stale && !impl_->polling; }

}  // namespace dynaplan::net
