// How many containers a service has, how large they are, and where they may run.
#include <algorithm>

#include "orchestration/compose/deployed/roles.h"
#include "orchestration/compose/draft.h"
#include "orchestration/compose/service.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

// Compose reserves nothing. These are small enough for dozens of services on a laptop.
constexpr std::int64_t usual_millicpus = 20;
constexpr std::int64_t usual_mebibytes = 32;

std::int64_t mebibytes_of(const Node& size) {
  constexpr std::int64_t mebibyte = 1 << 20;
  return (number_or(size, 0) + mebibyte - 1) / mebibyte;
}

// `limit` and `reserved` are 0 if they are not given.
std::int64_t request_of(std::int64_t reserved, std::int64_t usual, std::int64_t limit) {
  return std::min(reserved > 0 ? reserved : usual, limit > 0 ? limit : INT64_MAX);
}

void add_resources(Draft* draft) {
  const Node& service = draft->service;
  const Node& limits = service["deploy"]["resources"]["limits"];
  const Node& reserved = service["deploy"]["resources"]["reservations"];
  const std::int64_t quota =
      std::clamp<std::int64_t>(number_or(service["cpu_quota"], 0), 0, INT32_MAX);
  const std::int64_t period = number_or(service["cpu_period"], 0);
  const std::int64_t cpus = number_or(either(limits["cpus"], service["cpus"]),
                                      quota * 1000 / (period > 0 ? period : 100'000));
  const std::int64_t memory = mebibytes_of(either(limits["memory"], service["mem_limit"]));
  const std::int64_t memory_reserved =
      mebibytes_of(either(reserved["memory"], service["mem_reservation"]));
  draft->app
      .set("cpus",
           from_thousandths(request_of(number_or(reserved["cpus"], 0), usual_millicpus, cpus)))
      .set("mem", request_of(memory_reserved, usual_mebibytes, memory))
      .set("resourceLimits",
           Json::object({{"cpus", cpus > 0 ? from_thousandths(cpus) : Json("unlimited")},
                         {"mem", memory > 0 ? Json(memory) : Json("unlimited")}}));
  if (const Node& pids = either(limits["pids"], service["pids_limit"]); !pids.is_null()) {
    draft->parameter("pids-limit", pids.text);
  }
}

Json constraint(const std::string& field, const std::string& operation, const std::string& value) {
  return Json::array().push(field).push(operation).push(value);
}

std::string as_pattern(std::string_view literal) {
  std::string pattern;
  for (const char c : literal) {
    if (std::string_view("\\.+*?()|[]{}^$").contains(c)) {
      pattern += '\\';
    }
    pattern += c;
  }
  return pattern;
}

// False: it is no constraint on `node.role`.
bool add_role(const Node& rule, Draft* draft, Json* constraints) {
  const std::optional<bool> is_manager = wants_manager(rule.text);
  const auto hosts = draft->site.placement.managers.find(draft->service.key);
  if (!is_manager || hosts == draft->site.placement.managers.end()) {
    return is_manager.has_value();
  }
  std::string pattern = as_pattern(hosts->second);
  std::ranges::replace(pattern, ',', '|');
  constraints->push(constraint("hostname", *is_manager ? "LIKE" : "UNLIKE", pattern));
  draft->labels.set(managers_label, hosts->second);
  return true;
}

// "node.labels.disk == ssd"
void add_constraint(const Node& rule, const Draft& draft, Json* constraints) {
  const std::string_view whole = rule.text;
  const std::size_t at = std::min(whole.find("=="), whole.find("!="));
  const std::string subject(text::trim(whole.substr(0, at)));
  std::string field = subject == "node.hostname" ? "hostname" : "";
  for (const std::string_view prefix : {"node.labels.", "engine.labels."}) {
    field = subject.starts_with(prefix) ? subject.substr(prefix.size()) : field;
  }
  if (at != std::string_view::npos && subject == "node.platform.os" &&
      (whole[at] == '=') == text::equals_ignoring_case(text::trim(whole.substr(at + 2)), "linux")) {
    return;  // true of every agent
  }
  if (at == std::string_view::npos || field.empty()) {
    draft.reject(rule, "deploy.placement.constraints",
                 subject.starts_with("node.platform.")
                     ? subject + " cannot be matched; label the nodes, and use node.labels.NAME"
                     : "expected node.hostname, node.role or node.labels.NAME, then == or !=, then "
                       "a value; a role is manager or worker");
  } else {
    constraints->push(constraint(field, whole[at] == '=' ? "LIKE" : "UNLIKE",
                                 as_pattern(text::trim(whole.substr(at + 2)))));
  }
}

}  // namespace

void add_scheduling(Draft* draft) {
  const Node& service = draft->service;
  const Node& mode = service["deploy"]["mode"];
  if (!mode.is_null() && mode.text != "replicated" && mode.text != "replicated-job" &&
      mode.text != "global" && mode.text != "global-job") {
    draft->reject(mode, "deploy.mode", "must be replicated, global, replicated-job or global-job");
  }
  if (is_global(service)) {
    draft->app.set("mode", "global");
  } else {
    draft->app.set("instances", replicas_of(service));
  }
  add_resources(draft);
  const Node& placement = service["deploy"]["placement"];
  Json constraints = Json::array();
  for (const Node& rule : placement["constraints"].children) {
    if (!add_role(rule, draft, &constraints)) {
      add_constraint(rule, *draft, &constraints);
    }
  }
  const Node& most = placement["max_replicas_per_node"];
  if (number_or(most, 0) > 0 && !is_global(service)) {
    constraints.push(constraint("hostname", "MAX_PER", most.text));
    if (!draft->site.placement.spans && replicas_of(service) > number_or(most, 0)) {
      draft->reject(most, "deploy.placement.max_replicas_per_node",
                    "the replicas do not fit, because the project stays on one machine");
    }
  }
  const Placement& chosen = draft->site.placement;
  if (const auto pin = chosen.pins.find(service.key); pin != chosen.pins.end()) {
    constraints.push(constraint(pin->second.field, "IS", pin->second.value));
    draft->labels.set(pin_label, pin->second.field + "=" + pin->second.value);
  } else if (chosen.colocated.contains(service.key)) {
    draft->app.set("colocate", true);
  }
  if (const auto home = draft->site.first_homes.find(service.key);
      home != draft->site.first_homes.end()) {
    draft->labels.set(first_home_label, home->second);
  }
  draft->app.set("constraints", constraints);
}

}  // namespace synod::compose
