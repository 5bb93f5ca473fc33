#include "orchestration/controllers/volumes/core/restore_choice.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <tuple>

#include "platform/base/check.h"

namespace synod::services::volume_ops {
namespace {

// An instance, with the volumes that it writes to.
struct RestoreCandidate {
  std::string owner;
  std::string number;
  VolumeOwner::Instance state;
  std::set<VolumeOnNode> written = {};
  bool is_due = false;
  std::vector<std::size_t> backups = {};  // several only for a project that is down
};

// A volume of no node, which only links those that use it.
VolumeOnNode link_named(const std::string& name) { return {"", "@" + name}; }

bool has_all_files_of(const std::set<VolumeOnNode>& some, const VolumeOnNode& volume) {
  return std::ranges::any_of(some, [&volume](const VolumeOnNode& one) {
    return overlap(one, volume) && one.name.size() <= volume.name.size();
  });
}

bool has_files_of(const std::set<VolumeOnNode>& some, const std::set<VolumeOnNode>& others) {
  return std::ranges::find_first_of(some, others, overlap) != some.end();
}

class RestoreChooser {
 public:
  explicit RestoreChooser(RestoreQuestion question)
      : question_(std::move(question)), backups_(usable_backups(question_.backups)) {}

  std::vector<RestoredGroup> choose() {
    find_candidates();
    const std::vector<VolumeGroup> groups = group_volumes(writing_uses());
    for (const VolumeGroup& group : groups) {
      choose_due(group);
    }
    for (const VolumeGroup& group : groups) {
      check_is_whole(group);
    }
    std::vector<RestoredGroup> all = operations();
    check_choice(all);
    return all;
  }

 private:
  using Candidate = RestoreCandidate;

  const VolumeOwner& owner_of(const Candidate& one) const { return question_.owners.at(one.owner); }
  bool is_named(const std::string& owner) const { return is_named_by(question_.names, owner); }
  bool is_named_itself(const std::string& owner) const {
    return std::ranges::contains(question_.names, owner);
  }
  void warn(const std::string& owner, const std::string& text) {
    warnings_[owner].insert("warning: " + text);
  }
  void refuse(const std::string& owner, const std::string& why) { refusals_.emplace(owner, why); }

  // The instances that the owner's last backup has, and that have no volumes now.
  void add_missing_instances(const std::string& name, VolumeOwner& owner) const {
    auto [it, end] = backups_.equal_range(name);
    for (const std::string run = it == end ? "" : question_.backups[it->second].run;
         it != end && question_.backups[it->second].run == run; ++it) {
      const std::string& saved = question_.backups[it->second].instance;
      const bool is_numbered = saved != "all" && saved != "any";
      for (std::int64_t i = 1; i <= (is_numbered ? 1 : std::max<std::int64_t>(owner.wanted, 1));
           ++i) {
        owner.instances.try_emplace(is_numbered ? saved : std::to_string(i),
                                    VolumeOwner::Instance{.is_lost = true});
      }
    }
  }

  void find_candidates() {
    for (auto& [name, owner] : question_.owners) {
      if (is_named_itself(name) && owner.is_app && !owner.is_global && owner.saved_with.empty()) {
        add_missing_instances(name, owner);
      }
      if (is_named_itself(name) && owner.instances.empty()) {
        refuse(name, "the repository has no backup of it");
      }
      for (const auto& [number, state] : owner.instances) {
        if (owner.is_global && state.is_away) {
          if (is_named(name)) {
            warn(name, fmt::format("{}.{} is not restored, because its node is not available", name,
                                   number));
          }
          continue;
        }
        Candidate& one = candidates_[name + "." + number] = {name, number, state};
        std::ranges::copy_if(
            owner.written, std::inserter(one.written, one.written.end()),
            [&](const auto& its) { return !owner.is_app || its.node == state.node; });
      }
    }
  }

  std::vector<WritingUse> writing_uses() const {
    std::vector<WritingUse> uses;
    for (const auto& [name, one] : candidates_) {
      uses.push_back({name, link_named(name)});
      for (const VolumeOnNode& volume : one.written) {
        uses.push_back({name, volume});
      }
    }
    for (const auto& [id, job] : question_.jobs) {
      for (const VolumeOnNode& volume : job.written) {
        uses.push_back({fmt::format("job {} {}", id, volume.node), volume});
      }
    }
    return uses;
  }

  std::vector<Candidate*> candidates_of(const VolumeGroup& group) {
    std::vector<Candidate*> found;
    for (const std::string& writer : group.writers) {
      if (const auto one = candidates_.find(writer); one != candidates_.end()) {
        found.push_back(&one->second);
      }
    }
    return found;
  }

  // The newest. Of one run, its own precedes the one that stands for any instance.
  std::vector<std::size_t> backup_of(const Candidate& candidate) const {
    std::vector<std::size_t> any;
    for (auto [it, end] = backups_.equal_range(candidate.owner); it != end; ++it) {
      const SavedInstance& one = question_.backups[it->second];
      if (!any.empty() && (one.run.empty() || one.run != question_.backups[any.front()].run)) {
        break;
      }
      if (one.instance == candidate.number || one.instance == "all") {
        return {it->second};
      }
      if (any.empty() && one.instance == "any") {
        any = {it->second};
      }
    }
    return any;
  }

  // The volumes of a project that is down are also in the backups of its former services.
  void add_backups_of_services(Candidate& project) {
    std::set<std::string> seen;
    std::vector<std::size_t> found;
    for (std::size_t i = 0; i < question_.backups.size(); ++i) {
      const std::string& name = question_.backups[i].owner;
      if (name.contains('/') && name.substr(0, name.rfind('/')) == project.owner &&
          !name.contains('@') && !question_.owners.contains(name) && seen.insert(name).second) {
        found.push_back(i);
      }
    }
    const auto is_elsewhere = [&](const auto& one) { return one.node != project.state.node; };
    if (std::ranges::none_of(project.written, is_elsewhere)) {
      project.backups.append_range(found);
      std::ranges::sort(project.backups);
    } else if (project.backups.empty() && !found.empty()) {
      refuse(project.owner,
             "its backups are those of its services, which are deleted. Run `synod "
             "compose up -d`, and repeat the restore");
    }
  }

  void explain_missing_backup(const Candidate& one) {
    const VolumeOwner& owner = owner_of(one);
    const std::string name = one.owner + "." + one.number;
    if (owner.is_global && backups_.contains(one.owner)) {
      return;  // its node has joined since
    }
    if (one.state.is_away && !owner.pin.empty() && is_named(owner.project)) {
      without_backup_.insert({one.state.node, owner.project});
    } else if (one.state.is_lost || is_named_itself(one.owner)) {
      refuse(one.owner,
             fmt::format("the repository has no backup of {0}. To {1}start it empty: "
                         "synod volume rm {0} --yes",
                         name, one.state.is_lost ? "" : "delete the data that it has and "));
    } else {
      warn(one.owner, name + " has no backup, and stays as it is");
    }
  }

  void choose_due(const VolumeGroup& group) {
    const std::vector<Candidate*> members = candidates_of(group);
    const bool is_lost = std::ranges::any_of(members, [this](const Candidate* one) {
      return one->state.is_lost && is_named(one->owner);
    });
    for (Candidate* one : members) {
      const VolumeOwner& owner = owner_of(*one);
      const bool only_reads = one->written.empty() && !owner.has_persistent &&
                              !one->state.node.empty() && !one->state.is_lost;
      if (!is_named(one->owner) || (question_.only_lost && !is_lost)) {
        continue;
      }
      if (backups_.contains(owner.saved_with) &&
          (is_named(owner.saved_with) || !backups_.contains(one->owner))) {
        if (!is_named(owner.saved_with)) {
          refuse(one->owner, fmt::format("its volumes are in the backup of {}: name that",
                                         shown(owner.saved_with)));
        }
        continue;
      }
      if (only_reads) {
        if (is_named_itself(one->owner)) {
          refuse(one->owner, "it writes to no volume. Name the writer, or the volume itself");
        }
        continue;
      }
      one->backups = backup_of(*one);
      if (one->owner == owner.project) {
        add_backups_of_services(*one);
      }
      one->is_due = !one->backups.empty();
      if (!one->is_due) {
        explain_missing_backup(*one);
      }
    }
  }

  std::string shown(const std::string& owner) const {
    return question_.owners.at(owner).is_hidden ? "an app of another namespace" : owner;
  }

  // `other` would work on data of two moments, which its user accepts by stopping it.
  void object(const VolumeGroup& group, const std::string& owner, const std::string& other,
              bool is_hidden, const std::string& stop) {
    if (stop.empty()) {
      return warn(owner, two_moments(other, owner));
    }
    std::set<std::string> names;
    bool are_named = true;
    for (const Candidate* one : candidates_of(group)) {
      const std::string& saved_with = owner_of(*one).saved_with;
      names.insert(shown(saved_with.empty() ? one->owner : saved_with));
      are_named &= is_named(saved_with.empty() ? one->owner : saved_with);
    }
    refuse(owner, split_group(other, is_hidden, are_named ? std::set<std::string>() : names, stop));
  }

  void object_for_app(const VolumeGroup& group, const std::string& owner, const Candidate& other,
                      bool may_differ) {
    const VolumeOwner& its = owner_of(other);
    object(group, owner, shown(other.owner), its.is_hidden,
           its.wanted == 0 || may_differ ? "" : command_to_stop(other.owner, its.is_global));
  }

  bool are_of_one_copy(const Candidate& one, const Candidate& other) const {
    const std::string& copy = question_.backups[one.backups.front()].copy;
    return one.owner == other.owner ||
           (!copy.empty() && copy == question_.backups[other.backups.front()].copy);
  }

  void check_jobs(const VolumeGroup& group, const std::vector<Candidate*>& members) {
    for (const auto& [id, job] : question_.jobs) {
      const Candidate* first = nullptr;
      bool is_torn = false;
      for (const Candidate* one : members) {
        first = first == nullptr && one->is_due && has_files_of(one->written, job.written) ? one
                                                                                           : first;
      }
      for (const VolumeOnNode& volume : first == nullptr ? std::set<VolumeOnNode>() : job.written) {
        const auto has_it = [&](const Candidate* one) {
          return one->written.contains(volume) && owner_of(*one).has_backups;
        };
        is_torn |=
            std::ranges::any_of(members, has_it) &&
            std::ranges::none_of(members, [&](const Candidate* one) {
              return one->written.contains(volume) && one->is_due && are_of_one_copy(*one, *first);
            });
      }
      if (is_torn) {
        object(group, first->owner, job.is_hidden ? "a job of another namespace" : "the job " + id,
               job.is_hidden, job.is_scheduled ? "synod job pause " + id : "");
      }
    }
  }

  void check_is_whole(const VolumeGroup& group) {
    const std::vector<Candidate*> members = candidates_of(group);
    std::set<VolumeOnNode> replaced;
    for (const Candidate* one : members) {
      replaced.insert_range(one->is_due ? one->written : std::set<VolumeOnNode>());
    }
    const auto is_replaced = [&replaced](const auto& one) {
      return has_all_files_of(replaced, one);
    };
    for (const Candidate* one : members) {
      for (const Candidate* other : members) {
        const VolumeOwner& its = owner_of(*other);
        if (!one->is_due || !its.has_backups || !has_files_of(one->written, other->written)) {
          continue;
        }
        // No copy has both if the sharer of a global app has moved to another node since.
        const bool may_differ = other->is_due && (its.is_global || owner_of(*one).is_global);
        const auto brings_another_copy = [&](const Candidate* third) {
          return third->is_due && has_files_of(third->written, other->written) &&
                 !are_of_one_copy(*one, *third);
        };
        if (other->is_due
                ? !are_of_one_copy(*one, *other)
                : its.has_persistent || !std::ranges::all_of(other->written, is_replaced) ||
                      std::ranges::any_of(members, brings_another_copy)) {
          object_for_app(group, one->owner, *other, may_differ);
        }
      }
    }
    check_jobs(group, replaced.empty() ? std::vector<Candidate*>() : members);
  }

  // Besides the volumes that they write to, this keeps instances on one node.
  std::vector<WritingUse> uses_of_one_site() const {
    std::vector<WritingUse> uses = writing_uses();
    for (const auto& [name, one] : candidates_) {
      const VolumeOwner& owner = owner_of(one);
      const std::string& node = one.state.node;
      if (one.is_due && node.empty() && !question_.backups[one.backups.front()].copy.empty()) {
        uses.push_back(
            {name, link_named(question_.backups[one.backups.front()].copy + one.number)});
      }
      if (!one.state.is_away) {
        continue;
      }
      for (const VolumeOnNode& volume : owner.mounted) {
        if (volume.node == node && !volume.name.starts_with('/')) {
          uses.push_back({name, volume});
        }
      }
      if (!owner.pin.empty() || one.owner == owner.project) {
        uses.push_back({name, {node, "@" + owner.project}});
      }
    }
    return uses;
  }

  std::vector<RestoredSite> sites_of(const VolumeGroup& group) {
    std::vector<Candidate*> due = candidates_of(group);
    std::erase_if(due, [](const Candidate* one) { return !one->is_due; });
    std::ranges::stable_sort(due, {}, [this](const Candidate* one) {
      return std::pair(!owner_of(*one).is_app, owner_of(*one).is_global);
    });
    std::vector<RestoredSite> sites(1);
    for (const Candidate* one : due) {
      const std::string& project = owner_of(*one).project;
      if (one->state.is_away && ((one->owner == project && due.size() > 1) ||
                                 without_backup_.contains({one->state.node, project}))) {
        sites.front().project = project;
      }
    }
    std::map<std::string, std::size_t> by_node;
    for (const Candidate* one : due) {
      const bool is_alone = !owner_of(*one).can_join && sites.front().project.empty();
      const std::string key = !sites.front().project.empty() ? ""
                              : is_alone                     ? "@" + one->owner
                                                             : one->state.node;
      const std::size_t at = by_node.try_emplace(key, by_node.size()).first->second;
      sites.resize(by_node.size());
      for (const std::size_t backup : one->backups) {
        sites[at].instances.push_back({one->owner, one->number, backup});
      }
    }
    sites.resize(by_node.size());
    return sites;
  }

  std::vector<RestoredGroup> operations() {
    std::vector<std::vector<RestoredSite>> all_sites;
    std::vector<WritingUse> links;
    for (const VolumeGroup& group : group_volumes(uses_of_one_site())) {
      for (const RestoredSite& site : all_sites.emplace_back(sites_of(group))) {
        for (const RestoredInstance& one : site.instances) {
          links.push_back({one.owner, link_named(*group.writers.begin())});
        }
      }
    }
    for (const auto& [name, owner] : question_.owners) {
      if (is_named(name)) {
        const bool is_of_project = !owner.project.empty() && is_named(owner.project);
        links.push_back({name, link_named("owner " + (is_of_project ? owner.project : name))});
      }
    }
    std::vector<RestoredGroup> all;
    std::map<std::string, std::size_t> positions;  // by owner
    for (const VolumeGroup& linked : group_volumes(links)) {
      RestoredGroup& group = all.emplace_back(*linked.writers.begin());
      for (const std::string& owner : linked.writers) {
        positions[owner] = all.size() - 1;
        add_remarks(owner, &group);
      }
    }
    for (const RestoredSite& site : all_sites | std::views::join) {
      all[positions.at(site.instances.front().owner)].sites.push_back(site);
    }
    std::erase_if(all, [](const RestoredGroup& one) {
      return one.sites.empty() && one.refusal.empty() && one.warnings.empty();
    });
    return all;
  }

  void add_remarks(const std::string& name, RestoredGroup* group) {
    group->warnings.append_range(warnings_[name]);
    if (refusals_.contains(name) && group->refusal.empty()) {
      group->name = name;
      group->refusal = refusals_.at(name);
    }
    const auto& instances = question_.owners.at(name).instances;
    if (!instances.empty() && std::ranges::all_of(instances, [&](const auto& one) {
          const auto found = candidates_.find(name + "." + one.first);
          return found == candidates_.end() ? !question_.only_lost : found->second.is_due;
        })) {
      group->whole.insert(name);
    }
  }

  void check_choice(const std::vector<RestoredGroup>& all) const {
    std::map<std::string, const RestoredGroup*> groups;  // by owner
    std::set<std::tuple<std::string, std::string, std::size_t>> seen;
    for (const RestoredGroup& group : all) {
      for (const RestoredSite& site : group.sites) {
        for (const RestoredInstance& one : site.instances) {
          SYNOD_CHECK(is_named(one.owner) &&
                      seen.emplace(one.owner, one.number, one.backup).second);
          SYNOD_CHECK(groups.try_emplace(one.owner, &group).first->second == &group);
        }
      }
    }
    for (const auto& [name, one] : candidates_) {
      SYNOD_CHECK(!one.is_due || seen.contains({one.owner, one.number, one.backups.front()}));
    }
  }

  RestoreQuestion question_;
  std::multimap<std::string, std::size_t> backups_;               // by owner
  std::map<std::string, Candidate> candidates_;                   // by "OWNER.NUMBER"
  std::set<std::pair<std::string, std::string>> without_backup_;  // a lost node, and a project
  std::map<std::string, std::set<std::string>> warnings_;         // by owner
  std::map<std::string, std::string> refusals_;                   // likewise
};

}  // namespace

std::multimap<std::string, std::size_t> usable_backups(const std::vector<SavedInstance>& all) {
  std::set<std::string> whole;
  std::set<std::string> newest;
  std::set<std::pair<std::string, std::string>> seen;
  for (const SavedInstance& one : all) {
    if (one.ends_copy) {
      whole.insert(one.copy);
      if (seen.emplace(one.owner, one.instance).second) {
        newest.insert(one.copy);
      }
    }
  }
  std::set<std::string> behind;  // owners with a part of a copy that is still another's newest
  for (const SavedInstance& one : all) {
    if (!one.ends_copy && newest.contains(one.copy)) {
      behind.insert(one.owner);
    }
  }
  std::multimap<std::string, std::size_t> by_owner;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (!behind.contains(all[i].owner) || whole.contains(all[i].copy)) {
      by_owner.emplace(all[i].owner, i);
    }
  }
  return by_owner;
}

std::string command_to_stop(const std::string& app, bool is_global) {
  return (is_global ? "synod delete " : "synod stop ") + app;
}

std::string split_group(const std::string& other, bool is_hidden,
                        const std::set<std::string>& group, const std::string& stop) {
  return fmt::format(
      "{} shares a volume with it, and would start on data of two moments. {}", other,
      is_hidden       ? "An administrator can restore both"
      : group.empty() ? "They have no backup in common. To accept that, first: " + stop
                      : fmt::format("Restore both: their group is {}. Or first: {}",
                                    fmt::join(group, ", "), stop));
}

std::string two_moments(const std::string& other, const std::string& owner) {
  return fmt::format("{} also writes to the volumes of {}, and gets data of two moments", other,
                     owner);
}

bool is_named_by(const std::vector<std::string>& names, const std::string& owner) {
  return names.empty() || std::ranges::any_of(names, [&owner](const std::string& name) {
           return owner == name || owner.starts_with(name + "/");
         });
}

bool has_lost_volumes(const RestoreQuestion& question) {
  return question.names.empty() || std::ranges::any_of(question.owners, [&](const auto& owner) {
           return is_named_by(question.names, owner.first) &&
                  std::ranges::any_of(owner.second.instances, [&](const auto& one) {
                    return one.second.is_lost && !(owner.second.is_global && one.second.is_away);
                  });
         });
}

std::vector<RestoredGroup> choose_restore(RestoreQuestion question) {
  return RestoreChooser(std::move(question)).choose();
}

}  // namespace synod::services::volume_ops
