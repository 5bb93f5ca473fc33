#include "orchestration/services/marathon/app_texts.h"

#include "orchestration/services/marathon/reach.h"

namespace synod::services {

AppTexts::Told AppTexts::of(const core::Core::Entry& entry, What what, bool whole) {
  Kept& kept = apps_[entry.app.name][whole ? 1 : 0][static_cast<std::size_t>(what)];
  const bool is_new = kept.revision != entry.revision;
  if (is_new) {
    kept.revision = entry.revision;
    const json::Value app = what == What::definition
                                ? versioned(entry.app)
                                : app_view(entry, {.tasks = what == What::tasks}, {}, 0);
    kept.text = json::to_string(whole ? app : as_seen(app));
  }
  return {kept.text, is_new};
}

void AppTexts::tidy(const core::Core& core) {
  constexpr std::size_t gone_max = 100;
  if (apps_.size() > core.apps().size() + gone_max) {
    std::erase_if(apps_, [&core](const auto& one) { return !core.apps().contains(one.first); });
  }
}

}  // namespace synod::services
