// Which sandboxes of ended containers are still there, and when they go.
//
// As in Mesos a sandbox stays for gc_delay after its end, and for less the fuller the disk is: for
// gc_delay * (1 - gc_disk_headroom - the part of the disk in use), by bytes or by files, whatever
// is scarcer. Our own log in it goes a minute after the end. When each ended is told by its
// own files, so that the next agent goes on where this one stopped.
//
// Source   Mesos 1.11, slave/gc.cpp, Slave::checkDiskUsage.
// Threads  Confined to the main Lane, its files to the journal Lane.
// Memory   An entry per sandbox on the disk.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/agent/model/options.h"
#include "orchestration/agent/os/launcher_ports.h"
#include "orchestration/agent/os/removal.h"
#include "platform/base/instant.h"
#include "platform/ports/host.h"
#include "platform/ports/scope.h"

namespace synod::agent {

// Why a disk like that takes no new tasks, in words; empty: it does.
std::string why_full(const ports::Space& space, std::uint64_t reserve_bytes);

// How long a sandbox may stay at that use of the disk.
Duration sandbox_age_max(const SandboxesOptions& options, const ports::Space& space);

// Nobody but the agent's own user comes to this sandbox from outside. It stays open itself: the
// user of an image, to whom it is mounted, may be any.
void close_above(ports::Disk& disk, const std::string& sandbox);
// Other users pass through so many directories above the path, and cannot list them.
void hide_names_above(ports::Disk& disk, std::string path, int levels);
// The same for those above a sandbox that have the ids of frameworks and tasks as their names.
void hide_task_names(ports::Disk& disk, const std::string& sandbox);

class Sandboxes {
 public:
  Sandboxes(const LauncherPorts& ports, const ports::Host& host, const std::string& work_dir,
            SandboxesOptions options, Removal& removal);

  // Finds what earlier agents left; `running` tells the containers that are not over.
  void start(std::function<std::set<std::string>()> running);
  // The container of this sandbox is over.
  void ended(const std::string& sandbox);
  // Another directory that stays as long as a sandbox which ended at that time.
  void expire(const std::string& directory, WallTime since) {
    ended_.emplace(since.millis, directory);
  }
  // Called as often as space is measured. While it is `low` old sandboxes go without delay.
  void on_space(const ports::Space& space, bool low);

  std::size_t removals_pending() const { return ended_.size() + removed_.size(); }
  std::uint64_t removals_succeeded() const { return succeeded_; }
  std::uint64_t removals_failed() const { return failed_; }

 private:
  void look(std::vector<std::string> directories);
  void tidy();
  void finish_removals();

  LauncherPorts ports_;
  const ports::Host& host_;
  std::string directory_;
  SandboxesOptions options_;
  Removal& removal_;
  std::function<std::set<std::string>()> running_;
  std::multimap<std::int64_t, std::string> ended_;      // by when, in ms since 1970
  std::vector<std::string> removed_;                    // whose parents may be empty now
  std::deque<std::pair<Instant, std::string>> untidy_;  // ended in this life, and when
  Instant looked_at_;
  std::uint64_t succeeded_ = 0;
  std::uint64_t failed_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::agent
