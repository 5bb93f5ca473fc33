#include "orchestration/services/marathon/reach.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "orchestration/services/apply/shared_networks.h"
#include "orchestration/services/core/draft.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/marathon/answers.h"

namespace synod::services {
namespace {

using access::Right;
using Json = json::Value;

std::string place_named(std::string_view app) { return "/" + std::string(app); }

http::Response refused_some(const access::Pass& pass) {
  return refusal(403, to_string(pass.who()) +
                          " does not have permission for everything that this would change");
}

// Why they may not make the app, or group, wait for these: whether the others serve would be told.
std::optional<http::Response> refused_dependencies(const access::Pass& pass,
                                                   const std::vector<std::string>& before,
                                                   const std::vector<std::string>& wanted) {
  for (const std::string& other : wanted) {
    const bool is_new = !std::ranges::contains(before, other);
    if (auto no = is_new ? forbidden(pass, Right::see, place_named(other)) : std::nullopt) {
      return no;
    }
  }
  return std::nullopt;
}

// A forced change cancels the deployments that it meets, for all of their apps: what was held
// there, or waited for others, is let loose.
std::optional<http::Response> forbidden_to_override(const access::Pass& pass,
                                                    const core::Core& core,
                                                    const core::Deploy& change) {
  if (!change.force || pass.may_everywhere(Right::change)) {
    return std::nullopt;
  }
  const auto is_of_others = [&](const std::string& id) {
    const auto plan = core.plans().find(id);
    return plan != core.plans().end() &&
           std::any_of(plan->second.left.begin(), plan->second.left.end(),
                       [&](const auto& app) { return !pass.may(Right::change, place_named(app)); });
  };
  const auto is_shared = [&](const std::string& app) {
    const auto there = core.apps().find(app);
    return there != core.apps().end() && is_of_others(there->second.deployment);
  };
  if (std::none_of(change.apps.begin(), change.apps.end(),
                   [&](const core::App& app) { return is_shared(app.name); }) &&
      std::none_of(change.removed.begin(), change.removed.end(), is_shared) &&
      std::none_of(change.restarted.begin(), change.restarted.end(), is_shared)) {
    return std::nullopt;
  }
  core::Draft draft(core, change, core::Draft::Looks::in_turns);  // with a catalog of its own
  draft.look_at_all();
  const auto locked = std::find_if(draft.locked().begin(), draft.locked().end(), is_of_others);
  if (locked == draft.locked().end()) {
    return std::nullopt;
  }
  return refusal(403, "This would cancel deployment " + *locked + ", and " + to_string(pass.who()) +
                          " may not change all of its apps");
}

}  // namespace

Reach::Reach(access::Pass pass)
    : pass_(std::move(pass)), reads_all_(pass_.may_everywhere(Right::read)) {}

bool Reach::may(Right right, std::string_view app) {
  std::optional<access::Area>& area = right == Right::see ? seen_ : read_;
  if (!area) {
    area.emplace(pass_, right);
  }
  return area->holds(app);
}

bool Reach::may(Right right, const core::Core::Entry& entry) {
  return entry.app.name.starts_with(core::run_prefix) ? may(right, place_of(entry))
                                                      : may(right, entry.app.name);
}

bool Reach::sees(const core::Core::Entry& entry) { return reads_all_ || may(Right::see, entry); }

bool Reach::reads(const core::Core::Entry& entry) { return reads_all_ || may(Right::read, entry); }

std::string place_of(const core::Core::Entry& entry) {
  if (!entry.app.name.starts_with(core::run_prefix)) {
    return place_named(entry.app.name);
  }
  const auto job = entry.app.labels.find(core::job_label);
  return job == entry.app.labels.end() ? "/" : access::place_of_job(job->second);
}

std::string place_of(const core::Core& core, const std::string& app) {
  const auto there = core.apps().find(app);
  return there != core.apps().end()          ? place_of(there->second)
         : app.starts_with(core::run_prefix) ? "/"
                                             : place_named(app);
}

Json as_seen(const Json& definition) {
  std::set<std::string> hidden;
  const auto without = [&hidden](const Json& object,
                                 std::initializer_list<std::string_view> names) {
    Json left = Json::object();
    for (const auto& [name, value] : object.members()) {
      if (std::ranges::contains(names, name)) {
        hidden.insert(name);
      } else {
        left.append_member(name, value);
      }
    }
    return left;
  };
  Json shown = without(definition, {"cmd", "args", "env", "fetch", "pod"});
  if (const Json* docker = definition.at_path("container.docker")) {
    Json container = definition["container"];
    shown.set("container", container.set("docker", without(*docker, {"parameters"})));
  }
  Json checks = Json::array();
  for (const Json& check : definition["healthChecks"].items()) {
    checks.push(without(check, {"command"}));
  }
  if (!checks.items().empty()) {
    shown.set("healthChecks", std::move(checks));
  }
  if (const Json* check = definition.find("primaryCheck")) {
    shown.set("primaryCheck", without(*check, {"command"}));
  }
  Json names = Json::array();
  for (const std::string& name : hidden) {
    names.push(name);
  }
  return shown.set("hidden", std::move(names));
}

Json without_output(const Json& told) {
  static const std::map<std::string_view, Json> emptied = {
      {"command", ""},   {"argv", Json::array()},       {"changes", Json::array()},
      {"last_line", ""}, {"last_lines", Json::array()}, {"last_words", Json()}};
  if (told.is_array()) {
    Json items = Json::array();
    for (const Json& item : told.items()) {
      items.push(without_output(item));
    }
    return items;
  }
  if (!told.is_object()) {
    return told;
  }
  Json left = Json::object();
  for (const auto& [name, value] : told.members()) {
    const auto empty = emptied.find(name);
    left.append_member(name, empty == emptied.end() ? without_output(value) : empty->second);
  }
  return left;
}

std::optional<core::Plan> as_seen(const core::Plan& plan, Reach& reach) {
  if (reach.reads_all()) {
    return plan;
  }
  core::Plan seen = plan;
  bool any = false;
  for (auto& step : seen.steps) {
    std::erase_if(step, [&](const core::Action& action) { return !reach.sees(action.app); });
    any = any || !step.empty();
  }
  std::erase_if(seen.left, [&](const std::string& app) { return !reach.sees(app); });
  seen.reached = {};  // the numbers of actions are others
  return any ? std::optional(std::move(seen)) : std::nullopt;
}

std::optional<http::Response> forbidden(const access::Pass& pass, Right right,
                                        std::string_view place) {
  const auto no = pass.judge(right, place);
  return no ? std::optional(refusal(403, no->text)) : std::nullopt;
}

std::optional<http::Response> forbidden(const access::Pass& pass, const core::Core& core,
                                        const core::Deploy& change) {
  std::vector<std::string> touched(std::from_range,
                                   std::views::transform(change.apps, &core::App::name));
  for (const auto* names : {&change.removed, &change.restarted}) {
    touched.append_range(*names);
  }
  for (const auto& [group, dependencies] : change.groups) {
    touched.push_back(group);
  }
  for (const std::string& name : touched) {
    if (const auto no = pass.judge(Right::change, place_named(name))) {
      return no->is_hidden ? refused_some(pass) : refusal(403, no->text);
    }
  }
  if (const auto why = why_not_these_networks(pass, core, change)) {
    return refusal(403, *why);
  }
  static const std::vector<std::string> none;
  for (const core::App& app : change.apps) {
    const auto there = core.apps().find(app.name);
    if (auto no = refused_dependencies(
            pass, there == core.apps().end() ? none : there->second.app.dependencies,
            app.dependencies)) {
      return no;
    }
  }
  for (const auto& [group, dependencies] : change.groups) {
    const auto there = core.groups().find(group);
    if (auto no = refused_dependencies(pass, there == core.groups().end() ? none : there->second,
                                       dependencies.value_or(none))) {
      return no;
    }
  }
  return forbidden_to_override(pass, core, change);
}

std::optional<http::Response> forbidden(const access::Pass& pass, const core::Plan& plan) {
  for (const auto& step : plan.steps) {
    for (const core::Action& action : step) {
      if (const auto no = pass.judge(Right::change, place_named(action.app))) {
        return no->is_hidden ? refused_some(pass) : refusal(403, no->text);
      }
    }
  }
  return std::nullopt;
}

}  // namespace synod::services
