// The role `shop` and the folder /shop have one quota: what the apps and jobs of the folder run
// counts for the role, in whichever role they were launched.
#include "orchestration/master/core/core.h"
#include "orchestration/resources/role.h"

namespace synod::master::core {
namespace {

// "shop" of the instances "shop/web.3" and "shop.3", and of a run of the job "shop.report".
std::string folder_at_top(const std::string& name, const std::string& job) {
  const std::string app = name.substr(0, name.rfind('.'));
  return app.starts_with("job.") ? job.substr(0, job.find('.')) : app.substr(0, app.find('/'));
}

}  // namespace

// Also where there is no quota: one may come.
void Core::charge(const Framework& framework, Task& task, const std::string& job) {
  if (!starts_apps(framework.info)) {
    return;
  }
  const std::string folder = folder_at_top(task.view.name, job);
  if (folder.empty() || folder == resources::top_level_role(task.view.role)) {
    return;
  }
  task.charged = folder;
  allocate(allocator::Charge{folder, task.view.resources.quantities()});
  if (quotas_.contains(folder)) {
    charged_lately_.insert(folder);
  }
}

void Core::discharge(Task& task) {
  if (!task.charged.empty()) {
    allocate(
        allocator::Charge{std::exchange(task.charged, {}), task.view.resources.quantities(), true});
  }
}

// A framework that holds offers could launch into what the apps have taken since.
void Core::take_back_for_charges() {
  for (const std::string& role : std::exchange(charged_lately_, {})) {
    std::vector<OfferKey> of_role;
    for (const auto& [key, offer] : offers_) {
      if (resources::top_level_role(offer.role) == role) {
        of_role.push_back(key);
      }
    }
    for (; !of_role.empty() && allocator_.is_above_limit(role); of_role.pop_back()) {
      rescind(of_role.back());
    }
  }
}

}  // namespace synod::master::core
