#include "cli/duties/backups_restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cli/data/cluster_backup.h"
#include "cli/duties/content_backup.h"
#include "cli/duties/ensemble_backup.h"
#include "cli/duties/saved_copy.h"
#include "cli/duties/stateful_apps.h"
#include "server/config/escaped_output.h"
#include "server/config/secret_file.h"
#include "server/duties/node_backups.h"
#include "server/processes/join_plan.h"
#include "server/processes/join_start.h"

namespace synod::cli {
namespace {

using Snapshot = Repository::Snapshot;

Status read_back(Session& session, Repository& repository, const Snapshot& snapshot) {
  if (snapshot.app.empty()) {
    SYNOD_TRY(repository.fetch(snapshot, cluster_member));
    SYNOD_TRY(repository.fetch(snapshot, super_member));
    const std::string login =
        registry_login(credentials_in(read_secret(repository.path_of(super_member))));
    SYNOD_TRY(open_backup(session.machine().disk(), repository.path_of(cluster_member),
                          credentials_in(login)));
    return verify_content(repository, snapshot);
  }
  if (snapshot.instance == ensemble_instance) {
    return verify_ensemble(repository, snapshot);
  }
  SYNOD_TRY_ASSIGN(const SavedCopy copy, open_copy(session, repository, snapshot));
  return try_extraction(session, repository, copy);
}

}  // namespace

bool RestoreChoice::includes(std::string_view name) const {
  return apps.empty() || std::ranges::any_of(apps, [name](const std::string& one) {
           return is_within_name(name, one);
         });
}

Status check_choice(const RestoreChoice& choice) {
  if (choice.options.all && choice.apps.empty()) {
    return Error{ErrorCode::invalid_argument, "--all replaces data, so it needs the apps' names"};
  }
  if (!choice.backup.empty() && !choice.before.empty()) {
    return Error{ErrorCode::invalid_argument, "pass either --backup or --time"};
  }
  constexpr std::string_view shape = "0000-00-00T00:00:00Z";
  std::string given = choice.before;
  std::ranges::replace_if(
      given, [](char c) { return c >= '0' && c <= '9'; }, '0');
  if (!given.empty() && given != shape) {
    return Error{ErrorCode::invalid_argument, "--time is in UTC, such as 2026-11-22T21:05:00Z"};
  }
  return {};
}

Result<OpenRepository> open_repository(Session& session, const json::Value& access,
                                       const std::string& staging, const RestoreChoice& choice) {
  OpenRepository opened;
  SYNOD_TRY_ASSIGN(opened.repository, Repository::open(session, access, staging));
  SYNOD_TRY(opened.repository->probe(false, false));
  SYNOD_TRY_ASSIGN(opened.snapshots, opened.repository->snapshots());
  std::erase_if(opened.snapshots, [&before = choice.before](const Snapshot& one) {
    return !before.empty() && one.time > before;
  });
  if (!choice.backup.empty()) {
    SYNOD_TRY_ASSIGN(opened.snapshots, snapshots_up_to(std::move(opened.snapshots), choice.backup));
  }
  return opened;
}

json::Value list_backups(const OpenRepository& source, const RestoreChoice& choice) {
  json::Value all = json::Value::array();
  for (const Snapshot& one : source.snapshots) {
    if (one.app.empty() ? choice.apps.empty() : choice.includes(one.app.substr(1))) {
      all.push(json::Value::object({{"backup", one.name()},
                                    {"time", one.time + "Z"},
                                    {"app", one.app},
                                    {"instance", one.instance},
                                    {"id", one.id}}));
    }
  }
  return json::Value::object({{"snapshots", all}});
}

Result<json::Value> verify_backups(Session& session, const OpenRepository& source) {
  if (source.snapshots.empty()) {
    return Error{ErrorCode::not_found, "the repository has no backups"};
  }
  source.repository->uses_cache = false;
  json::Value problems = json::Value::object();
  std::set<std::pair<std::string, std::string>> seen;
  for (const Snapshot& one : source.snapshots) {
    const std::string path = one.app.empty() ? "/" : one.app;
    if (seen.emplace(path, one.instance).second && problems[path].as_string().empty()) {
      const Status read = read_back(session, *source.repository, one);
      SYNOD_TRY(session.interrupted() ? read : Status());
      problems.set(path, problem_line(read));
    }
  }
  return json::Value::object({{"apps", problems}});
}

Status download_backup(Session& session, const OpenRepository& source, const std::string& name,
                       const std::string& file) {
  const auto found =
      std::ranges::find_if(source.snapshots, [path = "/" + name](const Snapshot& one) {
        return one.instance != ensemble_instance &&
               (one.app == path || one.app + "." + one.instance == path);
      });
  if (found == source.snapshots.end()) {
    return Error{ErrorCode::not_found, "the repository has no backup of " + name};
  }
  SYNOD_TRY_ASSIGN(const SavedCopy copy, open_copy(session, *source.repository, *found));
  SYNOD_TRY(write_copy(session, copy, file));
  stdio::println(" saved {} (instance: {}) as of {}Z in {}, not encrypted", found->app.substr(1),
                 found->instance, found->time, file);
  return {};
}

Status restore_cluster_from(Session& session, const OpenRepository& source,
                            const RestoreChoice& choice) {
  const auto last = std::ranges::find(source.snapshots, "", &Snapshot::app);
  if (last == source.snapshots.end()) {
    return Error{ErrorCode::not_found, "the repository has no such backup of a cluster"};
  }
  Repository& repository = *source.repository;
  SYNOD_TRY(repository.fetch(*last, cluster_member));
  SYNOD_TRY(repository.fetch(*last, super_member));
  std::vector<std::string> command = {own_path(), "cluster", "restore",
                                      repository.path_of(cluster_member),
                                      "--auth=file://" + repository.path_of(super_member)};
  for (const auto& [flag, value] : {std::pair("--ip=", choice.ip),
                                    {"--dir=", choice.target.directory},
                                    {"--backup=", choice.backup},
                                    {"--time=", choice.before},
                                    {"--yes=", choice.options.yes ? "true" : ""}}) {
    if (!value.empty()) {
      command.push_back(flag + value);
    }
  }
  stdio::println(" take     backup {} of {}Z", last->name(), last->time);
  std::fflush(stdout);
  const Status done = run_program(session, command);
  return done || choice.options.yes ? done
                                    : Error{ErrorCode::invalid_argument, "nothing was changed"};
}

}  // namespace synod::cli
