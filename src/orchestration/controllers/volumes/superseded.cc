#include "orchestration/controllers/volumes/superseded.h"

#include "orchestration/containerizer/volumes/superseded.h"

namespace synod::services::volume_ops {
namespace {

bool is_replicated(const volumes::Catalog& catalog, const volumes::Volume& volume) {
  return catalog.replicated().contains({volume.name_space, volume.name});
}

}  // namespace

void SupersededCopies::hear(const core::ChangeVolumes& event) {
  const volumes::Catalog& catalog = core_.volumes();
  for (const volumes::Change& change : event.changes) {
    const auto* placed = std::get_if<volumes::Placed>(&change);
    const volumes::Volume* current =
        placed == nullptr ? nullptr : catalog.find(placed->volume.key());
    if (current == nullptr || current->kind == volumes::Kind::anonymous) {
      continue;
    }
    untold_.erase(current->key());
    const volumes::Volume* former = catalog.find({placed->from, current->name});
    if (former != nullptr && !former->is_live() && !is_replicated(catalog, *current)) {
      tell(former->key(),
           untold_[former->key()] = {app_volume_of(*current).path, current->node.name});
    }
  }
}

void SupersededCopies::repeat(const Facts& facts) {
  std::erase_if(untold_, [&](const auto& one) {
    const volumes::Volume* former = core_.volumes().find(one.first);
    return facts.find(one.first.node) == nullptr || (former != nullptr && former->is_live());
  });
  for (const auto& [key, untold] : untold_) {
    if (facts.is_reachable(key.node)) {
      tell(key, untold);
    }
  }
}

void SupersededCopies::tell(const volumes::Key& key, const Untold& untold) {
  agents_.ask(key.node, "PUT",
              "?volume=" + http::percent_encode(untold.path) +
                  "&superseded_by=" + http::percent_encode(untold.successor),
              {}, [this, key](const Result<Bytes>& noted) {
                if (noted.ok() || noted.error().code != ErrorCode::unreachable) {
                  untold_.erase(key);
                }
              });
}

bool is_taken_for_current(const volumes::Catalog& catalog, const volumes::Key& key) {
  const volumes::Volume* volume = catalog.find(key);
  return volume != nullptr && volume->state != volumes::State::creating &&
         (volume->is_live() || volume->state == volumes::State::lost) &&
         !is_replicated(catalog, *volume);
}

void require_current_copies(const volumes::Catalog& catalog, core::Accept* accept) {
  for (core::AppLaunch& launch : accept->apps) {
    for (const volumes::Claim& claim : launch.app.claims) {
      if (!is_taken_for_current(catalog, {accept->agent_id, claim.name})) {
        continue;
      }
      for (core::TaskLaunch& task : launch.tasks) {
        task.existing.push_back(containerizer::current_copy_mark + claim.name);
      }
    }
  }
}

}  // namespace synod::services::volume_ops
