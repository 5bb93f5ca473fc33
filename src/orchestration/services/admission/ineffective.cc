#include "orchestration/services/admission/ineffective.h"

#include <fmt/format.h>

#include <algorithm>

#include "network/names/core/label_faults.h"
#include "orchestration/services/core/past.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/names_feed.h"
#include "orchestration/services/spec/pods.h"
#include "platform/base/nearest.h"
#include "platform/base/text/data_paths.h"
#include "platform/base/text/strings.h"

namespace synod::services {
namespace {

struct DataLabel {
  std::string_view name;
  std::string_view values = {};  // empty: any
};
constexpr DataLabel data_labels[] = {
    {"backup.mode", "each, one, off"},
    {"backup.command"},
    {"backup.restore-command"},
    {"backup.timeout"},
    {"backup.paths"},
    {"backup.znodes"},
    {"backup.keys"},
    {"storage.shared", "true, false, disposable"},
    {"storage.disposable"},
    {"storage.image_volumes", "keep, disposable"},
    {"deployment.revert_on_failure", "true, false"},
};

// Other tools use these prefixes too, so an unknown name counts only if it is nearly one of ours.
std::string wrong_with_data_label(std::string_view name, std::string_view value) {
  const std::string_view prefix = name.substr(0, name.find('.') + 1);
  std::vector<std::string> endings;
  for (const DataLabel& known : data_labels) {
    if (known.name == name) {
      return known.values.empty() || std::ranges::contains(text::fields(known.values, ", "), value)
                 ? ""
                 : fmt::format("must be one of {}", known.values);
    }
    if (!prefix.empty() && known.name.starts_with(prefix)) {
      endings.emplace_back(known.name.substr(prefix.size()));
    }
  }
  const auto meant = nearest(name.substr(prefix.size()), endings);
  return meant ? fmt::format("is unknown; did you mean \"{}{}\"?", prefix, *meant) : "";
}

void add_misplaced_labels(const std::map<std::string, std::string>& labels,
                          const std::string& owner, Faults* faults) {
  for (const auto& [name, value] : labels) {
    const std::string_view first = std::string_view(name).substr(0, name.find('.'));
    if ((first == "ingress" || first == "discovery") && !name.contains('/')) {
      faults->push_back({"/", fmt::format("has the label {} on {}, where it has no effect; move it "
                                          "to the top-level labels",
                                          name, owner)});
    }
  }
}

}  // namespace

Faults ineffective_settings(const core::App& app) {
  Faults faults;
  for (const auto& [label, text] : names::core::label_faults_of(table_app(app))) {
    faults.push_back({"/labels(" + label + ")", text});
  }
  for (const auto& [label, value] : app.labels) {
    if (const std::string wrong = wrong_with_data_label(label, value); !wrong.empty()) {
      faults.push_back({"/labels(" + label + ")", wrong});
    }
  }
  if (app.labels.contains("backup.command") && !app.labels.contains("backup.restore-command")) {
    faults.push_back({"/labels(backup.command)",
                      "needs the label backup.restore-command, because the files are copied while "
                      "the app writes them. If they need nothing after a restore, set it to true"});
  }
  const auto shared = app.labels.find(text::shared_paths_label);
  const auto is_data = [](const volumes::Claim& one) {
    return one.writes && one.name.starts_with('/') && text::may_hold_data(one.name);
  };
  if ((app.autoscale || app.replaces_silent_after != Duration()) &&
      (shared == app.labels.end() || !text::may_leave_paths(shared->second)) &&
      std::ranges::any_of(app.claims, is_data)) {
    faults.push_back(
        {app.autoscale ? "/autoscale" : "/unreachableStrategy/replaceAfterSeconds",
         "cannot be set for an app that writes to a host path, unless it has the label "
         "storage.shared"});
  }
  for (const core::Port& port : app.ports) {
    add_misplaced_labels(port.labels, "a port", &faults);
  }
  if (is_pod(app)) {
    for (const PodContainer& container : pod_of(app).containers) {
      add_misplaced_labels(container.app.labels, "a container", &faults);
    }
    const json::Value pod = json::parse(app.pod).value_or({});
    for (std::size_t i = 0; i < pod["containers"].items().size(); ++i) {
      if (pod["containers"].items()[i]["image"]["force"].as_bool()) {
        faults.push_back({fmt::format("/containers({})/image/force", i),
                          "is not a known field; did you mean \"forcePull\"?"});
      }
    }
  }
  faults.resize(std::min(faults.size(), faults_told_max));
  return faults;
}

std::string new_ineffective_setting(const core::Core& core, const core::App& app) {
  Faults faults = ineffective_settings(app);
  const auto excuse_by = [&faults](const core::App& kept) {
    for (const Fault& old : faults.empty() ? Faults() : ineffective_settings(kept)) {
      std::erase_if(faults,
                    [&](const Fault& one) { return one.path == old.path && one.text == old.text; });
    }
  };
  if (const auto entry = core.apps().find(app.name);
      entry != core.apps().end() && !entry->second.removed) {
    excuse_by(entry->second.app);
    for (const core::Then& then :
         faults.empty() ? core::Versions() : core.past().versions(app.name)) {
      if (then.app) {
        excuse_by(*then.app);
      }
    }
  }
  return faults.empty() ? "" : "/" + app.name + ": " + in_words({faults.front()});
}

}  // namespace synod::services
