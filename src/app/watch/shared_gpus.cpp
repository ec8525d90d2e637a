#include "app/watch/shared_gpus.hpp"

#include <algorithm>
#include <cmath>

namespace dynaplan::app {

namespace {

constexpr double shown_s = 4.0 * 3600.0;
constexpr std::size_t most_line_changes = 256;

}  // namespace

void SharedGpus::note(Changes& changes, std::optional<double> value) {
    if (changes.empty() || changes.back().second != value) changes.emplace_back(now_, value);
    if (changes.size() > most_line_changes) from_ = std::max(from_, changes[1].first);
    while (changes.size() > 1 && changes[1].first <= from_) changes.pop_front();
}

void SharedGpus::observe(double now, std::optional<double> budget, const Held& held) {
    now_ = std::max(now_, std::floor(now));  // the clock can be set back
    from_ = budget_.empty() ? now_ : std::max(from_, now_ - shown_s);
    note(budget_, budget);
    for (const auto& [name, gpus] : held) {
        if (gpus) note(models_[name], gpus);
    }
    for (auto& [name, changes] : models_) {
        if (!held.contains(name)) note(changes, 0.0);
    }
    std::erase_if(models_, [&held](const auto& model) {
        return model.second.size() == 1 && !held.contains(model.first);
    });
}

void SharedGpus::write(wire::JsonWriter& w) const {
    const auto write_changes = [&w](const char* key, const Changes& changes) {
        w.key(key).begin_array();
        for (const auto& [time, value] : changes) {
            w.begin_array().value(time);
            value ? w.value(*value) : w.null();
            w.end_array();
        }
        w.end_array();
    };
    w.key("shared_gpus").begin_object().member("from", from_);
    write_changes("budget", budget_);
    w.key("models").begin_array();
    for (const auto& [name, changes] : models_) {
        w.begin_object().member("name", name);
        write_changes("gpus", changes);
        w.end_object();
    }
    w.end_array().end_object();
}

}  // namespace dynaplan::app
