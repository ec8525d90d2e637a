#include "traffic/self_check.hpp"

#include <algorithm>
#include <set>

#include "core/printable.hpp"

namespace dynaplan::traffic {

namespace {

using Names = std::set<std::string, std::less<>>;

// "'a', 'b' and 3 more"; control characters and long names do not get far.
std::string listed(const Names& names) {
    if (names.empty()) return "none with that label";
    constexpr std::size_t named_most = 4;
    constexpr std::size_t length_most = 80;
    std::string out;
    std::size_t n = 0;
    for (const std::string& name : names) {
        if (n++ == named_most) return out + " and " + std::to_string(names.size() - named_most) + " more";
        if (!out.empty()) out += ", ";
        out += "'" + printable(name, length_most) + "'";
    }
    return out;
}

// "dynamo_namespace 'ns-a' (namespace)"
std::string in_words(std::string_view field, std::string_view label, const std::string& value) {
    return std::string{label} + " '" + value + "' (" + std::string{field} + ")";
}

}  // namespace

void SelfCheck::matched() {
    ever_matched_ = true;
    never_matched_.clear();
}

std::string SelfCheck::missed(const std::vector<wire::MetricLabels>& there) {
    const SeriesSelector::Wanted& wanted = selector_.wanted();
    const bool by_model = has_models(of_) && !wanted.model.empty();
    Names namespaces;
    Names models;
    bool namespace_fits = false;
    bool model_fits = !by_model;
    for (const wire::MetricLabels& labels : there) {
        const std::string_view name_space = wire::label(labels, namespace_label);
        const std::string_view model = wire::label(labels, model_label);
        const bool this_namespace = selector_.fit_namespace(name_space) != Fit::none;
        const bool this_model = !by_model || selector_.fits_model(model);
        if (this_namespace && this_model) {
            matched();
            return "the series of " + metric(of_, requests_completed) +
                   " have fewer than two samples in the window, or are no longer scraped";
        }
        namespace_fits = namespace_fits || this_namespace;
        model_fits = model_fits || this_model;
        if (!name_space.empty()) namespaces.emplace(name_space);
        if (!model.empty()) models.emplace(model);
    }

    std::vector<std::string> fields;
    std::string why;
    if (there.empty()) {
        fields = {"throughput_metrics_source"};
        why = "missing metric " + metric(of_, requests_completed) + ": no requests so far, or the " +
              std::string{to_string(of_)} + " is not scraped";
    } else if (namespace_fits && model_fits) {
        fields = {"namespace", "model_name"};
        why = "no series has both " + in_words("namespace", namespace_label, wanted.name_space) + " and " +
              in_words("model_name", model_label, wanted.model);
    } else {
        if (!namespace_fits) {
            fields.emplace_back("namespace");
            why = "no series has " + in_words("namespace", namespace_label, wanted.name_space) + ", found " +
                  listed(namespaces);
        }
        if (!model_fits) {
            fields.emplace_back("model_name");
            why += (why.empty() ? "no series has " : "; none has ") +
                   in_words("model_name", model_label, wanted.model) + ", found " + listed(models);
        }
    }
    if (!ever_matched_ && ++missed_ >= windows_) never_matched_ = std::move(fields);
    return why;
}

}  // namespace dynaplan::traffic
