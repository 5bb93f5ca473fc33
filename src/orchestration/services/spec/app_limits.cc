#include "orchestration/services/spec/app_limits.h"

#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/container.h"
#include "orchestration/services/spec/patterns.h"

namespace synod::services {
namespace {

using Json = json::Value;

// Labels of ports count together: each app has a few ports, and few of these have any.
void count_ports(const Json& ports, const std::string& path, Faults* faults) {
  keep_to(limits::app_ports, ports.items().size(), path, faults);
  if (ports.items().size() > limits::app_ports.value) {
    return;
  }
  std::size_t labels = 0;
  for (const Json& port : ports.items()) {
    labels += port["labels"].members().size();
  }
  keep_to(limits::app_labels, labels, path, faults);
}

void check_patterns(const core::App& app, Faults* faults) {
  using Operator = core::Constraint::Operator;
  std::size_t work = 0;
  for (std::size_t i = 0; i < app.constraints.size(); ++i) {
    const core::Constraint& constraint = app.constraints[i];
    if (constraint.op != Operator::like && constraint.op != Operator::unlike) {
      continue;
    }
    if (const auto wrong = Patterns::wrong_with(constraint.value, &work)) {
      faults->push_back(
          {"/constraints(" + std::to_string(i) + ")",
           std::string(core::to_string(constraint.op)) + " needs a regular expression: " + *wrong});
    }
  }
  for (const core::Volume& volume : app.volumes) {
    keep_to(limits::app_constraints, volume.constraints.size(), "/container/volumes", faults);
    for (std::size_t i = 0; i < volume.constraints.size() && faults->empty(); ++i) {
      const core::Constraint& constraint = volume.constraints[i];
      if (const auto wrong = constraint.op == Operator::is
                                 ? std::nullopt
                                 : Patterns::wrong_with(constraint.value, &work)) {
        faults->push_back(
            {"/container/volumes", "have a constraint that needs a regular expression: " + *wrong});
      }
    }
  }
}

}  // namespace

std::size_t values_in(const Json& json, std::size_t most,
                      bool (*is_ignored)(std::string_view name)) {
  std::size_t found = 1;
  for (auto item = json.items().begin(); item != json.items().end() && found <= most; ++item) {
    found += values_in(*item, most - found);
  }
  for (auto one = json.members().begin(); one != json.members().end() && found <= most; ++one) {
    const bool counts = is_ignored == nullptr || !is_ignored(one->first);
    found += counts ? values_in(one->second, most - found) : 0;
  }
  return found;
}

void count_app(const Json& json, Faults* faults) {
  const std::pair<const limits::Limit*, const char*> lists[] = {
      {&limits::app_arguments, "args"},
      {&limits::app_constraints, "constraints"},
      {&limits::app_dependencies, "dependencies"},
      {&limits::app_files, "fetch"},
      {&limits::app_files, "uris"},
  };
  for (const auto& [limit, name] : lists) {
    keep_to(*limit, json[name].items().size(), std::string("/") + name, faults);
  }
  keep_to(limits::app_variables, json["env"].members().size(), "/env", faults);
  keep_to(limits::app_secrets, json["secrets"].members().size(), "/secrets", faults);
  keep_to(limits::app_labels, json["labels"].members().size(), "/labels", faults);
  const Json& container = json["container"];
  count_ports(json["portDefinitions"], "/portDefinitions", faults);
  count_ports(json["ports"], "/ports", faults);
  count_ports(container["portMappings"], "/container/portMappings", faults);
  count_ports(container["docker"]["portMappings"], "/container/docker/portMappings", faults);
  if (faults->empty()) {
    keep_to(limits::app_values, values_in(json, limits::app_values.value, is_told_only), "/",
            faults);
  }
}

void check_limits(const core::App& app, Faults* faults) {
  keep_to(limits::app_command, app.command.size(), "/cmd", faults);
  keep_to(limits::app_arguments, app.argv.size(), "/args", faults);
  for (const std::string& argument : app.argv) {
    keep_to(limits::app_command, argument.size(), "/args", faults);
  }
  keep_to(limits::app_variables, app.env.size(), "/env", faults);
  for (const auto& [name, value] : app.env) {
    keep_to(limits::app_variable, name.size() + 1 + value.size(), "/env", faults);
  }
  keep_to(limits::app_labels, app.labels.size(), "/labels", faults);
  if (!app.fetch.empty()) {
    const auto files = json::parse(app.fetch);
    keep_to(limits::app_files, files ? files->items().size() : 0, "/fetch", faults);
  }
  if (const Status given =
          app.container.empty() ? Status() : check_for_agents(app.container, app.bridged);
      !given) {
    faults->push_back({"/container", given.error().message});
  }
  keep_to(limits::app_dependencies, app.dependencies.size(), "/dependencies", faults);
  keep_to(limits::app_constraints, app.constraints.size(), "/constraints", faults);
  if (app.constraints.size() <= limits::app_constraints.value) {
    check_patterns(app, faults);
  }
}

}  // namespace synod::services
