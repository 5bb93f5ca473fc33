#include "orchestration/agent/views.h"

#include <algorithm>

#include "orchestration/agent/adoption/volume_adoption.h"
#include "orchestration/agent/disk/disk_guard.h"
#include "orchestration/agent/disk/writers.h"
#include "orchestration/agent/images/pull_api.h"
#include "orchestration/agent/io/volume_api.h"
#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/node.h"
#include "orchestration/agent/os/file_systems.h"
#include "orchestration/agent/replicas/replica_api.h"
#include "orchestration/agent/runner/limits.h"
#include "orchestration/containerizer/container.h"
#include "orchestration/containerizer/content/mounting.h"
#include "orchestration/containerizer/paths.h"
#include "orchestration/containerizer/volume_seeds.h"
#include "orchestration/containerizer/volumes/alias.h"
#include "orchestration/mesos/internal.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/volume_labels.h"
#include "orchestration/translate/amounts.h"
#include "platform/access/limits.h"
#include "platform/base/text/data_paths.h"
#include "platform/http/members.h"
#include "platform/http/own_address.h"

namespace synod::agent {

namespace {

namespace v1 = ::mesos::v1;
using Json = json::Value;

constexpr char about_path[] = "/synod/v1/agent";

double seconds_of(Duration duration) { return static_cast<double>(duration.nanos()) / 1e9; }
double seconds_of(WallTime at) { return static_cast<double>(at.millis) / 1000.0; }

bool mounts_volume(const core::Task& task, const std::string& name) {
  v1::TaskInfo info;
  if (core::is_terminal(task.state) || !info.ParsePartialFromString(task.spec.info)) {
    return false;
  }
  if (mesos::volume_labels_of(info).is_anonymous(name)) {
    return !name.contains(containerizer::set_aside_mark);
  }
  if (std::ranges::any_of(info.labels().labels(), [&name](const v1::Label& label) {
        return label.key() == text::existing_data_label &&
               containerizer::is_alias_of(label.value(), name);
      })) {
    return false;
  }
  const auto container = containerizer::container_from(
      info.has_container() ? info.container() : info.executor().container(), "docker.io");
  return container && std::ranges::any_of(container->mounts, [&](const auto& mount) {
           return mount.is_named && mount.source == name;
         });
}

bool is_only_asked_for(const core::Core& core, const std::string& name,
                       const std::string& name_space) {
  bool is_asked_for = false;
  for (const auto& [key, task] : core.tasks()) {
    if (!mounts_volume(task, name)) {
      continue;
    }
    const core::Executor* executor = task.container ? core.find(*task.container) : nullptr;
    const std::string place = executor == nullptr ? "" : path_of_executor(executor->spec);
    const bool has_started =
        task.state != core::TaskState::staging && task.state != core::TaskState::starting;
    if (has_started || place.size() <= 1 || access::top_of(place) == name_space) {
      return false;
    }
    is_asked_for = true;
  }
  return is_asked_for;
}

// The name of a command executor quotes its task's command. Only executors have a "source".
Json without_executor_names(const Json& told) {
  if (!told.is_array() && !told.is_object()) {
    return told;
  }
  Json left = told.is_array() ? Json::array() : Json::object();
  for (const Json& item : told.items()) {
    left.push(without_executor_names(item));
  }
  for (const auto& [name, value] : told.members()) {
    const bool is_name = (name == "name" || name == "executor_name") && told["source"].is_string();
    left.append_member(name, is_name ? Json("") : without_executor_names(value));
  }
  return left;
}

bool holds_volume(const core::Task& task, const std::string& id) {
  v1::TaskInfo info;
  return !core::is_terminal(task.state) && info.ParsePartialFromString(task.spec.info) &&
         std::ranges::any_of(info.resources(), [&](const v1::Resource& resource) {
           return resource.disk().persistence().id() == id;
         });
}

}  // namespace

Views::Views(Node& node)
    : node_(node),
      rules_(rules_of(node)),
      operators_(node, rules_, [this] { return metrics(); }),
      audit_(node.ports_.lane, audit_options(node)),
      router_([this](const http::Request& request,
                     const access::Need& need) { return fence(judge(request, need), request); },
              "slave(1)") {
  add_routes();
  add_volume_routes();
  add_pull_routes();
  add_label_route();
  audit_.serve(router_);
}

Result<access::Pass, http::Response> Views::judge(const http::Request& request,
                                                  const access::Need& need) const {
  const bool for_all = need.right == access::Right::execute || need.where == access::Where::open;
  if (node_.masters_only_ && !for_all && !operators_.is_from_master(request)) {
    if (request.headers.find(mesos::master_stream_header) != nullptr) {
      return http::text_response(503, "The agent has left the master that passed this on\n");
    }
    return http::text_response(
        403, "Access control is on: send this request through a master, at /synod/v1/agents/" +
                 node_.core_->agent_id() + request.path + "\n");
  }
  const auto held = operators_.held_to(request);
  if (held && (need.right == access::Right::execute || !is_about(*held, request))) {
    return http::text_response(404, "There is nothing of this task at " + request.path + "\n");
  }
  const bool is_from_master = operators_.is_from_master(request);
  const http::Guests& guests = node_.options_.guests;
  const std::string guest = guests.name_in(request);
  const std::string realm = guest.empty() && !is_from_master ? guests.asks(request, need) : "";
  if (!realm.empty() && request.peer.certificate_subject.empty()) {
    return http::who_are_you(realm);
  }
  // Who shows a name of --http_credentials is known, whatever user they are.
  const bool is_bound = !for_all && !is_from_master && guest.empty();
  if (const auto why = is_bound ? node_.refuse_outsider(request, need.right) : std::nullopt) {
    return http::text_response(403, *why + "\n");
  }
  return http::guard_by(rules_)(request, need);
}

// Calls of Mesos' agent API are judged by what their body says.
bool Views::is_about(const access::AtTask& at, const http::Request& request) const {
  const auto asked = [&request](const char* name) {
    const auto it = request.query.find(name);
    return it == request.query.end() ? "" : it->second;
  };
  return request.path.starts_with("/api/v1") || request.path == about_path ||
         (request.path == "/synod/v1/processes" && operators_.is_at(at, asked("container"))) ||
         (request.path.starts_with("/files/") && operators_.is_file_at(at, asked("path")));
}

http::Audit::Options Views::audit_options(const Node& node) const {
  http::Audit::Options options =
      http::named(node.options_.audit, [&node] { return to_string(node.advertised_); });
  options.is_passed_on = [this](const http::Request& request) {
    return operators_.is_from_master(request);
  };
  return options;
}

// Also for what a master hands on, by the name that it knows: else that would be a way around.
Result<access::Pass, http::Response> Views::fence(Result<access::Pass, http::Response> verdict,
                                                  const http::Request& request) const {
  const http::Guests& guests = node_.options_.guests;
  if (!verdict || !guests.acls) {
    return verdict;
  }
  const std::string_view told = request.headers.get(access::principal_header);
  access::Who who;
  who.name = operators_.is_from_master(request)
                 ? http::percent_decode(told, http::Plus::literal).value_or("")
                 : guests.name_in(request);
  who.proof = who.name.empty() ? "" : "--http_credentials";
  access::Pass caller = access::Pass::to_all(std::move(who)).behind(guests.acls);
  if (auto closed = http::refuse_by_acls(caller, request)) {
    return *std::move(closed);
  }
  return caller;
}

// Executors of frameworks are told an address, and know no certificates.
access::Rules Views::rules_of(const Node& node) {
  access::Rules rules;
  rules.by_certificate = node.options_.tls.enabled();
  rules.strangers_may = access::Right::read;
  rules.names = {node.options_.hostname};
  rules.is_own_address = http::own_addresses_of(node.ports_.network);
  return rules;
}

void Views::add_routes() {
  using access::Right;
  using access::Where;
  router_.add("*", "/api/v1/executor", {Right::execute, Where::behind},
              [this](http::Request request, http::Responder responder) {
                node_.executor_api_->handle(std::move(request), std::move(responder));
              });
  // What lies below a call's path is that call, as in Mesos: clients post to /api/v1/operator. A
  // call that does more than read is judged again.
  router_.add(
      "*", "/api/v1/{rest...}", {Right::read, Where::root},
      [this](http::Request request, http::Responder responder) {
        operators_.handle(std::move(request), std::move(responder));
      },
      &OperatorApi::comes_in_pieces);
  router_.describe("*", "/api/v1/{rest...}", &OperatorApi::describe);
  router_.add("GET", "/health", {Right::see, Where::open},
              [](const http::Request&, http::Responder responder) {
                responder.respond(http::Response{200, {}, ""});
              });
  const auto tell = [this](const char* path, Where where, auto make) {
    router_.add("GET", path, {Right::see, where},
                [this, make](const http::Request& request, http::Responder responder) {
                  const bool only_sees = !operators_.is_from_master(request) &&
                                         node_.options_.guests.name_in(request).empty() &&
                                         node_.refuse_outsider(request, Right::read);
                  const Json told = make(request);
                  responder.respond(http::json_response(
                      200, only_sees ? to_string(without_executor_names(told)) : to_string(told)));
                });
  };
  tell("/version", Where::open, [this](const http::Request&) {
    return Json::object({{"version", node_.options_.version}});
  });
  tell("/state", Where::root,
       [this](const http::Request& request) { return state(node_.fence(request.pass)); });
  tell("/metrics/snapshot", Where::root, [this](const http::Request&) { return metrics(); });
  router_.add("GET", "/metrics", {Right::see, Where::root},
              [this](const http::Request& request, http::Responder responder) {
                responder.respond(prometheus_metrics(request));
              });
  tell("/containers", Where::root,
       [this](const http::Request& request) { return containers(node_.fence(request.pass)); });
  // As in Mesos, who may have these at all has them of every container.
  for (const char* path : {"/monitor/statistics", "/monitor/statistics.json"}) {
    tell(path, Where::root,
         [this](const http::Request&) { return containers(node_.fence(access::Pass::to_all())); });
  }
  tell(about_path, Where::root, [this](const http::Request& request) {
    return agent(node_.fence(request.pass), operators_.held_to(request));
  });
  using Member = void (Views::*)(const http::Request&, http::Responder);
  const auto route = [this](const char* path, Member member) {
    router_.add("GET", path, {Right::read, Where::root},
                [this, member](const http::Request& request, http::Responder responder) {
                  (this->*member)(request, std::move(responder));
                });
  };
  if (node_.options_.also_serves) {
    also_served_ = node_.options_.also_serves(node_.ports_.lane, router_);
  }
  route("/synod/v1/logs", &Views::logs);
  route("/synod/v1/runs", &Views::runs);
  route("/synod/v1/processes", &Views::processes);
  route("/files/read", &Views::files_read);
  route("/files/browse", &Views::files_browse);
  route("/files/download", &Views::files_download);
}

std::optional<std::string> Views::refuse_all_but_owners(const http::Request& request) const {
  if (operators_.is_from_master(request)) {
    return std::nullopt;
  }
  const auto why = node_.refuse_outsider(request, access::Right::own);
  return why ? why : access::judge(rules_, http::caller_of(request), access::Right::own);
}

void Views::add_pull_routes() {
  pulls_ = std::make_shared<PullApi>(
      node_.ports_.lane,
      PullApi::Host{
          node_.options_.default_registry, [this]() -> Images& { return *node_.images_; },
          [this](const http::Request& request) { return refuse_all_but_owners(request); },
          [this](std::string_view name) { return has_file_system(node_.ports_.disk, name); },
          [this](const std::string& name_space) {
            return node_.disk_guard_->admit_upload(
                name_space,
                {{containerizer::content_directory(node_.options_.work_dir) + "/" + name_space}});
          }});
  pulls_->serve(router_);
}

void Views::add_label_route() {
  router_.add(
      "PUT", "/synod/v1/labels", {access::Right::read, access::Where::root},
      [this](const http::Request& request, http::Responder responder) {
        if (const auto why = refuse_all_but_owners(request)) {
          return responder.respond(http::text_response(403, *why));
        }
        const auto to = std::make_shared<http::Responder>(std::move(responder));
        node_.change_labels(request.body, [to](const Status& done) {
          to->respond(done ? http::json_response(200, "{}")
                           : http::text_response(
                                 done.error().code == ErrorCode::invalid_argument ? 400 : 500,
                                 done.error().message));
        });
      });
}

void Views::add_volume_routes() {
  VolumeApi::Host host;
  host.work_dir = node_.options_.work_dir;
  host.program = node_.options_.program;
  host.environment = node_.environment_of_programs();
  host.refusal = [this](const http::Request& request) -> std::optional<std::string> {
    if (!request.pass.passes_all(access::Action::access_sandboxes)) {
      return "the --acls of this agent restrict access_sandboxes, so it does not serve volumes";
    }
    return refuse_all_but_owners(request);
  };
  host.is_mounted = [this](const std::string& name) {
    return std::ranges::any_of(node_.core_->tasks(),
                               [&](const auto& task) { return mounts_volume(task.second, name); });
  };
  host.is_held = [this](const std::string& id) {
    return std::ranges::any_of(node_.core_->tasks(),
                               [&](const auto& task) { return holds_volume(task.second, id); });
  };
  host.is_only_asked_for = [this](const std::string& name, const std::string& name_space) {
    return is_only_asked_for(*node_.core_, name, name_space);
  };
  replicas_ = std::make_shared<ReplicaApi>(
      node_.ports_.lane, node_.ports_.processes, node_.ports_.disk, node_.ports_.network, host,
      node_.options_.replica_volume_group, [this] { return node_.advertised_.host; });
  replicas_->serve(router_);
  const auto adoption = std::make_shared<VolumeAdoption>(node_.ports_.lane, node_.ports_.processes,
                                                         node_.ports_.disk, host);
  router_.add("POST", "/synod/v1/volumes", {access::Right::read, access::Where::root},
              [this, adoption](const http::Request& request, http::Responder responder) {
                adoption->adopt(*node_.core_, request, std::move(responder));
              });
  host.admit_upload = [this](const std::string& name_space, const std::string& upload,
                             const std::string& volume) {
    const std::string root = node_.options_.work_dir + "/";
    const std::string target = volume.starts_with('/') ? volume : root + volume;
    const std::string replaced = target + std::string(containerizer::set_aside_mark) + "*";
    return node_.disk_guard_->admit_upload(name_space,
                                           {{root + upload, true}, {target}, {replaced}});
  };
  volumes_ =
      std::make_shared<VolumeApi>(node_.ports_.lane, node_.ports_.processes, std::move(host));
  volumes_->serve(router_);
}

Json Views::containers(const Fence& fence) const {
  const core::Core& core = *node_.core_;
  Json out = Json::array();
  for (const auto& [key, executor] : core.executors()) {
    if (!fence.shows_container(executor)) {
      continue;
    }
    v1::ExecutorInfo info;
    info.ParsePartialFromString(executor.spec.info);
    Json one = Json::object();
    one.set("framework_id", key.framework);
    one.set("executor_id", key.executor);
    one.set("executor_name", info.name());
    one.set("source", info.source());
    one.set("container_id", to_string(executor.container));
    if (const auto it = node_.last_.executors.find(key); it != node_.last_.executors.end()) {
      const auto limits = limits_of(node_.launcher_->options(), core, executor);
      Json statistics = Json::object();
      statistics.set("timestamp", seconds_of(node_.last_.executors_at));
      statistics.set("cpus_user_time_secs", seconds_of(it->second.cpu_user));
      statistics.set("cpus_system_time_secs", seconds_of(it->second.cpu_system));
      statistics.set("mem_rss_bytes", it->second.memory_bytes);
      statistics.set("processes", it->second.processes);
      statistics.set("cpus_limit", translate::milli_to_double(
                                       std::max(limits.cpus_milli, limits.cpus_milli_max)));
      if (limits.memory_bytes_max > 0) {
        statistics.set("mem_limit_bytes", limits.memory_bytes_max);
      }
      if (const std::uint64_t used = node_.warden_->disk_used(executor.container); used > 0) {
        statistics.set("disk_used_bytes", used);
        statistics.set("disk_limit_bytes", disk_quota_of(core, executor));
      }
      one.set("statistics", std::move(statistics));
    }
    if (executor.process) {
      one.set("status", Json::object({{"executor_pid", executor.process->pid}}));
    }
    out.push(std::move(one));
  }
  return out;
}

Json Views::agent(const Fence& fence, const std::optional<access::AtTask>& only) const {
  const core::Core& core = *node_.core_;
  Json out = Json::object();
  out.set("id", core.agent_id());
  out.set("pid", node_.ports_.processes.self().pid);
  out.set("master", node_.master_ ? Json(to_string(*node_.master_)) : Json());
  out.set("registered", core.registered());
  if (core.master()) {
    out.set("epoch", core.master()->epoch.value());
    out.set("lineage", to_string(core.master()->lineage));
  }
  out.set("isolation", node_.isolation_);
  out.set("runtime", node_.options_.runtime);
  out.set("images", node_.images_->in_words());
  out.set("networks", node_.networks_->in_words());
  out.set("overlay", !node_.options_.overlay_prefix.empty());
  out.set("accepts_tasks", !core.pressure().any());
  out.set("why_not", core.pressure().reason);
  Json tasks = Json::array();
  for (const auto& [key, task] : core.tasks()) {
    const bool is_other = only && (key.framework != only->framework ||
                                   core::told_executor(task.executor) != only->executor);
    if (is_other || !fence.shows(task)) {
      continue;
    }
    Json one = Json::object();
    one.set("id", key.task);
    one.set("framework_id", key.framework);
    one.set("state", core::to_string(task.state));
    one.set("pid", task.process);
    one.set("progress", node_.progress_of(task));
    one.set("unacknowledged", static_cast<std::int64_t>(task.updates.size()));
    const core::Executor* executor = task.container ? core.find(*task.container) : nullptr;
    if (executor != nullptr) {
      if (executor->process) {
        one.set("executor_pid", executor->process->pid);
      }
      one.set("container_id", to_string(executor->container));
      one.set("sandbox", containerizer::sandbox_directory(
                             node_.options_.work_dir,
                             sandbox_key(core.agent_id(), executor->spec, executor->container)));
    }
    tasks.push(std::move(one));
  }
  out.set("tasks", std::move(tasks));
  return out;
}

}  // namespace synod::agent
