#include "cli/duties/copy_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "cli/data/volume_copy.h"
#include "orchestration/services/spec/failover/restore_step.h"
#include "platform/access/limits.h"
#include "platform/access/rights.h"
#include "platform/base/text/strings.h"
#include "server/calls/services_client.h"

namespace synod::cli {
namespace {

bool needs_more_than_files(const json::Value& app, bool are_live) {
  const json::Value& labels = app["labels"];
  return !labels["backup.znodes"].is_null() || !labels["backup.keys"].is_null() ||
         (are_live && !labels[services::backup_command_label].is_null());
}

AppVolumes without_lost_nodes(AppVolumes app) {
  for (const auto& [number, one] : app.instances) {
    std::erase_if(app.written, [&instance = one](const auto& volume) {
      return instance.is_away && volume.second == instance.agent;
    });
  }
  return app;
}

Result<bool> is_scheduled(Session& session, const Target& target, const std::string& job) {
  http::Request request;
  request.target = "/v1/jobs/" + job + "?embed=schedules";
  SYNOD_TRY_ASSIGN(const http::Response answer, call_services(session, target, std::move(request)));
  if (answer.status != 200 && answer.status != 404) {
    return Error{ErrorCode::io, message_of(answer)};
  }
  SYNOD_TRY_ASSIGN(const json::Value found, json::parse(answer.body));
  return std::ranges::any_of(found["schedules"].items(),
                             [](const json::Value& one) { return one["enabled"].as_bool(true); });
}

}  // namespace

SnapshotIndex::SnapshotIndex(const std::vector<Repository::Snapshot>& snapshots) {
  for (const Repository::Snapshot& one : snapshots) {
    if (!one.app.empty()) {
      by_app.emplace(one.app.substr(1), &one);
      by_copy[one.member_after(copy_prefix)].insert(one.app.substr(1));
    }
  }
  by_copy.erase("");  // backups of 0.7.0 name no copy
}

Status CopyChecks::check(const Snapshot& snapshot, const json::Value& manifest,
                         const std::set<std::string>& together, const std::string& agent) {
  const std::string name = snapshot.app.substr(1);
  if (!data_.owners.contains(name) || data_.owners.at(name).is_read_only) {
    return {};
  }
  // A node that leaves a global app and returns may get another number.
  const std::string source(manifest["agent_id"].as_string());
  if (!source.empty() && !agent.empty() && source != agent &&
      !part_on(data_.owners.at(name), source).instances.empty()) {
    return Error{ErrorCode::refused,
                 fmt::format("its instances are on other nodes than in the backup. Use `synod "
                             "backups download` and `synod volume restore {}.N`",
                             name)};
  }
  SYNOD_TRY(check_other_writers(snapshot, manifest, together, agent));
  std::set<std::string> restored = {name};
  std::ranges::copy_if(together, std::inserter(restored, restored.end()), [&](const auto& one) {
    return data_.owners.contains(one) && index_.is_in_copy(one, snapshot.member_after(copy_prefix));
  });
  for (const auto& [job, node] : part_on(data_.owners.at(name), agent).jobs) {
    SYNOD_TRY_ASSIGN(const std::string other, left_with(job, node, restored));
    SYNOD_TRY(other.empty() ? Status() : check_job_is_paused(job, snapshot, other));
  }
  return {};
}

// Whose backup has a volume of the job that none of `restored` has; empty if there is none.
Result<std::string> CopyChecks::left_with(const std::string& job, const std::string& agent,
                                          const std::set<std::string>& restored) {
  for (const auto& volume : data_.jobs.at(job)) {
    const auto has_it = [&](const auto& one) {
      return data_.owners.at(one).volumes.contains(volume);
    };
    if (volume.second != agent || std::ranges::any_of(restored, has_it)) {
      continue;
    }
    for (const auto& [other, its] : data_.owners) {
      if (its.saved_with.empty() && has_it(other)) {
        SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, other));
        if (app["labels"]["backup.mode"].as_string() != "off") {
          return other;
        }
      }
    }
  }
  return std::string();
}

Status CopyChecks::check_job_is_paused(const std::string& job, const Snapshot& snapshot,
                                       const std::string& other) {
  SYNOD_TRY_ASSIGN(const bool is_due, is_scheduled(session_, target_, job));
  const bool is_hidden = hides(access::place_of_job(job), snapshot) || hides("/" + other, snapshot);
  const std::string what = is_hidden
                               ? "a job writes to its volumes and to those of another namespace"
                               : fmt::format("the job {} writes to the volumes of {} and of {}",
                                             job, snapshot.app.substr(1), other);
  if (choice_.is_job && is_due) {
    return Error{ErrorCode::refused,
                 what + ", and would run on data from two moments. " +
                     (is_hidden ? "An administrator can restore both"
                                : way_to_restore_both(snapshot, other) + "synod job pause " + job)};
  }
  say_("warning: " + what + ". These are of two moments, unless both are restored from one copy");
  return {};
}

bool CopyChecks::hides(const std::string& path, const Snapshot& snapshot) const {
  return choice_.is_restricted && access::top_of(path) != access::top_of(snapshot.app);
}

// Every writer of a replaced volume must get its further data and its dump from the same copy.
Status CopyChecks::check_other_writers(const Snapshot& snapshot, const json::Value& manifest,
                                       const std::set<std::string>& together,
                                       const std::string& agent) {
  const std::string name = snapshot.app.substr(1);
  const AppVolumes own = part_on(data_.owners.at(name), agent);
  const std::string id = snapshot.member_after(copy_prefix);
  const bool is_live = !manifest["consistent"].as_bool();
  for (const auto& [other, its] : data_.owners) {
    if (other == name || !writes_to(its, own)) {
      continue;
    }
    const bool is_apart =
        index_.is_in_copy(other, id) || its.saved_with.empty() || its.saved_with == name;
    const std::string& saved_as = is_apart ? other : its.saved_with;
    if (index_.is_in_copy(saved_as, id) && together.contains(saved_as)) {
      continue;
    }
    const AppVolumes used = part_on(its, agent);
    // The app scheduler leaves a volume to its running writer if the app only reads it.
    if (!writes_to(own, its) &&
        std::ranges::any_of(used.instances, [](const auto& one) { return one.second.is_in_use; })) {
      continue;
    }
    SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, other));
    if (is_global(app) && !writes_to(without_lost_nodes(used), own)) {
      continue;  // it stays on its lost node
    }
    const bool has_more = used.has_persistent || !std::ranges::includes(own.volumes, used.written);
    if (app.is_null() || app["labels"]["backup.mode"].as_string() == "off" ||
        (!has_more &&
         (!manifest["sharers"][other].is_null() || !needs_more_than_files(app, is_live)))) {
      continue;
    }
    const bool is_hidden = hides("/" + other, snapshot);
    const std::string shown = is_hidden ? "an app of another namespace" : other;
    // No copy has both if the sharer of a global app has moved to another node since.
    const bool cannot_match = (is_global(app) || manifest["agent_id"].is_string()) &&
                              choice_.includes(other) && choice_.includes(name) && choice_.yes &&
                              !choice_.only_lost;
    if (choice_.is_job && app["instances"].as_int() != 0 && !cannot_match) {
      return Error{
          ErrorCode::refused,
          fmt::format(
              "{} shares a volume with {}, and would start on {}. {}", shown, name,
              is_live ? "files that were copied while it wrote them" : "data from two moments",
              is_hidden ? "An administrator can restore both"
                        : way_to_restore_both(snapshot, saved_as) +
                              (is_global(app) ? "synod delete " : "synod stop ") + other)};
    }
    say_(other_writer_warning(shown, name, is_live));
  }
  return {};
}

// Only the app scheduler knows which node the instances get.
Status CopyChecks::check_plan(const json::Value& operation) {
  for (const json::Value& part : operation["parts"].items()) {
    const auto writers = text::fields(part["kept_for"].as_string(), ", ");
    for (const json::Value& other : operation["others"].items()) {
      const std::string name(other["app"].as_string());
      if (!part["mounted_by"].as_string().empty() && std::ranges::contains(writers, name) &&
          !choice_.includes(name)) {
        return Error{
            ErrorCode::refused,
            fmt::format("{0} has its own {1} on the new node. To replace that, and keep it "
                        "as a copy that is set aside, name {0} too",
                        name, part["name"].as_string())};
      }
    }
  }
  return {};
}

// The command that stops the other writer follows it.
std::string CopyChecks::way_to_restore_both(const Snapshot& snapshot,
                                            const std::string& other) const {
  if (index_.is_in_copy(other, snapshot.member_after(copy_prefix))) {
    return "Restore both, or first: ";
  }
  for (auto [it, end] = index_.by_app.equal_range(snapshot.app.substr(1)); it != end; ++it) {
    if (other != it->first && index_.is_in_copy(other, it->second->member_after(copy_prefix))) {
      return fmt::format("Restore both with --time {}Z, or first: ", it->second->time);
    }
  }
  return "They have no backup in common. To accept that, first: ";
}

}  // namespace synod::cli
