#include "orchestration/services/marathon/console/app_rows.h"

#include <algorithm>
#include <functional>

#include "orchestration/services/core/names.h"
#include "orchestration/services/marathon/console/views_console.h"

namespace synod::services {
namespace {

// Of each kind, each time that somebody asks what changed: so many cost a millisecond or two.
constexpr int looked_at_max = 100;

// The next names behind `last`, which goes on with them, and begins anew behind the end.
template <typename Names, typename NameOf>
void choose(const Names& names, const NameOf& name_of, std::string& last,
            std::set<std::string>& to) {
  auto next = names.upper_bound(last);
  for (int i = 0; i < looked_at_max && next != names.end(); ++i, ++next) {
    last = name_of(*next);
    to.insert(last);
  }
  if (next == names.end()) {
    last.clear();
  }
}

// A console receives the rows of all apps before it shows any. It fetches the details of one.
json::Value without_status_details(const json::Value& row) {
  json::Value brief = json::Value::object();
  for (const auto& [name, value] : row.members()) {
    if (name == "status") {
      brief.append_member(
          name, json::Value::object({{"state", value["state"]}, {"reason", value["reason"]}}));
    } else if (name != "last_deployment") {
      brief.append_member(name, value);
    }
  }
  return brief;
}

}  // namespace

void AppRows::all_changed() {
  for (const auto& [name, entry] : core_.apps()) {
    stale_.insert(stale_.end(), name);
  }
}

void AppRows::look_around() {
  choose(
      unsettled_, [](const std::string& name) { return name; }, looked_at_, stale_);
  choose(
      core_.apps(), [](const auto& app) { return app.first; }, looked_at_of_all_, stale_);
}

// Apps that changed together share IDs and times. Side by side their rows compress to half the
// size.
void AppRows::queue_stale() {
  for (const std::string& name : std::exchange(stale_, {})) {
    const auto app = core_.apps().find(name);
    queued_.emplace_back(app == core_.apps().end() ? 0 : app->second.app.changed_ms, name);
  }
  std::ranges::sort(queued_, std::greater<>());
}

bool AppRows::make_one(const Surroundings& around, json::Rows& to) {
  if (queued_.empty()) {
    queue_stale();
  }
  if (queued_.empty()) {
    return false;
  }
  const std::string name = std::move(queued_.back().second);
  queued_.pop_back();
  stale_.erase(name);
  const auto app = core_.apps().find(name);
  if (app == core_.apps().end() || name.starts_with(core::run_prefix)) {
    unsettled_.erase(name);
    to.remove("apps", name);
    return true;
  }
  const json::Value row = app_row(app->second, around);
  row["why"].is_null() ? static_cast<void>(unsettled_.erase(name))
                       : static_cast<void>(unsettled_.insert(name));
  // Only callers who may read everything get these rows.
  to.put("apps", name, json::to_string(with_output(without_status_details(row))));
  return true;
}

}  // namespace synod::services
