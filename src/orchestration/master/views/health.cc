#include "orchestration/master/views/health.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "orchestration/conditions/catalog.h"
#include "orchestration/master/views/overview_rows.h"
#include "orchestration/master/views/why.h"
#include "orchestration/resources/features.h"
#include "platform/base/text/strings.h"
#include "platform/http/prometheus.h"
#include "platform/json/value.h"
#include "platform/json/writer.h"

namespace synod::master {

namespace {

constexpr std::size_t named_in_health_max = 3;

constexpr std::size_t conditions_in_health_max = 100;

using conditions::Condition;
using conditions::Conditions;

struct Problems {
  // Nothing if the text is empty.
  void add(std::string_view code, const std::string& text, const std::string& object = "",
           const std::string& path = "") {
    if (!text.empty()) {
      list.push_back(conditions::make(code, text, object, path));
    }
  }

  Conditions list;
};

std::string server_name(const Moment& moment, const std::string& address) {
  const auto it = moment.names.find(address);
  return it == moment.names.end() ? address : it->second;
}

std::string host_in(const std::string& address) {
  return ports::parse_host_port(address, 0).value_or(ports::HostPort{}).host;
}

// Agents that do not answer, and when what ran there will be started elsewhere.
std::string silent_agents(const core::View& view) {
  std::size_t silent = 0;
  std::string names;
  WallTime first;
  for (const auto& agent : view.agents) {
    if (!is_silent(*agent)) {
      continue;
    }
    names += ++silent > named_in_health_max ? "" : (silent == 1 ? "" : ", ") + name_of(*agent);
    const WallTime end = agent->given_up_at;
    first = first.millis == 0 || end < first ? end : first;
  }
  if (silent == 0) {
    return "";
  }
  return fmt::format("{} of {} agents {} unresponsive ({}{}){}", silent, view.agents.size(),
                     silent == 1 ? "is" : "are", names, silent > named_in_health_max ? ", ..." : "",
                     first.millis == 0 ? ""
                                       : ": tasks there are rescheduled at " +
                                             exact_clock_text(first) + " if this continues");
}

// Where nothing can start, though every agent is there.
std::string agents_closed(const core::View& view) {
  std::size_t drained = 0;
  std::size_t open = 0;
  for (const auto& agent : view.agents) {
    drained += agent->drain ? 1 : 0;
    open += agent->drain || is_silent(*agent) || !agent->accepts_tasks ? 0 : 1;
  }
  const std::size_t all = view.agents.size();
  return open != 0 || drained == 0 ? ""
         : drained < all
             ? fmt::format(
                   "{} of {} agents are drained, and no other accepts tasks: nothing can start",
                   drained, all)
         : all == 1 ? "the only agent is drained: nothing can start"
                    : fmt::format("all {} agents are drained: nothing can start", all);
}

std::string first_missing_feature(const core::AgentView& agent) {
  for (const resources::Attribute& one : agent.info->attributes) {
    if (const auto* reason = std::get_if<std::string>(&one.value);
        reason != nullptr && resources::is_missing_feature(one.name)) {
      return fmt::format("{} {}: {}", name_of(agent), resources::missing_feature_text(one.name),
                         *reason);
    }
  }
  return "";
}

void check_agents(const core::View& view, const Reports& reports, Problems& problems) {
  for (const auto& agent : view.agents) {
    if (is_silent(*agent)) {
      problems.add("AgentUnresponsive", name_of(*agent) + " is unresponsive", name_of(*agent));
    }
  }
  problems.add("AgentsDrained", agents_closed(view));
  for (const core::LostAgentRecord& lost : view.unreachable) {
    const std::string& name = lost.name.empty() ? lost.id.value : lost.name;
    problems.add("AgentUnreachable", name + " is unreachable", name);
  }
  if (view.agents.empty()) {
    problems.add("NoAgents", view.unreachable.empty() ? "no agent has registered"
                                                      : "no agent is left: nothing can start");
  }
  for (const auto& agent : view.agents) {
    if (!agent->accepts_tasks) {
      problems.add("AgentAcceptsNoTasks",
                   fmt::format("{} accepts no tasks: {}", name_of(*agent), agent->why_not),
                   name_of(*agent));
    }
    problems.add("NodeLacksFeature", first_missing_feature(*agent), name_of(*agent));
    const AgentReport* report = reports.find(agent->id);
    if (report != nullptr && report->disk_free_percent < disk_free_percent_min) {
      problems.add("DiskLow",
                   fmt::format("only {}% of the disk of {} is free", report->disk_free_percent,
                               name_of(*agent)),
                   name_of(*agent));
    }
  }
}

// Who launches tasks, and replaces those that end: with none of them things look well, and stand.
std::string schedulers_away(const Picture& picture) {
  std::string away;
  bool any = false;
  for (const auto& framework : picture.view->frameworks) {
    if (framework->state == core::FrameworkView::State::connected) {
      any = true;
    } else {
      away += (away.empty() ? "" : ", ") + framework->info.name;
    }
  }
  if (any || (picture.is_part && away.empty())) {
    return away.empty() ? "" : "no scheduler is connected for " + away;
  }
  return "no scheduler is connected" + (away.empty() ? "" : " (" + away + ")") +
         ": nothing new starts, and tasks that exit are not replaced";
}

void check_apps(const AppHealth& health, Problems& problems) {
  problems.add("SchedulerUnresponsive", health.trouble);
  problems.add("OverlayBroken", health.overlay_failure);
  problems.add("PortBlocked", health.firewall_failure, "containers");
  for (const AppHealth::App& app : health.apps) {
    if (app.state != "Progressing") {
      problems.add(app.reason == "NoPrimary" ? "NoPrimary"
                   : app.is_down             ? "AppDown"
                                             : "AppUnhealthy",
                   fmt::format("app {} is {} ({})", app.id, app.state, app.reason), app.id,
                   access::place_of_app(app.id));
    }
  }
  problems.list.append_range(health.others);
}

// "certificate_expiry" has the code CertificateExpiry.
Condition condition_of(const Extension::Warning& warning) {
  std::string code;
  for (const std::string_view word : text::fields(warning.id, "_")) {
    code += text::to_upper(word.substr(0, 1)).append(word.substr(1));
  }
  Condition condition = conditions::make(code, warning.text, "", "/");
  condition.degrades = false;
  condition.advice = warning.step;
  return condition;
}

// One line for many nodes, and a few for many other objects.
std::vector<std::string> summary_of(const std::vector<const Condition*>& alike,
                                    const core::View& view) {
  const Condition& first = *alike.front();
  if (first.code == "AgentUnresponsive") {
    return {silent_agents(view)};
  }
  if (first.code == "AgentUnreachable") {
    return {alike.size() == 1 ? fmt::format("1 agent is unreachable ({})", first.object)
                              : fmt::format("{} agents are unreachable", alike.size())};
  }
  std::vector<std::string> texts;
  for (const Condition* one : alike) {
    if (texts.size() == named_in_health_max && first.kind != "cluster") {
      texts.push_back(fmt::format("{} {}s in all are not healthy", alike.size(), first.kind));
      break;
    }
    texts.push_back(one->cause);
  }
  return texts;
}

// The member `problems`, where all apps have one code.
json::Value problems_in(const Conditions& all, const core::View& view) {
  std::vector<std::string> codes;
  std::map<std::string, std::vector<const Condition*>> by_code;
  for (const Condition& one : all) {
    if (one.degrades) {
      const std::string code = one.kind == "app" ? "AppUnhealthy" : one.code;
      if (!by_code.contains(code)) {
        codes.push_back(code);
      }
      by_code[code].push_back(&one);
    }
  }
  json::Value problems = json::Value::array();
  for (const std::string& code : codes) {
    const auto& alike = by_code.at(code);
    const std::vector<std::string> texts = summary_of(alike, view);
    for (std::size_t i = 0; i < texts.size(); ++i) {
      problems.push(
          json::Value::object({{"code", code}, {"text", texts[i]}, {"advice", alike[i]->advice}}));
    }
  }
  return problems;
}

}  // namespace

AppHealth app_health_from(const Result<Bytes>& response) {
  AppHealth health;
  const auto page =
      response
          ? json::parse(*response, {.size_bytes_max = response->size(), .values_max = SIZE_MAX})
          : Result<json::Value>(response.error());
  if (!page) {
    health.trouble =
        "the app scheduler does not report the health of apps: " + page.error().message;
    return health;
  }
  health.is_known = true;
  health.overlay_failure = (*page)["overlay"].as_string();
  health.firewall_failure = (*page)["firewall"].as_string();
  for (const json::Value& app : (*page)["apps"].items()) {
    const auto member = [&app](const char* name) { return std::string(app[name].as_string()); };
    health.apps.push_back({member("id"), member("state"), member("reason"), member("message"),
                           app["down"].as_bool()});
    if (app["down_in_update"].as_bool() && member("state") == "Progressing") {
      health.others.push_back(conditions::make(
          "AppDown", fmt::format("app {} has no ready instance during its update", member("id")),
          member("id"), access::place_of_app(member("id"))));
    }
  }
  for (const json::Value& one : (*page)["conditions"].items()) {
    health.others.push_back(conditions::condition_from(one));
  }
  return health;
}

std::size_t coordinators_alive(const Moment& moment) {
  return static_cast<std::size_t>(
      std::count_if(moment.coordinators.begin(), moment.coordinators.end(), [](const auto& server) {
        return server.state != "unreachable" && server.state != "electing";
      }));
}

std::vector<Server> missing_servers(const Moment& moment) {
  std::vector<Server> known = moment.picture->schedulers;
  for (const Identity& master : moment.picture->masters) {
    known.push_back({Server::Role::master, address_of(master)});
  }
  std::vector<Server> missing;
  const auto expect = [&](const Server& server, const auto& is_the_same) {
    if (std::none_of(known.begin(), known.end(), [&](const Server& other) {
          return other.role == server.role && is_the_same(other.address);
        })) {
      missing.push_back(server);
      known.push_back(server);
    }
  };
  for (const auto& named : moment.names) {
    const std::string& name = named.second;
    if (name.size() > 1 && (name[0] == 'm' || name[0] == 's') &&
        name.find_first_not_of("0123456789", 1) == std::string::npos) {
      expect({name[0] == 'm' ? Server::Role::master : Server::Role::scheduler, named.first},
             [&named](const std::string& address) { return address == named.first; });
    }
  }
  // A node that leaves on purpose leaves the ensemble too.
  for (const Server& server : moment.picture->seen_servers) {
    const std::string host = host_in(server.address);
    if (std::any_of(moment.coordinators.begin(), moment.coordinators.end(),
                    [&host](const CoordinatorView& one) { return one.endpoint.host == host; })) {
      // A node has one server of a role, on whatever port; a local cluster has several.
      expect(server, [&](const std::string& address) {
        return ports::is_loopback({host, 0}) ? address == server.address : host_in(address) == host;
      });
    }
  }
  return missing;
}

Conditions conditions_of(const Moment& moment) {
  const Picture& picture = *moment.picture;
  Problems problems;
  const std::size_t servers = moment.coordinators.size();
  if (const std::size_t alive = coordinators_alive(moment); alive < servers) {
    problems.add("CoordinatorDown", fmt::format("{} of {} coordinators are up{}", alive, servers,
                                                2 * alive > servers ? "" : ", which is no quorum"));
  }
  if (std::ranges::any_of(moment.coordinators,
                          [](const auto& one) { return one.etcd && one.etcd->no_space; })) {
    problems.add("EtcdNoSpace", "etcd's alarm NOSPACE is active: puts fail");
  }
  if (std::ranges::any_of(moment.coordinators, &CoordinatorView::is_state_full)) {
    problems.add("StateFull",
                 "the coordinators are full (synod.stateLimit): clients' znodes and new secrets "
                 "are rejected");
  }
  if (picture.registry_trouble) {
    problems.add(
        "StateNotWritten",
        fmt::format("the cluster state has not been written since {} ({})",
                    clock_text(picture.registry_trouble->since), picture.registry_trouble->why));
  }
  check_agents(*picture.view, *moment.reports, problems);
  problems.add("FrameworkDisconnected", schedulers_away(picture));
  for (const Server& server : missing_servers(moment)) {
    const bool is_master = server.role == Server::Role::master;
    problems.add(is_master ? "MasterDown" : "SchedulerDown",
                 fmt::format("{} {} is down", is_master ? "master" : "app scheduler",
                             server_name(moment, server.address)),
                 server.address);
  }
  for (const Problem& problem : moment.problems) {
    problems.add(problem.code, problem.text, problem.object, problem.path);
  }
  check_apps(*moment.apps, problems);
  std::ranges::transform(moment.warnings, std::back_inserter(problems.list), condition_of);
  return std::move(problems.list);
}

std::string condition_metrics(const Moment& moment) {
  http::MetricsWriter out;
  auto series = out.gauge("synod_condition", "1 for each condition that holds.");
  std::set<std::string> written;
  for (const Condition& one : conditions_of(moment)) {
    if (written.insert(one.key()).second) {
      series.add({{"code", one.code},
                  {"severity", name_of(one.severity)},
                  {"kind", one.kind},
                  {"object", one.object}},
                 1);
    }
  }
  return out.take();
}

std::string health_of(const Moment& moment) {
  const Picture& picture = *moment.picture;
  const Conditions all = conditions_of(moment);
  const json::Value problems = problems_in(all, *picture.view);
  std::string trouble;
  for (const json::Value& problem : problems.items()) {
    trouble.append(trouble.empty() ? "" : "; ").append(problem["text"].as_string());
  }
  const auto progressing =
      std::ranges::count(moment.apps->apps, "Progressing", &AppHealth::App::state);
  const bool ok = trouble.empty();
  const char* state = !ok ? "Degraded" : progressing > 0 ? "Progressing" : "Healthy";
  std::string text = !ok ? "Attention: " + trouble
                     : progressing > 0
                         ? fmt::format("Progressing: {} app{} being deployed", progressing,
                                       progressing == 1 ? " is" : "s are")
                         : state;
  text += fmt::format(". {} is the leader since {}", server_name(moment, address_of(moment.self)),
                      clock_text(picture.elected_at));
  if (picture.failover) {
    text += fmt::format(", after {} {}", server_name(moment, picture.failover->from),
                        picture.failover->died ? "exited" : "became unresponsive");
  }
  json::Writer out;
  out.begin_object().field("ok", ok).field("trouble", trouble).field("text", text);
  out.field("state", state).key("problems").raw(json::to_string(problems));
  out.key("conditions").raw(json::to_string(to_json(most_urgent(all, conditions_in_health_max))));
  return out.end_object().take();
}

}  // namespace synod::master
