#include "orchestration/volumes/binding.h"

#include <algorithm>
#include <tuple>

namespace synod::volumes {
namespace {

enum class Tie : std::uint8_t { none, reads, takes_over, has_written };

bool is_used_by_app_of(const Volume& volume, const std::string& user) {
  return std::ranges::any_of(volume.users,
                             [app = app_of(user)](const auto& one) { return app_of(one) == app; });
}

Catalog::Found copies_for(const Catalog& catalog, const User& user, const Claim& claim) {
  Catalog::Found copies = catalog.named(claim.name);
  std::erase_if(copies, [&](const Volume* one) {
    return (!one->is_live() && !catalog.has(PlantedBug::stale_copy_attached)) || !one->is_written ||
           (!is_visible(*one, user.place) && !one->users.contains(user.name));
  });
  return copies;
}

// `app_has_copy`: of this name, on some node.
Tie tie_of_writer(const Binding& binding, const Volume& volume, bool app_has_copy) {
  if (binding.user.has_one_node && volume.users.contains(binding.user.name)) {
    return Tie::has_written;
  }
  const bool is_free = !binding.has_siblings || !app_has_copy || volume.users.empty();
  return binding.takes_over && volume.kind == Kind::named && is_free ? Tie::takes_over : Tie::none;
}

}  // namespace

const Volume* bind(const Catalog& catalog, const Binding& binding) {
  const Volume* best = nullptr;
  std::tuple<Tie, bool, bool, bool> best_rank;
  for (const Claim& claim : binding.claims) {
    const Catalog::Found copies = copies_for(catalog, binding.user, claim);
    const bool app_has_copy = std::ranges::any_of(
        copies, [&](const Volume* one) { return is_used_by_app_of(*one, binding.user.name); });
    for (const Volume* one : copies) {
      const Tie tie = claim.writes ? tie_of_writer(binding, *one, app_has_copy)
                      : binding.follows_as_reader && copies.size() == 1 ? Tie::reads
                                                                        : Tie::none;
      const std::tuple rank(tie, one->state != State::creating, !one->users.empty(),
                            catalog.is_reachable(one->node.id));
      if (tie != Tie::none && rank > best_rank && binding.allows(one->node)) {
        best = one;
        best_rank = rank;
      }
    }
  }
  return catalog.has(PlantedBug::claim_ignores_volume) ? nullptr : best;
}

bool must_exist(const Catalog& catalog, const Key& key) {
  const Volume* volume = catalog.find(key);
  return volume != nullptr && volume->state == State::current && volume->is_written &&
         !catalog.has(PlantedBug::missing_copy_recreated);
}

std::vector<AtRisk> at_risk(const Catalog& catalog, const std::string& node,
                            const std::function<bool(const Volume&)>& is_used) {
  std::vector<AtRisk> found;
  for (const Volume* volume : catalog.on_node(node)) {
    if (!volume->is_written || volume->state > State::set_aside ||
        (catalog.has(PlantedBug::idle_volume_not_at_risk) && !is_used(*volume))) {
      continue;
    }
    const Owner::Kind owner = volume->owner.kind;
    const bool outlives_apps = volume->kind != Kind::anonymous &&
                               (owner == Owner::Kind::job || owner == Owner::Kind::project);
    found.push_back({volume, volume->is_live() && (outlives_apps || is_used(*volume))});
  }
  return found;
}

}  // namespace synod::volumes
