#include "orchestration/services/apply/merge.h"

#include <algorithm>
#include <iterator>

#include "orchestration/services/apply/fields.h"
#include "orchestration/services/apply/prune.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/canary.h"
#include "orchestration/services/spec/pods.h"

namespace synod::services {
namespace {

using Json = json::Value;

bool defines_pod(const Json& file) { return !says_nothing(file["containers"]); }

// As the core will number them.
core::App with_assigned_ports(core::App app, const core::App& current) {
  for (std::size_t i = 0; i < std::min(app.ports.size(), current.ports.size()); ++i) {
    if (app.ports[i].number == 0 && !app.ports_required) {
      app.ports[i].number = current.ports[i].number;
    }
  }
  return app;
}

std::uint32_t count_before_prune(const core::App& app) {
  return app.instances != 0 ? app.instances : app.apply_set.pruned_instances;
}

// The file's count only starts or stops an app that autoscales.
core::App with_autoscaled_count(core::App app, const core::App* current) {
  if (app.autoscale && app.instances != 0) {
    const bool runs = current != nullptr && current->instances != 0;
    app.instances = std::clamp(runs ? current->instances : app.instances, app.autoscale->min,
                               app.autoscale->max);
  }
  return app;
}

core::App merged_app(const Json& file, const core::App* current, Faults* faults) {
  core::App base = current == nullptr ? new_app() : *current;
  base.name = core::absolute_name(file["id"].as_string(), "");
  core::end_canary_override(&base);
  if (is_complete_app(file, current) && !is_pod(base)) {
    std::vector<std::string> fields = fields_set_by(file);
    std::vector<std::string> omitted;
    std::ranges::set_difference(base.applied_fields, fields, std::back_inserter(omitted));
    if (!omitted.empty()) {
      base = with_default_fields(std::move(base), omitted);
    }
    base.applied_fields = std::move(fields);
    base.instances = count_before_prune(base);
  }
  return with_autoscaled_count(
      changed_by(std::move(base), without_member(file, apply_as_field), "", faults), current);
}

// Nothing of a pod but its count can be set in another way.
core::App merged_pod(Json file, const core::App* current, Faults* faults) {
  if (current != nullptr && !is_pod(*current)) {
    faults->push_back({"/id", "is that of an app: delete the app first"});
  } else if (Json scaling = file["scaling"]; current != nullptr &&
                                             scaling.find("instances") == nullptr &&
                                             (scaling.is_null() || scaling.is_object())) {
    const std::int64_t count = std::min<std::int64_t>(count_before_prune(*current),
                                                      scaling["maxInstances"].as_int(INT64_MAX));
    file.set("scaling", scaling.set("instances", count));
  }
  return pod_from_json(file, PodFrom::user, faults);
}

// A file may leave the weights of its canary to the request. False: it does not.
bool lend_weights(const Json& weights, Json* file) {
  Json strategy = (*file)["upgradeStrategy"];
  Json canary = strategy["canary"];
  if (weights.items().empty() || !canary.is_object() || canary.find("weight") != nullptr) {
    return false;
  }
  file->set("upgradeStrategy", strategy.set("canary", canary.set("weight", weights)));
  return true;
}

// Applying the same file again does not end a canary that is under way.
void override_canary(std::vector<std::uint32_t> weights, const ApplyContext& context,
                     core::App* app) {
  const core::App& current = *context.current;
  const bool replaces = !core::runs_the_same(with_assigned_ports(*app, current), current);
  if (weights.empty() && !replaces && current.canary_override) {
    weights = current.canary;
  }
  if (!weights.empty() && (replaces || context.is_rolling_out)) {
    app->canary_override = {current.version + (replaces ? 1 : 0),
                            std::exchange(app->canary, std::move(weights))};
  }
}

void add_differing(const Json& a, const Json& b, const std::string& prefix,
                   std::vector<std::string>* names) {
  for (const auto& [name, value] : a.members()) {
    if (name != "upgradeStrategy" && !(value == b[name])) {
      names->push_back(prefix + name);
    }
  }
}

}  // namespace

core::App applied_app(const Json& item, const ApplyContext& context, Faults* faults) {
  if (!item.is_object() || item["id"].as_string().empty()) {
    faults->push_back({"/id", "error.path.missing", true});
    return {};
  }
  const std::string set = apply_set_of(item, faults);
  Json file = without_member(item, apply_set_field);
  if (const Json* mode = item.find(apply_as_field);
      mode != nullptr && mode->as_string() != "complete" && mode->as_string() != "partial") {
    faults->push_back({"/applyAs", "must be complete or partial"});
  }
  const Json weights = json::parse("[" + context.canary + "]").value_or(Json::array().push(0));
  const bool has_no_weights = lend_weights(weights, &file);
  core::App app = defines_pod(file) ? merged_pod(file, context.current, faults)
                                    : merged_app(file, context.current, faults);
  app.image.refreshes = context.pulls && app.image.is_pinned;
  if (app.image.refreshes) {
    app.image.digest.clear();
  }
  core::App with_canary = app;
  if (!weights.items().empty()) {
    read_canary(Json::object({{"weight", weights}}), &with_canary, faults);
  }
  if (faults->empty()) {
    check_app(with_canary, faults);
  }
  if (has_no_weights) {
    app.canary.clear();
  }
  if (context.current != nullptr) {
    override_canary(weights.items().empty() ? std::vector<std::uint32_t>() : with_canary.canary,
                    context, &app);
  }
  if (defines_pod(file) || is_complete_app(file, context.current)) {
    const std::int64_t last =
        context.current == nullptr ? 0 : context.current->apply_set.applied_ms;
    app.apply_set = {set, std::max(context.now_ms, last + 1)};
  }
  return app;
}

bool changes_instances(const Json& item, const core::App& current) {
  Faults faults;
  const core::App app = with_assigned_ports(applied_app(item, {&current}, &faults), current);
  return !faults.empty() || app.instances != current.instances ||
         !core::runs_the_same(app, current);
}

std::vector<std::string> kept_fields(const core::App& app, const Json& item) {
  std::vector<std::string> names;
  if (is_pod(app)) {
    if (item["scaling"].find("instances") == nullptr && defines_pod(item) && app.instances != 1) {
      names.emplace_back("scaling.instances");
    }
    return names;
  }
  Faults ignored;
  core::App alone = with_assigned_ports(
      changed_by(new_app(), without_member(without_member(item, apply_set_field), apply_as_field),
                 "", &ignored),
      app);
  alone.instances = app.global || app.autoscale ? app.instances : alone.instances;
  core::App merged = app;
  core::end_canary_override(&merged);
  const Json has = app_to_json(merged);
  const Json would_have = app_to_json(alone);
  add_differing(has, would_have, "", &names);
  add_differing(has["upgradeStrategy"], would_have["upgradeStrategy"], "upgradeStrategy.", &names);
  return names;
}

}  // namespace synod::services
