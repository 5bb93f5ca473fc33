#include "orchestration/compose/checks.h"

#include <algorithm>
#include <map>

#include "orchestration/compose/short_forms.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

Status check_name(const Node& node, const std::string& kind) {
  const bool is_valid = text::to_lower(node.key).find_first_not_of(
                            "abcdefghijklmnopqrstuvwxyz0123456789._-") == std::string::npos;
  return is_valid && !node.key.empty()
             ? Status()
             : fault(node, kind + "." + node.key, "a name has only letters, digits, ., _ and -");
}

class Checker {
 public:
  Checker(Node* model, const std::set<std::string>& disabled)
      : model_(*model), disabled_(disabled) {}

  Status check() {
    if (model_["services"].children.empty()) {
      return fault(model_, "",
                   disabled_.empty() ? "there are no services"
                                     : "every service has a profile: give --profile");
    }
    for (Node& service : model_.member("services").children) {
      path_ = "services." + service.key;
      SYNOD_TRY(check_name(service, "services"));
      SYNOD_TRY(check_basics(service));
      SYNOD_TRY(check_repeated_settings(service));
      SYNOD_TRY(check_references(service));
      SYNOD_TRY(check_dependencies(&service));
    }
    const std::vector<std::string> order = start_order(model_["services"]);
    const std::set<std::string> ordered(order.begin(), order.end());
    for (const Node& service : model_["services"].children) {
      if (!ordered.contains(service.key)) {
        return fault(service, "services." + service.key + ".depends_on", "leads into a cycle");
      }
    }
    for (const std::string kind : {"networks", "volumes", "secrets", "configs"}) {
      std::vector<Node>& resources = model_.member(kind).children;
      std::erase_if(resources, [&](const Node& one) { return !used_[kind].contains(one.key); });
      for (const Node& resource : resources) {
        SYNOD_TRY(check_resource(kind, resource));
      }
    }
    return {};
  }

 private:
  Status check_basics(const Node& service) const {
    if (service["image"].text.empty() && service["build"].is_null() &&
        service["provider"].is_null()) {
      return fault(service, path_, "needs an image or a build");
    }
    if (!service["network_mode"].text.empty() && !service["networks"].children.empty()) {
      return fault(service["networks"], path_, "has both network_mode and networks");
    }
    if (!service["build"]["dockerfile"].is_null() &&
        !service["build"]["dockerfile_inline"].is_null()) {
      return fault(service["build"], path_ + ".build", "has both dockerfile and dockerfile_inline");
    }
    const Node& test = service["healthcheck"]["test"];
    const std::string kind = test.children.empty() ? "NONE" : test.children[0].text;
    if (kind != "CMD" && kind != "CMD-SHELL" && kind != "NONE") {
      return fault(test, path_ + ".healthcheck.test", "must begin with CMD, CMD-SHELL or NONE");
    }
    for (const Node& port : service["ports"].children) {
      const std::string& published = port["published"].text;
      const auto target = read_port_range(port["target"].text);
      if (!target || target->first == 0 || (!published.empty() && !read_port_range(published))) {
        return fault(port, path_ + ".ports", "needs a target port, and ports from 1 to 65535");
      }
    }
    return {};
  }

  // Some can be written in two places.
  Status check_repeated_settings(const Node& service) const {
    const Node& deploy = service["deploy"];
    const Node& limits = deploy["resources"]["limits"];
    const std::vector<std::pair<std::string, const Node*>> twins = {
        {"scale", &deploy["replicas"]},
        {"cpus", &limits["cpus"]},
        {"mem_limit", &limits["memory"]},
        {"pids_limit", &limits["pids"]},
        {"mem_reservation", &deploy["resources"]["reservations"]["memory"]}};
    for (const auto& [key, other] : twins) {
      if (!service[key].is_null() && !other->is_null() && service[key].text != other->text) {
        return fault(service[key], path_ + "." + key, "contradicts the value under deploy");
      }
    }
    const Node& replicas = deploy["replicas"].is_null() ? service["scale"] : deploy["replicas"];
    if (replicas.text.starts_with('-')) {
      return fault(replicas, path_, "the number of replicas is negative");
    }
    return {};
  }

  Status use(const std::string& kind, const std::string& name, const Node& from) {
    used_[kind].insert(name);
    return model_[kind].find(name) != nullptr
               ? Status()
               : fault(from, path_ + "." + kind,
                       "\"" + name + "\" is not defined under the top-level key " + kind);
  }

  Status check_references(const Node& service) {
    for (const Node& network : service["networks"].children) {
      SYNOD_TRY(use("networks", network.key, network));
    }
    for (const Node& mount : service["volumes"].children) {
      const std::string& type = mount["type"].text;
      if (type.empty() || mount["target"].text.empty() ||
          (type == "bind" && mount["source"].text.empty())) {
        return fault(mount, path_ + ".volumes", "needs a type, a target and, to bind, a source");
      }
      if (type == "volume" && !mount["source"].text.empty()) {
        SYNOD_TRY(use("volumes", mount["source"].text, mount));
      }
    }
    for (const Node* list :
         {&service["secrets"], &service["configs"], &service["build"]["secrets"]}) {
      for (const Node& file : list->children) {
        SYNOD_TRY(use(list->key, file["source"].text, file));
      }
    }
    return {};
  }

  Status check_dependencies(Node* service) const {
    Node* dependencies = service->find("depends_on");
    if (dependencies == nullptr) {
      return {};
    }
    const auto is_missing = [this](const Node& one) {
      return model_["services"].find(one.key) == nullptr;
    };
    for (const Node& one : dependencies->children) {
      const std::string path = path_ + ".depends_on." + one.key;
      const std::string& condition = one["condition"].text;
      if (condition != "service_started" && condition != "service_healthy" &&
          condition != "service_completed_successfully") {
        return fault(one, path,
                     "needs a condition: service_started, service_healthy or "
                     "service_completed_successfully");
      }
      if (is_missing(one) && !disabled_.contains(one.key)) {
        return fault(one, path, "there is no such service");
      }
      if (is_missing(one) && is_true(one["required"])) {
        return fault(one, path, "no chosen profile enables this service");
      }
    }
    std::erase_if(dependencies->children, is_missing);
    return {};
  }

  static Status check_resource(const std::string& kind, const Node& resource) {
    SYNOD_TRY(check_name(resource, kind));
    const bool from_variable = !resource["environment"].is_null();
    const int origins = static_cast<int>(!resource["file"].is_null()) +
                        static_cast<int>(from_variable || !resource["content"].is_null()) +
                        static_cast<int>(is_true(resource["external"]));
    if ((kind == "secrets" || kind == "configs") && origins != 1 && resource["driver"].is_null()) {
      return fault(resource, kind + "." + resource.key,
                   std::string("needs exactly one of file, environment") +
                       (kind == "configs" ? ", content" : "") + " and external");
    }
    return {};
  }

  Node& model_;
  const std::set<std::string>& disabled_;
  std::string path_;                                   // of the service that is being checked
  std::map<std::string, std::set<std::string>> used_;  // by kind
};

}  // namespace

Status check_model(Node* model, const std::set<std::string>& disabled) {
  return Checker(model, disabled).check();
}

std::vector<std::string> start_order(const Node& services) {
  std::map<std::string, std::size_t> waits_for;
  std::map<std::string, std::vector<std::string>> dependents;
  std::vector<std::string> order;
  for (const Node& service : services.children) {
    waits_for[service.key] = service["depends_on"].children.size();
    for (const Node& dependency : service["depends_on"].children) {
      dependents[dependency.key].push_back(service.key);
    }
    if (waits_for[service.key] == 0) {
      order.push_back(service.key);
    }
  }
  for (std::size_t i = 0; i < order.size(); ++i) {
    for (const std::string& dependent : dependents[order[i]]) {
      if (--waits_for[dependent] == 0) {
        order.push_back(dependent);
      }
    }
  }
  return order;
}

}  // namespace synod::compose
