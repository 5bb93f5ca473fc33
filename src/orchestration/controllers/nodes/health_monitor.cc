#include "orchestration/controllers/nodes/health_monitor.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "orchestration/controllers/nodes/machines.h"
#include "orchestration/controllers/nodes/requeue.h"
#include "platform/json/value.h"

namespace synod::nodes {
namespace {

constexpr Duration probe_interval = Duration::seconds(3);
constexpr Duration ask_interval = Duration::millis(900);
constexpr std::size_t asked_at_once = 50;
// With more agents, a round takes longer than a connection is kept.
constexpr std::size_t kept_agents_max = 3000;
constexpr Duration probe_answer_timeout = Duration::seconds(10);
constexpr Duration requeue_interval = Duration::seconds(5);
constexpr std::size_t listed_max = 3;
constexpr std::uint16_t usual_agent_port = 5051;
constexpr std::array<const char*, 6> service_names = {"coordinator",   "replication", "master",
                                                      "app scheduler", "agent",       "task ports"};

std::string first_few(std::vector<std::string> all, const char* separator) {
  const std::size_t more = all.size() - std::min(all.size(), listed_max);
  all.resize(all.size() - more);
  return fmt::format("{}{}", fmt::join(all, separator),
                     more == 0 ? "" : fmt::format(" and {} more", more));
}

// A free one beside those that tasks use, so that no task sees a connection; 0: there is none.
std::uint16_t free_task_port(const master::core::AgentView& agent) {
  const auto used = agent.allocated.ranges("ports");
  auto free = agent.total.ranges("ports");
  free.subtract(used);
  std::uint16_t port = 0;
  for (const auto& range : free.intervals()) {
    if (used.contains(range.begin - 1) || used.contains(range.end + 1)) {
      port = static_cast<std::uint16_t>(range.end);
    }
  }
  return port;
}

ProbePlan plan_of(const master::Picture& picture, const View& view) {
  ProbePlan plan;
  for (const Server& server : view.servers) {
    if (server.serves && !server.host.empty()) {
      plan.control_plane.insert(server.host);
      plan.ports[{server.host, Service::coordinator}] = 2181;
      plan.ports[{server.host, Service::replication}] = 2888;
    }
  }
  plan.sources = plan.control_plane;
  for (const auto& agent : picture.view->agents) {
    const std::string& host = agent->info->ip;
    if (agent->state == master::core::AgentView::State::connected &&
        agent->silent_since == WallTime()) {
      plan.sources.insert(host);
      plan.ports[{host, Service::agent}] = static_cast<std::uint16_t>(agent->info->port);
      if (const std::uint16_t port = free_task_port(*agent); port != 0) {
        plan.ports[{host, Service::tasks}] = port;
      }
    }
  }
  for (const master::Identity& one : picture.masters) {
    plan.ports[{one.ip, Service::master}] = one.port;
  }
  for (const master::Server& one : picture.schedulers) {
    if (const auto at = ports::parse_host_port(one.address, 0); at) {
      plan.ports[{at->host, Service::scheduler}] = at->port;
    }
  }
  return plan;
}

}  // namespace

HealthMonitor::HealthMonitor(const master::ExtensionHost& host, ports::Network& network,
                             const master::Options& options)
    : host_(host),
      path_(options.zk.path),
      own_host_(options.listen.host),
      client_(host.lane, network, {.tls = options.tls, .idle_connections_max = kept_agents_max}),
      prober_(host.lane, network) {}

void HealthMonitor::update(const master::Picture& picture, View& view) {
  if (view.now >= ask_at_) {
    ask_at_ = view.now + ask_interval;
    ProbePlan plan = plan_of(picture, view);
    // A machine that has lost its address looks dead even to itself, and still leads.
    if (plan.ports.contains({own_host_, Service::master}) &&
        std::ranges::contains(view.servers, own_host_, &Server::host)) {
      plan.sources.insert(own_host_);
      plan.control_plane.insert(own_host_);
    }
    paths_.expect(std::move(plan), view.now);
    const auto before = std::exchange(blocked_, paths_.blocked());
    for (const auto& [target, sources] : blocked_) {
      if (!before.contains(target)) {
        host_.lane.log().warning("nodes", "TCP port {} of {} is blocked for {}",
                                 paths_.plan().ports.at(target), target.host, sources.front());
      }
    }
    ask_those_due(
        std::ranges::any_of(view.servers, [this](const Server& one) { return is_unproven(one); }));
    // In this order: after the second, this master may lead no more.
    requeue_isolated(Service::scheduler, path_ + ".services.election");
    requeue_isolated(Service::master, path_);
  }
  for (const Server& server : view.servers) {
    if (is_unproven(server) || paths_.is_isolated({server.host, Service::master}) ||
        paths_.is_isolated({server.host, Service::scheduler})) {
      view.isolated.insert(server.host);
    }
  }
}

// A node gets its vote only after it has been reached, if anybody can tell.
bool HealthMonitor::is_unproven(const Server& server) const {
  return !server.votes && server.serves && !server.host.empty() &&
         !(paths_.is_reached({server.host, Service::master}) &&
           paths_.is_reached({server.host, Service::scheduler})) &&
         std::ranges::any_of(sources_, [&server](const auto& one) {
           return one.second.has_probed && one.first != server.host;
         });
}

void HealthMonitor::ask_those_due(bool is_urgent) {
  const ProbePlan& plan = paths_.plan();
  std::erase_if(sources_, [&plan](const auto& one) { return !plan.sources.contains(one.first); });
  std::vector<std::tuple<bool, std::optional<Instant>, std::string>> due;
  for (const std::string& host : plan.sources) {
    const Source& source = sources_[host];
    if (source.call == nullptr &&
        (!source.asked_at || host_.lane.now() - *source.asked_at >= probe_interval ||
         paths_.has_misses(host) || (is_urgent && plan.control_plane.contains(host)))) {
      due.emplace_back(!plan.control_plane.contains(host), source.asked_at, host);
    }
  }
  std::ranges::sort(due);
  due.resize(std::min(due.size(), asked_at_once));
  for (const auto& [is_worker, asked_at, host] : due) {
    ask(host);
  }
}

void HealthMonitor::ask(const std::string& host) {
  const auto& known = paths_.plan().ports;
  const std::vector<Endpoint> targets = paths_.next_targets(host);
  std::vector<std::string> addresses(targets.size());
  std::ranges::transform(targets, addresses.begin(), [&known](const Endpoint& one) {
    return http::percent_encode(to_string(ports::HostPort{one.host, known.at(one)}));
  });
  http::Request request;
  request.target = fmt::format("{}?tcp={}", probe_route, fmt::join(addresses, ","));
  const Endpoint agent{host, Service::agent};
  const auto take = [this, agent, targets](const Result<http::Response>& answer) {
    Source& source = sources_[agent.host];
    const auto call = std::move(source.call);
    source.has_probed = answer && answer->status == 200;
    if (!answer) {
      return probe_agent(agent);
    }
    // An agent that refuses the request is no witness.
    const json::Value body = json::parse(answer->status == 200 ? answer->body : "").value_or({});
    const auto& results = body["tcp"].items();
    for (std::size_t i = 0; i < std::min(targets.size(), results.size()); ++i) {
      paths_.record(agent.host, targets[i], probed_named(results[i].as_string()), host_.lane.now());
    }
    source.stale.clear();
    for (const char* server : {"data plane", "ingress"}) {
      if (std::ranges::contains(body["stale"].items(), json::Value(server))) {
        source.stale.emplace_back(server);
      }
    }
  };
  sources_[host].asked_at = host_.lane.now();
  sources_[host].call =
      client_.request({host, known.contains(agent) ? known.at(agent) : usual_agent_port},
                      std::move(request), {.timeout = probe_answer_timeout}, take);
}

// It may only be slow. In a large cluster its turn would come late.
void HealthMonitor::probe_agent(const Endpoint& agent) {
  if (const auto& known = paths_.plan().ports; known.contains(agent) && agent.host != own_host_) {
    prober_.probe({{agent.host, known.at(agent)}},
                  [this, agent](const std::vector<Probed>& results) {
                    paths_.record(own_host_, agent, results.front(), host_.lane.now());
                  });
  }
}

void HealthMonitor::requeue_isolated(Service service, const std::string& path) {
  Requeue order{path};
  for (const std::string& host : paths_.plan().control_plane) {
    if (paths_.is_isolated({host, service})) {
      order.isolated.insert(host);
    } else if (paths_.is_reached({host, service})) {
      order.reached.insert(host);
    }
  }
  if (!order.isolated.empty() && host_.lane.now() >= requeue_at_[service]) {
    requeue_at_[service] = host_.lane.now() + requeue_interval;
    requeue(host_.session, host_.lane.log(), order);
  }
}

std::string HealthMonitor::blocked_ports(const Records& records, const std::string& host) const {
  std::vector<std::string> texts;
  for (const auto& [target, sources] : blocked_) {
    if (host.empty() || target.host == host) {
      std::vector<std::string> names(sources.size());
      std::ranges::transform(sources, names.begin(), [&records](const std::string& one) {
        return name_of_host(records, one);
      });
      texts.push_back(fmt::format(
          "TCP port {} of {} ({}) is blocked for {}", paths_.plan().ports.at(target),
          name_of_host(records, target.host),
          service_names.at(static_cast<std::size_t>(target.service)), first_few(names, ", ")));
    }
  }
  return first_few(texts, "; ") + (texts.size() > listed_max ? " ports are blocked" : "");
}

std::string HealthMonitor::stale_tables(const Records& records) const {
  std::vector<std::string> servers;
  for (const auto& [host, source] : sources_) {
    for (const std::string& server : source.stale) {
      servers.push_back(fmt::format("the {} of {}", server, name_of_host(records, host)));
    }
  }
  return servers.empty() ? "" : "the service table gets no updates in " + first_few(servers, ", ");
}

}  // namespace synod::nodes
