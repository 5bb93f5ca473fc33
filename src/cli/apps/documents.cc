#include "cli/apps/documents.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "cli/client/named.h"
#include "network/routing/issuer.h"
#include "orchestration/services/core/names.h"
#include "platform/base/nearest.h"
#include "platform/base/saved_text.h"
#include "platform/base/text/strings.h"
#include "platform/json/utf8.h"
#include "platform/yaml/yaml.h"
#include "server/config/content.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// Else the parsers would say what they stumble over, each in its way.
Status check_utf8(const std::string& text) {
  std::size_t line = 1;
  std::size_t column = 1;
  for (std::size_t at = 0; at < text.size();) {
    const auto point = json::decode_utf8(text, at);
    if (!point || *point == 0) {
      return Error{ErrorCode::malformed, "line " + std::to_string(line) + ", column " +
                                             std::to_string(column) +
                                             ": not UTF-8; save the file as UTF-8"};
    }
    column = *point == '\n' ? 1 : column + 1;
    line += *point == '\n' ? 1 : 0;
  }
  return {};
}

std::string ending_of(const std::string& name) {
  const std::size_t dot = name.rfind('.');
  return dot == std::string::npos ? "" : text::to_lower(name.substr(dot));
}

// --- apps

Error unfit(const std::string& what) { return Error{ErrorCode::invalid_argument, what}; }

std::vector<std::string> group_fields() {
  return {"id", "apps", "groups", "version", "dependencies", "enforceRole"};
}

// What an answer tells of a group beside its apps, and names that begin so are for notes and
// anchors of YAML.
bool may_stand_in_group(const std::string& name, const Json& value) {
  const bool empty = value.is_null() || (value.is_array() && value.items().empty());
  return std::ranges::contains(group_fields(), name) || empty || name.starts_with("x-");
}

Error unfit_at(const Spec& spec, const std::vector<std::string>& field, const std::string& what) {
  return with_context(spec.location_of(field), unfit(what));
}

// "1GB" -> 1024: the API counts in MiB. `field` leads from the spec to `fields`.
Status count_in_mebibytes(const Spec& spec, const std::vector<std::string>& field, Json* fields) {
  for (const char* name : {"mem", "disk", "resourceLimits"}) {
    Json given = (*fields)[name];
    std::vector<std::string> below = field;
    below.emplace_back(name);
    if (name == std::string_view("resourceLimits")) {
      if (given.is_object()) {
        SYNOD_TRY(count_in_mebibytes(spec, below, &given));
        fields->set(name, std::move(given));
      }
    } else if (given.is_string() && given.as_string() != "unlimited") {
      const auto size = parse_mebibytes(std::string(given.as_string()));
      if (!size) {
        return unfit_at(
            spec, below,
            fmt::format("{}: {}: {}", spec.name(), fmt::join(below, "."), size.error().message));
      }
      fields->set(name, *size);
    }
  }
  return {};
}

// An item of `dependencies` is a name, or an object with a name and a condition.
std::string_view dependency_id(const Json& item) {
  return item.is_object() ? item["id"].as_string() : item.as_string();
}

// With an absolute name, as the scheduler reads it: up from the app itself, or from the group that
// it is written in.
Json absolute_dependency(Json item, const std::string& app, const std::string& group) {
  const bool goes_up = group.empty() && dependency_id(item).starts_with("..");
  const std::string id =
      "/" + services::core::absolute_name(dependency_id(item),
                                          goes_up ? app : services::core::group_of(app));
  if (!item.is_object()) {
    return id;
  }
  return dependency_id(item).empty() ? item : item.set("id", id);
}

Status complete_job(Spec* job) {
  job->is_job = true;
  if (job->name().empty()) {
    return unfit_at(*job, {}, "a job has no \"id\"");
  }
  if (Json run = job->json["run"]; run.is_object()) {
    SYNOD_TRY(count_in_mebibytes(*job, {"run"}, &run));
    job->json.set("run", std::move(run));
  }
  return {};
}

// Specs in the order of their dependencies. A dependency names a job, or an app or a group: all
// specs that go by that name.
class DependencyOrder {
 public:
  explicit DependencyOrder(const std::vector<Spec>& specs) : nodes_(specs.size()) {
    for (std::size_t i = 0; i < specs.size(); ++i) {
      const bool is_job = specs[i].is_job;
      std::string name = is_job ? job_id_of(specs[i].name()) : specs[i].name();
      for (bool is_last = false; !is_last; name = services::core::group_of(name)) {
        nodes_[i].names.push_back(&names_[{is_job, name}]);
        ++nodes_[i].names.back()->left;
        is_last = is_job || name.empty();
      }
    }
    for (std::size_t i = 0; i < specs.size(); ++i) {
      for (const Json& item : specs[i].json["dependencies"].items()) {
        const std::string id(dependency_id(item));
        const bool is_job = specs[i].is_job;
        wait(i, names_[{is_job, is_job ? job_id_of(id) : services::core::absolute_name(id, "")}]);
      }
      order_.emplace(nodes_[i].waits != 0, i);
    }
  }

  // The first that waits for no other or, in a circle, the first of all.
  std::size_t take() {
    const std::size_t next = order_.extract(order_.begin()).value().second;
    for (Name* name : nodes_[next].names) {
      if (--name->left > 1) {
        continue;
      }
      for (const std::size_t other : name->awaited_by.at(name->left)) {
        if (--nodes_[other].waits == 0 && order_.erase({true, other}) != 0) {
          order_.emplace(false, other);
        }
      }
    }
    return next;
  }

 private:
  struct Name {
    std::size_t left = 0;  // specs
    // Until none is left; and until one is, by those that go by the name themselves.
    std::array<std::vector<std::size_t>, 2> awaited_by;
  };
  struct Node {
    std::vector<Name*> names;
    std::size_t waits = 0;
  };

  void wait(std::size_t index, Name& name) {
    const std::size_t own = std::ranges::contains(nodes_[index].names, &name) ? 1 : 0;
    if (name.left > own) {
      name.awaited_by.at(own).push_back(index);
      ++nodes_[index].waits;
    }
  }

  std::vector<Node> nodes_;
  std::map<std::pair<bool, std::string>, Name> names_;  // by whether it is of a job
  std::set<std::pair<bool, std::size_t>> order_;        // by whether it waits
};

class Gatherer {
 public:
  explicit Gatherer(std::shared_ptr<const SpecFile> file) { at_.file = std::move(file); }

  Status take_all() {
    for (at_.document = 0; at_.document < at_.file->documents.size(); ++at_.document) {
      SYNOD_TRY(take(at_.file->documents[at_.document], ""));
    }
    return {};
  }

  std::vector<Spec> release() { return std::move(apps_); }

 private:
  Status take(const Json& json, const std::string& group) {
    if (json.is_array()) {
      for (std::size_t i = 0; i < json.items().size(); ++i) {
        SYNOD_TRY(take_child(std::to_string(i), json.items()[i], group));
      }
      return {};
    }
    if (!json.is_object()) {
      return unfit_at(at_, {}, "an app was expected, not " + json::to_string(json).substr(0, 40));
    }
    if (!json["apiVersion"].as_string().empty() && !json["kind"].as_string().empty()) {
      return take_kubernetes_object(json);
    }
    if (json.find("app") != nullptr) {
      return take_child("app", json["app"], group);
    }
    const bool is_group = json.find("apps") != nullptr || json.find("groups") != nullptr;
    if (!is_group && json["jobs"].is_array() && json.find("id") == nullptr) {
      return take_jobs(json["jobs"]);
    }
    if (!is_group && group.empty() &&
        (!json["run"].members().empty() || !json["schedules"].items().empty()) &&
        json.find("cmd") == nullptr && json.find("container") == nullptr) {
      return take_job(json);
    }
    return is_group ? take_group(json, group) : take_app(json, group);
  }

  Status take_kubernetes_object(const Json& json) {
    const std::string kind(json["kind"].as_string());
    if (kind == "List") {
      return take_child("items", json["items"], "");
    }
    if (kind != "HTTPRoute" && kind != routing::issuer_kind) {
      return unfit_at(
          at_, {"kind"},
          fmt::format("the Kubernetes kind {} is not supported; {}", kind,
                      kind == "Gateway" ? fmt::format("in its place run: synod ingress --group {}",
                                                      json["metadata"]["name"].as_string())
                      : kind == "Issuer" || kind == "Certificate"
                          ? "with a ClusterIssuer, each routed host gets a certificate"
                          : "use HTTPRoute for routing, and apps or Compose files for workloads"));
    }
    const std::string name = routing::object_name(json);
    const bool is_issuer = kind == routing::issuer_kind;
    if (!names_.insert(is_issuer ? "issuer:" : "route:" + name).second) {
      return unfit_at(
          at_, {"metadata", "name"},
          is_issuer ? "a cluster has one issuer" : "the route " + name + " is defined twice");
    }
    apps_.push_back(at_);
    apps_.back().json = Json(json).set("id", "/" + name);
    apps_.back().is_route = true;
    return {};
  }

  Status take_job(const Json& json) {
    apps_.push_back(at_);
    apps_.back().json = json;
    return complete_job(&apps_.back());
  }

  Status take_jobs(const Json& jobs) {
    for (std::size_t i = 0; i < jobs.items().size(); ++i) {
      at_.steps.insert(at_.steps.end(), {"jobs", std::to_string(i)});
      SYNOD_TRY(take_job(jobs.items()[i]));
      at_.steps.resize(at_.steps.size() - 2);
    }
    return {};
  }

  Status take_child(const std::string& step, const Json& json, const std::string& group) {
    at_.steps.push_back(step);
    SYNOD_TRY(take(json, group));
    at_.steps.pop_back();
    return {};
  }

  Status take_group(const Json& json, const std::string& outer) {
    for (const auto& [name, value] : json.members()) {
      if (!may_stand_in_group(name, value)) {
        const auto meant = nearest(name, group_fields());
        return unfit_at(at_, {name},
                        name + " is not supported beside apps and groups" +
                            (meant ? "; did you mean \"" + *meant + "\"?" : ""));
      }
    }
    const std::string group = services::core::absolute_name(json["id"].as_string(), outer);
    const std::size_t before = waits_for_.size();
    for (const Json& name : json["dependencies"].items()) {
      waits_for_.push_back("/" + services::core::absolute_name(name.as_string(), group));
    }
    for (const char* list : {"apps", "groups"}) {
      SYNOD_TRY(take_child(list, json.find(list) == nullptr ? Json::array() : json[list], group));
    }
    waits_for_.resize(before);
    return {};
  }

  Status take_app(const Json& json, const std::string& group) {
    const Json& id = json["id"];
    if (id.as_string().empty()) {
      const std::string hint =
          json.find("name") == nullptr ? "" : "; write it in place of \"name\"";
      return unfit_at(at_, {"id"},
                      id.is_null()
                          ? "an app has no \"id\"" + hint
                          : "the \"id\" of an app must be text, not " + json::to_string(id));
    }
    Json app = json;
    const std::string name = services::core::absolute_name(id.as_string(), group);
    if (!names_.insert(name).second) {
      return unfit_at(at_, {"id"}, name + " is defined twice");
    }
    app.set("id", "/" + name);
    Spec spec = at_;
    spec.json = Json::object({{"id", name}});
    SYNOD_TRY(count_in_mebibytes(spec, {}, &app));
    if (json.find("dependencies") != nullptr || !waits_for_.empty()) {
      Json all = Json::array();
      for (const Json& other : json["dependencies"].items()) {
        all.push(absolute_dependency(other, name, group));
      }
      for (const std::string& other : waits_for_) {
        all.push(other);
      }
      app.set("dependencies", all);
    }
    spec.json = std::move(app);
    apps_.push_back(std::move(spec));
    return {};
  }

  Spec at_;  // the position that is being read
  std::vector<Spec> apps_;
  std::set<std::string> names_;
  std::vector<std::string> waits_for_;  // whom the groups around wait for
};

}  // namespace

std::string Spec::name() const { return plain_name(std::string(json["id"].as_string())); }

std::size_t Spec::line_of(const std::vector<std::string>& field) const {
  std::vector<std::string> all = steps;
  all.append_range(field);
  return yaml_line_of(file->text, document, all);
}

std::string Spec::location_of(const std::vector<std::string>& field) const {
  const std::size_t line = line_of(field);
  return file->path + (line == 0 ? "" : ":" + std::to_string(line));
}

Result<std::vector<Json>> parse_documents(std::string text, const std::string& name) {
  text = to_utf8(text);
  SYNOD_TRY(check_utf8(text));
  const std::string ending = ending_of(name);
  if (ending == ".yaml" || ending == ".yml") {
    return parse_yaml(text);
  }
  auto json = json::parse(text);
  if (json) {
    return std::vector<Json>{std::move(*json)};
  }
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  const bool looks_like_json =
      first != std::string::npos && (text[first] == '{' || text[first] == '[');
  if (ending != ".json") {
    auto yaml = parse_yaml(text);
    if (yaml || !looks_like_json) {
      return yaml;
    }
  }
  return json.error();
}

Result<std::shared_ptr<const SpecFile>> read_spec_file(const std::string& path) {
  SYNOD_TRY_ASSIGN(const std::string text, read_content(path, limits::document_size));
  auto documents = parse_documents(text, path);
  if (!documents) {
    return with_context(path, documents.error());
  }
  return std::make_shared<const SpecFile>(SpecFile{path, to_utf8(text), std::move(*documents)});
}

Result<std::vector<Spec>> specs_in(const std::shared_ptr<const SpecFile>& file) {
  Gatherer gatherer(file);
  SYNOD_TRY(gatherer.take_all());
  std::vector<Spec> apps = in_dependency_order(gatherer.release());
  if (apps.empty()) {
    return with_context(file->path, unfit("contains no app"));
  }
  return apps;
}

Result<std::vector<Spec>> jobs_in(const std::shared_ptr<const SpecFile>& file) {
  std::vector<Spec> jobs;
  for (std::size_t document = 0; document < file->documents.size(); ++document) {
    Spec whole{file->documents[document], file, document, {}};
    if (whole.json.find("jobs") != nullptr) {
      whole = {file->documents[document]["jobs"], file, document, {"jobs"}};
    }
    for (std::size_t i = 0; i < whole.json.items().size(); ++i) {
      jobs.push_back({whole.json.items()[i], file, document, whole.steps});
      jobs.back().steps.push_back(std::to_string(i));
    }
    if (!whole.json.is_array()) {
      jobs.push_back(std::move(whole));
    }
  }
  for (Spec& job : jobs) {
    SYNOD_TRY(complete_job(&job));
  }
  return jobs;
}

std::vector<Spec> in_dependency_order(std::vector<Spec> specs) {
  DependencyOrder order(specs);
  std::vector<Spec> sorted(specs.size());
  std::ranges::generate(sorted, [&] { return std::move(specs[order.take()]); });
  return sorted;
}

}  // namespace synod::cli
