#include "cli/compose/remove.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/apps/exited.h"
#include "cli/apps/unreachable_tasks.h"
#include "cli/client/rights_client.h"
#include "cli/client/secret_users.h"
#include "cli/client/services_client.h"
#include "cli/client/waiting.h"
#include "cli/compose/builder.h"
#include "cli/compose/project_volumes.h"
#include "cli/compose/survey.h"
#include "orchestration/compose/service.h"

namespace synod::cli {
namespace {

Status wait_until_gone(Session& session, const Target& target, const std::string& name,
                       Waiting* waiting) {
  do {
    const auto app = find_app(session, target, name);
    if (!app.ok() && app.error().code == ErrorCode::not_found) {
      return {};
    }
    waiting->tell(name, "stopping", app.ok() ? "its containers are stopping" : app.error().message);
  } while (waiting->goes_on());
  return Error{session.interrupted() ? ErrorCode::closed : ErrorCode::timed_out,
               name + " is still stopping: " + waiting->how_it_ended()};
}

Status remove_secrets(Session& session, const Target& target, const OpenProject& open) {
  if (open.project.model["secrets"].children.empty()) {
    return {};
  }
  SYNOD_TRY_ASSIGN(const SecretUsers users, find_secret_users(session, target));
  for (const compose::Node& secret : open.project.model["secrets"].children) {
    if (compose::is_true(secret["external"])) {
      continue;
    }
    const std::string path = compose::secret_path(open.group, secret);
    if (const std::set<std::string> names = users.of(path); !names.empty()) {
      fmt::print(" the secret {} is kept for {}\n", path, fmt::join(names, ", "));
      continue;
    }
    http::Request request;
    request.method = "DELETE";
    request.target = "/synod/v1/secrets" + path;
    SYNOD_TRY_ASSIGN(const http::Response answer, call_master(session, target, request));
    if (answer.status != 200 && answer.status != 404) {
      return Error{ErrorCode::refused, "secret " + secret.key + ": " + sentence_of(answer)};
    }
  }
  return {};
}

// Another file may have the same project name, if only by its directory. True if there are any.
bool spare_orphans(Session& session, const Target& target, const OpenProject& open,
                   json::Value::Array* apps) {
  const std::size_t before = apps->size();
  json::Value::Array own;
  for (json::Value& app : *apps) {
    const std::string service(app["labels"][compose::service_label].as_string());
    const std::string_view oneoff = app["labels"][compose::oneoff_label].as_string();
    if (open.project.model["services"].find(service) != nullptr ||
        (oneoff == "held" && has_ended(session, target, app)) ||  // its `run` was killed
        open.project.disabled["services"].find(service) != nullptr) {
      own.push_back(std::move(app));
    } else {
      fmt::print(" {} {} and is kept; --remove-orphans deletes it\n",
                 app["id"].as_string().substr(1),
                 oneoff.empty() ? "has no service in the file" : "is a one-off container");
    }
  }
  *apps = std::move(own);
  return apps->size() != before;
}

// True if there are any.
bool spare_other_profiles(const OpenProject& open, json::Value::Array* apps) {
  return 0 != std::erase_if(*apps, [&open](const json::Value& app) {
           const std::string service(app["labels"][compose::service_label].as_string());
           const bool is_disabled = open.project.model["services"].find(service) == nullptr &&
                                    open.project.disabled["services"].find(service) != nullptr;
           if (is_disabled) {
             fmt::print(" {} is kept, because its profile was not given\n",
                        app["id"].as_string().substr(1));
           }
           return is_disabled;
         });
}

// Leaves the named services and their volumes, and of the other apps only orphans that are to go.
void narrow_to_named(OpenProject* open, json::Value::Array* apps) {
  compose::Node& model = open->project.model;
  const auto is_other = [open](const std::string& service) {
    return std::ranges::count(open->flags.services, service) == 0;
  };
  std::erase_if(*apps, [&](const json::Value& app) {
    const std::string service(app["labels"][compose::service_label].as_string());
    return is_other(service) &&
           (!open->flags.removes_orphans || model["services"].find(service) != nullptr);
  });
  std::erase_if(model.member("services").children,
                [&](const compose::Node& service) { return is_other(service.key); });
  std::set<std::string> mounted;
  for (const compose::Node& service : model["services"].children) {
    for (const compose::Node& mount : service["volumes"].children) {
      mounted.insert(mount["source"].text);
    }
  }
  std::erase_if(model.member("volumes").children,
                [&](const compose::Node& volume) { return !mounted.contains(volume.key); });
}

}  // namespace

bool has_ended(Session& session, const Target& target, const json::Value& app) {
  const auto now = find_app(session, target, std::string(app["id"].as_string().substr(1)));
  return now.ok() && (have_all_exited(*now) ||
                      ((*now)["instances"].as_int() == 0 && count_of_tasks(*now) == 0));
}

json::Value::Array find_orphans(Session& session, const Target& target, const OpenProject& open,
                                json::Value::Array apps) {
  std::set<std::string> ids;
  for (const compose::Node& service : open.project.model["services"].children) {
    ids.insert(open.group + "/" + compose::id_of(service.key));
  }
  std::erase_if(apps, [&](const json::Value& app) {
    const std::string service(app["labels"][compose::service_label].as_string());
    return !is_of_project(app, open) || ids.contains(std::string(app["id"].as_string())) ||
           open.project.disabled["services"].find(service) != nullptr ||
           (!app["labels"][compose::oneoff_label].is_null() && !has_ended(session, target, app));
  });
  return apps;
}

std::vector<std::string> take_unneeded(json::Value::Array* apps) {
  std::set<std::string> needed;
  for (const json::Value& app : *apps) {
    for (const json::Value& other : app["dependencies"].items()) {
      needed.emplace((other.is_string() ? other : other["id"]).as_string());
    }
  }
  const auto is_needed = [&needed](const json::Value& app) {
    return needed.contains(std::string(app["id"].as_string()));
  };
  if (std::ranges::all_of(*apps, is_needed)) {
    needed.clear();
  }
  std::vector<std::string> names;
  for (const json::Value& app : *apps) {
    if (!is_needed(app)) {
      names.emplace_back(app["id"].as_string().substr(1));
    }
  }
  std::erase_if(*apps, std::not_fn(is_needed));
  return names;
}

Status delete_apps(Session& session, const Target& target, json::Value::Array apps, Duration limit,
                   bool is_quiet) {
  Waiting waiting(session, limit);
  while (!apps.empty()) {
    const std::vector<std::string> names = take_unneeded(&apps);
    for (const std::string& name : names) {
      const auto deleted = ask_scheduler(session, target, "DELETE",
                                         "/v2/apps/" + http::percent_encode(name) + "?force=true");
      if (!deleted.ok() && deleted.error().code != ErrorCode::not_found) {
        return with_context(name, deleted.error());
      }
    }
    for (const std::string& name : names) {
      SYNOD_TRY(wait_until_gone(session, target, name, &waiting));
      waiting.moved();
      if (!is_quiet) {
        fmt::print(" {} was deleted\n", name);
        std::fflush(stdout);
      }
    }
    warn_of_unreachable_tasks(session, target, names);
  }
  return {};
}

Status remove_project(Session& session, const Target& target, OpenProject open, Duration limit,
                      bool removes_volumes) {
  SYNOD_TRY(identify_project(session, target, &open));
  SYNOD_TRY_ASSIGN(json::Value::Array deployed, list_apps(session, target));
  json::Value::Array apps = deployed;
  std::erase_if(apps, [&open](const json::Value& app) { return !is_of_project(app, open); });
  const bool keeps_profiles = open.flags.is_compose_verb && spare_other_profiles(open, &apps);
  for (const json::Value& app : apps) {
    compose::add_resources_of_disabled(
        &open.project, std::string(app["labels"][compose::service_label].as_string()));
  }
  if (apps.empty() && !keeps_profiles) {
    fmt::print(" the project {} has no apps in {}\n", open.project.name, open.group);
  }
  const bool is_partial = !open.flags.services.empty();
  if (is_partial) {
    narrow_to_named(&open, &apps);
  }
  const bool keeps_some =
      !open.flags.removes_orphans && spare_orphans(session, target, open, &apps);
  std::set<std::string> services;
  for (const compose::Node& service : open.project.model["services"].children) {
    const std::string id = compose::id_of(service.key);
    // If that app exists, it may be another project's.
    if (std::ranges::none_of(deployed, [&](const json::Value& app) {
          return app["id"].as_string() == open.group + "/" + id;
        })) {
      services.insert(id);
    }
  }
  for (const json::Value& app : apps) {
    services.emplace(app["id"].as_string().substr(open.group.size() + 1));
  }
  if (removes_volumes) {
    SYNOD_TRY(check_volume_removal(session, target, open, deployed, apps, services));
  }
  SYNOD_TRY(delete_apps(session, target, std::move(apps), limit, false));
  if (!keeps_some && !is_partial) {  // else they may need these
    SYNOD_TRY(remove_secrets(session, target, open));
    std::set<std::string> images;
    SYNOD_TRY_ASSIGN(const json::Value::Array remaining, list_apps(session, target));
    for (const json::Value& app : remaining) {
      if (app["id"].as_string().starts_with(open.group + "/")) {
        images.emplace(app["container"]["docker"]["image"].as_string());
      }
    }
    remove_images_except(target, open, images);
  }
  if (removes_volumes) {
    return remove_volumes(session, target, std::move(open), std::move(deployed), services);
  }
  if (!open.project.model["volumes"].children.empty()) {
    fmt::print(" its named volumes are kept; --volumes removes them\n");
  }
  return {};
}

}  // namespace synod::cli
