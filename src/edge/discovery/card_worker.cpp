#include "discovery/card_worker.hpp"

#include <nlohmann/json.hpp>

namespace dynaplan::discovery {

namespace {

using nlohmann::json;

// Both members are looked up only where they stand in an object; null counts as absent.
const json* member(const json* object, const char* name) {
    if (object == nullptr || !object->is_object()) return nullptr;
    const auto place = object->find(name);
    return place == object->end() || place->is_null() ? nullptr : &*place;
}

bool tells_worker_type(std::string_view value) {
    const json record = json::parse(value, nullptr, false);
    return member(member(&record, "card_json"), "worker_type") != nullptr;
}

}  // namespace

std::optional<Role> role_of_card(const wire::ModelCard& card, std::string_view value, RolesHere here) {
    if (card.role != Role::decode) return card.role;
    const auto place = here.only();
    // The card is read a second time only where the two disagree, which is rare.
    if (place == Role::prefill && tells_worker_type(value)) return Role::decode;
    return place.value_or(Role::decode);
}

tl::expected<Worker, std::string_view> worker_of(const wire::ModelCard& card) {
    using Cause = tl::unexpected<std::string_view>;
    if (card.rank_count > ranks_most) return Cause{"too_many_ranks"};
    if (card.rank_first > rank_highest - ranks_most) return Cause{"rank_out_of_range"};
    Capabilities c = wire::capabilities(card, std::nullopt);
    for (auto* number : {&c.max_num_batched_tokens, &c.max_num_seqs, &c.context_length, &c.max_kv_tokens}) {
        if (*number <= 0 || *number > capability_most) number->reset();
    }
    return Worker{card.role.value_or(Role::decode), card.rank_first, card.rank_count, c};
}

}  // namespace dynaplan::discovery
