#include "orchestration/services/validate.h"

#include <algorithm>
#include <array>
#include <functional>
#include <string_view>
#include <utility>

#include "network/names/core/exposure.h"
#include "network/routing/issuer.h"
#include "orchestration/controllers/ensembles/ensemble_json.h"
#include "orchestration/services/admission/ineffective.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/marathon/group_json.h"
#include "orchestration/services/metronome/job_limits.h"
#include "orchestration/services/metronome/schedule_rules.h"
#include "orchestration/services/names_feed.h"
#include "orchestration/services/records/record_json.h"
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/pods.h"

namespace synod::services {
namespace {

// The API answers with Marathon's codes, which its clients know.
constexpr std::pair<std::string_view, std::string_view> marathon_error_codes[] = {
    {"error.expected.jsstring", "must be a string"},
    {"error.expected.jsnumber", "must be a non-negative number"},
    {"error.expected.jsboolean", "must be true or false"},
    {"error.expected.jsarray", "must be a list"},
    {"error.expected.jsobject", "must be an object"},
    {"error.path.missing", "is required"},
    {"error.min", "is too small"},
    {"error.max", "is too large"},
    {"error.minLength", "has too few or too many items"},
    {"error.pattern", "has an invalid format"},
    {"error.unknown.enum.literal", "is not one of the allowed values"},
};

Faults job_definition_faults(const json::Value& definition) {
  JobFaults found;
  const jobs::Job job = job_of_user(
      definition, [](const std::string&) { return std::string(); }, &found);
  Faults faults;
  for (const JobFault& fault : found) {
    faults.push_back({fault.path, fault.text, false, fault.is_unknown_field});
  }
  if (const std::string error = faults.empty() ? jobs::definition_error(job) : ""; !error.empty()) {
    faults.push_back({"/", error});
  }
  if (const auto wrong = faults.empty() ? too_large(job) : std::nullopt) {
    faults.push_back({"/", *wrong});
  }
  if (const std::string wrong = job.schedule ? wrong_with_days(job.schedule->cron) : "";
      !wrong.empty()) {
    faults.push_back({"/schedules(0)/cron", wrong});
  }
  return faults;
}

// What the API asks of an app that it has read without a fault.
void check_admission(const core::App& app, Faults* faults) {
  faults->append_range(ineffective_settings(app));
  if (const auto wrong = wrong_with_size(app, nullptr)) {
    faults->push_back({"/", *wrong});
  }
}

Faults definition_faults(SpecKind kind, const json::Value& definition) {
  Faults faults;
  std::vector<core::App> apps;
  switch (kind) {
    case SpecKind::app: {
      auto read = read_app("", definition);
      apps.push_back(std::move(read.app));
      faults = std::move(read.faults);
      break;
    }
    case SpecKind::pod: apps.push_back(pod_from_json(definition, PodFrom::user, &faults)); break;
    case SpecKind::group:
      apps = group_change(core::Core(), core::absolute_name(definition["id"].as_string(), ""),
                          definition, &faults)
                 .apps;
      break;
    case SpecKind::ensemble:
      check_ensemble_name(core::absolute_name(definition["id"].as_string(), ""), &faults);
      ensemble_spec_from({}, definition, &faults);
      break;
    case SpecKind::route: {
      routing::Problems problems;
      routing::read_route_or_issuer(definition, &problems);
      for (const routing::Problem& problem : problems) {
        faults.push_back({problem.path, problem.text});
      }
      break;
    }
    case SpecKind::job: faults = job_definition_faults(definition); break;
  }
  for (std::size_t i = 0; i < apps.size() && faults.empty(); ++i) {
    check_admission(apps[i], &faults);
  }
  return faults;
}

// Calls back with `value`, in which one empty member after the other is true.
void probe_empty_fields(const json::Value& value,
                        const std::function<void(const json::Value&)>& probe) {
  // Marathon's exports have these; and maps, whose keys are the user's.
  constexpr std::array<std::string_view, 8> skipped = {"gpus", "tty",    "executor",    "storeUrls",
                                                       "env",  "labels", "environment", "tasks"};
  for (std::size_t i = 0; i < value.items().size(); ++i) {
    probe_empty_fields(value.items()[i], [&](const json::Value& item) {
      json::Value::Array items = value.items();
      items[i] = item;
      probe(items);
    });
  }
  for (const json::Value::Member& member : value.members()) {
    const auto with = [&](const json::Value& other) {
      probe(json::Value(value).set(member.first, other));
    };
    if (!std::ranges::contains(skipped, member.first)) {
      says_nothing(member.second) ? with(true) : probe_empty_fields(member.second, with);
    }
  }
}

}  // namespace

std::vector<std::string> label_warnings(const json::Value& app) {
  const auto read = app_from_json(app);
  return read && ineffective_settings(*read).empty()
             ? names::core::exposure_of(table_app(*read)).warnings
             : std::vector<std::string>();
}

std::vector<std::string> ineffective_settings_of(const json::Value& stored) {
  Faults ignored;  // it was accepted once
  const core::App app = stored.find("containers") == nullptr
                            ? restored_from(new_app(), stored, &ignored)
                            : pod_from_json(stored, PodFrom::record, &ignored);
  std::vector<std::string> lines;
  for (const Fault& fault : ineffective_settings(app)) {
    lines.push_back(in_words({fault}));
  }
  return lines;
}

SpecProblem spec_problem(const std::string& path, const std::string& error) {
  SpecProblem problem{{}, "", error};
  for (const auto& [code, message] : marathon_error_codes) {
    if (code == error) {
      problem.message = message;
    }
  }
  for (std::size_t at = 0; at < path.size();) {
    // A key in parentheses may hold slashes.
    const bool is_key = path[at] == '(';
    const std::size_t end = std::min(path.find_first_of(is_key ? ")" : "/(", at + 1), path.size());
    const std::string step = path.substr(at + 1, end - at - 1);
    at = end + (is_key ? 1 : 0);
    if (step.empty()) {
      continue;
    }
    const bool is_index = is_key && step.find_first_not_of("0123456789") == std::string::npos;
    problem.field += is_index ? "[" + step + "]" : (problem.field.empty() ? "" : ".") + step;
    problem.steps.push_back(step);
  }
  return problem;
}

std::vector<SpecProblem> validate_spec(SpecKind kind, const json::Value& definition) {
  std::vector<SpecProblem> problems;
  for (const Fault& fault : definition_faults(kind, definition)) {
    problems.push_back(spec_problem(
        fault.path, fault.allowed.empty() ? fault.text : "must be one of " + fault.allowed));
  }
  return problems;
}

// The readers know their fields, so each empty one is given a value in turn, for them to judge.
std::vector<SpecProblem> ignored_fields(SpecKind kind, const json::Value& definition) {
  std::vector<SpecProblem> ignored;
  if (!definition_faults(kind, definition).empty()) {
    return ignored;
  }
  std::size_t probes_left = 200;
  probe_empty_fields(definition, [&](const json::Value& probe) {
    for (const Fault& fault : probes_left == 0 ? Faults() : definition_faults(kind, probe)) {
      if (fault.is_unknown_field) {
        ignored.push_back(spec_problem(fault.path, fault.text));
      }
    }
    probes_left -= probes_left == 0 ? 0 : 1;
  });
  return ignored;
}

}  // namespace synod::services
