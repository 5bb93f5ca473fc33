#include "orchestration/agent/runner/disk_ledger.h"

#include <algorithm>
#include <cstdlib>

namespace synod::agent {

void DiskLedger::set_space(std::int64_t free, std::int64_t reserve) {
  if (free >= reserve) {
    *this = {};
  }
  free_ = free;
  reserve_ = reserve;
}

// One that has added little is not to blame, however little is left.
bool DiskLedger::is_over(const std::string& name_space) const {
  const auto added = added_.find(name_space);
  return added != added_.end() && added->second > std::max(free_, reserve_ / 10);
}

void DiskLedger::add_writer(const std::string& container, const std::string& name_space,
                            const std::vector<std::string>& paths) {
  std::vector<std::string>& own = writers_[container];
  for (const std::string& path : paths) {
    if (directories_.try_emplace(path, Directory{name_space}).first->second.name_space ==
        name_space) {
      own.push_back(path);
    }
  }
}

void DiskLedger::keep_writers(const std::set<std::string>& containers) {
  std::erase_if(writers_, [&](const auto& one) { return !containers.contains(one.first); });
}

DiskLedger::Sizes DiskLedger::take_due() {
  constexpr std::size_t new_paths_max = 1000;  // only a measurement finds those that are gone
  const bool is_all_due =
      std::abs(free_ - free_when_measured_) > reserve_ / 32 || new_paths_ > new_paths_max;
  if (is_all_due) {
    free_when_measured_ = free_;
    new_paths_ = 0;
  }
  Sizes due;
  for (const auto& [path, directory] : directories_) {
    if (is_all_due || directory.size < 0) {
      due[path] = 0;
    }
  }
  new_paths_ += is_all_due ? 0 : due.size();
  return due;
}

std::map<std::string, std::string> DiskLedger::record(const Sizes& sizes) {
  Sizes growth;
  std::map<std::string, std::int64_t> fastest;  // by namespace
  std::map<std::string, std::int64_t> total;
  std::set<std::string> gone;
  for (const auto& [path, size] : sizes) {
    if (const auto found = directories_.find(path); found != directories_.end()) {
      Directory& directory = found->second;
      growth[path] = directory.size < 0 ? 0 : size - directory.size;
      directory.size = size;
      total[directory.name_space] += growth[path];
      fastest[directory.name_space] = std::max(fastest[directory.name_space], growth[path]);
      if (size == 0) {
        gone.insert(path);
      }
    }
  }
  for (const auto& [name_space, amount] : total) {
    added_[name_space] = std::max<std::int64_t>(added_[name_space] + amount, 0);
  }
  std::map<std::string, std::string> to_stop;
  for (const auto& [container, paths] : writers_) {
    for (const std::string& path : paths) {
      gone.erase(path);
      // Its other tasks, which write a few lines of logs, keep running.
      const std::string& name_space = directories_.at(path).name_space;
      if (is_over(name_space) && total[name_space] > reserve_ / 256 &&
          growth[path] > fastest[name_space] / 10) {
        to_stop[container] = name_space;
      }
    }
  }
  std::erase_if(directories_, [&gone](const auto& one) { return gone.contains(one.first); });
  return to_stop;
}

}  // namespace synod::agent
