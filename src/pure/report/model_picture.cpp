#include "report/model_picture.hpp"

#include <utility>

#include "plan/classic/rules.hpp"

namespace dynaplan::report {

std::vector<ModelPicture> picture_of(const plan::Planner& planner) {
    std::vector<ModelPicture> pictures;
    const auto* rules = dynamic_cast<const plan::Rules*>(&planner.policy());
    if (rules == nullptr) return pictures;
    for (const Role role : all_roles) {
        const model::RoleModel& models = rules->models(role);
        const model::EngineModel& fleet = models.fleet();
        if (!has_role(planner.config().mode, role) || fleet.num_observations() == 0) continue;
        ModelPicture picture;
        picture.role = role;
        picture.kind = fleet.kind();
        picture.fleet = fleet.fit();
        fleet.regression().store().each_by_bucket(
            [&](std::uint32_t, const model::SampleStore::Sample& s) { picture.samples.push_back(s); });
        const auto reported = planner.engines().reported(role);
        for (std::size_t i = 0; i < reported.size(); ++i) {
            const EngineIndex engine = reported[i].engine;
            const std::int64_t samples = models.num_observations(engine);
            if (samples < planner.config().load_min_observations) continue;
            if (picture.engines.size() >= ModelPicture::engines_most) {
                ++picture.engines_left_out;
                continue;
            }
            picture.engines.push_back({planner.engines().key_of(role, i), samples, models.fit(engine)});
        }
        pictures.push_back(std::move(picture));
    }
    return pictures;
}

}  // namespace dynaplan::report
