// How much each namespace has added to a disk since it became low, and which containers must stop.
//
// A namespace may take no more than it leaves. What it held before does not count, so a large
// database is not stopped for a small neighbor that runs away. Amounts are bytes or inodes.
//
// Source  docs/decisions/agent.md.
// Purity  Same calls, same answers.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "platform/base/instant.h"
#include "platform/json/value.h"

namespace synod::agent {

class DiskLedger {
 public:
  using Sizes = std::map<std::string, std::int64_t>;  // by path, or by container
  using Stops = std::map<std::string, std::string>;   // containers, with their namespaces
  struct Path {
    std::string name;
    bool is_empty = false;   // so it needs no first measurement
    bool is_reused = false;  // later writers may have it too, as a volume
  };

  // The disk is low while less than `reserve` is free.
  void set_space(std::int64_t free, std::int64_t reserve, Instant now);
  bool is_low() const { return free_ < reserve_; }
  bool is_over(const std::string& name_space) const;
  // The namespaces that are over their share, and took most of what was lost last.
  std::set<std::string> culprits() const;
  // Every loss of space has been measured, so culprits() is complete.
  bool is_settled() const;

  // A writer is a container, a pull or an upload. A known one gets more paths.
  void add_writer(const std::string& writer, const std::string& name_space,
                  const std::vector<Path>& paths);
  void keep_writers(const std::set<std::string>& writers);
  // It writes no more, but is still stopped for what it has written.
  void end_writer(const std::string& writer);
  bool is_measured(const std::string& writer) const;

  // The namespaces that have new paths, or since whose measurement the free space has changed.
  std::vector<std::string> due() const;
  // Returns the paths to measure, each with 0. record() ends it; with no sizes if it has failed.
  Sizes begin_measurement(const std::string& name_space);
  Stops record(const std::string& name_space, const Sizes& sizes);

  // Until their next measurement, the writers that explain a loss of space are charged for it.
  Stops estimate(std::int64_t lost, const Sizes& written);
  // What the writers add in `time`, if they continue as they were measured.
  Sizes extrapolate(Duration time) const;

  // For the next agent: the namespaces that are over their share.
  json::Value to_json() const;
  void restore(const json::Value& stored);

 private:
  struct Directory {
    std::int64_t size = -1;  // not measured yet
    bool is_reused = false;
  };
  struct Writer {
    std::string name_space;
    std::set<std::string> paths = {};
    std::int64_t growth = 0;  // in its namespace's `interval`
    std::int64_t estimate = 0;
    bool has_ended = false;
  };
  struct Moment {
    Instant at;
    std::int64_t free = 0;
    std::int64_t estimate = 0;
  };
  struct Share {
    std::map<std::string, Directory> directories;  // also those of ended writers
    std::int64_t added = 0;
    std::int64_t estimate = 0;  // beyond that
    Moment measured;            // when the last measurement of all its paths began
    Moment begun;
    Duration interval;  // between the last two
    std::size_t new_paths = 0;
    bool has_unmeasured = false;
    bool is_measuring = false;
    bool measures_all = false;
    bool is_idle = false;     // it has had no writer since `begun`
    std::int64_t left = -1;   // free after the last measurement, if it had taken much of the loss
    std::int64_t limit = -1;  // of `added`, since it took much of the last space at once
    bool is_limit_estimated = false;
    std::array<std::int64_t, 2> earlier = {};  // `added`, up to two seconds and one second ago
  };

  bool claim(const std::string& name_space, const std::string& path);
  bool is_outdated(const Share& share) const;
  void charge(Share& share, std::int64_t growth);
  bool limit_burst(Share& share) const;
  void forget_unused(const std::string& name_space, const Sizes& measured);
  Stops heaviest(const std::string& name_space, std::int64_t Writer::*amount) const;

  std::int64_t free_ = 0;
  std::int64_t reserve_ = 0;
  Instant now_;
  Instant second_began_;
  std::map<std::string, Share> shares_;  // by namespace
  std::map<std::string, Writer> writers_;
};

}  // namespace synod::agent
