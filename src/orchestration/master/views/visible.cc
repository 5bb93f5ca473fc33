#include "orchestration/master/views/visible.h"

#include <algorithm>
#include <map>

#include "orchestration/master/protocol/scheduler_calls.h"
#include "orchestration/master/views/fence.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/last_line.h"
#include "orchestration/mesos/v1.h"
#include "platform/access/area.h"
#include "platform/json/value.h"

namespace synod::master {

namespace {

using access::Action;
using access::Right;

// As orchestration/services/scheduler_link.h and orchestration/services/core/names.h have them.
constexpr std::string_view run_prefix = "job.";

// Changes a message in its bytes; what is empty stays so.
template <typename Message, typename Change>
void rewrite(Bytes& bytes, const Change& change) {
  Message message;
  if (!bytes.empty() && message.ParseFromString(bytes)) {
    change(message);
    bytes = message.SerializeAsString();
  }
}

std::string job_of(const Bytes& spec, const Bytes& reported) {
  mesos::v1::TaskInfo info;
  mesos::v1::Task task;
  if (!spec.empty() && info.ParseFromString(spec)) {
    return job_in(info.labels());
  }
  return !reported.empty() && task.ParseFromString(reported) ? job_in(task.labels()) : "";
}

// Of a task of our own scheduler.
std::string place_of_instance(const std::string& name, bool is_of_pod, const Bytes& spec,
                              const Bytes& reported) {
  std::string app = name.substr(0, name.rfind('.'));  // "shop/web" of "shop/web.3"
  if (is_of_pod) {
    app = app.substr(0, app.rfind('.'));  // and of "shop/web.3.container"
  }
  if (!app.starts_with(run_prefix)) {
    return access::place_of_app(app);
  }
  const std::string job = job_of(spec, reported);
  return job.empty() ? "/" : access::place_of_job(job);
}

// What a task is told to do may stand in its checks too.
template <typename Message>
void hide_commands(Message& message) {
  if (message.has_container() && message.container().has_docker()) {
    message.mutable_container()->mutable_docker()->clear_parameters();
  }
  if (message.has_health_check()) {
    message.mutable_health_check()->clear_command();
  }
}

void hide_output(mesos::v1::TaskStatus& status) {
  auto* labels = status.mutable_labels()->mutable_labels();
  for (int i = labels->size() - 1; i >= 0; --i) {
    const std::string& key = labels->Get(i).key();
    if (key == mesos::last_line_label || key == mesos::last_lines_label) {
      labels->DeleteSubrange(i, 1);
    }
  }
  if (labels->empty()) {
    status.clear_labels();
  }
  status.clear_data();
}

// For those who may see it, and not read what it runs and prints.
core::TaskView without_definition(core::TaskView task) {
  rewrite<mesos::v1::TaskInfo>(task.spec, [](mesos::v1::TaskInfo& info) {
    info.clear_command();
    info.clear_executor();
    info.clear_data();
    info.clear_check();
    hide_commands(info);
  });
  rewrite<mesos::v1::Task>(task.reported, [](mesos::v1::Task& reported) {
    hide_commands(reported);
    for (mesos::v1::TaskStatus& status : *reported.mutable_statuses()) {
      hide_output(status);
    }
  });
  rewrite<mesos::v1::TaskStatus>(task.reported_status, hide_output);
  for (core::TaskStatus& status : task.statuses) {
    rewrite<mesos::v1::TaskStatus>(status.bytes, hide_output);
  }
  return task;
}

class Filter {
 public:
  Filter(const access::Pass& pass, const core::View& view)
      : sees_(pass, Right::see), reads_(pass, Right::read), places_(view), fence_(pass, view) {}

  core::View seen(const core::View& view);

 private:
  struct Held {
    resources::Resources allocated;
    resources::Resources offered;
  };
  struct May {
    bool see = false;
    bool read = false;
  };
  May at(const std::string& place) const { return {sees_.holds(place), reads_.holds(place)}; }
  bool sees_role(std::string_view role) {
    return role.empty() || role == "*" ||
           (at(access::place_of_role(role)).see && fence_.shows_role(role));
  }

  core::TaskViews tasks(const core::TaskViews& all);
  resources::Resources room(const resources::Resources& all);
  std::shared_ptr<const core::AgentView> agent(const core::AgentView& whole);
  // nullptr: they see nothing of it.
  std::shared_ptr<const core::FrameworkView> framework(const core::FrameworkView& whole);

  const access::Area sees_;
  const access::Area reads_;
  const Places places_;
  FencedView fence_;
  std::map<core::FrameworkId, Held> held_;  // of what they see
};

core::TaskViews Filter::tasks(const core::TaskViews& all) {
  core::TaskViews seen;
  for (const core::TaskViews::Shared& task : all.shared()) {
    const May may = at(places_.of(*task));
    const bool shows = may.see && fence_.shows(*task);
    if (shows && may.read) {
      seen.push_back(task);
    } else if (shows) {
      seen.push_back(without_definition(*task));
    }
  }
  return seen;
}

// What is reserved for others is no room for them.
resources::Resources Filter::room(const resources::Resources& all) {
  resources::Resources seen;
  for (resources::Resource item : all) {
    if (sees_role(item.reserved_role())) {
      item.allocation_role = sees_role(item.allocation_role) ? item.allocation_role : "";
      seen.add(item);
    }
  }
  return seen;
}

std::shared_ptr<const core::AgentView> Filter::agent(const core::AgentView& whole) {
  auto seen = std::make_shared<core::AgentView>(whole);
  seen->tasks = tasks(whole.tasks);
  seen->total = room(whole.total);
  seen->offered = room(whole.offered);
  seen->allocated = room(whole.allocated);
  std::set<std::pair<core::FrameworkId, core::ExecutorId>> run_theirs;
  for (const core::TaskView& task : seen->tasks) {
    if (!core::is_terminal(task.state)) {
      held_[task.framework].allocated.add(task.resources);
    }
    if (at(places_.of(task)).read) {
      run_theirs.emplace(task.framework, task.executor);
    }
  }
  // Their commands and environments are told, so that it takes more than to see them.
  std::erase_if(seen->executors, [&](const core::ExecutorView& executor) {
    return !run_theirs.contains({executor.framework, executor.id}) || !fence_.shows(executor);
  });
  std::erase_if(seen->offers, [this](const core::OfferView& offer) {
    return !at(access::place_of_role(offer.role)).see || !fence_.shows(offer.framework);
  });
  for (const core::OfferView& offer : seen->offers) {
    held_[offer.framework].offered.add(offer.resources);
  }
  return seen;
}

std::shared_ptr<const core::FrameworkView> Filter::framework(const core::FrameworkView& whole) {
  if (!fence_.shows(whole.id)) {
    return nullptr;
  }
  auto seen = std::make_shared<core::FrameworkView>(whole);
  seen->completed_tasks = tasks(whole.completed_tasks);
  seen->unreachable_tasks = tasks(whole.unreachable_tasks);
  const auto hidden = [this](const std::string& role) {
    return !at(access::place_of_role(role)).see;
  };
  const std::vector<std::string> roles = whole.info.roles();
  const bool sees_some = !std::all_of(roles.begin(), roles.end(), hidden);
  const auto held = held_.find(whole.id);
  // What starts their apps is theirs to know of, whatever it runs for others.
  if (!sees_some && held == held_.end() && seen->completed_tasks.empty() &&
      seen->unreachable_tasks.empty() && !places_.has_apps(whole.id)) {
    return nullptr;
  }
  seen->allocated = held == held_.end() ? resources::Resources() : held->second.allocated;
  seen->offered = held == held_.end() ? resources::Resources() : held->second.offered;
  const auto hidden_name = [&](const std::string& role) {
    return role != "*" && (hidden(role) || !fence_.shows_role(role));
  };
  std::erase_if(seen->info.multi_roles, hidden_name);
  std::erase_if(seen->suppressed_roles, hidden_name);
  rewrite<mesos::v1::FrameworkInfo>(seen->info.bytes, [&](mesos::v1::FrameworkInfo& info) {
    const std::vector<std::string> all(info.roles().begin(), info.roles().end());
    info.clear_roles();
    for (const std::string& role : all) {
      if (!hidden_name(role)) {
        info.add_roles(role);
      }
    }
  });
  return seen;
}

core::View Filter::seen(const core::View& view) {
  core::View out;
  for (const auto& one : view.agents) {
    out.agents.push_back(agent(*one));
  }
  for (const auto& [from, to] :
       {std::pair(&view.frameworks, &out.frameworks), std::pair(&view.completed, &out.completed)}) {
    for (const auto& one : *from) {
      if (auto seen = framework(*one)) {
        to->push_back(std::move(seen));
      }
    }
  }
  out.unreachable = view.unreachable;
  out.gone = view.gone;
  std::copy_if(view.weights.begin(), view.weights.end(), std::back_inserter(out.weights),
               [this](const auto& weight) { return sees_role(weight.role); });
  return out;
}

// "framework ID has subscribed": of those that they see.
bool is_told(const Happening& happening, const core::View& seen) {
  constexpr std::string_view begin = "framework ";
  if (!happening.kind.starts_with("framework_")) {
    return true;
  }
  const std::string_view id =
      std::string_view(happening.text)
          .substr(begin.size(), happening.text.find_first_of(" ,", begin.size()) - begin.size());
  return std::any_of(seen.frameworks.begin(), seen.frameworks.end(),
                     [id](const auto& framework) { return framework->id.value == id; });
}

}  // namespace

std::string name_of_view(const access::Pass& pass) {
  return pass.sees_everything() ? "" : key_of(pass.who());
}

std::string key_of(const access::Who& who) {
  json::Value groups = json::Value::array();
  for (const std::string& group : who.groups) {
    groups.push(group);
  }
  return json::to_string(json::Value::array()
                             .push(who.name)
                             .push(who.task_of)
                             .push(groups)
                             .push(who.only ? to_string(*who.only) : ""));
}

std::shared_ptr<const Picture> as_seen(const access::Pass& pass,
                                       const std::shared_ptr<const Picture>& picture) {
  if (pass.sees_everything()) {
    return picture;
  }
  auto seen = std::make_shared<Picture>(*picture);
  auto view = as_seen(pass, picture->view);
  std::erase_if(seen->happenings,
                [&view](const Happening& happening) { return !is_told(happening, *view); });
  seen->view = std::move(view);
  seen->is_part = !pass.may_everywhere(Right::read) || !pass.passes(Action::view_flags, "");
  return seen;
}

std::shared_ptr<const core::View> as_seen(const access::Pass& pass,
                                          const std::shared_ptr<const core::View>& view) {
  return pass.sees_everything()
             ? view
             : std::make_shared<const core::View>(Filter(pass, *view).seen(*view));
}

Moment as_seen(const access::Pass& pass, Moment moment) {
  moment.picture = as_seen(pass, moment.picture);
  if (!pass.sees_everything()) {
    const access::Area sees(pass, Right::see);
    auto apps = std::make_shared<AppHealth>(*moment.apps);
    std::erase_if(apps->apps, [&sees](const AppHealth::App& app) {
      return !sees.holds(access::place_of_app(app.id));
    });
    const auto is_hidden = [&sees](const auto& one) {
      return !one.path.empty() && !sees.holds(one.path);
    };
    std::erase_if(apps->others, is_hidden);
    std::erase_if(moment.problems, is_hidden);
    // Prometheus has only `see`, and must learn of them. Their texts may name a repository.
    moment.warnings.resize(sees.holds("/") ? moment.warnings.size() : 0);
    for (Extension::Warning& one : moment.warnings) {
      one = {one.id, "there is a warning of the kind " + one.id, "Its details need `read` on /."};
    }
    moment.apps = std::move(apps);
  }
  return moment;
}

Places::Places(const core::View& view) {
  for (const auto* list : {&view.frameworks, &view.completed}) {
    for (const auto& framework : *list) {
      if (starts_apps(framework->info)) {
        apps_.insert(framework->id);
      }
    }
  }
}

std::string Places::of(const core::TaskView& task) const {
  const bool is_of_pod = !task.executor.empty() && task.executor.value != task.id.value;
  return has_apps(task.framework)
             ? place_of_instance(task.name, is_of_pod, task.spec, task.reported)
             : access::place_of_role(task.role.empty() ? "*" : task.role);
}

std::string Places::of(const core::FrameworkInfo& framework, const std::string& role,
                       const core::TaskSpec& task) {
  return starts_apps(framework)
             ? place_of_instance(task.name, task.executor.has_value(), task.bytes, {})
             : access::place_of_role(role.empty() ? "*" : role);
}

const core::TaskView* find_task(const core::View& view, const core::FrameworkId& framework,
                                const core::TaskId& task) {
  const auto look = [&](const core::TaskViews& tasks) -> const core::TaskView* {
    const auto found = std::find_if(tasks.begin(), tasks.end(), [&](const core::TaskView& one) {
      return one.id == task && (framework.empty() || one.framework == framework);
    });
    return found == tasks.end() ? nullptr : &*found;
  };
  for (const auto& agent : view.agents) {
    if (const auto* found = look(agent->tasks)) {
      return found;
    }
  }
  for (const auto* list : {&view.frameworks, &view.completed}) {
    for (const auto& one : *list) {
      for (const auto* tasks : {&one->unreachable_tasks, &one->completed_tasks}) {
        if (const auto* found = look(*tasks)) {
          return found;
        }
      }
    }
  }
  return nullptr;
}

}  // namespace synod::master
