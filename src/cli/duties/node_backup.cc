// `synod node-backup`: one run of the schedule, on a control plane node. The app scheduler suspends
// and resumes the instances, so this process may die at any time.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <set>

#include "cli/client/waiting.h"
#include "cli/data/cluster_backup.h"
#include "cli/data/volume_copy.h"
#include "cli/duties/repository.h"
#include "cli/duties/stateful_apps.h"
#include "server/calls/services_client.h"
#include "server/config/content.h"
#include "server/config/flags.h"
#include "server/config/secret_file.h"
#include "server/duties/node_backups.h"
#include "server/node/node_file.h"
#include "server/processes/join_plan.h"

namespace synod::cli {
namespace {

// One app must not hold up the others for ever.
constexpr Duration app_wait_max = Duration::seconds(600);
constexpr Duration command_time_max = Duration::seconds(3600);

std::string number_of(const json::Value& task) {
  const std::string_view name = task["name"].as_string();
  return std::string(name.substr(name.rfind('.') + 1));
}

// The numbers of the instances that run and are healthy.
std::set<std::string> serving_instances(const json::Value& state, const json::Value& app) {
  std::set<std::string> numbers;
  for (const json::Value& task : state["tasks"].items()) {
    if (task["phase"].as_string() == "running" &&
        task["healthy"].as_bool(app["healthChecks"].items().empty())) {
      numbers.insert(number_of(task));
    }
  }
  return numbers;
}

class BackupRun {
 public:
  BackupRun(Session& session, const Target& target, const NodePaths& paths, Repository& repository)
      : session_(session), target_(target), paths_(paths), repository_(repository) {}

  // The cluster comes first: what an app keeps in the coordinators, such as its log position, is
  // then never ahead of its volumes.
  Result<json::Value> run(const json::Value& order) {
    cycle_member_ = fmt::format("cycle-{}", order["cycle"].as_int(session_.lane().wall().millis));
    SYNOD_TRY(prepare(order["create"].as_bool()));
    SYNOD_TRY(save_cluster());
    SYNOD_TRY_ASSIGN(const auto apps, apps_with_volumes(session_, target_));
    json::Value problems = json::Value::object();
    for (const auto& [name, volumes] : apps) {
      const auto app = app_definition(session_, target_, name);
      if (std::ranges::count(order["skip"].items(), json::Value("/" + name)) != 0) {
        problems.set("/" + name, "");
      } else if (!app.ok() || (*app)["labels"]["backup.mode"].as_string() != "off") {
        problems.set("/" + name,
                     problem_line(app.ok() ? save_app(name, volumes, *app) : app.error()));
      }
    }
    // The newest three outlive a clock that jumps ahead.
    const Status pruned = repository_.restic(
        {"forget", "--quiet", "--prune", "--host=synod", "--tag=synod", "--group-by=tags",
         "--keep-last=3",
         fmt::format("--keep-within={}h", (order["keep_s"].as_int() + 3599) / 3600)});
    return json::Value::object({{"apps", problems},
                                {"resumed", json::Value::Array(resumed_.begin(), resumed_.end())},
                                {"retention_problem", problem_line(pruned)}});
  }

  // Reading the repository's id takes a lock there, so this node can write too.
  Result<json::Value> check(const json::Value& order) {
    SYNOD_TRY_ASSIGN(const auto snapshots, open(order["create"].as_bool()));
    SYNOD_TRY(snapshots.empty() ? Status() : stage_password(snapshots));
    SYNOD_TRY(repository_.restic({"unlock"}));
    SYNOD_TRY(repository_.restic({"cat", "--quiet", "config"}, "config"));
    SYNOD_TRY_ASSIGN(const std::string text, read_content(repository_.path_of("config")));
    SYNOD_TRY_ASSIGN(const json::Value config, json::parse(text));
    return json::Value::object({{"repository_id", config["id"]}});
  }

 private:
  Status run_synod(std::vector<std::string> arguments) {
    ports::ProcessSpec spec;
    arguments.insert(arguments.begin(), own_path());
    spec.argv = std::move(arguments);
    spec.env = own_environment();
    return run_quietly(session_, std::move(spec), command_time_max);
  }

  Result<std::vector<Repository::Snapshot>> open(bool may_create) {
    auto snapshots = repository_.snapshots();
    if (!snapshots.ok() && may_create && repository_.restic({"init"}).ok()) {
      snapshots = std::vector<Repository::Snapshot>();
    }
    return snapshots;
  }

  Status prepare(bool may_create) {
    SYNOD_TRY_ASSIGN(const auto snapshots, open(may_create));
    for (const Repository::Snapshot& one : snapshots) {
      if (std::ranges::count(one.members, cycle_member_) != 0) {
        finished_.emplace(one.app, one.instance);
        resumed_.insert(one.app);
      }
    }
    SYNOD_TRY(stage_password(snapshots));
    return repository_.restic({"unlock"});  // only stale locks
  }

  // The super user's password. Only the first node has it, so each snapshot takes it from the one
  // before. That also tells this cluster's repository from another's.
  Status stage_password(const std::vector<Repository::Snapshot>& snapshots) {
    const std::string staged = repository_.path_of(super_member);
    const auto last = std::ranges::find(snapshots, "", &Repository::Snapshot::app);
    SYNOD_TRY(last == snapshots.end() ? write_secret(staged, read_secret(paths_.super))
                                      : repository_.fetch(*last, super_member));
    if (registry_login(credentials_in(read_secret(staged))) != read_secret(paths_.login)) {
      return Error{ErrorCode::refused,
                   last == snapshots.end()
                       ? "the first backup needs this cluster's password in " + paths_.super
                       : "the repository has the backups of another cluster"};
    }
    return {};
  }

  Status save_cluster() {
    std::vector<std::string> arguments = {"cluster", "backup", repository_.path_of(cluster_member),
                                          "--auth=file://" + paths_.login};
    if (!paths_.has_units()) {
      arguments.push_back("--dir=" + paths_.directory);
    }
    SYNOD_TRY(run_synod(std::move(arguments)));
    return repository_.save(cluster_tag, {cluster_member, super_member});
  }

  Status save_app(const std::string& name, const AppVolumes& volumes, const json::Value& app) {
    const std::string_view mode = app["labels"]["backup.mode"].as_string();
    if (mode == "one") {
      SYNOD_TRY_ASSIGN(const std::string replica, choose_replica(name, volumes, app));
      return save_copy(name, volumes, app, replica, "any");
    }
    if (!mode.empty() && mode != "each") {
      return Error{ErrorCode::invalid_argument, "the label backup.mode must be each, one or off"};
    }
    if (volumes.has_named) {
      return save_copy(name, volumes, app, "", "all");
    }
    Status all;
    for (const auto& [number, instance] : volumes.instances) {
      const Status saved = save_copy(name, volumes, app, number, number);
      // Any other failure may repeat itself with the next instance, after that was stopped too.
      SYNOD_TRY(instance.is_lost ? Status() : saved);
      all = all.ok() ? saved : all;
    }
    return all;
  }

  Result<std::string> choose_replica(const std::string& name, const AppVolumes& volumes,
                                     const json::Value& app) {
    SYNOD_TRY_ASSIGN(const json::Value state, find_app(session_, target_, name));
    const std::set<std::string> serving = serving_instances(state, app);
    for (const json::Value& task : state["tasks"].items()) {
      const auto own = volumes.instances.find(number_of(task));
      if (own != volumes.instances.end() && own->second.is_in_use && serving.contains(own->first) &&
          (!task["primary"].as_bool() || app["instances"].as_int() == 1)) {
        return own->first;
      }
    }
    return Error{ErrorCode::busy, "it has no healthy replica"};
  }

  // `instance`: empty for all.
  Status save_copy(const std::string& name, const AppVolumes& volumes, const json::Value& app,
                   const std::string& instance, const std::string& tag) {
    if (finished_.contains({"/" + name, tag})) {
      return {};
    }
    const std::string command(app["labels"]["backup.command"].as_string());
    for (const auto& [number, one] : volumes.instances) {
      if (!command.empty() && one.is_in_use && (instance.empty() || instance == number)) {
        const Status ran =
            run_synod({"exec", "--master=" + paths_.master_socket,
                       fmt::format("{}.{}", name, number), "--", "sh", "-c", command});
        SYNOD_TRY(ran.ok() ? ran : with_context("backup.command", ran.error()));
      }
    }
    // Read anew: the command may have written a dump, and a node may have been lost.
    SYNOD_TRY_ASSIGN(auto now, apps_with_volumes(session_, target_));
    SYNOD_TRY(check_space(now[name], instance));
    SYNOD_TRY(command.empty() ? check_not_degraded(name, now[name], app, instance) : Status());
    SYNOD_TRY(write_secret(repository_.path_of(cycle_member_), cycle_member_));
    VolumeOperation operation(session_, target_, app_wait_max);
    const Status copied = back_up_volumes(
        session_, operation, volume_request("backup", name, instance).set("live", !command.empty()),
        repository_.path_of(volumes_member));
    const Status resumed = operation.finish(copied, instance);
    SYNOD_TRY(copied);
    SYNOD_TRY(repository_.save(fmt::format("app=/{},instance={}", name, tag),
                               {volumes_member, cycle_member_}));
    SYNOD_TRY(resumed);
    return await_health(name, app["tasksHealthy"].as_int());
  }

  // With one replica down, stopping another can cost a database its quorum.
  Status check_not_degraded(const std::string& name, const AppVolumes& volumes,
                            const json::Value& app, const std::string& instance) {
    const std::int64_t desired = app["instances"].as_int();
    if (desired < 2) {
      return {};
    }
    SYNOD_TRY_ASSIGN(const json::Value state, find_app(session_, target_, name));
    std::set<std::string> serving = serving_instances(state, app);
    bool stops_one = false;
    for (const auto& [number, one] : volumes.instances) {
      stops_one |= one.is_in_use && (instance.empty() || instance == number);
      if (one.is_lost) {
        serving.erase(number);
      }
    }
    if (!stops_one || std::ssize(serving) >= desired) {
      return {};
    }
    return Error{ErrorCode::busy,
                 fmt::format("only {} of {} instances are healthy, so none is suspended. With the "
                             "label backup.command, a backup suspends nothing",
                             serving.size(), desired)};
  }

  // A coordinator shares this disk.
  Status check_space(const AppVolumes& volumes, const std::string& instance) {
    SYNOD_TRY_ASSIGN(const ports::Space space,
                     session_.machine().host().disk_space(repository_.path_of("")));
    std::uint64_t needed = std::min<std::uint64_t>(space.total_bytes / 10, std::uint64_t{4} << 30U);
    for (const auto& [number, one] : volumes.instances) {
      needed += instance.empty() || instance == number ? one.size_bytes : 0;
    }
    if (needed > space.available_bytes) {
      return Error{
          ErrorCode::full,
          fmt::format("{} on {} needs {} MiB free; SYNOD_STAGING_DIR names another place",
                      repository_.path_of(""), session_.machine().host().name(), needed >> 20U)};
    }
    return {};
  }

  Status await_health(const std::string& name, std::int64_t before) {
    Waiting waiting(session_, app_wait_max);
    do {
      SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, name));
      if (app["tasksHealthy"].as_int() >= std::min(before, app["instances"].as_int())) {
        return {};
      }
    } while (waiting.goes_on() && session_.wait(Duration::millis(500)));
    return Error{ErrorCode::timed_out, "it has not become healthy again: synod explain " + name};
  }

  Session& session_;
  const Target& target_;
  const NodePaths& paths_;
  Repository& repository_;
  // A file in each snapshot names its cycle. So the repository says which copies are finished, also
  // after the loss of the node that made them.
  std::string cycle_member_;
  std::set<std::pair<std::string, std::string>> finished_;  // apps and instances
  std::set<std::string> resumed_;                           // these apps
};

Result<json::Value> run_ordered_backup(const NodePaths& paths, const json::Value& order) {
  Session session(LogLevel::error, machine::Others::nothing);
  TargetOptions options;
  options.master = paths.master_socket;
  SYNOD_TRY_ASSIGN(const Target target, find_target(session, options));
  SYNOD_TRY_ASSIGN(const auto repository, Repository::open(session, order, paths.backups));
  BackupRun run(session, target, paths, *repository);
  return order["check"].as_bool() ? run.check(order) : run.run(order);
}

}  // namespace

int node_backup_main(const std::vector<std::string>& arguments) {
  std::string node_file;
  Flags flags("node-backup", "make a scheduled backup (internal; started by agents)");
  flags.path("node_file=FILE", &node_file, "as the agent has it");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  const auto order = json::parse(own_environment()[scheduled_backup_variable]);
  if (node_file.empty() || !order.ok()) {
    return fail("node-backup", {ErrorCode::invalid_argument, "use: synod backups now"});
  }
  const auto done = run_ordered_backup(NodePaths::of_node_file(node_file), *order);
  const json::Value outcome =
      done.ok() ? *done : json::Value::object({{"problem", problem_line(done.error())}});
  std::puts(json::to_string(outcome).c_str());
  return exit_success;
}

}  // namespace synod::cli
