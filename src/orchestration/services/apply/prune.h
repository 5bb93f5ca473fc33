// What `synod apply --prune` may remove. Each app, pod and job belongs to the set that it was last
// applied from: a directory, or a name that the user chose.
//
// Threads  plain functions.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "orchestration/services/core/core.h"
#include "orchestration/services/spec/app_json.h"
#include "platform/access/pass.h"
#include "platform/json/value.h"

namespace synod::services {

inline constexpr std::string_view apply_set_field = "applySet";

// That member of `object`; "" if it has none.
std::string apply_set_of(const json::Value& object, Faults* faults);

// One request, and its answer as it is put together. Objects are named by their paths: "/shop/web".
class Pruning {
 public:
  Pruning(const json::Value& body, access::Pass pass, bool is_dry_run, Faults* faults);

  // Whether the object has left the files, and may be removed. If only the first holds, the answer
  // says why. The caller then reports what becomes of it.
  bool selects(const std::string& path, const std::string& set);
  // `action`: "delete", "stop" or "keep".
  void report(const std::string& path, const char* action, const std::string& why = "",
              bool is_in_use = false);

  // Reports on all apps and pods, and returns the change that does it. `referrers`: by the name
  // of an app, an object of another kind that needs it.
  core::Deploy prune_apps(const core::Core& core,
                          const std::map<std::string, std::string>& referrers);

  json::Value answer() const { return json::Value::object({{"pruned", reports_}}); }

 private:
  using Paths = std::set<std::string>;

  access::Pass pass_;
  access::Right right_;
  std::string set_;
  Paths keep_;
  std::optional<Paths> only_;
  std::optional<Paths> namespaces_;
  json::Value reports_ = json::Value::array();
};

// The apps and groups that an app refers to: by itself, by its groups, or by a version that still
// serves.
std::set<std::string> references_of(const core::Core& core, const core::Core::Entry& entry);

// "/shop" of "/shop/eu/web"; "/" of "/web".
std::string top_namespace_of(const std::string& path);

}  // namespace synod::services
