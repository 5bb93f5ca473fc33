// `synod node-backup`: one run or one job of the schedule, on a control plane node.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "cli/data/cluster_backup.h"
#include "cli/duties/app_backup.h"
#include "cli/duties/backup_plan.h"
#include "cli/duties/content_backup.h"
#include "cli/duties/ensemble_backup.h"
#include "cli/duties/repository_restore.h"
#include "cli/duties/stateful_apps.h"
#include "platform/access/digest.h"
#include "platform/ports/entropy.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/secret_file.h"
#include "server/duties/node_backups.h"
#include "server/node/node_file.h"
#include "server/processes/join_plan.h"

namespace synod::cli {
namespace {

constexpr Duration cluster_backup_time_max = Duration::seconds(3600);
// A result travels in the node's report.
constexpr std::size_t result_rows_max = 1000;

class BackupRun {
 public:
  BackupRun(Session& session, const Target& target, const NodePaths& paths, Repository& repository)
      : session_(session), target_(target), paths_(paths), repository_(repository) {}

  // The cluster comes first: what an app keeps in the coordinators, such as its log position, is
  // then never ahead of its volumes.
  Result<json::Value> run(const json::Value& order) {
    SYNOD_TRY(order["create"].as_bool() ? repository_.probe(true, false) : std::string());
    SYNOD_TRY(repository_.unlock(order["abandoned"], false));
    SYNOD_TRY_ASSIGN(const auto snapshots, repository_.snapshots());
    if (order["check"].as_bool()) {
      SYNOD_TRY(snapshots.empty() ? Status() : stage_password(snapshots));
      SYNOD_TRY_ASSIGN(const std::string id, repository_.probe(false, true));
      return json::Value::object({{"repository_id", id}});
    }
    SYNOD_TRY(stage_password(snapshots));
    // A restored cluster has the counter of its backup, and the repository may have later ones.
    repository_.number = order["run"].as_int();
    for (const Repository::Snapshot& one : snapshots) {
      repository_.number = std::max(repository_.number, one.number + 1);
    }
    SYNOD_TRY_ASSIGN(const SavedContent content, save_cluster(snapshots));
    SYNOD_TRY_ASSIGN(json::Value plan, plan_backups(session_, target_));
    for (const auto& [path, what] : content.problems) {
      plan.set("unprotected", json::Value(plan["unprotected"]).set(path, what));
    }
    return plan.set("number", repository_.number);
  }

  Result<json::Value> run_job(const json::Value& order, const json::Value& job) {
    if (job["kind"].as_string() == "prune") {
      SYNOD_TRY(order["abandoned"].items().empty() ? Status()
                                                   : repository_.unlock(order["abandoned"], true));
      SYNOD_TRY(repository_.prune(order["keep_s"].as_int(), order["every_s"].as_int(86'400)));
      return json::Value::object();
    }
    repository_.number = job["run"].as_int();
    SYNOD_TRY_ASSIGN(const json::Value ensembles, team_ensembles(session_, target_));
    if (const std::string name(job["path"].as_string().substr(1)); !ensembles[name].is_null()) {
      return back_up_ensemble(session_, target_, repository_, name, order["quotas"]);
    }
    return back_up_app(session_, target_, paths_.master_socket, repository_,
                       json::Value(job).set("quotas", order["quotas"]));
  }

 private:
  // The super user's password, for a restored cluster. Only the first node has it, so each snapshot
  // takes it from the one before. That also tells this cluster's repository from another's.
  Status stage_password(const std::vector<Repository::Snapshot>& snapshots) {
    const std::string staged = repository_.path_of(super_member);
    const std::string login = read_secret(paths_.login);
    const auto fits = [&login](const std::string& super) {
      return registry_login(credentials_in(super)) == login;
    };
    if (const auto last = std::ranges::find(snapshots, "", &Repository::Snapshot::app);
        last != snapshots.end()) {
      SYNOD_TRY(repository_.fetch(*last, super_member));
      return fits(read_secret(staged))
                 ? Status()
                 : Error{ErrorCode::refused, "the repository has the backups of another cluster"};
    }
    const std::string own = read_secret(paths_.super);
    return write_secret(
        staged,
        fits(own) ? own : super_for_login(login, to_string(session_.lane().entropy().uuid())));
  }

  Result<SavedContent> save_cluster(const std::vector<Repository::Snapshot>& snapshots) {
    std::vector<std::string> arguments = {"cluster", "backup", repository_.path_of(cluster_member),
                                          "--auth=file://" + paths_.login};
    if (!paths_.has_units()) {
      arguments.push_back("--dir=" + paths_.directory);
    }
    SYNOD_TRY(run_synod(session_, std::move(arguments), {.limit = cluster_backup_time_max}));
    SavedContent content = save_content(session_, target_, repository_, snapshots);
    SYNOD_TRY(write_secret(repository_.path_of(places_member), places_of_unnumbered(snapshots)));
    SYNOD_TRY(repository_.save(cluster_tag, {cluster_member, super_member, places_member},
                               content.marks));
    return content;
  }

  Session& session_;
  const Target& target_;
  const NodePaths& paths_;
  Repository& repository_;
};

RestoreChoice choice_in(const json::Value& request) {
  RestoreChoice choice;
  choice.before = request["time"].as_string();
  choice.backup = request["backup"].as_string();
  choice.is_restricted = request["restricted"].as_bool(true);
  choice.is_unattended = request["after_cluster"].as_bool();
  for (const json::Value& path : request["paths"].items()) {
    if (path.as_string() != "/") {
      choice.apps.emplace_back(path.as_string().substr(1));
    }
  }
  RestoreOptions& options = choice.options;
  options.yes = request["yes"].as_bool();
  options.lost = request["lost"].as_bool() || choice.apps.empty();
  options.all = !options.lost;
  options.keep = Duration::seconds(request["keep_replaced_s"].as_int(options.keep.millis() / 1000));
  options.id = access::to_hex(access::sha256(request["id"].as_string())).substr(0, 8);
  return choice;
}

// A job that waits for longer would hold up the restores that users ask for.
bool have_nodes_returned(Session& session, const Target& target) {
  for (int round = 0; round < 5 && session.wait(Duration::seconds(2)); ++round) {
    if (const auto data = stored_data(session, target); data && !data->awaits_nodes) {
      return true;
    }
  }
  return false;
}

Result<json::Value> run_reading_job(Session& session, const Target& target, const NodePaths& paths,
                                    const json::Value& order) {
  const std::string_view kind = order["job"]["kind"].as_string();
  const json::Value request = json::parse(order["job"]["request"].as_string()).value_or({});
  const RestoreChoice choice = choice_in(request);
  if (choice.is_unattended && !have_nodes_returned(session, target)) {
    return json::Value::object({{"waits", true}});
  }
  const Status valid = check_choice(choice);
  const auto source =
      valid ? open_repository(session, order, paths.backups, choice) : valid.error();
  if (kind == "restore") {
    json::Value lines = json::Value::array();
    const auto say = [&lines](const std::string& line) {
      if (lines.items().size() < result_rows_max) {
        lines.push(line);
      }
    };
    const Status done =
        source ? restore_apps(session, target, *source, choice, say) : source.error();
    const ErrorCode code = done ? ErrorCode::internal : done.error().code;
    return json::Value::object(
        {{"lines", lines},
         {"problem", problem_line(done)},
         {"usage", code == ErrorCode::invalid_argument},
         {"waits", choice.is_unattended && (!source || code == ErrorCode::full)}});
  }
  SYNOD_TRY(source ? Status() : source.error());
  if (kind == "verify") {
    return verify_backups(session, *source);
  }
  json::Value::Array rows = list_backups(*source, choice)["snapshots"].items();
  const bool has_more = rows.size() > result_rows_max;
  rows.resize(std::min(rows.size(), result_rows_max));
  return json::Value::object({{"snapshots", rows}, {"more", has_more}});
}

// Once its agent has restarted, the job counts as failed, and another may take its place.
void end_with_parent(ports::Lane& lane, pid_t parent) {
  lane.after(Duration::seconds(1), [&lane, parent] {
    if (::getppid() != parent) {
      ::kill(-::getpid(), SIGINT);
    }
    end_with_parent(lane, parent);
  });
}

Result<json::Value> run_ordered_backup(Session& session, const NodePaths& paths,
                                       const json::Value& order) {
  end_with_parent(session.lane(), ::getppid());
  if (order["only_unlock"].as_bool()) {
    SYNOD_TRY_ASSIGN(const auto repository, Repository::open(session, order, paths.backups));
    SYNOD_TRY(repository->unlock({}, false));
    return json::Value::object();
  }
  TargetOptions options;
  options.master = paths.master_socket;
  SYNOD_TRY_ASSIGN(Target target, find_target(session, options));
  target.tls = paths.certificate;  // for the coordinators
  const json::Value& job = order["job"];
  if (!job.is_null() && job["kind"].as_string() != "backup" && job["kind"].as_string() != "prune") {
    return run_reading_job(session, target, paths, order);
  }
  SYNOD_TRY_ASSIGN(const auto repository, Repository::open(session, order, paths.backups));
  BackupRun run(session, target, paths, *repository);
  return job.is_null() ? run.run(order) : run.run_job(order, job);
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
  if (node_file.empty() || !order) {
    return fail("node-backup", {ErrorCode::invalid_argument, "use: synod backups now"});
  }
  Session session(LogLevel::error, machine::Others::nothing);
  const auto done = run_ordered_backup(session, NodePaths::of_node_file(node_file), *order);
  const json::Value outcome =
      done ? *done
           : json::Value::object({{"problem", fmt::format("{} (on {})", problem_line(done.error()),
                                                          session.machine().host().name())}});
  stdio::println("{}", json::to_string(outcome));
  return exit_success;
}

}  // namespace synod::cli
