#include "cli/apps/job_update.h"

namespace synod::cli {
namespace {

json::Value merged_members(const json::Value& base, const json::Value& more) {
  json::Value all = base.is_object() ? base : json::Value::object();
  for (const auto& [name, value] : more.members()) {
    all.set(name, value);
  }
  return all;
}

}  // namespace

json::Value updated_job(json::Value stored, const json::Value& typed,
                        const std::set<std::string>& given) {
  const json::Value& named = typed["run"];
  const bool has_command = named.find("cmd") != nullptr || named.find("args") != nullptr;
  json::Value run = json::Value::object();
  for (const auto& [name, value] : stored["run"].members()) {
    if (!has_command || (name != "cmd" && name != "args")) {
      run.set(name, value);
    }
  }
  for (const auto& [name, value] : named.members()) {
    if (name == "cmd" || name == "args" || name == "timeoutSeconds" || name == "stopAfterSeconds" ||
        ((name == "cpus" || name == "mem") && given.contains(name))) {
      run.set(name, value);
    } else if (name == "docker" && run["ucr"].is_object()) {
      const json::Value image = json::Value::object({{"id", value["image"]}});
      json::Value ucr = run["ucr"];
      run.set("ucr", ucr.set("image", merged_members(run["ucr"]["image"], image)));
    } else if (name == "docker" || (name == "env" && given.contains(name)) ||
               (name == "restart" && (given.contains("retry") || given.contains("max-attempts")))) {
      run.set(name, merged_members(run[name], value));
    }
  }
  stored.set("run", std::move(run));
  if (given.contains("cron") || given.contains("after")) {
    stored.set("schedules", given.contains("cron") ? typed["schedules"] : json::Value::array());
    stored.set("dependencies", typed["dependencies"]);
  }
  return stored;
}

std::string changed_job_fields(const json::Value& before, const json::Value& after) {
  std::string fields;
  const auto compare = [&fields](const json::Value& a, const json::Value& b,
                                 const std::string& prefix) {
    const json::Value both = merged_members(a, b);
    for (const auto& [name, value] : both.members()) {
      if (name != "run" && !(a[name] == b[name])) {
        fields += (fields.empty() ? "" : ", ") + prefix + name;
      }
    }
  };
  compare(before["run"], after["run"], "run.");
  compare(before, after, "");
  return fields;
}

json::Value run_overrides(const json::Value& typed, const std::set<std::string>& given) {
  json::Value overrides = json::Value::object();
  for (const char* name : {"env", "cpus", "mem"}) {
    if (given.contains(name)) {
      overrides.set(name, typed["run"][name]);
    }
  }
  return overrides;
}

}  // namespace synod::cli
