#include "orchestration/services/explain/protection.h"

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/replicated.h"
#include "orchestration/services/core/words.h"

namespace synod::services {

namespace {

json::Value replicated_protection() {
  return json::Value::object(
      {{"kind", "replicated_volume"}, {"text", "its volumes get a second copy on another node"}});
}

void add_unreplicated(const core::Core& core, const core::App& app, json::Value* row) {
  std::string text((*row)["text"].as_string());
  for (const volumes::Volume* volume : core.volumes().anonymous_of_app(app.name)) {
    if (volume->is_live() && core::fails_over_with_replicas(core, app)) {
      text += "; " + volume->name + ", a VOLUME of its image, is not replicated";
    }
  }
  row->set("text", text);
}

}  // namespace

json::Value protection_of(const core::App& app) {
  if (core::asks_for_replicas(app)) {
    return replicated_protection();
  }
  const auto by = [](const char* kind, const std::string& text) {
    return json::Value::object({{"kind", kind}, {"text", text}});
  };
  const bool is_local = app.keeps == core::Keeps::volumes;
  if ((!is_local && !app.writes_network_volume) || app.name.starts_with(core::run_prefix) ||
      !core::ensemble_of(app).empty()) {
    return {};
  }
  if (!is_local) {
    const bool waits = app.stable_identity || app.replaced_after == core::never;
    return by("network_volume", "its data is on a file server, and a lost instance " +
                                    (app.global             ? "ends with its node"
                                     : core::is_fenced(app) ? "moves after its lease of " +
                                                                  core::in_words(app.stops_after)
                                     : waits ? "waits for its node"
                                             : "may keep writing beside its replacement"));
  }
  const bool is_replaced = app.replaces_lost_after != Duration();
  if (app.instances < 2 || (!is_replaced && app.primary_check.empty())) {
    return by("none", "each volume is on one node, and a lost instance waits for it");
  }
  return by(
      "replication",
      std::string("it replicates itself, ") +
          (app.primary_check.empty() ? "" : "traffic follows its primary, ") +
          "and a lost instance " +
          (is_replaced ? "is replaced after " + core::in_words(std::max(app.replaces_lost_after,
                                                                        core::self_stop_time(app)))
                       : "waits for its node"));
}

json::Value stateful_apps(const core::Core& core, const SeesApp& sees) {
  json::Value rows = json::Value::array();
  for (const auto& [name, entry] : core.apps()) {
    json::Value row = entry.removed ? json::Value() : protection_of(entry.app);
    if (const auto* copies = core::replication_of(core, entry.app);
        copies != nullptr && !row.is_null()) {
      row = replicated_protection();
    }
    if (!row.is_null() && sees(name)) {
      add_unreplicated(core, entry.app, &row);
      rows.push(row.set("app", name));
    }
  }
  return rows;
}

}  // namespace synod::services
