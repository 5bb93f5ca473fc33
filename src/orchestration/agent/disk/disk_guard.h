// Keeps one namespace from filling the disk of the work directory. It stops tasks,
// pulls and uploads, and deletes nothing.
//
// Source   docs/quotas.md, "Nodes' disks".
// Threads  Confined to the main Lane; reads files on the journal Lane.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "orchestration/agent/core/core.h"
#include "orchestration/agent/disk/ballast.h"
#include "orchestration/agent/disk/disk_ledger.h"
#include "orchestration/agent/disk/writers.h"
#include "orchestration/agent/fetcher/artifacts.h"
#include "orchestration/agent/images/images.h"

namespace synod::agent {

class DiskGuard {
 public:
  // What it refers to must outlive the guard.
  struct Host {
    const containerizer::Options& options;
    const core::Core& core;
    Images& images;
    const Artifacts& artifacts;
    const bool& has_access_control;
    std::map<std::string, std::string> environment;  // of its programs
    std::function<void(core::EventBody)> report;     // hears LimitReached
  };

  DiskGuard(const LauncherPorts& ports, Host host);

  // Why it may not start; empty if it may.
  std::string admit(const core::ContainerId& container);
  // Keep fallocate from taking the last space: for the environment of a container's executor, and
  // for a session beside it.
  std::map<std::string, std::string> executor_variables(const core::ContainerId& container) const;
  void limit_session(const Bytes& walls, ports::ProcessSpec& session) const;
  // Calls `start` once the container's volumes are measured, or that has taken too long.
  void before_start(const core::ContainerId& container, std::function<void()> start);
  // Before each piece: why it may not be stored in these paths, which count for the namespace.
  std::string admit_upload(const std::string& name_space,
                           const std::vector<DiskLedger::Path>& paths);

 private:
  struct Account {
    const char* unit = "";  // as an option of du
    DiskLedger ledger = {};
    std::map<std::string, std::unique_ptr<PipedProgram>> measurements = {};  // by namespace
  };
  struct Container {
    core::ContainerId id;
    std::string name_space;
    std::string app;
    std::vector<std::string> cgroups;
    Instant seen_at;
  };
  struct App {
    Instant ran_at;
    bool is_stopped = false;  // by this guard
  };
  struct Sample {
    Instant at;
    ports::Space space;
    std::optional<std::map<std::string, Writes>> written = {};  // by containers with processes
  };
  struct Start {
    std::string container;
    Instant deadline;
    std::function<void()> run;
  };

  bool is_active() const { return is_enabled_ && host_.has_access_control; }
  bool limits_allocations(const Bytes& walls) const;
  ports::ProcessSpec shell() const;
  std::string refusal_of_task(const std::string& name_space, const std::string& app) const;
  std::string refusal_of_transfer(const std::string& name_space, const std::string& app = {}) const;
  void add_writer(const std::string& writer, const std::string& name_space,
                  const std::vector<DiskLedger::Path>& paths);
  void add_container(const core::Executor& executor);
  void update_writers();
  void sample();
  void set_space(const ports::Space& space);
  void look(const Sample& sample);
  void estimate(const Sample& sample);
  void keep_ballast(const Sample& sample);
  void measure_due();
  void measure(Account& account, const std::string& name_space);
  void record(Account& account, const std::string& name_space, const DiskLedger::Sizes& sizes);
  void start_waiting();
  void stop(const DiskLedger::Stops& containers);
  void kill_writers(const std::string& container);
  void save();

  LauncherPorts ports_;
  const Host host_;
  bool is_enabled_ = false;
  ports::Space space_;
  Sample counted_;  // the last one that has `written`
  std::array<Account, 2> accounts_{{{"--block-size=1"}, {"--inodes"}}};
  std::map<std::string, Container> containers_;
  std::map<std::string, App> apps_;         // by path
  std::map<std::string, Instant> uploads_;  // when each was last continued
  std::vector<Start> starts_;
  std::set<std::string> culprits_;  // that have exhausted the disk
  std::map<std::string, Instant> banned_until_;
  Ballast ballast_{ports_, shell()};
  std::string saved_;
  Instant saved_at_;
  ports::Scope scope_;
};

}  // namespace synod::agent
