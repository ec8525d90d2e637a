// Lists every number of a planner's stored state, by walking the same `archive` functions as a checkpoint.
#pragma once

#include <algorithm>
#include <map>
#include <ranges>
#include <string>
#include <tuple>

#include <doctest/doctest.h>

#include "core/archive.hpp"
#include "core/units.hpp"
#include "plan/demand/demand_forecast.hpp"

namespace dynaplan::unattended {

// Of all values that have one name, such as those of a list, and of 0.
struct Range {
    double least = 0.0;
    double most = 0.0;
};

class StoredNumbers;
template <class T>
concept Archived = !std::is_same_v<T, Replicas> && requires(T & value, StoredNumbers& numbers) {
    value.archive(numbers);
};

// A name is a path of classes, each with the position of the field in its `archive`, from 0:
// "RoleBeliefs.2/CapacityStage.1". A time is 1 now, and falls to 0 within a day. Plain integers
// are counters and indexes, and are left out.
class StoredNumbers {
public:
    static constexpr bool reading = false;

    explicit StoredNumbers(TimePoint now) : now_{now} {}

    template <class... Ts>
    void operator()(Ts&&... fields) {
        (field(fields), ...);
    }
    template <class... Ts>
    void added(Ts&... fields) {
        (field(fields), ...);
    }
    template <class Fields>
    void record(const Fields& fields) {
        fields();
    }
    // Lists the fields that `fields` names under `name`.
    template <class Fields>
    void within(const std::string& name, const Fields& fields) {
        const std::string outer = std::exchange(path_, path_ + (path_.empty() ? "" : "/") + name + ".");
        const int position = std::exchange(position_, 0);
        fields();
        path_ = outer;
        position_ = position;
    }

    std::map<std::string, Range> ranges;

private:
    template <class T>
    void field(T& value) {
        const std::string outer =
            std::exchange(path_, path_ + (is_in_loop() ? "" : std::to_string(position_)));
        list(value);
        path_ = outer;
        ++position_;
    }
    // This class names its engines one by one, after its first field.
    [[nodiscard]] bool is_in_loop() const { return position_ > 0 && path_.ends_with("/FleetPassModel."); }
    void number(double value) {
        Range& range = ranges[path_];
        range = {std::min(range.least, value), std::max(range.most, value)};
    }

    template <Plain T>
    void list(const T& value) {
        if constexpr (std::is_floating_point_v<T> || sizeof(T) == 1) number(static_cast<double>(value));
    }
    void list(const Replicas& value) { number(static_cast<double>(value.count())); }
    void list(const Seconds& value) { number(value.count()); }
    void list(const Millis& value) { list(Seconds{value}); }
    void list(const TimePoint& value) {
        number(std::max(0.0, 1.0 - (seconds_of(now_) - seconds_of(value)) / 86400.0));
    }
    void list(const std::string& /*name*/) {}
    // The predictors keep a bounded history of windows, and only a StateWriter can walk them.
    void list(plan::DemandForecast& /*predictors*/) {}
    void list(const std::monostate& /*nothing*/) {}
    template <class T>
    void list(const Dropped<T>& /*gone*/) {}
    template <class T>
    void list(std::optional<T>& value) {
        if (value) list(*value);
    }
    template <class A, class B>
    void list(std::pair<A, B>& value) {
        within("pair", [&] { (*this)(value.first, value.second); });
    }
    template <class... Ts>
    void list(std::variant<Ts...>& value) {
        std::visit([this](auto& chosen) { this->list(chosen); }, value);
    }
    template <Archived T>
    void list(T& value) {
        std::string name = doctest::toString<T>().c_str();
        name = name.substr(0, name.find('<'));
        within(name.substr(name.rfind(':') + 1), [&] { value.archive(*this); });
    }
    template <std::ranges::range T>
    requires(!std::is_same_v<T, std::string> && !Archived<T>) void list(T& values) {
        for (auto& value : values) list(value);
    }

    TimePoint now_;
    std::string path_;
    int position_ = 0;
};

}  // namespace dynaplan::unattended
