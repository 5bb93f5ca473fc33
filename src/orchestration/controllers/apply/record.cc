#include "orchestration/controllers/apply/record.h"

#include <algorithm>
#include <array>

#include "network/routing/issuer.h"
#include "orchestration/services/apply/prune.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/unknown_fields.h"
#include "orchestration/services/spec/workload.h"
#include "platform/access/seal.h"

namespace synod::applies {
namespace {

using Json = json::Value;

constexpr std::array kind_names = {"app", "job", "ensemble", "route"};
constexpr std::array state_names = {"running", "succeeded", "failed", "superseded", "cancelled"};
constexpr std::size_t inline_steps_size_max = 16 << 10;
constexpr json::Limits stored_limits{.size_bytes_max = SIZE_MAX, .values_max = SIZE_MAX};
// No secret: the seal is only the format of a caller here, and the znode's ACL protects it.
constexpr std::string_view caller_key = "apply";

template <typename Enum, typename Names>
std::optional<Enum> named(const Names& names, const Json& name) {
  const auto found = std::ranges::find(names, name.as_string(),
                                       [](const char* one) { return std::string_view(one); });
  return found == names.end() ? std::nullopt
                              : std::optional(static_cast<Enum>(found - names.begin()));
}

template <typename Range>
Json list_of(const Range& range) {
  return Json::Array(range.begin(), range.end());
}

std::set<std::size_t> numbers_in(const Json& list) {
  std::set<std::size_t> numbers;
  for (const Json& one : list.items()) {
    numbers.insert(one.as_unsigned());
  }
  return numbers;
}

Prune prune_from(const Json& json) {
  Prune prune{std::string(json[services::apply_set_field].as_string())};
  for (const auto& [name, paths] :
       {std::pair("apps", &prune.apps), {"jobs", &prune.jobs}, {"routes", &prune.routes}}) {
    for (const Json& path : json[name].items()) {
      paths->emplace(path.as_string());
    }
  }
  return prune;
}

std::vector<std::string> backends_of(const Json& route) {
  std::vector<std::string> backends;
  routing::Problems ignored;  // its submission reports them
  for (const auto& rule : routing::read_route_or_issuer(route, &ignored).rules) {
    for (const routing::Backend& backend : rule->backends) {
      if (backend.is_used()) {
        backends.push_back("/" + backend.app);
      }
    }
  }
  return backends;
}

std::vector<std::string> needs_of(Kind kind, const Json& definition) {
  if (kind == Kind::route) {
    return backends_of(definition);
  }
  std::vector<std::string> needs;
  for (const Json& object : definition.items()) {
    services::core::App app;
    app.name = services::core::absolute_name(object["id"].as_string(), "");
    services::Faults ignored;  // its submission reports them
    services::read_dependencies(object["dependencies"], "", &app, &ignored);
    for (const std::string& name : app.dependencies) {
      needs.push_back("/" + name);
    }
  }
  return needs;
}

Step step_of_request(const Json& json, const std::string& at, services::Faults* faults) {
  services::reject_unknown_fields(json, at, {"kind", "objects"}, faults);
  const auto kind = named<Kind>(kind_names, json["kind"]);
  const Json::Array& objects = json["objects"].items();
  if (!kind || objects.empty() || (kind != Kind::app && objects.size() > 1)) {
    faults->push_back({at, "needs the kind app with objects, or another kind with one object"});
    return {};
  }
  Step step{*kind, {}, services::apply_set_of(objects.front(), faults)};
  for (const Json& object : objects) {
    const std::string name = services::core::absolute_name(object["id"].as_string(), "");
    if (name.empty()) {
      faults->push_back({at + "/objects/id", "error.path.missing", true});
    }
    step.paths.push_back(kind == Kind::job ? access::place_of_job(name) : "/" + name);
  }
  const Json& definition = kind == Kind::app ? json["objects"] : objects.front();
  step.definition = json::to_string(definition);
  step.needs = needs_of(*kind, definition);
  return step;
}

Json steps_to_json(const Apply& apply) {
  Json steps = Json::array();
  for (const Step& step : apply.steps) {
    steps.push(Json::object({{"kind", to_string(step.kind)},
                             {"paths", list_of(step.paths)},
                             {"set", step.set},
                             {"definition", step.definition}}));
  }
  return steps;
}

}  // namespace

const char* to_string(Kind kind) { return kind_names.at(static_cast<std::size_t>(kind)); }
const char* to_string(State state) { return state_names.at(static_cast<std::size_t>(state)); }

Record record_of_request(const Json& body, services::Faults* faults) {
  services::reject_unknown_fields(body, "", {"steps", "prune", "canary", "pull"}, faults);
  Record record{.canary = std::string(body["canary"].as_string()), .pulls = body["pull"].as_bool()};
  for (const auto& [name, fits] : {std::pair("steps", body["steps"].is_array()),
                                   {"canary", body["canary"].is_string()},
                                   {"pull", body["pull"] == Json(record.pulls)}}) {
    if (!fits && body.find(name) != nullptr) {
      faults->push_back({std::string("/") + name, "has the wrong type"});
    }
  }
  std::vector<Step>& steps = record.apply.steps;
  std::size_t size = 0;
  for (const Json& step : body["steps"].items()) {
    if (faults->empty()) {
      steps.push_back(
          step_of_request(step, "/steps(" + std::to_string(steps.size()) + ")", faults));
      size += steps.back().definition.size();
    }
  }
  record.has_steps_apart = size > inline_steps_size_max;
  if (const Json* prune = body.find("prune")) {
    services::reject_unknown_fields(*prune, "/prune", {"applySet", "apps", "jobs", "routes"},
                                    faults);
    record.apply.prune = prune_from(*prune);
    if (services::apply_set_of(*prune, faults).empty()) {
      faults->push_back({"/prune/applySet", "error.path.missing", true});
    }
  }
  if (faults->empty() && paths_of(record.apply).empty()) {
    faults->push_back({"/steps", "must not be empty unless something is pruned"});
  }
  return record;
}

Bytes encode(const Record& record) {
  const Status& status = record.apply.status;
  Json json = Json::object({{"format", 1},
                            {"id", record.apply.id},
                            {"author", record.author},
                            {"caller", access::sealed(record.caller, INT64_MAX, caller_key)},
                            {"canary", record.canary},
                            {"pull", record.pulls},
                            {"state", to_string(status.state)},
                            {"current", status.current},
                            {"submitted", status.is_submitted},
                            {"paused", list_of(status.paused)},
                            {"skipped", list_of(status.skipped)},
                            {"unready", list_of(status.unready)},
                            {"held", status.is_held},
                            {"failed", status.failed ? Json(*status.failed) : Json()},
                            {"message", status.message},
                            {"number", record.number},
                            {"ended_ms", record.ended_ms},
                            {"rejection", record.rejection},
                            {"pruned", record.pruned}});
  if (const auto& prune = record.apply.prune) {
    json.set("prune", Json::object({{"applySet", prune->set},
                                    {"apps", list_of(prune->apps)},
                                    {"jobs", list_of(prune->jobs)},
                                    {"routes", list_of(prune->routes)}}));
  }
  return json::to_string(record.has_steps_apart ? json
                                                : json.set("steps", steps_to_json(record.apply)));
}

Bytes encode_steps(const Record& record) { return json::to_string(steps_to_json(record.apply)); }

Result<Record> decode(ByteView text, ByteView steps) {
  SYNOD_TRY_ASSIGN(const Json json, json::parse(text, stored_limits));
  const auto state = named<State>(state_names, json["state"]);
  const auto caller = access::unsealed(json["caller"].as_string(), 0, caller_key);
  if (json["format"].as_int() != 1 || !state || !caller) {
    return Error{ErrorCode::unsupported, "unknown format"};
  }
  Record record{{std::string(json["id"].as_string()), {}},
                std::string(json["author"].as_string()),
                *caller,
                std::string(json["canary"].as_string()),
                json["pull"].as_bool(),
                json["number"].as_int(),
                json["ended_ms"].as_int(),
                json["rejection"],
                json["pruned"],
                json.find("steps") == nullptr};
  Apply& apply = record.apply;
  apply.status = {
      *state,
      json["current"].as_unsigned(),
      json["submitted"].as_bool(),
      numbers_in(json["paused"]),
      numbers_in(json["skipped"]),
      json["failed"].is_null() ? std::nullopt : std::optional(json["failed"].as_unsigned()),
      std::string(json["message"].as_string()),
      numbers_in(json["unready"]),
      json["held"].as_bool()};
  if (const Json* prune = json.find("prune")) {
    apply.prune = prune_from(*prune);
  }
  SYNOD_TRY_ASSIGN(const Json list, record.has_steps_apart ? json::parse(steps, stored_limits)
                                                           : Result<Json>(json["steps"]));
  for (const Json& one : list.items()) {
    const auto kind = named<Kind>(kind_names, one["kind"]);
    if (!kind || one["paths"].items().empty()) {
      return Error{ErrorCode::unsupported, "unknown kind of step"};
    }
    apply.steps.push_back({*kind,
                           {},
                           std::string(one["set"].as_string()),
                           std::string(one["definition"].as_string())});
    apply.steps.back().needs =
        needs_of(*kind, json::parse(one["definition"].as_string(), stored_limits).value_or({}));
    for (const Json& path : one["paths"].items()) {
      apply.steps.back().paths.emplace_back(path.as_string());
    }
  }
  const std::set<std::size_t> watched = watched_steps(apply.status);
  if (apply.status.current > apply.steps.size() ||
      watched.lower_bound(apply.steps.size()) != watched.end()) {
    return Error{ErrorCode::malformed, "it names a step that it does not have"};
  }
  return record;
}

std::vector<std::string> paths_of(const Apply& apply) {
  std::vector<std::string> paths;
  for (const Step& step : apply.steps) {
    paths.append_range(step.paths);
  }
  if (apply.prune) {
    paths.append_range(apply.prune->apps);
    paths.append_range(apply.prune->jobs);
    paths.append_range(apply.prune->routes);
  }
  return paths;
}

}  // namespace synod::applies
