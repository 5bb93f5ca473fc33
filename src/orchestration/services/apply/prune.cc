#include "orchestration/services/apply/prune.h"

#include <utility>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/past.h"
#include "orchestration/services/spec/unknown_fields.h"

namespace synod::services {
namespace {

constexpr std::size_t apply_set_size_max = 1000;

std::optional<std::set<std::string>> paths_in(const json::Value& body, const std::string& name,
                                              Faults* faults) {
  const json::Value* list = body.find(name);
  if (list == nullptr) {
    return std::nullopt;
  }
  std::set<std::string> paths;
  bool is_valid = list->is_array();
  for (const json::Value& path : list->items()) {
    is_valid = is_valid && path.as_string().starts_with('/');
    paths.emplace(path.as_string());
  }
  if (!is_valid) {
    faults->push_back({"/" + name, "must be a list of paths, such as /shop/web"});
  }
  return paths;
}

// A directory's set is "HOST:PATH", and in a git checkout also a line that names the repository.
// Earlier releases stored it without that.
bool belongs_to(const std::string& stored, const std::string& asked) {
  return stored == asked || (!stored.empty() && asked.starts_with(stored + "\n"));
}

// Those of `leaving` on which another app depends, or a version of one that still serves.
std::set<std::string> in_use(const core::Core& core, std::set<std::string> leaving) {
  std::vector<const core::Core::Entry*> staying;
  for (const auto& [name, entry] : core.apps()) {
    if (core::is_shown(entry) && !leaving.contains(name)) {
      staying.push_back(&entry);
    }
  }
  std::set<std::string> used;
  while (!staying.empty() && !leaving.empty()) {
    const core::Core::Entry& user = *staying.back();
    staying.pop_back();
    for (const std::string& need : references_of(core, user)) {
      // One that names a group is content with what stays of it, but not with nothing.
      std::vector<std::string> names(core::begin_below(leaving, need),
                                     core::end_below(leaving, need));
      if (std::ssize(names) <
          std::distance(core::begin_below(core.apps(), need), core::end_below(core.apps(), need))) {
        names.clear();
      }
      names.push_back(need);
      for (const std::string& name : names) {
        if (leaving.erase(name) != 0) {
          used.insert(name);
          staying.push_back(&core.apps().at(name));
        }
      }
    }
  }
  return used;
}

}  // namespace

std::string apply_set_of(const json::Value& object, Faults* faults) {
  const json::Value& set = object[apply_set_field];
  if (!set.is_null() && (!set.is_string() || set.as_string().size() > apply_set_size_max)) {
    faults->push_back({"/applySet", "must be a string of at most " +
                                        std::to_string(apply_set_size_max) + " bytes"});
  }
  return std::string(set.as_string());
}

std::set<std::string> references_of(const core::Core& core, const core::Core::Entry& entry) {
  std::set<std::string> needs = core.catalog().needs(entry.app.name);
  if (entry.former) {
    needs.insert(entry.former->dependencies.begin(), entry.former->dependencies.end());
  }
  return needs;
}

std::string top_namespace_of(const std::string& path) {
  const std::size_t slash = path.find('/', 1);
  return slash == std::string::npos ? "/" : path.substr(0, slash);
}

Pruning::Pruning(const json::Value& body, access::Pass pass, bool is_dry_run, Faults* faults)
    : pass_(std::move(pass)),
      right_(is_dry_run ? access::Right::read : access::Right::change),
      set_(apply_set_of(body, faults)),
      keep_(paths_in(body, "keep", faults).value_or(Paths())),
      only_(paths_in(body, "only", faults)),
      namespaces_(paths_in(body, "namespaces", faults)) {
  reject_unknown_fields(body, "", {"applySet", "keep", "only", "namespaces"}, faults);
  if (set_.empty() || body.find("keep") == nullptr) {
    faults->push_back({set_.empty() ? "/applySet" : "/keep", "error.path.missing", true});
  }
}

bool Pruning::selects(const std::string& path, const std::string& set) {
  if (!belongs_to(set, set_) || keep_.contains(path) || (only_ && !only_->contains(path)) ||
      !pass_.may(access::Right::read, path)) {
    return false;
  }
  if (const std::string top = top_namespace_of(path); namespaces_ && !namespaces_->contains(top)) {
    report(path, "keep", "no file has anything else in the namespace " + top);
    return false;
  }
  if (!pass_.may(right_, path)) {
    report(path, "keep", "you may not change it");
    return false;
  }
  return true;
}

void Pruning::report(const std::string& path, const char* action, const std::string& why,
                     bool is_in_use) {
  json::Value one = json::Value::object({{"id", path}, {"action", action}, {"why", why}});
  reports_.push(is_in_use ? one.set("in_use", true) : one);
}

core::Deploy Pruning::prune_apps(const core::Core& core,
                                 const std::map<std::string, std::string>& referrers) {
  std::set<std::string> leaving;
  for (const auto& [name, entry] : core.apps()) {
    if (!core::is_shown(entry) || !selects("/" + name, entry.app.apply_set.name)) {
      continue;
    }
    if (entry.app.labels.contains("compose.project")) {
      report("/" + name, "keep", "it belongs to a Compose project");
    } else if (entry.app.global && entry.app.keeps == core::Keeps::volumes) {
      report("/" + name, "keep", "it has volumes");
    } else if (referrers.contains(name)) {
      report("/" + name, "keep", referrers.at(name) + " refers to it", true);
    } else {
      leaving.insert(name);
    }
  }
  const std::set<std::string> used = in_use(core, leaving);
  core::Deploy change;
  for (const std::string& name : leaving) {
    const core::Core::Entry& entry = core.apps().at(name);
    const std::string path = "/" + name;
    if (used.contains(name)) {
      report(path, "keep", "another app depends on it", true);
    } else if (entry.app.keeps != core::Keeps::volumes) {
      report(path, "delete");
      change.removed.push_back(name);
    } else if (entry.app.instances == 0) {
      report(path, "keep", "it has volumes");
    } else {
      report(path, "stop", "it has volumes");
      core::App& app = change.apps.emplace_back(entry.app);
      app.apply_set.pruned_instances = std::exchange(app.instances, 0);
      ++app.apply_set.applied_ms;
    }
  }
  return change;
}

}  // namespace synod::services
