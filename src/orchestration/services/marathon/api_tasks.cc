// /v2/tasks and the tasks of apps.
#include <algorithm>

#include "orchestration/services/core/names.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/api.h"

namespace synod::services {
namespace {

using access::Right;
using Json = json::Value;

// A line for each service port, for balancers that read no JSON: name, port, host:port ...
std::string as_text(const core::Core::Entry& entry) {
  std::string text;
  const core::App& app = entry.app;
  const std::string name = core::as_word(app.name);
  for (std::size_t i = 0; i < std::max<std::size_t>(app.ports.size(), 1); ++i) {
    const bool has_port = i < app.ports.size();
    text += name + "\t" + (has_port ? std::to_string(app.ports[i].number) : " ") + "\t";
    for (const auto& [index, instance] : entry.instances) {
      const bool runs = instance.phase == core::Phase::running;
      if (runs && !has_port) {
        text += instance.host + "\t";
      } else if (runs && i < instance.ports.size()) {
        text += instance.host + ":" + std::to_string(instance.ports[i]) + "\t";
      }
    }
    text += "\n";
  }
  return text;
}

bool wants_text(const http::Request& request) {
  return request.headers.get("accept").starts_with("text/plain");
}

// Those in one of the states; none named: all.
Json tasks_in(const core::Core::Entry& entry, const std::vector<std::string>& states) {
  Json own = tasks_view(entry);
  if (states.empty()) {
    return own;
  }
  Json tasks = Json::array();
  for (const Json& task : own.items()) {
    const std::string_view state = task["state"].as_string();
    if (std::any_of(states.begin(), states.end(), [state](const auto& name) {
          return (name == "running") == (state == "TASK_RUNNING");
        })) {
      tasks.push(task);
    }
  }
  return tasks;
}

// An instance with persistent volumes is also known by the task that was lost with their machine.
bool is_called(const core::Instance& instance, const std::string& task) {
  return instance.task_id == task || instance.lost_task == task;
}

// Of the instances that have persistent volumes, running or not, those that are chosen.
struct ToWipe {
  std::vector<std::uint32_t> instances;
  Json tasks = Json::array();
};

ToWipe to_wipe(const core::Core::Entry& entry,
               const std::function<bool(const core::Instance&)>& is_chosen) {
  ToWipe found;
  for (const auto& [index, instance] : entry.instances) {
    const bool has_any = !instance.home.empty() || !instance.task_id.empty();
    if (!entry.app.volumes.empty() && has_any && is_chosen(instance)) {
      found.instances.push_back(index);
      Json task = task_view(entry, instance);
      if (instance.task_id.empty()) {
        task.set("id", instance.lost_task)
            .set("state", instance.lost_task.empty() ? "TASK_KILLED" : "TASK_UNREACHABLE");
      }
      found.tasks.push(std::move(task));
    }
  }
  return found;
}

}  // namespace

// Of the apps in the group that are to be told.
void Api::answer_tasks(const http::Request& request, const std::string& group,
                       std::function<bool(const Entry&)> is_told, http::Responder responder) {
  if (wants_text(request)) {
    const auto text_of = [is_told](const Entry& entry) {
      return is_told(entry) ? as_text(entry) : "";
    };
    answer_in_turns({"", "", "", text_of, group}, http::text_response(200, ""),
                    std::move(responder));
    return;
  }
  const auto text_of = [is_told, states = all_of(request, "status")](const Entry& entry) {
    const Json tasks = is_told(entry) ? tasks_in(entry, states) : Json::array();
    const std::string text = json::to_string(tasks);
    return text.substr(1, text.size() - 2);  // without its brackets
  };
  answer_in_turns({"{\"tasks\":[", ",", "]}", text_of, group}, http::json_response(200, ""),
                  std::move(responder));
}

void Api::list_tasks(const http::Request& request, http::Responder responder) {
  answer_tasks(
      request, "",
      [reach = Reach(request.pass)](const Entry& entry) mutable {
        return core::is_shown(entry) && reach.sees(entry);
      },
      std::move(responder));
}

void Api::get_app_tasks(const http::Request& request, const std::string& name,
                        http::Responder responder) {
  if (core::last_of(name) == "*") {
    answer_tasks(
        request, core::group_of(name),
        [reach = Reach(request.pass)](const Entry& entry) mutable {
          return core::is_shown(entry) && reach.sees(entry);
        },
        std::move(responder));
    return;
  }
  const Entry* entry = find(request, name);
  if (entry == nullptr) {
    responder.respond(refusal(404, "App '/" + name + "' does not exist"));
  } else if (wants_text(request)) {
    responder.respond(http::text_response(200, as_text(*entry)));
  } else {
    responder.respond(
        answer(200, Json::object({{"tasks", tasks_in(*entry, all_of(request, "status"))}})));
  }
}

void Api::delete_app_tasks(const http::Request& request, const std::string& name,
                           const std::string& task, http::Responder responder) {
  const access::Pass& pass = request.pass;
  const std::string place = place_of(core_, name);
  const auto [owner, instance] = core_.look_up(task);
  const bool is_there = instance != nullptr && pass.may(Right::see, place_of(*owner));
  const bool is_seen = pass.may(Right::see, place);
  const std::string host = query_of(request, "host");
  const auto is_on_host = [&host](const core::Instance& one) {
    return host.empty() || host == "*" || one.host == host;
  };
  if (const Entry* app = find(name); app != nullptr && is_seen && flag(request, "wipe") &&
                                     !flag(request, "scale") &&
                                     !forbidden(pass, Right::change, place)) {
    ToWipe found = to_wipe(*app, [&](const core::Instance& one) {
      return task.empty() ? is_on_host(one) : is_called(one, task);
    });
    if (!found.instances.empty()) {
      const Json body = task.empty() ? Json::object({{"tasks", found.tasks}})
                                     : Json::object({{"task", found.tasks.items().front()}});
      const std::uint64_t kept = keep(std::move(responder), [body] { return answer(200, body); });
      submit_(core::Wipe{lane_.now(), kept, name, found.instances, lane_.wall().millis});
      return;
    }
  }
  if (is_seen && !task.empty() && !is_there) {
    // Perhaps one of ours that belongs to no app any more: whoever asks has seen it run.
    if (core::app_of_task(task) == name) {
      if (auto no = forbidden(pass, Right::change, place)) {
        responder.respond(std::move(*no));
        return;
      }
      const std::uint64_t kept = keep(std::move(responder), [task, name] {
        return answer(
            200, Json::object({{"task", Json::object({{"id", task}, {"appId", "/" + name}})}}));
      });
      submit_(core::EndTask{lane_.now(), kept, task});
      return;
    }
    responder.respond(refusal(404, "Task '" + task + "' does not exist"));
    return;
  }
  const Entry* entry = find(name);
  if (!is_seen || (entry == nullptr && owner == nullptr)) {
    responder.respond(refusal(404, "App '/" + name + "' does not exist"));
    return;
  }
  if (auto no = forbidden(pass, Right::change, place)) {
    responder.respond(std::move(*no));
    return;
  }
  Chosen chosen;
  chosen.one = !task.empty();
  if (chosen.one) {
    chosen.tasks.push_back(task);
  } else {
    for (const auto& [index, one] : entry->instances) {
      const bool told = !one.task_id.empty() && !one.has_left;  // as in lists
      if (told && is_on_host(one)) {
        chosen.tasks.push_back(one.task_id);
      }
    }
  }
  end(request, chosen, std::move(responder));
}

void Api::end_tasks(const http::Request& request, http::Responder responder) {
  http::Response refused;
  const auto json = body_of(request, &refused);
  if (!json) {
    responder.respond(std::move(refused));
    return;
  }
  Chosen chosen;
  const bool wipes = flag(request, "wipe") && !flag(request, "scale");
  std::map<std::string, std::vector<std::uint32_t>> wiped;  // by app
  Json tasks = Json::array();
  for (const Json& id : (*json)["ids"].items()) {
    const std::string task(id.as_string());
    if (std::count(task.begin(), task.end(), '.') < 2) {
      responder.respond(refusal(400, "Invalid task id '" + task + "'"));
      return;
    }
    const Entry* entry = core_.look_up(task).first;
    const std::string app = core::app_of_task(task);
    const bool carries_run = app.starts_with(core::run_prefix);
    // What they name is judged by its name: so nobody learns what there is.
    if (auto no = carries_run ? std::nullopt : forbidden(request.pass, Right::change, "/" + app)) {
      responder.respond(std::move(*no));
      return;
    }
    const Entry* named = wipes && !carries_run ? find(app) : nullptr;
    const ToWipe found =
        named == nullptr ? ToWipe()
                         : to_wipe(*named, [&](const auto& one) { return is_called(one, task); });
    if (!found.instances.empty()) {
      wiped[app].push_back(found.instances.front());
      tasks.push(found.tasks.items().front());
    } else if (entry != nullptr && request.pass.may(Right::see, place_of(*entry))) {
      chosen.tasks.push_back(task);  // others have ended already
    }
  }
  if (wiped.empty()) {
    end(request, chosen, std::move(responder));
    return;
  }
  for (const std::string& task : chosen.tasks) {
    const auto [entry, instance] = core_.look_up(task);
    if (auto no = forbidden(request.pass, Right::change, place_of(*entry))) {
      responder.respond(std::move(*no));
      return;
    }
    tasks.push(task_view(*entry, *instance));
  }
  const std::uint64_t kept = keep(std::move(responder), [tasks] {
    return answer(200, Json::object({{"tasks", tasks}}));
  });
  for (const std::string& task : chosen.tasks) {
    submit_(core::EndTask{lane_.now(), 0, task});
  }
  for (const auto& [app, instances] : wiped) {
    submit_(core::Wipe{lane_.now(), kept, app, instances, lane_.wall().millis});
  }
}

void Api::end(const http::Request& request, const Chosen& chosen, http::Responder responder) {
  // Instances with persistent volumes to wipe do not come here.
  if (flag(request, "scale") && flag(request, "wipe")) {
    responder.respond(refusal(400, "You cannot use scale and wipe at the same time."));
    return;
  }
  Json tasks = Json::array();
  std::map<std::string, std::uint32_t> count;
  for (const std::string& task : chosen.tasks) {
    const auto [entry, instance] = core_.look_up(task);
    if (auto no = forbidden(request.pass, Right::change, place_of(*entry))) {
      responder.respond(std::move(*no));
      return;
    }
    tasks.push(task_view(*entry, *instance));
    // One that has left has been replaced already, or is not wanted any more.
    count[entry->app.name] += instance->has_left ? 0 : 1;
  }
  if (flag(request, "scale")) {
    core::Deploy change;
    change.chosen = {chosen.tasks.begin(), chosen.tasks.end()};
    for (const auto& [name, ended] : count) {
      if (const Entry* entry = find(name)) {
        if (entry->app.global) {
          responder.respond(refusal(422, "/" + name + " is a global app, which cannot be scaled"));
          return;
        }
        change.apps.push_back(entry->app);
        change.apps.back().instances -= std::min(ended, entry->app.instances);
      }
    }
    deploy(request, std::move(responder), std::move(change));
    return;
  }
  const bool one = chosen.one;
  const auto success = [one, tasks] {
    return answer(200, one ? Json::object({{"task", tasks.items().front()}})
                           : Json::object({{"tasks", tasks}}));
  };
  if (chosen.tasks.empty()) {
    responder.respond(success());
    return;
  }
  // All are told to end by the time that the last is answered.
  const std::uint64_t kept = keep(std::move(responder), success);
  for (const std::string& task : chosen.tasks) {
    submit_(core::EndTask{lane_.now(), task == chosen.tasks.back() ? kept : 0, task});
  }
}

}  // namespace synod::services
