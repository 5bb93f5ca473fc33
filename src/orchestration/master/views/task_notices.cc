#include "orchestration/master/views/task_notices.h"

#include <set>

#include "orchestration/master/views/visible.h"

namespace synod::master {

namespace {

// Until the first launch has written the inherited users down, they are those of what runs.
std::set<std::string> root_namespaces(const access::LimitsBook& limits, const core::View& view) {
  std::map<std::string, std::string> users;
  if (!limits.has_former) {
    users = users_now(view);
  }
  for (const auto& [place, set] : limits.places) {
    if (!set.run_as.empty()) {
      users[place] = set.run_as;
    }
  }
  std::set<std::string> found;
  for (const auto& [place, user] : users) {
    if (access::is_root(user)) {
      found.insert(place);
    }
  }
  return found;
}

// Places with a task that was started under other limits than today's, and whether it is an app.
std::map<std::string, bool> started_unrestricted(const NoticeFacts& facts) {
  const core::View& view = *facts.picture->view;
  const Places places(view);
  std::map<std::string, bool> found;
  for (const auto& agent : view.agents) {
    const AgentReport* report = facts.reports->find(agent->id);
    for (const core::TaskView& task : agent->tasks) {
      if (report == nullptr || core::is_terminal(task.state) ||
          !report->may_be_root.contains({task.framework, task.id.value})) {
        continue;
      }
      const auto walls = access::walls_of(facts.book->limits, places.of(task));
      if (walls && !walls->root) {
        found[walls->place] = places.has_apps(task.framework);
      }
    }
  }
  return found;
}

void add_root_notices(const NoticeFacts& facts, std::vector<Notice>* notices) {
  const std::set<std::string> roots = root_namespaces(facts.book->limits, *facts.picture->view);
  for (const std::string& place : roots) {
    notices->push_back({"root_namespace",
                        "tasks of " + place + " run as root, so whoever may change " + place +
                            " is root on agents",
                        "synod acl limit " + place + " run_as=own"});
  }
  for (const auto& [place, is_app] : started_unrestricted(facts)) {
    if (!roots.contains(access::top_of(place))) {
      notices->push_back({"root_task",
                          place + " was started before its limits, and may run as root",
                          is_app ? "chown -R its volumes to the namespace's user, if it has any; "
                                   "then synod restart " +
                                       place.substr(1)
                                 : "let its framework restart its tasks"});
    }
  }
}

}  // namespace

std::map<std::string, std::string> users_now(const core::View& view) {
  const Places places(view);
  std::map<core::FrameworkId, std::string> users;
  for (const auto& framework : view.frameworks) {
    users[framework->id] = framework->info.user;
  }
  std::map<std::string, std::string> found;
  for (const auto& agent : view.agents) {
    for (const core::TaskView& task : agent->tasks) {
      const std::string folder = access::top_of(places.of(task));
      if (const auto user = users.find(task.framework); !core::is_terminal(task.state) &&
                                                        folder != "/" && user != users.end() &&
                                                        !user->second.empty()) {
        found.emplace(folder, user->second);
      }
    }
  }
  return found;
}

std::vector<Notice> task_notices(const NoticeFacts& facts) {
  std::vector<Notice> notices;
  if (facts.picture == nullptr || facts.picture->view == nullptr || facts.reports == nullptr) {
    return notices;
  }
  if (facts.book != nullptr && facts.book->state == access::State::on) {
    add_root_notices(facts, &notices);
  }
  return notices;
}

}  // namespace synod::master
