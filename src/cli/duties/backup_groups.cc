#include "cli/duties/backup_groups.h"

#include <algorithm>
#include <functional>
#include <tuple>

#include "orchestration/services/spec/failover/restore_step.h"

namespace synod::cli {
namespace {

bool makes_dump(const json::Value& app) {
  return !app["labels"][services::backup_command_label].as_string().empty() &&
         app["instances"].as_int() != 0;
}

class Grouping {
 public:
  using Names = BackupGroups::Names;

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
    for (std::set<std::string> left = candidates_; !left.empty();) {
      add_group(take_linked(&left, [](const auto&, const auto&) { return true; }));
    }
    for (const auto& [name, others] : links_) {
      if (!candidates_.contains(name) &&
          std::ranges::any_of(others, std::bind_front(&Grouping::is_apart_from, this, name))) {
        found_.apart[name] = "no copy is of one moment with the apps that share its volumes";
      }
    }
    return found_;
  }

 private:
  // As `are_linked`, without comparing all pairs.
  void link_sharers() {
    std::map<std::pair<std::string, std::string>, Names> users;
    std::map<std::pair<std::string, std::string>, Names> by_job;
    for (const auto& [name, app] : apps_) {
      const AppVolumes& own = owners_.at(name);
      for (const auto& volume : own.volumes) {
        if (!app.is_null() || !own.idle_ids.empty()) {
          users[volume].push_back(name);
        }
      }
      for (const auto& job : own.jobs) {
        by_job[job].push_back(name);
      }
    }
    for (const auto& [job, names] : by_job) {
      link(names, names);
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
        if (one != other && are_linked(owners_.at(one), owners_.at(other))) {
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
    const AppVolumes& own = owners_.at(name);
    return (own.target.is_null() ? !app.is_null() : !own.idle_ids.empty()) &&
           (mode.empty() || mode == "each" || mode == "one") &&
           (makes_dump(app) || can_suspend_users_of(name));
  }

  // Removes the first name, and all that the chosen links lead to. Those with a backup of their
  // own come first, and apps before the volumes of no app.
  Names take_linked(std::set<std::string>* left, const auto& follows) const {
    Names found = {left->extract(left->begin()).value()};
    for (std::size_t i = 0; i < found.size(); ++i) {
      for (const std::string& other : links_.at(found[i])) {
        if (left->contains(other) && follows(found[i], other)) {
          found.push_back(left->extract(other).value());
        }
      }
    }
    std::ranges::sort(found, {}, [this](const std::string& one) { return rank_of(one); });
    return found;
  }

  std::tuple<bool, bool, std::string> rank_of(const std::string& name) const {
    return {!owners_.at(name).idle_ids.empty(), owners_.at(name).path.empty(), name};
  }

  void add_group(const Names& all) {
    if (all.size() == 1) {
      return;
    }
    std::vector<Names>& parts = found_.groups.emplace_back();
    for (std::set<std::string> left(all.begin(), all.end()); !left.empty();) {
      parts.push_back(take_linked(&left, [this](const std::string& one, const std::string& other) {
        return folder_of_app(one) == folder_of_app(other) &&
               share_a_volume(owners_.at(one), owners_.at(other));
      }));
    }
    std::ranges::sort(parts, {}, [this](const Names& part) { return rank_of(part.front()); });
  }

  // A backup of read-only files copies no shared volume.
  bool is_apart_from(const std::string& name, const std::string& other) const {
    const AppVolumes& own = owners_.at(name);
    const AppVolumes& its = owners_.at(other);
    return with_job_.contains(name) && with_job_.contains(other) && !own.is_read_only &&
           (writes_to(own, its) || writes_to(its, own) || !share_a_volume(own, its));
  }

  const std::map<std::string, AppVolumes>& owners_;
  const std::map<std::string, json::Value>& apps_;
  const std::set<std::string>& with_job_;
  std::map<std::string, std::set<std::string>> links_;
  std::set<std::string> candidates_;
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
