#include "cli/upgrade/changed_defaults.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/services/metronome/schedule_rules.h"
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/validate.h"
#include "platform/base/text/data_paths.h"
#include "platform/base/text/strings.h"
#include "server/config/installed.h"
#include "server/config/mesos/unsupported_flags.h"

namespace synod::cli {
namespace {

constexpr char label_advice[] =
    "For logs and caches add the label storage.shared=disposable, and for a shared file system "
    "storage.shared=true";

// Agents of the previous release took a bare mount point for the data.
std::string waits_for_disks(std::string_view path) {
  return fmt::format(
      "no task will start while a file system that was mounted at, above or within {} is missing. "
      "If those come and go, add the label storage.shared=disposable",
      path);
}

// As Flags::given() has them.
std::map<std::string, std::string> flags_in(const std::string& settings, const char* variable) {
  std::map<std::string, std::string> given;
  for (const std::string_view line : text::split_trimmed(settings, '\n')) {
    if (const std::string name(line.substr(0, line.find('='))); name.starts_with("MESOS_")) {
      given[text::to_lower(name.substr(name.find('_') + 1))] = setting_in(settings, name);
    }
  }
  const std::string line = setting_in(settings, variable);
  const std::vector<std::string_view> words = text::fields(line);
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (!words[i].starts_with("--")) {
      continue;
    }
    const std::size_t equals = words[i].find('=');
    const bool has_next = i + 1 < words.size() && !words[i + 1].starts_with("--");
    std::string name(words[i].substr(0, equals).substr(2));
    std::ranges::replace(name, '-', '_');
    given[name] = equals != std::string_view::npos ? words[i].substr(equals + 1)
                  : has_next                       ? words[i + 1]
                                                   : "true";
  }
  return given;
}

}  // namespace

std::vector<DefaultChange> changes_for_app(const json::Value& app) {
  std::vector<DefaultChange> changes;
  const auto add = [&](const std::string& text) {
    changes.push_back({fmt::format("{}: {}", app["id"].as_string(), text)});
  };
  std::ranges::for_each(services::ineffective_settings_of(app), add);
  const auto read = services::app_from_json(app);
  if (!read) {
    add("it keeps running, but cannot be changed like this: " + read.error().message);
    return changes;
  }
  for (const volumes::Claim& claim : read->claims) {
    if (claim.kind == volumes::Kind::directory && claim.writes && !read->global &&
        (!read->labels.contains("compose.project") ||
         (read->instances > 1 && read->keeps == services::core::Keeps::volumes))) {
      add(fmt::format("it will no longer fail over to a node without its {}. {}", claim.name,
                      label_advice));
      if (read->instances == 0) {
        add(
            fmt::format("it is stopped, and the cluster may not know which node has its {}. Start "
                        "it before the upgrade, or constrain it to that node",
                        claim.name));
      }
    }
    if (claim.kind == volumes::Kind::directory && claim.writes &&
        !read->labels.contains("backup.mode")) {
      add(
          fmt::format("scheduled backups will include or report {}, unless it has the label "
                      "backup.mode=off",
                      claim.name));
    }
    if (claim.writes && text::may_hold_data(claim.name) && !read->container.empty() &&
        app["labels"][text::shared_paths_label].as_string() != text::disposable_paths) {
      add(waits_for_disks(claim.name));
    }
  }
  // Only agents read images.
  if (!read->container.empty() && read->user.empty() &&
      (!read->layer.empty() || !read->claims.empty())) {
    add("with userns=yes it will run as its image's USER, if that is not root. It then loses the "
        "files outside its volumes, needs :own on host paths that it writes, and cannot read other "
        "users' private files. To avoid that, set `user` to the namespace's user");
  }
  if ((!read->canary.empty() || read->autoscale || read->replaces_silent_after != Duration()) &&
      !app["container"]["docker"]["image"].as_string().empty() &&
      !read->labels.contains(text::image_volumes_label)) {
    add("with a canary, autoscale or replaceAfterSeconds, its next task will not start if its "
        "image "
        "has a VOLUME. If that is only a cache, add the label storage.image_volumes=disposable");
  }
  if (read->autoscale && read->autoscale->memory_percent != 0) {
    add("memoryPercent will count shared pages once, so it may scale later");
  }
  return changes;
}

// Only agents read images, so one row stands for all apps.
std::vector<DefaultChange> changes_for_images(const json::Value& apps) {
  const bool may_apply = std::ranges::any_of(apps.items(), [](const json::Value& app) {
    return !app["container"]["docker"]["image"].as_string().empty() &&
           app["labels"][text::image_volumes_label].is_null();
  });
  if (!may_apply) {
    return {};
  }
  return {
      {"an image's VOLUME will be kept and backed up, and its instance will wait for its node. "
       "Running tasks keep their data from their agent's upgrade on. For caches add the label "
       "storage.image_volumes=disposable"}};
}

std::vector<DefaultChange> changes_for_certificates(const json::Value& certificates) {
  std::vector<DefaultChange> changes;
  for (const json::Value& one : certificates["certificates"].items()) {
    changes.push_back({fmt::format(
        "{}: it has a certificate, so plain HTTP will be redirected to HTTPS. To avoid that, give "
        "its apps the label ingress.https=off, and its HTTPRoutes a parent with sectionName: http",
        one["host"].as_string())});
  }
  return changes;
}

std::vector<DefaultChange> changes_for_job(const json::Value& job) {
  std::vector<DefaultChange> changes;
  const std::string_view id = job["id"].as_string();
  for (const json::Value& volume : job["run"]["volumes"].items()) {
    const std::string_view path = volume["hostPath"].as_string();
    const std::string_view shared = job["labels"][text::shared_paths_label].as_string();
    if (volume["mode"].as_string() == "RO" || !text::may_hold_data(path) ||
        shared == text::disposable_paths) {
      continue;
    }
    if (!text::may_leave_paths(shared)) {
      changes.push_back({fmt::format("job {}: its runs will stay on the node of its {}. {}", id,
                                     path, label_advice)});
    }
    changes.push_back({fmt::format("job {}: {}", id, waits_for_disks(path))});
  }
  for (const json::Value& schedule : job["schedules"].items()) {
    std::string cron(text::trim(schedule["cron"].as_string()));
    if (services::wrong_with_days(cron).empty()) {
      continue;
    }
    cron.insert(cron.find_last_of(" \t") + 1, "+");
    http::Request request;
    request.method = "PUT";
    request.target = fmt::format("/v1/jobs/{}/schedules/{}", id, schedule["id"].as_string());
    request.headers.set("content-type", "application/json");
    request.body = json::to_string(json::Value(schedule).set("cron", cron));
    changes.push_back(
        {fmt::format("job {}: its schedule is now written \"{}\"; put that into its file", id,
                     cron),
         request});
  }
  return changes;
}

std::vector<std::string> rejected_settings(const std::string& settings) {
  auto problems =
      unsupported_flags_in(MesosServer::master, flags_in(settings, "SYNOD_MASTER_FLAGS"));
  problems.append_range(
      unsupported_flags_in(MesosServer::agent, flags_in(settings, "SYNOD_AGENT_FLAGS")));
  return problems;
}

}  // namespace synod::cli
