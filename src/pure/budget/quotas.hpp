// The budgets below `max_gpu_budget`: one for each type of GPU, and a limit and a weight for each namespace.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/units.hpp"

namespace dynaplan::budget {

// As the name of a quota: all types that are unknown or not listed together, or each namespace that is not
// listed.
inline constexpr std::string_view any_other = "*";

struct Quota {
    std::string name;
    std::optional<Gpus> most{};
    double weight = 1.0;  // of a namespace
    bool operator==(const Quota&) const = default;
    template <class Archive>
    void archive(Archive& a) {
        a(name, most, weight);
    }
};

struct Quotas {
    std::vector<Quota> types;       // `gpu_budgets`
    std::vector<Quota> namespaces;  // `namespace_budgets`; empty: namespaces do not matter

    [[nodiscard]] bool empty() const { return types.empty() && namespaces.empty(); }
    bool operator==(const Quotas&) const = default;
    template <class Archive>
    void archive(Archive& a) {
        a(types, namespaces);
    }
};

// The quota of this name, or else that of any other, or else one without a limit.
[[nodiscard]] Quota quota_of(const std::vector<Quota>&, std::string_view name);
// The words of a type in lower case, each between spaces.
[[nodiscard]] std::string type_words(std::string_view);
// The longest listed type whose words are among those of a pod's type (wire/kube/gpu_type.hpp), or
// `any_other`.
[[nodiscard]] std::string listed_type(const Quotas&, std::string_view written);

}  // namespace dynaplan::budget
