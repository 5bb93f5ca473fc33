#include "cli/client/task_agent.h"

#include <algorithm>
#include <cstdio>
#include <functional>

#include "cli/client/end_task.h"
#include "cli/client/job_client.h"
#include "cli/client/named.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1/agent.pb.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"
#include "server/session/relaying_master.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr Duration agent_timeout = Duration::seconds(10);
// The masters' picture may be 100 ms old.
constexpr Duration picture_wait = Duration::millis(120);
constexpr std::size_t names_told_max = 8;

using Fits = std::function<bool(const Json&)>;

std::vector<const Json*> tasks_that(const ClusterView& view, const Fits& fits) {
  std::vector<const Json*> found;
  for (const Json& task : view.json["tasks"].items()) {
    if (fits(task)) {
      found.push_back(&task);
    }
  }
  return found;
}

Error several(const std::string& typed, const std::vector<const Json*>& found) {
  std::string names;
  for (std::size_t i = 0; i < std::min(found.size(), names_told_max); ++i) {
    const Json& task = *found[i];
    const bool by_name = std::count_if(found.begin(), found.end(), [&](const Json* other) {
                           return (*other)["name"].as_string() == task["name"].as_string();
                         }) == 1;
    names += " " + std::string(task[by_name ? "name" : "id"].as_string());
  }
  return Error{ErrorCode::invalid_argument, "\"" + typed + "\" is ambiguous:" + names +
                                                (found.size() > names_told_max ? " ..." : "")};
}

// "web.2" of "web", but not "web.prod.2".
bool is_instance_of(std::string_view task, const std::string& app) {
  if (!task.starts_with(app + ".")) {
    return false;
  }
  task.remove_prefix(app.size() + 1);
  const std::string_view number = task.substr(0, task.find('.'));
  return !number.empty() && number.find_first_not_of("0123456789") == std::string_view::npos;
}

// Whether `name` is the whole name of an app, a job or an instance, even one without a task.
Result<bool> is_whole_name(Session& session, const Target& target, const std::string& name) {
  SYNOD_TRY_ASSIGN(const Json apps, ask_services(session, target, ""));
  SYNOD_TRY_ASSIGN(const Json jobs, ask_jobs(session, target, ""));
  return find_named({apps["apps"], jobs["jobs"], Json()}, name) ||
         std::ranges::any_of(apps["apps"].items(), [&name](const Json& app) {
           const std::string own(app["name"].as_string());
           return is_instance_of(name, own) && name.find('.', own.size() + 1) == std::string::npos;
         });
}

// A beginning counts only where it is no name of its own: "db" never selects a task of db-prod.
Result<Json> find_meant_task(Session& session, const Target& target, const ClusterView& view,
                             const std::string& typed, Living living) {
  auto exact = find_task(view, typed, living, Match::whole);
  if (exact || exact.error().code != ErrorCode::not_found) {
    return exact;
  }
  auto begun = find_task(view, typed, living, Match::beginning);
  if (!begun && begun.error().code == ErrorCode::not_found) {
    return begun;
  }
  const Result<bool> is_whole = is_whole_name(session, target, plain_name(typed));
  if (is_whole) {
    return *is_whole ? exact : begun;
  }
  const bool is_of_app = begun && (*begun)["framework"].as_string() == "synod-services";
  return is_of_app ? Result<Json>(is_whole.error()) : begun;
}

std::string address_to_call(const ports::HostPort& endpoint) {
  return ports::is_socket_path(endpoint.host) ? endpoint.host : to_string(endpoint);
}

}  // namespace

Result<Json> find_task(const ClusterView& view, const std::string& name, Living living,
                       Match match) {
  const std::string typed = plain_name(name);
  const auto starts = [&typed](const Json& task, const char* member, const std::string& more) {
    return task[member].as_string().starts_with(typed + more);
  };
  const bool begins = match == Match::beginning && !typed.empty();
  const Fits ways[] = {
      [&](const Json& task) { return task["id"].as_string() == typed; },
      [&](const Json& task) { return task["name"].as_string() == typed; },
      [&](const Json& task) { return is_instance_of(task["name"].as_string(), typed); },
      [&](const Json& task) { return begins && starts(task, "name", "."); },
      [&](const Json& task) {
        return begins && (starts(task, "id", "") || starts(task, "name", ""));
      }};
  for (const Fits& way : ways) {
    for (const bool live : {true, false}) {
      if (!live && living == Living::only) {
        continue;
      }
      auto found =
          tasks_that(view, [&](const Json& task) { return is_live(task) == live && way(task); });
      if (!live && found.size() > 1) {  // the last of several lives
        found = {*std::max_element(found.begin(), found.end(), [](const Json* a, const Json* b) {
          return (*a)["started_at_ms"].as_int() < (*b)["started_at_ms"].as_int();
        })};
      }
      if (found.size() > 1) {  // those that are being replaced are seldom meant
        std::vector<const Json*> running = found;
        std::erase_if(running, [](const Json* task) {
          return (*task)["state"].as_string() != "TASK_RUNNING";
        });
        found = running.empty() ? found : running;
      }
      if (found.size() > 1) {
        return several(typed, found);
      }
      if (found.size() == 1) {
        return *found.front();
      }
    }
  }
  return Error{ErrorCode::not_found,
               "no task \"" + typed + "\" " + (living == Living::only ? "runs" : "is known")};
}

Result<Json> find_task(Session& session, const Target& target, const std::string& typed,
                       Living living) {
  SYNOD_TRY_ASSIGN(ClusterView view, read_cluster_view(session, target));
  auto task = find_meant_task(session, target, view, typed, living);
  // The picture may still lack a new task, or have a replaced one beside it.
  const bool may_be_stale = !task && (task.error().code == ErrorCode::not_found ||
                                      task.error().code == ErrorCode::invalid_argument);
  if (may_be_stale && session.wait(picture_wait)) {
    SYNOD_TRY_ASSIGN(view, read_cluster_view(session, target));
    task = find_meant_task(session, target, view, typed, living);
  }
  if (task || task.error().code != ErrorCode::not_found) {
    return task;
  }
  if (const Launch run = last_launch(session, target, plain_name(typed))) {  // a job's
    const Json& of_run = task_of(view, run.task_id);
    if (is_live(of_run) || (living == Living::preferred && !of_run.is_null())) {
      return of_run;
    }
  }
  return with_nearest(session, target, typed, task.error());
}

Result<Json> find_any_task(Session& session, const Target& target, const std::string& typed) {
  auto task = find_task(session, target, typed, Living::only);
  if (task || task.error().code != ErrorCode::invalid_argument) {
    return task;
  }
  Json::Array instances =
      find_app(session, target, plain_name(typed)).value_or({})["tasks"].items();
  std::ranges::stable_partition(instances, [](const Json& one) { return one["ready"].as_bool(); });
  for (const Json& one : instances) {
    if (const std::string id(one["task_id"].as_string()); !id.empty()) {
      stdio::println(stderr, " using {}", std::string(one["name"].as_string()));
      return find_task(session, target, id, Living::only);
    }
  }
  return task;
}

Error error_of_answer(int status, const std::string& text) {
  if (auto denial = denial_of({status, {}, text}, {})) {
    return std::move(*denial);
  }
  return Error{status == 404   ? ErrorCode::not_found
               : status == 400 ? ErrorCode::invalid_argument
               : status >= 502 ? ErrorCode::unreachable
                               : ErrorCode::internal,
               text.empty() ? "the agent returned " + std::to_string(status) : text.substr(0, 500)};
}

Result<TaskAgent> TaskAgent::reach(Session& session, const Target& target, const Json& task) {
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session, target));
  const std::string id(task["agent_id"].as_string());
  std::string address;
  for (const Json& agent : view.json["agents"].items()) {
    if (agent["id"].as_string() == id) {
      address = agent["address"].as_string();
    }
  }
  if (address.empty()) {
    return Error{ErrorCode::unreachable, "the agent of the task is not registered"};
  }
  const auto try_way = [&](const std::string& at, const std::string& prefix) -> Result<TaskAgent> {
    SYNOD_TRY_ASSIGN(const ports::HostPort endpoint,
                     ports::is_socket_path(at) ? Result<ports::HostPort>(ports::HostPort{at, 0})
                                               : ports::parse_host_port(at, 80));
    http::Request request;
    request.target = prefix + "/version";
    SYNOD_TRY_ASSIGN(const http::Response answer,
                     session.call(at, std::move(request), agent_timeout));
    if (answer.status != 200) {
      return error_of_answer(answer.status, answer.body);
    }
    return TaskAgent(session, endpoint, prefix, std::string(task["id"].as_string()),
                     std::string(task["framework_id"].as_string()));
  };
  const auto by_master = try_way(relaying_master(target, view), "/synod/v1/agents/" + id);
  // With rights on agents leave it to their masters who may ask them.
  if (by_master || by_master.error().code == ErrorCode::permission_denied) {
    return by_master;
  }
  auto straight = try_way(address, "");
  if (straight) {
    return straight;
  }
  if (by_master.error().code == ErrorCode::permission_denied) {
    return by_master.error();  // the agent's reason is the same, or that it is far away
  }
  return Error{ErrorCode::unreachable,
               by_master.error().message + "; directly: " + straight.error().message};
}

std::string TaskAgent::path_of(const std::string& target) const {
  const bool has_query = target.contains('?');
  return prefix_ + target + (has_query ? "&" : "?") + "task=" + http::percent_encode(task_) +
         "&framework=" + http::percent_encode(framework_);
}

Result<Json> TaskAgent::get(const std::string& target) const {
  return session_->get(address_to_call(endpoint_), path_of(target), agent_timeout);
}

http::Request TaskAgent::request_of(const ::mesos::v1::agent::Call& call) const {
  http::Request request;
  request.method = "POST";
  request.target = api_path();
  request.headers = {{"Content-Type", mesos::protobuf_type}, {"Accept", mesos::protobuf_type}};
  request.body = mesos::encode_protobuf(call);
  return request;
}

Result<::mesos::v1::agent::Response> TaskAgent::call(const ::mesos::v1::agent::Call& call) const {
  SYNOD_TRY_ASSIGN(const http::Response answer,
                   session_->call(address_to_call(endpoint_), request_of(call), agent_timeout));
  if (answer.status != 200) {
    return error_of_answer(answer.status, answer.body);
  }
  ::mesos::v1::agent::Response response;
  SYNOD_TRY(mesos::decode_protobuf(answer.body, response));
  return response;
}

Result<std::string> TaskAgent::container() const {
  SYNOD_TRY_ASSIGN(const Json agent, get("/synod/v1/agent"));
  for (const Json& task : agent["tasks"].items()) {
    if (task["id"].as_string() == task_ && task["framework_id"].as_string() == framework_ &&
        !task["container_id"].as_string().empty()) {
      return std::string(task["container_id"].as_string());
    }
  }
  return Error{ErrorCode::not_found, task_ + " is no longer running"};
}

}  // namespace synod::cli
