#include "orchestration/services/other_names.h"

#include <algorithm>
#include <map>

#include "network/names/core/subnets.h"
#include "network/names/core/tunnel_keys.h"
#include "platform/http/members.h"

namespace synod::services {
namespace {

using names::core::Instance;
using names::core::Instances;

constexpr Duration other_names_interval = Duration::seconds(5);
constexpr Duration first_list_interval = Duration::millis(200);
// For the agents to register with a new master.
constexpr Duration agents_awaited_for = Duration::seconds(10);
// Of one framework; Mesos-DNS names no more of one kind either, since nobody could read the answer.
constexpr char tasks_max[] = "2000";
// One by one, between two lists of all.
constexpr std::size_t agents_asked_max = 20;

std::string host_in_pid(std::string_view pid) {
  const std::size_t at = pid.find('@');
  const std::size_t colon = pid.rfind(':');
  return at == std::string_view::npos || colon == std::string_view::npos || colon < at
             ? ""
             : std::string(pid.substr(at + 1, colon - at - 1));
}

std::uint32_t port_in_pid(std::string_view pid) {
  const std::size_t colon = pid.rfind(':');
  return colon == std::string_view::npos
             ? 0
             : static_cast<std::uint32_t>(std::atoi(std::string(pid.substr(colon + 1)).c_str()));
}

Instance server_at(const std::string& id, const std::string& host, const std::string& address,
                   std::uint32_t port) {
  Instance made;
  made.id = id;
  made.host = host;
  made.address = address;
  made.ports = {port};
  made.state = names::core::State::healthy;
  return made;
}

// "[31005-31005, 31007-31008]"
std::vector<std::uint32_t> ports_in_ranges(std::string_view text) {
  constexpr std::size_t most = 20;
  std::vector<std::uint32_t> ports;
  std::uint32_t number = 0;
  std::uint32_t begin = 0;
  for (const char c : text) {
    if (c >= '0' && c <= '9') {
      number = number * 10 + static_cast<std::uint32_t>(c - '0');
    } else if (c == '-') {
      begin = std::exchange(number, 0);
    } else if ((c == ',' || c == ']') && begin != 0) {
      for (; begin <= number && ports.size() < most; ++begin) {
        ports.push_back(begin);
      }
      begin = number = 0;
    }
  }
  return ports;
}

}  // namespace

OtherNames::OtherNames(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
                       names::Directory& directory, access::Voucher vouch, Sources sources)
    : lane_(lane),
      network_(network),
      client_(lane, network, {.tls = tls}),
      directory_(directory),
      vouch_(std::move(vouch)),
      sources_(std::move(sources)),
      gives_up_at_(lane.now() + agents_awaited_for),
      knows_agents_(directory.is_known()) {
  look();
}

OtherNames::~OtherNames() { lane_.cancel(timer_); }

void OtherNames::look() {
  const auto as_list = [](const std::optional<ports::HostPort>& one) {
    return one ? std::vector{*one} : std::vector<ports::HostPort>();
  };
  put_servers("leader.master", as_list(sources_.master()));
  put_servers("leader.services", as_list(sources_.scheduler()));
  put_servers("coordinators", sources_.coordinators());
  knows_agents_ = knows_agents_ || lane_.now() >= gives_up_at_;
  if (lane_.now() >= ask_again_at_ && sources_.master()) {
    ask_for_summary();
  }
  timer_ = lane_.after(knows_agents_ ? other_names_interval : first_list_interval,
                       scope_.wrap([this] { look(); }));
}

void OtherNames::ask_for_summary() {
  if (knows_agents_) {
    calls_.clear();  // until then a slow answer still counts
  }
  // The whole of a thousand agents takes longer to read than others may wait.
  ask("/state-summary?agents=names", [this](const json::Value& summary) {
    heard_summary(summary);
    knows_agents_ = knows_agents_ || summary["agents_awaited"].as_int() == 0;
    sources_.changed();
  });
}

void OtherNames::put(const std::string& row, Instances instances) {
  if (instances.empty()) {
    directory_.edit().remove(row);
  } else {
    names::core::App told;
    told.name = row;
    const names::core::Row* before = directory_.table().find(row);
    for (const auto& [id, instance] : instances) {
      const auto& labels =
          present_.contains(id) || before == nullptr ? labels_ : before->app.labels;
      for (const std::string& name : {id, names::core::tunnel_key_label(id)}) {
        if (const auto label = labels.find(name); label != labels.end()) {
          told.labels.insert(*label);
        }
      }
    }
    directory_.edit().put(std::move(told), std::move(instances));
  }
  sources_.changed();
}

void OtherNames::put_servers(const std::string& name, const std::vector<ports::HostPort>& servers) {
  struct Found {
    Instances instances;
    std::size_t missing = 0;
  };
  if (servers.empty()) {
    return;  // nobody leads at the moment: who did is told until then
  }
  const auto found = std::make_shared<Found>();
  found->missing = servers.size();
  for (const ports::HostPort& server : servers) {
    network_.resolve(lane_, server, scope_.wrap([this, found, server, name](const auto& addresses) {
      if (addresses) {
        const std::string id = ports::to_string(server);
        found->instances[id] = server_at(id, server.host, addresses->front().host, server.port);
      }
      if (--found->missing == 0 && !found->instances.empty()) {
        put(names::core::other_row(name), std::move(found->instances));
      }
    }));
  }
}

void OtherNames::ask(const std::string& target,
                     const std::function<void(const json::Value&)>& done) {
  const auto master = sources_.master();
  if (!master) {
    return;
  }
  http::Request request;
  request.target = target;
  http::sign(&request.headers, vouch_, access::of_the_cluster());
  calls_.push_back(client_.request(*master, std::move(request), {},
                                   scope_.wrap([this, done](const Result<http::Response>& answer) {
                                     if (answer && answer->status == 200) {
                                       heard(answer->body.size());
                                       const auto json = json::parse(answer->body);
                                       if (json) {
                                         done(*json);
                                       }
                                     }
                                   })));
}

// What a large cluster tells is asked for seldom: a second later for each 20 kB.
void OtherNames::heard(std::size_t size) {
  ask_again_at_ =
      std::max(ask_again_at_, lane_.now()) + Duration::millis(static_cast<std::int64_t>(size / 20));
}

const Instance* OtherNames::mark_present(const json::Value& agent) {
  const std::string id(agent["id"].as_string());
  const std::string_view pid = agent["pid"].as_string();
  // As `synod status` calls it.
  const std::string_view named = agent["attributes"]["name"].as_string();
  const std::string host(named.empty() ? agent["hostname"].as_string() : named);
  if (id.empty() || host.empty() || host_in_pid(pid).empty()) {
    return nullptr;
  }
  if (const json::Value* subnet = agent["attributes"].find(names::core::subnet_attribute)) {
    labels_[id] = subnet->as_string();
  }
  if (const json::Value* key = agent["attributes"].find(names::core::tunnel_key_attribute)) {
    labels_[names::core::tunnel_key_label(id)] = key->as_string();
  }
  return &(present_[id] = server_at(id, host, host_in_pid(pid), port_in_pid(pid)));
}

void OtherNames::expect(const std::string& agent_id) {
  if (!expected_ || expected_->size() >= agents_asked_max || present_.contains(agent_id) ||
      missing_.contains(agent_id) || !expected_->insert(agent_id).second) {
    return;
  }
  ask("/slaves?slave_id=" + http::percent_encode(agent_id), [this](const json::Value& answer) {
    for (const json::Value& agent : answer["slaves"].items()) {
      if (const Instance* one = mark_present(agent)) {
        const std::string row = names::core::other_row(one->host + ".agent");
        const names::core::Row* before = directory_.table().find(row);
        Instances instances = before != nullptr ? before->instances : Instances();
        instances[one->id] = *one;
        put(row, std::move(instances));
      }
    }
  });
}

void OtherNames::heard_summary(const json::Value& summary) {
  std::map<std::string, Instances> agents;  // by name: several may share a machine
  expected_.emplace();
  present_.clear();
  labels_.clear();
  sources_.agents_digest(std::string(summary["agents_digest"].as_string()));
  std::set<std::string> credentials;
  for (const json::Value& credential : summary["agent_user_credentials"].items()) {
    credentials.emplace(credential.as_string());
  }
  directory_.set_agent_credentials(std::move(credentials));
  for (const json::Value& agent : summary["slaves"].items()) {
    if (const Instance* one = mark_present(agent)) {
      agents[one->host][one->id] = *one;
    }
  }
  keep_unreachable_keys(summary["unreachable_agents"]);
  missing_.clear();
  const std::string folder = names::core::other_row("agent") + "/";
  const names::core::Rows& rows = directory_.table().rows();
  for (auto it = rows.lower_bound(folder); it != rows.end() && it->first.starts_with(folder);
       ++it) {
    for (const auto& [id, instance] : it->second.instances) {
      if (!present_.contains(id)) {
        missing_.insert(id);
        agents[instance.host][id] = instance;
      }
    }
  }
  for (auto& [host, instances] : agents) {
    put(names::core::other_row(host + ".agent"), std::move(instances));
  }
  doubt(missing_);
  for (const json::Value& framework : summary["frameworks"].items()) {
    const std::string id(framework["id"].as_string());
    if (id != sources_.own_framework() &&
        (framework["TASK_RUNNING"].as_int() > 0 || framework["TASK_KILLED"].as_int() > 0 ||
         framework["TASK_FINISHED"].as_int() > 0)) {
      const std::string name = names::core::former_label(framework["name"].as_string());
      ask("/tasks?limit=" + std::string(tasks_max) + "&framework_id=" + http::percent_encode(id),
          [this, name](const json::Value& answer) { heard_tasks(name, answer); });
    }
  }
}

// Before their own rows go.
void OtherNames::keep_unreachable_keys(const json::Value& ids) {
  const names::core::Row* before = directory_.table().find(names::core::unreachable_keys_row);
  const auto kept = before != nullptr ? before->app.labels : std::map<std::string, std::string>();
  auto known = kept;
  const std::string folder = names::core::other_row("agent") + "/";
  const names::core::Rows& rows = directory_.table().rows();
  for (auto it = rows.lower_bound(folder); it != rows.end() && it->first.starts_with(folder);
       ++it) {
    const auto& labels = it->second.app.labels;
    for (const auto& [id, instance] : it->second.instances) {
      if (const auto key = labels.find(names::core::tunnel_key_label(id)); key != labels.end()) {
        known[id] = instance.address + " " + key->second;
      }
    }
  }
  names::core::App row;
  row.name = names::core::unreachable_keys_row;
  for (const json::Value& id : ids.items()) {
    row.labels.insert(known.extract(std::string(id.as_string())));
  }
  // Another agent has replaced it.
  std::erase_if(row.labels, [this](const auto& lost) {
    return std::ranges::any_of(present_, [&lost](const auto& one) {
      return lost.second.starts_with(one.second.address + " ");
    });
  });
  if (row.labels == kept) {
    return;
  }
  if (row.labels.empty()) {
    directory_.edit().remove(row.name);
  } else {
    directory_.edit().put(std::move(row), {});
  }
  sources_.changed();
}

void OtherNames::doubt(const std::set<std::string>& agents) {
  std::size_t asked = 0;
  for (const std::string& id : agents) {
    if (++asked > agents_asked_max) {
      return;  // the others are looked at next time
    }
    ask("/slaves?slave_id=" + http::percent_encode(id), [this, id](const json::Value& answer) {
      if (!answer["slaves"].items().empty() || !answer["recovered_slaves"].items().empty()) {
        return;
      }
      missing_.erase(id);
      const std::string folder = names::core::other_row("agent") + "/";
      std::vector<std::pair<std::string, Instances>> without;
      for (const auto& [name, row] : directory_.table().rows()) {
        if (name.starts_with(folder) && row.instances.contains(id)) {
          without.emplace_back(name, row.instances);
        }
      }
      for (auto& [name, instances] : without) {
        instances.erase(id);
        put(name, std::move(instances));
      }
    });
  }
}

void OtherNames::heard_tasks(const std::string& framework, const json::Value& answer) {
  std::map<std::string, Instances> tasks;  // by their names
  for (const json::Value& task : answer["tasks"].items()) {
    const auto agent = present_.find(std::string(task["slave_id"].as_string()));
    const std::string name = names::core::former_label(task["name"].as_string());
    if (task["state"].as_string() == "TASK_RUNNING" && !name.empty() && agent != present_.end()) {
      Instance told = server_at(std::string(task["id"].as_string()), agent->second.host,
                                agent->second.address, 0);
      told.ports = ports_in_ranges(task["resources"]["ports"].as_string());
      tasks[name][told.id] = std::move(told);
    }
  }
  // What runs on agents that a new master has not heard yet stays.
  const std::string folder = names::core::other_row(framework + ".mesos") + "/";
  std::vector<std::string> gone;
  for (const auto& [name, row] : directory_.table().rows()) {
    if (missing_.empty() && name.starts_with(folder) &&
        !tasks.contains(name.substr(folder.size()))) {
      gone.push_back(name);
    }
  }
  for (auto& [name, instances] : tasks) {
    put(folder + name, std::move(instances));
  }
  for (const std::string& name : gone) {
    put(name, {});
  }
}

}  // namespace synod::services
