#include "orchestration/compose/translate.h"

#include <fmt/format.h>

#include "orchestration/compose/checks.h"
#include "orchestration/compose/deployed/containers.h"
#include "orchestration/compose/draft.h"
#include "orchestration/compose/service.h"

namespace synod::compose {
namespace {

Json finished_app(Draft* draft) {
  const Node& service = draft->service;
  draft->app.set("id", draft->site.group + "/" + id_of(service.key));
  for (const Node* labels : {&service["labels"], &service["deploy"]["labels"]}) {
    for (const Node& label : labels->children) {
      if (label.key != pin_label && label.key != first_home_label) {
        draft->labels.set(label.key, label.text);
      }
    }
  }
  draft->labels.set(project_label, draft->project.name).set(service_label, service.key);
  if (draft->project.is_portable) {
    draft->labels.set(portable_label, "true");
  }
  add_process(draft);
  add_storage(draft);
  add_networking(draft);
  add_lifecycle(draft);
  add_scheduling(draft);
  add_replication(draft);
  add_container_identity(draft);
  follow_network_owner(draft);
  add_registry_login(draft);
  if (const auto reruns = draft->site.reruns.find(service.key);
      reruns != draft->site.reruns.end()) {
    draft->labels.set(reruns_label, std::to_string(reruns->second));
  }
  draft->docker.set("parameters", draft->parameters);
  draft->container.set("type", "DOCKER").set("docker", draft->docker);
  return draft->app.set("container", draft->container).set("labels", draft->labels);
}

Relations relations_of(const Node& services, bool is_stack) {
  Relations relations;
  for (const Node& service : services.children) {
    for (const Node& other : service["depends_on"].children) {
      if (other["condition"].text == "service_completed_successfully") {
        relations.awaited.insert(other.key);
      }
    }
    for (const Node& link : service["links"].children) {
      if (const std::size_t colon = link.text.find(':'); colon != std::string::npos) {
        relations.link_aliases[link.text.substr(0, colon)].insert(link.text.substr(colon + 1));
      }
    }
    if (is_built(service, is_stack)) {
      relations.builders.emplace(service["image"].text, &service);
    }
  }
  return relations;
}

// Ids have fewer characters than Compose's names.
void check_ids(const Node& model, Verdicts* verdicts) {
  std::map<std::string, std::string> taken;
  const auto take = [&](const std::string& id, const std::string& kind, const Node& one) {
    const auto [first, is_new] = taken.emplace(id, kind + "." + one.key);
    if (!is_new) {
      verdicts->reject(one, kind + "." + one.key,
                       "would get the same id as " + first->second + "; rename one of them");
    }
  };
  for (const Node& service : model["services"].children) {
    take(id_of(service.key), "services", service);
  }
  for (const Node& secret : model["secrets"].children) {
    if (!is_true(secret["external"])) {
      take(secret_path("", secret), "secrets", secret);
    }
  }
}

}  // namespace

Json from_thousandths(std::int64_t thousandths) {
  if (thousandths % 1000 == 0) {
    return thousandths / 1000;
  }
  return json::parse(fmt::format("{}.{:03}", thousandths / 1000, thousandths % 1000)).value_or({});
}

std::string secret_path(const std::string& group, const Node& resource) {
  return group + "/" + id_of(is_true(resource["external"]) ? resource["name"].text : resource.key);
}

Result<Translation> translate(const Project& project, const Files& files, const Site& site) {
  Translation translation;
  Verdicts verdicts = judge_keys(project.model);
  check_ids(project.model, &verdicts);
  const Node& services = project.model["services"];
  const Relations relations = relations_of(services, site.is_stack);
  const auto index = index_of(services);
  for (const std::string& name : start_order(services)) {
    Draft draft{project,     relations, files, site, services.children[index.at(name)],
                translation, verdicts};
    translation.apps.push_back({name, finished_app(&draft)});
  }
  if (!verdicts.rejected.empty()) {
    return Error{ErrorCode::invalid_argument,
                 fmt::format("{}", fmt::join(verdicts.rejected, "\n"))};
  }
  translation.ignored = std::move(verdicts.ignored);
  return translation;
}

}  // namespace synod::compose
