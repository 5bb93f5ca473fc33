#include "orchestration/services/explain/change_words.h"

#include <vector>

#include "orchestration/services/core/past.h"

namespace synod::services {
namespace {

using Texts = std::map<std::string, std::string>;

constexpr std::size_t parts_named_max = 3;

void add_changed(const std::string& what, const Texts& before, const Texts& after,
                 std::vector<std::string>& parts) {
  for (const auto& [name, value] : before) {
    const auto now = after.find(name);
    if (now == after.end() || now->second != value) {
      parts.push_back(what + name);
    }
  }
  for (const auto& [name, value] : after) {
    if (!before.contains(name)) {
      parts.push_back(what + name);
    }
  }
}

}  // namespace

std::string changed_parts(const core::App& before, const core::App& after) {
  std::vector<std::string> parts;
  const auto add = [&parts](const char* name, bool differs) {
    if (differs) {
      parts.emplace_back(name);
    }
  };
  add("its command", before.command != after.command || before.argv != after.argv);
  add("its container",
      before.container != after.container || before.plain_container != after.plain_container);
  add("its image",
      before.container == after.container &&
          (after.image.refreshes || (!before.image.digest.empty() && before.image != after.image)));
  add_changed("env.", before.env, after.env, parts);
  add("cpus", before.cpus_milli != after.cpus_milli);
  add("mem", before.mem_milli != after.mem_milli);
  add("disk", before.disk_milli != after.disk_milli);
  add("its ports", before.ports != after.ports);
  add("its downloads", before.fetch != after.fetch);
  add("its files or init steps", before.setup != after.setup);
  add("its health checks", before.health_checks != after.health_checks);
  add("its primary check", before.primary_check != after.primary_check);
  add("its constraints", before.constraints != after.constraints);
  add("its user", before.user != after.user);
  add_changed("labels.", before.labels, after.labels, parts);
  if (parts.empty()) {
    core::App same = after;
    same.instances = before.instances;
    same.keeps = before.keeps;
    return core::runs_the_same(same, before) ? "" : "its definition";
  }
  std::string said;
  for (std::size_t i = 0; i < parts.size() && i < parts_named_max; ++i) {
    said += (i == 0 ? "" : ", ") + parts[i];
  }
  const std::size_t others = parts.size() > parts_named_max ? parts.size() - parts_named_max : 0;
  return said + (others == 0 ? "" : " and " + std::to_string(others) + " more");
}

std::string change_said(const core::Core& core, const std::string& app) {
  const auto now = core.apps().find(app);
  if (now == core.apps().end()) {
    return "";
  }
  const core::App& wanted = now->second.app;
  const std::vector<std::int64_t> times = core::versions_of(core, app);
  const auto before = times.size() < 2 ? std::nullopt : core::app_at(core, app, times[1]);
  const std::string parts = before ? changed_parts(*before, wanted) : "";
  if (parts.empty()) {
    return wanted.changed_by.empty() ? "" : ", by " + wanted.changed_by;
  }
  return "; " + (wanted.changed_by.empty() ? "somebody" : wanted.changed_by) + " changed " + parts;
}

}  // namespace synod::services
