// How much each namespace has added to a disk since it became low, and which containers must stop.
//
// A namespace may take no more than it leaves. What it held before does not count, so a large
// database is not stopped for a small neighbor that runs away. Amounts are bytes or inodes.
//
// Source  docs/decisions/3940-shares-of-disks-and-tables.md.
// Purity  Same calls, same answers.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace synod::agent {

class DiskLedger {
 public:
  using Sizes = std::map<std::string, std::int64_t>;  // by path

  // The disk is low while less than `reserve` is free.
  void set_space(std::int64_t free, std::int64_t reserve);
  bool is_low() const { return free_ < reserve_; }
  // What is left is for tasks that run.
  bool is_critical() const { return free_ < reserve_ / 4; }
  bool is_over(const std::string& name_space) const;

  void add_writer(const std::string& container, const std::string& name_space,
                  const std::vector<std::string>& paths);
  bool has_writer(const std::string& container) const { return writers_.contains(container); }
  void keep_writers(const std::set<std::string>& containers);

  // The paths to measure, each with 0: new ones, or all once the free space has changed enough.
  Sizes take_due();
  // Returns the containers to stop, with their namespaces.
  std::map<std::string, std::string> record(const Sizes& sizes);

 private:
  struct Directory {
    std::string name_space;
    std::int64_t size = -1;  // not measured yet
  };

  std::int64_t free_ = 0;
  std::int64_t reserve_ = 0;
  std::int64_t free_when_measured_ = 0;
  std::size_t new_paths_ = 0;                                // since then
  std::map<std::string, Directory> directories_;             // also those of ended containers
  std::map<std::string, std::vector<std::string>> writers_;  // paths, by container
  std::map<std::string, std::int64_t> added_;                // by namespace
};

}  // namespace synod::agent
