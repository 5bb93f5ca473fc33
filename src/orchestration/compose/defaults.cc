#include "orchestration/compose/defaults.h"

#include <algorithm>

#include "platform/base/input_limits.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

void inherit(Node* pairs, const Variables& variables) {
  if (pairs == nullptr) {
    return;
  }
  for (Node& entry : pairs->children) {
    if (const auto it = variables.find(entry.key); entry.is_null() && it != variables.end()) {
      entry.kind = Node::Kind::scalar;
      entry.text = it->second;
    }
  }
}

void add_implied_dependencies(Node* service) {
  std::vector<std::string> others;
  for (const char* key : {"links", "volumes_from"}) {
    for (const std::string& entry : texts_of((*service)[key])) {
      if (!entry.starts_with("container:")) {
        others.push_back(entry.substr(0, entry.find(':')));
      }
    }
  }
  for (const char* key : {"network_mode", "ipc", "pid"}) {
    if (const std::string& mode = (*service)[key].text; mode.starts_with("service:")) {
      others.push_back(mode.substr(mode.find(':') + 1));
    }
  }
  for (const std::string& other : others) {
    if ((*service)["depends_on"].find(other) == nullptr) {
      service->member("depends_on").member(other).set("condition", "service_started");
      const auto is_link = [&](const Node& one) {
        return (one.text + ":").starts_with(other + ":");
      };
      if (std::ranges::any_of((*service)["links"].children, is_link)) {
        service->member("depends_on").member(other).set("restart", "true");
      }
    }
  }
  if (Node* dependencies = service->find("depends_on")) {
    for (Node& dependency : dependencies->children) {
      if (dependency["required"].is_null()) {
        dependency.set("required", "true");
      }
    }
  }
}

// Below what the service has under `key`.
void add_below(Node* service, const std::string& key, const Variables& values) {
  if (values.empty()) {
    return;
  }
  Node& pairs = service->member(key);
  auto index = index_of(pairs);
  for (const auto& [name, value] : values) {
    if (!index.contains(name)) {
      Node& entry = member_of(&pairs, &index, name);
      entry.kind = Node::Kind::scalar;
      entry.text = value;
    }
  }
}

// Later files win.
Status add_from_file(Variables read, const limits::Limit& limit, Variables* all) {
  for (auto& [name, value] : read) {
    (*all)[name] = std::move(value);
  }
  return all->size() > limit.value ? Error{ErrorCode::too_large, limits::past(limit)} : Status();
}

Status read_env_files(Node* service, const Variables& outer, Sources* sources) {
  Variables environment;
  const Node& written = (*service)["environment"];
  const auto index = index_of(written);
  const Lookup lookup = [&](const std::string& name) -> std::optional<std::string> {
    const auto own = index.find(name);
    const bool is_written = own != index.end() && written.children[own->second].is_scalar();
    return outer.contains(name) ? outer.at(name)
           : is_written         ? written.children[own->second].text
                                : lookup_in(environment)(name);
  };
  for (const Node& file : (*service)["env_file"].children) {
    const std::string& format = file["format"].text;
    if (file["path"].is_null() || !(format.empty() || format == "raw")) {
      return fault(file, "services." + service->key + ".env_file",
                   "needs a path, and no format other than raw");
    }
    if (file["required"].text == "false" && !sources->files().exists(file["path"].text)) {
      continue;
    }
    auto read =
        sources->variables(file["path"].text, lookup, limits::app_variables.value, format == "raw");
    const Status added =
        read ? add_from_file(std::move(*read), limits::app_variables, &environment) : read.error();
    if (!added) {
      return fault(file, "services." + service->key + ".env_file", added.error().message);
    }
  }
  add_below(service, "environment", environment);
  service->erase("env_file");
  Variables labels;
  for (const std::string& path : texts_of((*service)["label_file"])) {
    SYNOD_TRY_ASSIGN(Variables read,
                     sources->variables(path, lookup_in(labels), limits::app_labels.value));
    if (const Status added = add_from_file(std::move(read), limits::app_labels, &labels); !added) {
      return fault((*service)["label_file"], "services." + service->key + ".label_file",
                   added.error().message);
    }
  }
  add_below(service, "labels", labels);
  service->erase("label_file");
  return {};
}

void name_resources(Project* project) {
  for (const char* kind : {"networks", "volumes", "secrets", "configs"}) {
    for (Node& resource : project->model.member(kind).children) {
      if (resource["name"].text.empty()) {
        if (std::string_view(kind) == "volumes" && !is_true(resource["external"])) {
          project->prefixed_volumes.insert(resource.key);
        }
        resource.set("name",
                     (is_true(resource["external"]) ? "" : project->name + "_") + resource.key);
      }
    }
  }
}

}  // namespace

void add_scoped_defaults(Node* model, const std::string& directory, const Variables& variables) {
  for (Node& service : model->member("services").children) {
    inherit(service.find("environment"), variables);
    if (Node* build = service.find("build"); build != nullptr && build->is_map()) {
      inherit(build->find("args"), variables);
      if ((*build)["context"].is_null()) {
        build->set("context", directory);
      }
    }
  }
  for (const char* kind : {"secrets", "configs"}) {
    for (Node& resource : model->member(kind).children) {
      const auto it = variables.find(resource["environment"].text);
      if (it != variables.end() && resource["content"].is_null()) {
        resource.set("content", it->second);
      }
    }
  }
}

std::set<std::string> remove_disabled(Node* model, const std::vector<std::string>& profiles) {
  const auto is_chosen = [&profiles](const Node& profile) {
    return std::ranges::count(profiles, profile.text) + std::ranges::count(profiles, "*") != 0;
  };
  std::set<std::string> disabled;
  std::vector<Node>& services = model->member("services").children;
  for (const Node& service : services) {
    const std::vector<Node>& own = service["profiles"].children;
    if (!own.empty() && std::ranges::none_of(own, is_chosen)) {
      disabled.insert(service.key);
    }
  }
  std::erase_if(services, [&](const Node& service) { return disabled.contains(service.key); });
  return disabled;
}

Status add_defaults(Project* project, Sources* sources) {
  bool needs_default_network = false;
  for (Node& service : project->model.member("services").children) {
    if (service["network_mode"].text.empty() && service["networks"].children.empty()) {
      service.member("networks").member("default");
    }
    needs_default_network = needs_default_network || service["networks"].find("default") != nullptr;
    add_implied_dependencies(&service);
    SYNOD_TRY(read_env_files(&service, project->variables, sources));
  }
  if (needs_default_network) {
    project->model.member("networks").member("default");
  }
  name_resources(project);
  return {};
}

}  // namespace synod::compose
