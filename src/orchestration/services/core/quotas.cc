#include "orchestration/services/core/quotas.h"

#include <algorithm>
#include <functional>

#include "orchestration/resources/value.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/replicated.h"

namespace synod::services::core {
namespace {

constexpr std::array<const char*, Quotas::names.size()> units = {
    "cpus", "MB of memory", "MB of disk", "instances", "apps", "MB of memory limits"};

std::string namespace_of(const App& app) {
  std::string top = folder_of(app);
  top.erase(std::min(top.find('/'), top.size()));
  return top;
}

}  // namespace

void Quotas::set(std::map<std::string, Limits> limits) {
  folders_.clear();
  for (auto& [name, of_folder] : limits) {
    folders_[name].limits = std::move(of_folder);
  }
}

bool Quotas::has(const std::map<std::string, Limits>& limits) const {
  return std::equal(folders_.begin(), folders_.end(), limits.begin(), limits.end(),
                    [](const auto& own, const auto& other) {
                      return own.first == other.first && own.second.limits == other.second;
                    });
}

void Quotas::set_of_frameworks(const std::map<std::string, Amounts>& used) {
  for (auto& [name, folder] : folders_) {
    const auto found = used.find(name);
    folder.of_frameworks = found == used.end() ? Amounts() : found->second;
  }
}

void Quotas::forget_wanted() {
  for (auto& [name, folder] : folders_) {
    folder.wanted = {};
  }
}

void Quotas::add(const std::string& place, const Amounts& amounts) {
  for (auto& [name, folder] : folders_) {
    for (std::size_t i = 0; i < names.size() && is_within(place, name); ++i) {
      folder.wanted[i] += amounts[i];
    }
  }
}

void Quotas::subtract(const std::string& place, const Amounts& amounts) {
  Amounts less = {};
  std::transform(amounts.begin(), amounts.end(), less.begin(), std::negate<>());
  add(place, less);
}

std::optional<Quotas::Excess> Quotas::excess(const std::map<std::string, Amounts>& more) const {
  for (const auto& [name, amounts] : more) {
    const auto found = folders_.find(name);
    if (found == folders_.end()) {
      continue;  // taken away while a large change was read
    }
    const Folder& folder = found->second;
    for (std::size_t i = 0; i < names.size(); ++i) {
      const auto limit = folder.limits.find(names[i]);
      const std::int64_t would = folder.wanted[i] + folder.of_frameworks[i] + amounts[i];
      if (limit != folder.limits.end() && amounts[i] > 0 && would > limit->second) {
        return Excess{name, i, would, limit->second};
      }
    }
  }
  return std::nullopt;
}

std::optional<Quotas::Excess> Quotas::excess(const std::string& place, const Amounts& more) const {
  std::map<std::string, Amounts> concerned;
  for (const auto& [name, folder] : folders_) {
    if (is_within(place, name)) {
      concerned[name] = more;
    }
  }
  return excess(concerned);
}

std::int64_t Quotas::priority_max(const App& app) const {
  const auto folder = folders_.find(namespace_of(app));
  return folder != folders_.end() && folder->second.limits.contains("priority")
             ? folder->second.limits.at("priority") / 1000
             : placement::default_priority;
}

std::string Quotas::why_not_priority(const App& app) const {
  const std::string top = namespace_of(app);
  const std::int64_t most = priority_max(app);
  if (app.priority <= most) {
    return "";
  }
  const std::string priority = std::to_string(app.priority);
  return "the priority " + priority + " is above the maximum of /" + top + ", which is " +
         std::to_string(most) + "; an owner of / can raise it: synod quota /" + top +
         " priority=" + priority;
}

std::string folder_of(const App& app) {
  const auto job = app.labels.find(job_label);
  if (!app.name.starts_with(run_prefix) || job == app.labels.end()) {
    return app.name;
  }
  std::string folder = job->second;
  std::replace(folder.begin(), folder.end(), '.', '/');
  return folder;
}

std::int64_t Quotas::memory_limit_of(const App& app) const {
  const auto folder = folders_.find(namespace_of(app));
  if (folder == folders_.end()) {
    return app.mem_max_milli;
  }
  const auto limit = [&limits = folder->second.limits](const char* name) {
    const auto found = limits.find(name);
    return found == limits.end() ? without_limit : found->second;
  };
  const std::int64_t most = std::min(limit("max.mem"), limit("limits.mem"));
  if (!app.pod.empty()) {
    // Its containers' limits are not counted, so under a sum they are held to their requests.
    return limit("limits.mem") != without_limit ? 1
           : most == without_limit              ? 0
                                                : std::max<std::int64_t>(most, 1);
  }
  const std::int64_t asked =
      app.mem_max_milli == without_limit ? limit("default.mem") : app.mem_max_milli;
  return app.mem_max_milli == 0 ? 0 : std::max(app.mem_milli, std::min(asked, most));
}

Quotas::Amounts Quotas::amounts_of(const App& app) const {
  const std::int64_t count = app.instances;
  const std::int64_t apps = app.name.starts_with(run_prefix) ? 0 : 1000;
  std::int64_t disk = app.disk_milli;
  for (const Volume& volume : app.volumes) {
    disk += volume.size_milli;
  }
  const std::int64_t limit = app.pod.empty() ? memory_limit_of(app) : 0;
  // Only a namespace without "limits.mem" has apps without a limit.
  const std::int64_t counted = limit == without_limit || limit == 0 ? app.mem_milli : limit;
  return {count * app.cpus_milli, count * app.mem_milli, count * disk, count * 1000, apps,
          count * counted};
}

std::string in_words(const Quotas::Excess& excess) {
  return resources::milli_to_string(excess.would) + " of its " +
         resources::milli_to_string(excess.limit) + " " + units[excess.which];
}

std::string taken_in_words(std::vector<std::pair<std::int64_t, std::string>> taken) {
  constexpr std::size_t named_max = 3;
  std::int64_t sum = 0;
  for (const auto& [amount, name] : taken) {
    sum += amount;
  }
  std::sort(taken.begin(), taken.end(), [](const auto& a, const auto& b) {
    return a.first != b.first ? a.first > b.first : a.second < b.second;
  });
  std::string text = resources::milli_to_string(sum) + " are taken by ";
  const std::size_t named = std::min(taken.size(), named_max);
  for (std::size_t i = 0; i < named; ++i) {
    const bool is_last = i + 1 == taken.size();
    text += i == 0 ? "" : is_last ? " and " : ", ";
    text += taken[i].second + " (" + resources::milli_to_string(taken[i].first) + ")";
  }
  const std::size_t others = taken.size() - named;
  return text + (others == 0   ? ""
                 : others == 1 ? " and one other"
                               : " and " + std::to_string(others) + " others");
}

// --- of the core

void Core::on(const SetQuotas& event, Effects& effects) {
  (void)effects;
  if (!quotas_.has(event.limits)) {  // what frameworks use may change each second
    quotas_.set(event.limits);
    quotas_ = counted(*this);
  }
  quotas_.set_of_frameworks(event.of_frameworks);
  guaranteed_ = event.guaranteed;
  offers_.want_again();  // runs of jobs may have waited for it
}

// Volumes are reserved for the scheduler's own role, which no offer to another one allows.
std::string Core::guarantee_for(const Entry& entry) const {
  const std::string top = namespace_of(entry.app);
  return entry.app.volumes.empty() && guaranteed_.contains(top) ? top : "";
}

std::set<std::string> Core::guarantees_wanted() const {
  std::set<std::string> folders;
  const auto& waiting = queue_.positions();
  for (auto it = waiting.begin(); it != waiting.end() && folders.size() < guaranteed_.size();
       ++it) {
    if (std::string folder = guarantee_for(apps_.at(it->app)); !folder.empty()) {
      folders.insert(std::move(folder));
    }
  }
  if (has_reserved_roles_) {
    for (const auto& position : waiting) {
      folders.insert(reserved_role(apps_.at(position.app).app));
    }
    for (const std::string& name : globals_) {
      folders.insert(reserved_role(apps_.at(name).app));
    }
    folders.erase("");
  }
  return folders;
}

void Core::count_wanted(const App& app, bool is_wanted) {
  if (quotas_.empty()) {
    return;
  }
  if (is_wanted) {
    quotas_.add(folder_of(app), quotas_.amounts_of(app));
  } else {
    quotas_.subtract(folder_of(app), quotas_.amounts_of(app));
    offers_.want_again();
  }
}

Quotas counted(const Core& core) {
  Quotas anew = core.quotas();
  anew.forget_wanted();
  for (const auto& [name, entry] : core.apps()) {
    const bool is_run = name.starts_with(run_prefix);
    if (!anew.empty() && (is_run ? !entry.tasks_on.empty() : !entry.removed)) {
      anew.add(folder_of(entry.app), anew.amounts_of(entry.app));
    }
  }
  count_replicas(core.volumes().replicated(), 1, &anew);
  return anew;
}

bool Core::is_room_kept_from(const Entry& entry) const {
  return guaranteed_.size() > (guarantee_for(entry).empty() ? 0U : 1U);
}

std::string Core::waits_for_quota(const Entry& entry) const {
  if (quotas_.empty() || !entry.app.name.starts_with(run_prefix) || !entry.tasks_on.empty()) {
    return "";
  }
  const auto excess = quotas_.excess(folder_of(entry.app), quotas_.amounts_of(entry.app));
  return excess ? excess_in_words(*this, *excess) : "";
}

std::string excess_in_words(const Core& core, const Quotas::Excess& excess) {
  std::vector<std::pair<std::int64_t, std::string>> taken;
  std::int64_t of_jobs = 0;
  for (const auto& [name, entry] : core.apps()) {
    const std::string folder = folder_of(entry.app);
    const std::int64_t amount = core.quotas().amounts_of(entry.app)[excess.which];
    if (!is_within(folder, excess.folder) || amount == 0) {
      continue;
    }
    if (name.starts_with(run_prefix)) {
      of_jobs += entry.tasks_on.empty() ? 0 : amount;
    } else if (!entry.removed) {
      taken.emplace_back(amount, folder == excess.folder ? last_of(folder)
                                                         : folder.substr(excess.folder.size() + 1));
    }
  }
  if (of_jobs != 0) {
    taken.emplace_back(of_jobs, "runs of jobs");
  }
  if (const std::int64_t disk = disk_of_replicas(core, excess.folder);
      disk != 0 && excess.which == Quotas::disk_index) {
    taken.emplace_back(disk, "replicated volumes");
  }
  if (const auto used = core.quotas().folders().at(excess.folder).of_frameworks[excess.which]) {
    taken.emplace_back(used, "frameworks");
  }
  return "/" + excess.folder + " would need " + in_words(excess) +
         (taken.empty() ? "" : "; " + taken_in_words(std::move(taken)));
}

}  // namespace synod::services::core
