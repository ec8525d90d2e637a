// State as plain bytes. A class that holds state lists its members once, in `template <class A> void
// archive(A& a)`, and is saved by a StateWriter and restored by a StateReader walking the same list.
// Little-endian, no padding; the version stands in front (plan/planner). A reader that runs out of bytes, or
// meets a count that the rest cannot hold, fails for good and leaves zeros: ask ok() at the end, then use the
// result or not at all.
//
// In Layout::prefixed, every field and every class has a length prefix, so a list can change without a new
// reader. To add a field, append `a.added(field)`. To remove one, put `Dropped<Type>{}` in its place. The
// same list then still reads Layout::positional, in which earlier releases wrote their checkpoints.
#pragma once

#include <array>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace dynaplan {

template <class T>
concept Plain = std::is_arithmetic_v<T> || std::is_enum_v<T> || std::is_same_v<T, __int128>;

enum class Layout : std::uint8_t { positional, prefixed };

// Keeps the place of a field that is no longer stored.
template <class T>
struct Dropped {};

template <class Self>
class ArchiveBase {
public:
    explicit ArchiveBase(Layout layout) : prefixed_{layout == Layout::prefixed} {}

    template <class... Ts>
    void operator()(Ts&&... members) {
        (field(members), ...);
    }
    // Fields that Layout::positional does not have. A reader keeps the value of a field that is not stored.
    template <class... Ts>
    void added(Ts&... members) {
        if (prefixed_) (field(members), ...);
    }
    // Runs `fields` on one list of fields. A reader skips those that are left over.
    template <class Fields>
    void record(const Fields& fields) {
        const auto mark = prefixed_ ? self().enter() : decltype(self().enter()){};
        fields();
        if (prefixed_) self().leave(mark);
    }

private:
    Self& self() { return static_cast<Self&>(*this); }

    bool prefixed_;

    template <class T>
    void field(T& v) {
        if constexpr (Self::reading) {
            if (prefixed_ && self().at_end()) return;
        }
        record([&] {
            if constexpr (Self::reading) {
                if (prefixed_ && self().at_end()) return;
            }
            one(v);
            if constexpr (Self::reading) {
                if (prefixed_ && !self().at_end()) self().fail();  // it was written as another type
            }
        });
    }
    template <class T>
    void field(Dropped<T>&) {
        T ignored{};
        if (!prefixed_) return one(ignored);
        if constexpr (Self::reading) {
            if (self().at_end()) return;
        }
        record([] {});
    }

    template <Plain T>
    void one(T& v) {
        self().plain(v);
    }
    void one(std::string& v) { self().text(v); }
    template <class Rep, class Period>
    void one(std::chrono::duration<Rep, Period>& v) {
        Rep r = v.count();
        one(r);
        v = std::chrono::duration<Rep, Period>{r};
    }
    template <class Clock, class Duration>
    void one(std::chrono::time_point<Clock, Duration>& v) {
        Duration d = v.time_since_epoch();
        one(d);
        v = std::chrono::time_point<Clock, Duration>{d};
    }
    template <class T>
    void one(std::optional<T>& v) {
        bool has = v.has_value();
        one(has);
        if constexpr (Self::reading) {
            if (has) {
                v.emplace();
            } else {
                v.reset();
            }
        }
        if (has) one(*v);
    }
    template <class A, class B>
    void one(std::pair<A, B>& v) {
        one(v.first);
        one(v.second);
    }
    template <class T, std::size_t n>
    void one(std::array<T, n>& v) {
        for (T& x : v) one(x);
    }
    template <class T>
    void one(std::vector<T>& v) {
        list(v);
    }
    template <class T>
    void one(std::deque<T>& v) {
        list(v);
    }
    template <class... Ts>
    void one(std::variant<Ts...>& v) {
        auto index = static_cast<std::uint8_t>(v.index());
        one(index);
        if constexpr (Self::reading) self().template choose<Ts...>(v, index);
        std::visit([this](auto& x) { this->one(x); }, v);
    }
    void one(std::monostate&) {}
    template <class T>
    requires requires(T& t, Self& a) { t.archive(a); }
    void one(T& v) {
        record([&] { v.archive(self()); });
    }
    template <class List>
    void list(List& v) {
        auto n = static_cast<std::uint64_t>(v.size());
        one(n);
        if constexpr (Self::reading) {
            if (!self().holds(n)) return;
            v.clear();
            v.resize(static_cast<std::size_t>(n));
        }
        if constexpr (!Self::reading && requires { self().plain_array(v.data(), v.size()); }) {
            self().plain_array(v.data(), v.size());
        } else {
            for (auto& x : v) {
                if constexpr (Self::reading) {
                    if (!self().ok()) return;
                }
                one(x);
            }
        }
    }
};

class StateWriter : public ArchiveBase<StateWriter> {
public:
    static constexpr bool reading = false;
    // With the size of the last time, say, megabytes need not be moved while they grow.
    explicit StateWriter(std::size_t expected_bytes = 0, Layout layout = Layout::positional)
        : ArchiveBase{layout}, bytes_(expected_bytes, '\0') {}
    [[nodiscard]] std::string take() {
        bytes_.resize(std::exchange(used_, 0));
        return std::move(bytes_);
    }

    template <Plain T>
    void plain(const T& v) {
        std::memcpy(room(sizeof(T)), &v, sizeof(T));
    }
    template <Plain T>
    void plain_array(const T* first, std::size_t count) {
        if (count > 0) std::memcpy(room(count * sizeof(T)), first, count * sizeof(T));
    }
    void text(const std::string& v) {
        plain(static_cast<std::uint64_t>(v.size()));
        plain_array(v.data(), v.size());
    }

private:
    friend ArchiveBase;
    std::size_t enter();
    void leave(std::size_t begin);
    char* room(std::size_t count) {
        if (bytes_.size() - used_ < count) bytes_.resize(2 * bytes_.size() + count);
        char* const place = bytes_.data() + used_;
        used_ += count;
        return place;
    }

    std::string bytes_;  // the first used_ of them are written
    std::size_t used_ = 0;
};

class StateReader : public ArchiveBase<StateReader> {
public:
    static constexpr bool reading = true;
    explicit StateReader(std::string_view bytes, Layout layout = Layout::positional)
        : ArchiveBase{layout}, rest_{bytes} {}
    [[nodiscard]] bool ok() const { return ok_; }
    [[nodiscard]] bool at_end() const { return ok_ && rest_.empty(); }
    void fail() { ok_ = false; }
    // From here on, a number that is not finite is read as 0, and counted.
    void repair_numbers() { repairs_ = true; }
    [[nodiscard]] std::size_t repaired() const { return repaired_; }

    template <Plain T>
    void plain(T& v) {
        v = T{};
        if (!ok_ || rest_.size() < sizeof(T)) {
            ok_ = false;
            return;
        }
        if constexpr (std::is_same_v<T, bool>) {
            v = rest_[0] != 0;
        } else {
            std::memcpy(&v, rest_.data(), sizeof(T));
        }
        if constexpr (std::is_floating_point_v<T>) {
            if (repairs_ && !std::isfinite(v)) {
                v = T{};
                ++repaired_;
            }
        }
        rest_.remove_prefix(sizeof(T));
    }
    void text(std::string& v) {
        std::uint64_t n = 0;
        plain(n);
        v.clear();
        if (!holds(n)) return;
        v.assign(rest_.substr(0, static_cast<std::size_t>(n)));
        rest_.remove_prefix(static_cast<std::size_t>(n));
    }
    // Every element takes at least one byte, so a count beyond the rest is a lie, never an allocation.
    bool holds(std::uint64_t n) {
        if (ok_ && n <= rest_.size()) return true;
        ok_ = false;
        return false;
    }
    template <class... Ts>
    void choose(std::variant<Ts...>& v, std::uint8_t index) {
        if (index >= sizeof...(Ts)) {
            ok_ = false;
            index = 0;
        }
        std::uint8_t i = 0;
        ((i++ == index ? static_cast<void>(v.template emplace<Ts>()) : void()), ...);
    }

private:
    friend ArchiveBase;
    // Narrows the reader to the next prefixed value, and returns the bytes after it.
    std::string_view enter();
    void leave(std::string_view after) { rest_ = after; }

    std::string_view rest_;
    bool ok_ = true;
    bool repairs_ = false;
    std::size_t repaired_ = 0;
};

}  // namespace dynaplan
