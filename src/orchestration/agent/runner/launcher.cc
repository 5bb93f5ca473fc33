#include "orchestration/agent/runner/launcher.h"

#include <algorithm>

#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/os/kernel_file.h"
#include "orchestration/agent/os/process_limit.h"
#include "orchestration/agent/os/sweep.h"
#include "orchestration/agent/runner/limits.h"
#include "orchestration/agent/runner/sandboxes.h"
#include "orchestration/agent/runner/volumes.h"
#include "orchestration/containerizer/task_files.h"
#include "orchestration/containerizer/userns/setup.h"
#include "orchestration/mesos/v1.h"
#include "platform/ports/submit.h"

namespace synod::agent {

namespace {

namespace v1 = ::mesos::v1;

// Never made here: where a disk is missing, an empty folder would look like lost data.
Status show_volumes(ports::Disk& disk, const containerizer::Plan& plan) {
  for (const std::string& volume : plan.kept_volumes) {
    SYNOD_TRY(take_seed(disk, volume));
    SYNOD_TRY_ASSIGN(const bool there, disk.exists(volume));
    if (!there) {
      return Error{ErrorCode::not_found, "the persistent volume does not exist: " + volume};
    }
    hide_names_above(disk, volume, 2);  // of volumes, and of roles
    const bool has_userns =
        plan.container && plan.container->id_map;  // any of its users may own it
    if (!has_userns && !plan.sandbox_owner.empty() && containerizer::runs_as_sandbox_owner(plan)) {
      SYNOD_TRY(disk.set_owner(volume, plan.sandbox_owner));
    }
  }
  for (const std::string& directory : plan.shared_directories) {
    SYNOD_TRY_ASSIGN(const bool there, disk.exists(directory));
    if (!there) {
      SYNOD_TRY(disk.make_passing_directories(directory));
      SYNOD_TRY(plan.sandbox_owner.empty() ? Status()
                                           : disk.set_owner(directory, plan.sandbox_owner));
    }
  }
  for (const containerizer::OutsideLink& link : plan.links) {
    const Status made = disk.make_link(link.target, link.path);
    const bool is_there = !made && made.error().code == ErrorCode::already_exists;
    SYNOD_TRY(is_there && link.may_be_there ? Status() : made);
  }
  return {};
}

// Others of the group may be there already. Memory is never taken away from them.
Status hold_group(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                  const std::string& group, const containerizer::CgroupLimits& limits) {
  const containerizer::CgroupPlan plan = containerizer::plan_group_cgroups(cgroups, group, limits);
  if (plan.directories.empty()) {
    return {};
  }
  SYNOD_TRY_ASSIGN(const bool there, disk.exists(plan.directories.back()));
  if (there) {
    return adjust_limits(disk, cgroups, group, limits);
  }
  for (const std::string& directory : plan.directories) {
    SYNOD_TRY(disk.make_passing_directories(directory));
  }
  for (const containerizer::FileWrite& write : plan.writes) {
    SYNOD_TRY(write_kernel_file(disk, write));
  }
  return {};
}

// All up to the artifacts; where there are none (any more), the cgroups as well. What fetches must
// not be held to the task's memory, and is found by its environment where there are no cgroups.
Status make_files(ports::Disk& disk, const containerizer::Plan& plan) {
  for (const std::string& directory : plan.directories) {
    SYNOD_TRY(disk.make_passing_directories(directory));
  }
  if (!plan.directories.empty()) {
    hide_task_names(disk, plan.sandbox);
  }
  const std::string ours;
  for (const containerizer::FileWrite& write : plan.private_files) {
    SYNOD_TRY(disk.write_private(write.path, &ours, write.content));
  }
  for (const containerizer::FileWrite& write : plan.owned_files) {
    SYNOD_TRY(disk.write_private(write.path, &plan.sandbox_owner, write.content));
  }
  for (const std::string& path : plan.wanted_directories) {
    SYNOD_TRY_ASSIGN(const bool there, disk.exists(path));
    SYNOD_TRY(there ? Status() : disk.make_directories(path));
  }
  for (const containerizer::FileWrite& write : plan.files) {
    SYNOD_TRY_ASSIGN(const auto file, disk.open(write.path, ports::OpenMode::create));
    SYNOD_TRY(file->write_at(0, write.content));
  }
  SYNOD_TRY(show_volumes(disk, plan));
  if (!plan.sandbox_owner.empty()) {
    SYNOD_TRY(disk.set_owner(plan.sandbox, plan.sandbox_owner));
    for (const std::string& directory : containerizer::volumes_in_sandbox(plan)) {
      SYNOD_TRY(disk.set_owner(directory, plan.sandbox_owner));
    }
  } else if (!plan.directories.empty()) {  // else it was made before, and may have an owner
    close_above(disk, plan.sandbox);
  }
  if (!plan.artifacts.empty()) {
    const std::string directory = containerizer::fetch_directory(plan.sandbox);
    SYNOD_TRY(disk.make_passing_directories(directory));
    return plan.sandbox_owner.empty() ? Status() : disk.set_owner(directory, plan.sandbox_owner);
  }
  for (const std::string& directory : plan.cgroups.directories) {
    SYNOD_TRY(disk.make_passing_directories(directory));
  }
  for (const containerizer::FileWrite& write : plan.cgroups.writes) {
    SYNOD_TRY(write_kernel_file(disk, write));
  }
  return {};
}

}  // namespace

struct Launcher::Container {
  // Of its group; "": it has none.
  std::string group_id() const { return parent.substr(parent.rfind('/') + 1); }
  std::string cgroup() const {
    return parent.empty() ? to_string(id) : group_id() + "/" + to_string(id);
  }

  core::ContainerId id;
  std::string sandbox;
  std::string parent;  // the sandbox above it, which tasks of a group share; empty: there is none
  std::unique_ptr<ports::Child> child;
  std::optional<ports::ProcessId> process;
  std::unique_ptr<ports::ProcessWatch> watch;
  core::WaitStatus status;
  std::string progress;           // what a start waits for, or an end that takes long
  bool may_have_network = false;  // of its own
  bool releasing = false;  // whether it became the program that it was to be is not known yet
  std::optional<ports::ExitStatus> early_exit;  // seen before that was known
  containerizer::CgroupLimits group;            // of all tasks of its group
  std::uint32_t processes_max = 0;              // 0: we set no limit
  bool destroying = false;                      // asked to end
  bool sweeping = false;                        // its process has ended
};

Launcher::Launcher(const LauncherPorts& ports, containerizer::Options options, std::string boot_id,
                   Stores stores, std::size_t starts_at_once, Report report)
    : ports_(ports),
      options_(std::move(options)),
      boot_id_(std::move(boot_id)),
      images_(stores.images),
      networks_(stores.networks),
      artifacts_(stores.artifacts),
      sandboxes_(stores.sandboxes),
      secrets_(stores.secrets),
      identities_(stores.identities),
      certificates_(stores.certificates),
      report_(std::move(report)),
      line_(ports.lane, starts_at_once),
      userns_trials_(ports,
                     containerizer::provisioner_directory(options_.work_dir) + "/trial/userns") {}

Launcher::~Launcher() = default;

struct Launcher::Launch {
  bool is_certified = false;  // or was asked for
  containerizer::SandboxKey key;
  containerizer::RunKind kind = containerizer::RunKind::command;
  v1::FrameworkInfo framework;
  v1::ExecutorInfo executor;
  std::vector<v1::TaskInfo> tasks;
  Bytes walls;
  std::vector<containerizer::VolumePath> group_volumes;
  containerizer::Plan plan;
  Images::Provided image;  // once it is at hand

  containerizer::Request request() const {
    return {key, kind, framework, executor, tasks, walls, group_volumes};
  }
};

void Launcher::spawn(const core::Spawn& effect, const std::string& agent_id, const Group& group,
                     const std::string& refusal, std::map<std::string, std::string> variables) {
  const core::ContainerId id = effect.container;
  auto launch = std::make_shared<Launch>();  // shared with the callback that brings its image
  launch->key = sandbox_key(agent_id, effect.executor, id);
  launch->kind = effect.executor.kind == core::ExecutorKind::command
                     ? containerizer::RunKind::command
                     : containerizer::RunKind::custom;
  launch->walls = effect.executor.walls;
  launch->group_volumes = group.volumes;
  launch->framework.ParsePartialFromString(effect.framework.info);
  launch->executor.ParsePartialFromString(effect.executor.info);
  for (const core::TaskSpec& task : effect.tasks) {
    launch->tasks.emplace_back().ParsePartialFromString(task.info);
  }
  Container& container = *(containers_[id] = std::make_unique<Container>());
  container.id = id;
  container.group = group.limits;
  if (!refusal.empty()) {
    return failed(id, core::Reason::container_launch_failed, refusal);
  }
  auto plan = containerizer::plan(options_, launch->request());
  if (!plan) {
    const containerizer::Refusal& why = plan.error();
    failed(id,
           why.is_beyond ? core::Reason::task_unauthorized
           : why.invalid ? core::Reason::task_invalid
                         : core::Reason::container_launch_failed,
           why.message);
    return;
  }
  const auto processes_max = process_limit_of(launch->request());
  if (!processes_max) {
    return failed(id, core::Reason::task_invalid, processes_max.error().message);
  }
  container.processes_max = *processes_max;
  variables.merge(plan->process.env);
  plan->process.env = std::move(variables);
  container.sandbox = plan->sandbox;
  container.parent = containerizer::parent_directory(options_.work_dir, launch->key);
  launch->plan = std::move(*plan);
  if (launch->plan.secrets.wishes.empty()) {
    return identify(id, launch);
  }
  container.progress = "waiting for its secrets";
  secrets_.provide(to_string(id), launch->plan,
                   scope_.wrap([this, id, launch](const Result<containerizer::Plan>& given) {
                     if (!given) {
                       return failed(id, core::Reason::container_launch_failed,
                                     given.error().message);
                     }
                     launch->plan = *given;
                     identify(id, launch);
                   }));
}

void Launcher::identify(const core::ContainerId& id, const std::shared_ptr<Launch>& launch) {
  if (launch->kind != containerizer::RunKind::command || launch->tasks.empty()) {
    return begin(id, launch);
  }
  containers_.at(id)->progress = "waiting for its identity";
  identities_.provide(to_string(id), &launch->plan,
                      scope_.wrap([this, id, launch] { begin(id, launch); }));
}

void Launcher::begin(const core::ContainerId& id, const std::shared_ptr<Launch>& launch) {
  Container& container = *containers_.at(id);
  if (!launch->plan.identity.empty() && !std::exchange(launch->is_certified, true)) {
    container.progress = "waiting for its certificate";
    return certificates_.provide(to_string(id),
                                 {launch->key.framework_id, launch->tasks.front().task_id().value(),
                                  launch->plan.sandbox_owner, launch->plan.container.has_value()},
                                 scope_.wrap([this, id, launch] {
                                   if (containers_.contains(id)) {
                                     begin(id, launch);
                                   }
                                 }));
  }
  if (!launch->plan.container) {
    return connect(id, launch);
  }
  container.progress = "waiting for the image " + launch->plan.container->image.name;
  images_.provide(*launch->plan.container, launch->key.container_id,
                  scope_.wrap([this, id, launch](const Result<Images::Provided>& image) {
                    provided(id, launch, image);
                  }),
                  PeerImages::namespace_of(launch->walls));
}

void Launcher::provided(const core::ContainerId& id, const std::shared_ptr<Launch>& launch,
                        const Result<Images::Provided>& image) {
  if (!image) {
    return failed(id, core::Reason::container_launch_failed, image.error().message);
  }
  launch->image = *image;
  const auto ids = containerizer::wanted_id_map(launch->plan, image->image, image->host);
  if (!ids) {
    return provide_volumes(id, launch, 0);
  }
  userns_trials_.ask(containerizer::userns_trial_script(options_, *ids),
                     [this, id, launch](const std::string& why_not) {
                       launch->image.host.why_no_userns = why_not;
                       provide_volumes(id, launch, 0);
                     });
}

// Volumes whose files are an image's, one after the other.
void Launcher::provide_volumes(const core::ContainerId& id, const std::shared_ptr<Launch>& launch,
                               std::size_t first) {
  const std::vector<containerizer::Mount>& mounts = launch->plan.container->mounts;
  const auto next = std::find_if(mounts.begin() + static_cast<std::ptrdiff_t>(first), mounts.end(),
                                 [](const auto& mount) { return mount.image.has_value(); });
  if (next == mounts.end()) {
    return connect(id, launch);
  }
  const auto which = static_cast<std::size_t>(next - mounts.begin());
  containers_.at(id)->progress = "waiting for the image " + next->image->image.name;
  const auto done = [this, id, launch, which](const Result<Images::Provided>& provided) {
    if (!provided) {
      return failed(id, core::Reason::container_launch_failed, provided.error().message);
    }
    const std::vector<std::string> roots =
        containerizer::image_roots(options_.work_dir, provided->image.id, provided->image.layers);
    launch->plan.container->mounts[which].source = roots.front();
    launch->plan.container->mounts[which].lower_sources.assign(roots.begin() + 1, roots.end());
    launch->plan.volume_images.push_back(provided->image.id);
    provide_volumes(id, launch, which + 1);
  };
  images_.provide(*next->image, launch->key.container_id, scope_.wrap(done),
                  PeerImages::namespace_of(launch->walls));
}

void Launcher::connect(const core::ContainerId& id, const std::shared_ptr<Launch>& launch) {
  const containerizer::Plan& plan = launch->plan;
  const bool has_own =
      plan.container && plan.container->network == containerizer::Container::Network::bridge;
  if (!has_own && !plan.network) {
    return complete(id, launch);
  }
  containers_.at(id)->may_have_network = true;
  networks_.ask(scope_.wrap([this, id, launch](const std::string& why_not) {
    if (!why_not.empty()) {
      return failed(id, core::Reason::container_launch_failed,
                    "containers have no network of their own on this agent: " + why_not);
    }
    launch->plan.network ? join(id, launch) : complete(id, launch);
  }));
}

// The first task of a group that comes here finds no network yet, and the others wait for it.
void Launcher::join(const core::ContainerId& id, const std::shared_ptr<Launch>& launch) {
  networks_.provide(launch->plan.network->script,
                    scope_.wrap([this, id, launch](const Status& made) {
                      if (made) {
                        return complete(id, launch);
                      }
                      failed(id, core::Reason::container_launch_failed, made.error().message);
                    }));
}

void Launcher::complete(const core::ContainerId& id, const std::shared_ptr<Launch>& launch) {
  const Status added =
      launch->plan.container
          ? containerizer::add_image(options_, launch->request(), launch->image.image,
                                     launch->image.host, launch->plan)
          : containerizer::add_plain_files(options_, launch->request(), launch->plan);
  if (!added) {
    return failed(id, core::Reason::container_launch_failed, added.error().message);
  }
  prepare(id, launch->plan);
}

// What is fetched first takes its time and needs no turn yet.
void Launcher::prepare(const core::ContainerId& id, const containerizer::Plan& plan) {
  if (!plan.artifacts.empty()) {
    return make(id, plan);
  }
  containers_.at(id)->progress = "waiting for earlier launches";
  line_.enter(id, [this, id, plan] {
    containers_.at(id)->progress.clear();
    make(id, plan);
  });
}

void Launcher::make(const core::ContainerId& id, const containerizer::Plan& plan) {
  // There and back: the directories are the journal Lane's to make.
  struct Made {
    Result<containerizer::Plan> plan;
    Status limited = {};
  };
  auto back = scope_.wrap([this, id](const Made& made) {
    if (!made.limited) {
      ports_.lane.log().warning("agent", "container {} has no limit of processes: {}",
                                to_string(id), made.limited.error().message);
    }
    prepared(id, made.plan);
  });
  const Container& container = *containers_.at(id);
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, cgroups = options_.cgroups, group = container.group_id(),
       limits = container.group, cgroup = container.cgroup(), most = container.processes_max,
       plan] {
        const Status held = group.empty() ? Status() : hold_group(*disk, cgroups, group, limits);
        if (const Status done = held ? make_files(*disk, plan) : held; !done) {
          return Made{done.error()};
        }
        Made made{plan};
        if (most != 0 && plan.artifacts.empty() && !plan.cgroups.directories.empty()) {
          made.limited = limit_processes(*disk, cgroups, cgroup, most);
          if (made.limited && cgroups.version == containerizer::CgroupVersion::v1) {
            made.plan->process.cgroups.push_back(pids_directory(cgroups, cgroup));
          }
        }
        return made;
      },
      back);
}

void Launcher::prepared(const core::ContainerId& id, const Result<containerizer::Plan>& plan) {
  const auto it = containers_.find(id);
  if (it == containers_.end()) {
    return;
  }
  Container& container = *it->second;
  container.progress.clear();
  if (!plan) {
    tidy(id);
    failed(id, core::Reason::container_launch_failed, "sandbox: " + plan.error().message);
    return;
  }
  if (!plan->artifacts.empty()) {
    return fetch(id, *plan);
  }
  ports::ProcessSpec process = plan->process;
  process.barrier_at = 3;  // the first that is free: executor and shim are both ours
  ports_.processes.start(ports_.lane, process,
                         scope_.wrap([this, id](Result<std::unique_ptr<ports::Child>> child) {
                           started(id, std::move(child));
                         }));
}

void Launcher::started(const core::ContainerId& id, Result<std::unique_ptr<ports::Child>> child) {
  const auto it = containers_.find(id);
  if (it == containers_.end()) {
    return;
  }
  if (!child) {
    tidy(id);
    return failed(id, core::Reason::container_launch_failed, child.error().message);
  }
  Container& container = *it->second;
  container.child = std::move(*child);
  container.process = container.child->id();
  identities_.record_executor(to_string(id), *container.process, container.group_id());
  watch_process(container);
  report_(core::Spawned{
      id, core::ProcessRef{container.process->pid, container.process->start_time, boot_id_}});
}

void Launcher::fetch(const core::ContainerId& id, const containerizer::Plan& plan) {
  containerizer::Plan rest = plan;  // what is made after the artifacts
  rest.directories.clear();
  rest.wanted_directories.clear();
  rest.files.clear();
  rest.kept_volumes.clear();
  rest.shared_directories.clear();
  rest.private_files.clear();
  rest.owned_files.clear();
  rest.links.clear();
  rest.sandbox_owner.clear();
  rest.artifacts.clear();
  artifacts_.fetch(to_string(id), ArtifactWish{plan.sandbox, plan.sandbox_owner, plan.artifacts},
                   scope_.wrap([this, id, rest](const Status& fetched) {
                     if (fetched) {
                       return prepare(id, rest);
                     }
                     failed(id, core::Reason::container_launch_failed, fetched.error().message);
                   }));
}

std::string Launcher::progress(const core::ContainerId& id) const {
  const auto it = containers_.find(id);
  if (it == containers_.end()) {
    return "";
  }
  const Container& container = *it->second;
  if (container.process) {
    return container.progress;
  }
  if (std::string pulling = images_.progress(to_string(id)); !pulling.empty()) {
    return pulling;
  }
  return container.progress.empty() ? artifacts_.progress(to_string(id)) : container.progress;
}

void Launcher::failed(const core::ContainerId& id, core::Reason reason, const std::string& why) {
  line_.leave(id);
  ports_.lane.after(Duration(), scope_.wrap([this, id, reason, why] {
    if (const auto it = containers_.find(id); it != containers_.end()) {
      if (it->second->may_have_network) {
        networks_.release(to_string(id));
      }
      forget(id);
    }
    images_.release(to_string(id));
    secrets_.release(to_string(id));
    identities_.release(to_string(id));
    certificates_.release(to_string(id));
    report_(core::SpawnFailed{id, reason, why});
  }));
}

// Takes away the cgroups of a start that failed.
void Launcher::tidy(const core::ContainerId& id) {
  ports_.journal_lane.post([journal_lane = &ports_.journal_lane, disk = &ports_.disk,
                            processes = &ports_.processes, cgroups = options_.cgroups,
                            text = containers_.at(id)->cgroup()] {
    sweep_and_read({*journal_lane, *disk, *processes, cgroups, text, ""},
                   [](const std::optional<Bytes>&) {});
  });
}

void Launcher::release(const core::ContainerId& id) {
  const auto it = containers_.find(id);
  if (it == containers_.end() || it->second->child == nullptr) {
    return;
  }
  Container& container = *it->second;
  container.releasing = true;
  const std::unique_ptr<ports::Child> child = std::move(container.child);
  child->release_and_tell(ports_.lane,
                          scope_.wrap([this, id](const Status& status) { released(id, status); }));
}

void Launcher::released(const core::ContainerId& id, const Status& status) {
  const auto it = containers_.find(id);
  if (it == containers_.end()) {
    return;
  }
  Container& container = *it->second;
  container.releasing = false;
  if (!status) {
    container.watch.reset();
    tidy(id);
    return failed(id, core::Reason::container_launch_failed, status.error().message);
  }
  if (container.early_exit) {
    on_exit(id, *container.early_exit);
  }
}

void Launcher::watch(const core::ContainerId& id, const core::ProcessRef& process,
                     const containerizer::SandboxKey& key) {
  auto container = std::make_unique<Container>();
  container->id = id;
  container->sandbox = containerizer::sandbox_directory(options_.work_dir, key);
  container->parent = containerizer::parent_directory(options_.work_dir, key);
  container->process = ports::ProcessId{process.pid, process.start_time};
  container->may_have_network = true;  // nobody wrote it down
  watch_process(*container);
  containers_[id] = std::move(container);
}

std::set<std::string> Launcher::containers() const {
  std::set<std::string> names;
  for (const auto& [id, container] : containers_) {
    names.insert(to_string(id));
    if (!container->parent.empty()) {
      names.insert(container->parent.substr(container->parent.rfind('/') + 1));
    }
  }
  return names;
}

void Launcher::forget(const core::ContainerId& id) {
  const std::unique_ptr<Container> gone = std::move(containers_.extract(id).mapped());
  sandboxes_.ended(gone->sandbox);
  const bool is_last = !gone->parent.empty() &&
                       std::none_of(containers_.begin(), containers_.end(), [&](const auto& one) {
                         return one.second->parent == gone->parent;
                       });
  if (is_last) {
    sandboxes_.ended(gone->parent);
    if (gone->may_have_network) {
      networks_.release(gone->group_id());
    }
    ports_.journal_lane.post([disk = &ports_.disk, cgroups = options_.cgroups,
                              group = gone->group_id()] { remove_group(*disk, cgroups, group); });
  }
}

void Launcher::watch_process(Container& container) {
  container.watch = ports_.processes.watch(
      ports_.lane, *container.process,
      scope_.wrap(
          [this, id = container.id](const ports::ExitStatus& status) { on_exit(id, status); }));
}

void Launcher::destroy(const core::ContainerId& id) {
  const auto it = containers_.find(id);
  if (it == containers_.end() || it->second->sweeping) {
    return;
  }
  if (!it->second->process) {
    if (line_.leave(id)) {
      return failed(id, core::Reason::task_killed_during_launch, "killed before it was started");
    }
    // Whatever else is under way the core hears of, and then asks again.
    if (artifacts_.cancel(to_string(id))) {
      failed(id, core::Reason::task_killed_during_launch, "killed while its URIs were fetched");
    } else if (images_.cancel(to_string(id))) {
      failed(id, core::Reason::task_killed_during_launch, "killed while its image was pulled");
    } else if (secrets_.cancel(to_string(id))) {
      failed(id, core::Reason::task_killed_during_launch, "killed while it waited for secrets");
    } else if (identities_.cancel(to_string(id))) {
      failed(id, core::Reason::task_killed_during_launch, "killed before it was started");
    }
    return;
  }
  Container& container = *it->second;
  container.destroying = true;
  // One that still waits at its barrier ends by losing us; any other by the signal.
  container.child.reset();
  // Either may have ended by itself.
  static_cast<void>(ports_.processes.signal_group(*container.process, ports::signal_kill));
  static_cast<void>(ports_.processes.signal(*container.process, ports::signal_kill));
}

void Launcher::on_exit(const core::ContainerId& id, const ports::ExitStatus& status) {
  const auto it = containers_.find(id);
  if (it == containers_.end() || it->second->sweeping) {
    return;
  }
  Container& container = *it->second;
  if (container.releasing) {
    container.early_exit = status;
    return;
  }
  line_.leave(id);
  container.status = wait_status(status);
  container.sweeping = true;
  using Reached = std::optional<core::LimitReached>;
  auto back = scope_.wrap([this, id](const std::optional<Bytes>& end, const Reached& reached) {
    if (reached) {
      report_(*reached);
    }
    swept(id, end);
  });
  auto stuck = scope_.wrap([this, id](const std::string& what) {
    if (const auto found = containers_.find(id); found != containers_.end()) {
      found->second->progress = what;
    }
  });
  ports_.journal_lane.post([lane = &ports_.lane, journal_lane = &ports_.journal_lane,
                            disk = &ports_.disk, processes = &ports_.processes,
                            cgroups = options_.cgroups, id, name = container.cgroup(),
                            sandbox = container.sandbox, back, stuck] {
    const std::string cgroup = present_cgroup(*disk, cgroups, name);
    const Reached reached = limit_reached(*disk, cgroups, id, cgroup);
    const auto tell = [lane, stuck](const std::string& what) {
      lane->post([stuck, what]() mutable { stuck(what); });
    };
    sweep_and_read({*journal_lane, *disk, *processes, cgroups, cgroup, sandbox, tell},
                   [lane, back, reached](const std::optional<Bytes>& end) {
                     lane->post([back, end, reached]() mutable { back(end, reached); });
                   });
  });
}

void Launcher::swept(const core::ContainerId& id, const std::optional<Bytes>& end) {
  const auto it = containers_.find(id);
  if (it == containers_.end()) {
    return;
  }
  core::ContainerGone gone{id, it->second->status, std::nullopt};
  if (end) {
    gone.exit = task_exit_from(*end);
    // Seen by nobody but its own watcher: an executor that outlived an agent.
    if (!gone.status.code && !gone.status.signal) {
      gone.status = wait_status_from_end(*end);
    }
  }
  if (it->second->may_have_network) {
    networks_.release(to_string(id));
  }
  forget(id);
  images_.release(to_string(id));
  secrets_.release(to_string(id));
  identities_.release(to_string(id));
  certificates_.release(to_string(id));
  report_(std::move(gone));
}

}  // namespace synod::agent
