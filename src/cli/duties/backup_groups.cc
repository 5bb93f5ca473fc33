#include "cli/duties/backup_groups.h"

#include <algorithm>
#include <functional>

#include "orchestration/services/spec/failover/restore_step.h"

namespace synod::cli {
namespace {

bool makes_dump(const json::Value& app) {
  return !app["labels"][services::backup_command_label].as_string().empty() &&
         app["instances"].as_int() != 0;
}

// Apps outside folders count as one namespace.
std::string folder_of_app(const std::string& name) { return name.substr(0, name.find('/') + 1); }

class Grouping {
 public:
  using Names = std::vector<std::string>;

  Grouping(const std::map<std::string, AppVolumes>& owners,
           const std::map<std::string, json::Value>& apps, const std::set<std::string>& with_job)
      : owners_(owners), apps_(apps), with_job_(with_job) {}

  BackupGroups run() {
    link_sharers();
    for (const std::string& name : with_job_) {
      if (links_.contains(name) && can_be_grouped(name)) {
        candidates_.insert(name);
      }
    }
    for (const std::string& name : candidates_) {
      if (!group_of_.contains(name)) {
        add_groups_around(name);
      }
    }
    for (const auto& [name, others] : links_) {
      if (std::ranges::any_of(others, std::bind_front(&Grouping::is_apart_from, this, name))) {
        found_.apart[name] =
            candidates_.contains(name)
                ? "no copy is of one moment with its sharers, which are in more than two namespaces"
                : "no copy is of one moment with the apps that share its volumes";
      }
    }
    return found_;
  }

 private:
  // As `share_a_volume`, without comparing all pairs.
  void link_sharers() {
    std::map<std::pair<std::string, std::string>, Names> users;
    for (const auto& [name, app] : apps_) {
      for (const auto& volume : owners_.at(name).volumes) {
        if (!app.is_null()) {
          users[volume].push_back(name);
        }
      }
    }
    for (const auto& [volume, names] : users) {
      const auto& [path, agent] = volume;
      for (std::size_t end = path.size(); end != 0 && end != std::string::npos;
           end = path.rfind('/', end - 1)) {
        if (const auto around = users.find({path.substr(0, end), agent}); around != users.end()) {
          link(names, around->second);
        }
      }
    }
  }

  void link(const Names& some, const Names& others) {
    for (const std::string& one : some) {
      for (const std::string& other : others) {
        if (one != other && share_a_volume(owners_.at(one), owners_.at(other))) {
          links_[one].insert(other);
          links_[other].insert(one);
        }
      }
    }
  }

  // A copy of its volumes suspends all of their users.
  bool can_suspend_users_of(const std::string& name) const {
    const AppVolumes& own = owners_.at(name);
    return !must_keep_running(own, apps_.at(name)) &&
           std::ranges::none_of(links_.at(name), [&](const std::string& other) {
             return std::ranges::any_of(own.instances, [&](const auto& instance) {
               const AppVolumes there = part_on(owners_.at(other), instance.second.agent);
               return share_a_volume(own, there) && must_keep_running(there, apps_.at(other));
             });
           });
  }

  // An app whose backup must fail would make that of its group fail too.
  bool can_be_grouped(const std::string& name) const {
    const json::Value& app = apps_.at(name);
    const std::string_view mode = app["labels"]["backup.mode"].as_string();
    return owners_.at(name).target.is_null() && app["mode"].as_string() != "global" &&
           (mode.empty() || mode == "each" || mode == "one") &&
           (makes_dump(app) || can_suspend_users_of(name));
  }

  Names linked_with(const std::string& first, bool stays_in_namespace) const {
    std::set<std::string> group = {first};
    for (Names open = {first}; !open.empty();) {
      const std::set<std::string>& others = links_.at(open.back());
      open.pop_back();
      for (const std::string& other : others) {
        if (candidates_.contains(other) &&
            (!stays_in_namespace || folder_of_app(other) == folder_of_app(first)) &&
            group.insert(other).second) {
          open.push_back(other);
        }
      }
    }
    return {group.begin(), group.end()};
  }

  // An app that uses the volumes of two teams must not let one of them fail the other's backup.
  void add_groups_around(const std::string& first) {
    const Names all = linked_with(first, false);
    std::set<std::string> namespaces;
    for (const std::string& name : all) {
      namespaces.insert(folder_of_app(name));
    }
    for (const std::string& name : all) {
      if (group_of_.contains(name)) {
        continue;
      }
      Names group = linked_with(name, namespaces.size() > 2);
      for (const std::string& member : group) {
        group_of_[member] = name;
      }
      std::ranges::stable_partition(
          group, [this](const std::string& one) { return !owners_.at(one).path.empty(); });
      if (group.size() > 1) {
        found_.groups.push_back(std::move(group));
      }
    }
  }

  // Unless `other` alone is the reason. A backup of read-only files copies no shared volume.
  bool is_apart_from(const std::string& name, const std::string& other) const {
    return with_job_.contains(name) && with_job_.contains(other) &&
           !owners_.at(name).is_read_only &&
           (writes_to(owners_.at(name), owners_.at(other)) ||
            writes_to(owners_.at(other), owners_.at(name))) &&
           (!candidates_.contains(name) ||
            (candidates_.contains(other) && group_of_.at(name) != group_of_.at(other)));
  }

  const std::map<std::string, AppVolumes>& owners_;
  const std::map<std::string, json::Value>& apps_;
  const std::set<std::string>& with_job_;
  std::map<std::string, std::set<std::string>> links_;
  std::set<std::string> candidates_;
  std::map<std::string, std::string> group_of_;  // a name that stands for the group
  BackupGroups found_;
};

}  // namespace

BackupGroups find_backup_groups(const std::map<std::string, AppVolumes>& owners,
                                const std::map<std::string, json::Value>& apps,
                                const std::set<std::string>& with_job) {
  return Grouping(owners, apps, with_job).run();
}

bool must_keep_running(const AppVolumes& volumes, const json::Value& app) {
  const std::int64_t least = app["minAvailable"].as_int();
  return least != 0 && std::ranges::any_of(volumes.instances, [&](const auto& one) {
           return one.second.is_in_use &&
                  app["instances"].as_int() -
                          std::ssize(part_on(volumes, one.second.agent).instances) <
                      least;
         });
}

}  // namespace synod::cli
