// Performs what the core decides of processes: sandboxes, cgroups, start, watch, end.
//
// The main Lane waits for nothing of it: files are made on another Lane, and processes where
// ports::Processes lets them be waited for.
//
// Invariants  N1 a container is gone only when no process of it is left: its session's, those
//                that carry its variable in their environment, those in its cgroups.
// Threads     Confined to the main Lane; callbacks come on it, on later turns.
// Memory      One entry per container that has been asked for and is not gone.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "orchestration/agent/core/events.h"
#include "orchestration/agent/fetcher/artifacts.h"
#include "orchestration/agent/images/images.h"
#include "orchestration/agent/os/launcher_ports.h"
#include "orchestration/agent/os/sweep.h"
#include "orchestration/agent/runner/networks.h"
#include "orchestration/agent/runner/sandboxes.h"
#include "orchestration/agent/runner/start_line.h"
#include "orchestration/agent/runner/userns_trials.h"
#include "orchestration/agent/secrets/task_certificates.h"
#include "orchestration/agent/secrets/task_identities.h"
#include "orchestration/agent/secrets/task_secrets.h"
#include "orchestration/containerizer/plan.h"
#include "platform/ports/scope.h"

namespace synod::agent {

class Launcher {
 public:
  // Hears Spawned, SpawnFailed and ContainerGone.
  using Report = std::function<void(core::EventBody)>;

  // What containers are made of, and who remembers what they leave.
  struct Stores {
    Images& images;
    Networks& networks;
    Artifacts& artifacts;
    Sandboxes& sandboxes;
    TaskSecrets& secrets;
    TaskIdentities& identities;
    TaskCertificates& certificates;
  };

  // So many start at once, the others wait for their turn.
  Launcher(const LauncherPorts& ports, containerizer::Options options, std::string boot_id,
           Stores stores, std::size_t starts_at_once, Report report);
  ~Launcher();
  Launcher(const Launcher&) = delete;
  Launcher& operator=(const Launcher&) = delete;

  // What all tasks of a group have together; empty for any other.
  struct Group {
    containerizer::CgroupLimits limits;
    std::vector<containerizer::VolumePath> volumes;
  };
  // With a `refusal`, the launch fails for that reason. `variables` are for the executor.
  void spawn(const core::Spawn& effect, const std::string& agent_id, const Group& group,
             const std::string& refusal, std::map<std::string, std::string> variables);
  void release(const core::ContainerId& container);
  void watch(const core::ContainerId& container, const core::ProcessRef& process,
             const containerizer::SandboxKey& key);
  void destroy(const core::ContainerId& container);
  // Its executor has subscribed: the next one may start.
  void is_up(const core::ContainerId& container) { line_.leave(container); }
  // The endpoint became known (a listener chose the port).
  void set_endpoint(const std::string& endpoint) { options_.agent_endpoint = endpoint; }
  const containerizer::Options& options() const { return options_; }
  // What a container waits for to run, or to end, in words; empty: nothing that takes long.
  std::string progress(const core::ContainerId& container) const;
  // Those that are not gone.
  std::set<std::string> containers() const;

 private:
  struct Container;
  struct Launch;  // what is launched, as messages

  void identify(const core::ContainerId& container, const std::shared_ptr<Launch>& launch);
  void begin(const core::ContainerId& container, const std::shared_ptr<Launch>& launch);
  void provided(const core::ContainerId& container, const std::shared_ptr<Launch>& launch,
                const Result<Images::Provided>& image);
  void provide_volumes(const core::ContainerId& container, const std::shared_ptr<Launch>& launch,
                       std::size_t first);
  void connect(const core::ContainerId& container, const std::shared_ptr<Launch>& launch);
  void join(const core::ContainerId& id, const std::shared_ptr<Launch>& launch);
  void complete(const core::ContainerId& container, const std::shared_ptr<Launch>& launch);
  void prepare(const core::ContainerId& container, const containerizer::Plan& plan);
  void make(const core::ContainerId& container, const containerizer::Plan& plan);
  void prepared(const core::ContainerId& container, const Result<containerizer::Plan>& plan);
  void started(const core::ContainerId& container, Result<std::unique_ptr<ports::Child>> child);
  void released(const core::ContainerId& container, const Status& released);
  void fetch(const core::ContainerId& container, const containerizer::Plan& plan);
  void failed(const core::ContainerId& container, core::Reason reason, const std::string& why);
  // It has ended, and its files may go in their time.
  void forget(const core::ContainerId& id);
  void tidy(const core::ContainerId& container);
  void watch_process(Container& container);
  void on_exit(const core::ContainerId& container, const ports::ExitStatus& status);
  void swept(const core::ContainerId& container, const std::optional<Bytes>& end);

  LauncherPorts ports_;
  containerizer::Options options_;
  std::string boot_id_;
  Images& images_;
  Networks& networks_;
  Artifacts& artifacts_;
  Sandboxes& sandboxes_;
  TaskSecrets& secrets_;
  TaskIdentities& identities_;
  TaskCertificates& certificates_;
  Report report_;
  std::map<core::ContainerId, std::unique_ptr<Container>> containers_;
  StartLine line_;
  UsernsTrials userns_trials_;
  ports::Scope scope_;
};

}  // namespace synod::agent
