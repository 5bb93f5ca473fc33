// `synod apply`: has the scheduler check everything, submits it, and follows the deployments.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <set>

#include "cli/apply/file_commands.h"
#include "cli/apply/requests.h"
#include "cli/apply/sources.h"
#include "cli/apply/stored_apply.h"
#include "cli/apps/ensembles.h"
#include "cli/apps/validate.h"
#include "cli/client/job_client.h"
#include "cli/client/named.h"
#include "cli/client/waiting.h"
#include "orchestration/services/apply/prune.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

using Json = json::Value;
using services::SpecKind;

struct ApplyFlags {
  std::string canary;
  bool atomic = false;
  bool pulls = false;
  bool detaches = false;
  SetFlags set;
};

// Of several apps: those before the one at `at` are deployed, those after it were not sent.
void tell_how_far(const std::vector<Spec>& apps, std::size_t at) {
  std::string done;
  std::string untouched;
  for (std::size_t i = 0; i < apps.size(); ++i) {
    std::string& names = i < at ? done : untouched;
    if (i != at) {
      names += (names.empty() ? "" : ", ") + apps[i].name();
    }
  }
  if (!done.empty()) {
    stdio::println(" done: {}", done);
  }
  if (!untouched.empty()) {
    stdio::println(" not changed: {}", untouched);
  }
}

// Lists that fit into one request each. A later file may change what an earlier one defines, and
// can be judged only then.
std::vector<std::vector<Spec>> batches_to_check(const std::vector<Spec>& specs) {
  constexpr std::size_t batch_size_max = 2 << 20;
  std::vector<std::vector<Spec>> batches(1);
  std::set<std::pair<bool, std::string>> seen;
  std::size_t size = 0;
  for (const Spec& spec : specs) {
    if (!seen.emplace(spec.is_job, (spec.is_route ? "route:" : "") + spec.name()).second) {
      continue;
    }
    // Jobs stay together: they may depend on each other.
    const std::size_t own = spec.is_job ? 0 : json::to_string(spec.json).size();
    if (size + own > batch_size_max) {
      batches.emplace_back();
      size = 0;
    }
    size += own;
    batches.back().push_back(spec);
  }
  return batches;
}

class Applier {
 public:
  Applier(Session& session, const Target& target, const ChangeOptions& options,
          const ApplyFlags& flags, const std::vector<Spec>& specs)
      : session_(session), target_(target), options_(options), flags_(flags), specs_(specs) {}

  int run() {
    const auto to_prune = flags_.set.prunes ? prune_set(session_, target_, flags_.set, specs_)
                                            : Result<Json>(Json::array());
    if (const Status checked = to_prune ? check() : to_prune.error(); !checked) {
      return fail("apply", checked.error());
    }
    if (const auto exit = apply_at_scheduler(*to_prune)) {
      return *exit;
    }
    const int exit = flags_.atomic ? submit_apps(specs_) : apply_in_order();
    if (exit != exit_success || to_prune->items().empty()) {
      return exit;
    }
    const auto pruned = prune_set(session_, target_, flags_.set, specs_, &*to_prune);
    if (!pruned) {
      return fail("apply", with_context("all is applied, but pruning failed", pruned.error()));
    }
    print_pruned(session_, target_, *pruned, options_.as_json());
    return exit_success;
  }

 private:
  // nullopt: it is too large for the scheduler to store, so this command sends each object.
  std::optional<int> apply_at_scheduler(const Json& leaving) {
    std::vector<std::vector<Spec>> steps;
    for (const Spec& spec : specs_) {
      if (const int exit =
              is_ensemble(spec) ? check_room_for_ensemble(session_, target_, spec) : exit_success;
          exit != exit_success) {
        return exit;
      }
      (flags_.atomic && !steps.empty() ? steps.back() : steps.emplace_back()).push_back(spec);
    }
    Json kept = leaving.items().empty() ? Json() : Json::array();
    const Json body = request_for(steps, leaving, &kept);
    if (steps.empty() && body.find("prune") == nullptr) {
      print_pruned(session_, target_, leaving, options_.as_json());
      return exit_success;
    }
    const auto sendable = json::parse(json::to_string(body));
    if (!sendable) {
      const std::string& why = sendable.error().message;
      if (std::ranges::any_of(specs_, &Spec::is_route)) {
        return fail("apply", Error{ErrorCode::unsupported, "routes cannot be applied: " + why});
      }
      if (flags_.detaches) {
        return fail("apply", Error{ErrorCode::unsupported, "--detach is not possible: " + why});
      }
      if (steps.size() > 1) {
        stdio::println(stderr, " warning: this apply stops if the command does: {}", why);
      }
      return std::nullopt;
    }
    const auto apply = call_applies(session_, target_, "POST", "", body);
    if (!apply) {
      return fail("apply", apply.error());
    }
    const std::string id((*apply)["id"].as_string());
    if (!flags_.detaches) {
      return follow_apply(session_, target_, options_, id, steps, kept);
    }
    stdio::println("{}", options_.as_json() ? json::to_string(*apply)
                                            : as_typed(" accepted   follow: synod wait " + id));
    return exit_success;
  }

  Json request_for(const std::vector<std::vector<Spec>>& steps, const Json& leaving, Json* kept) {
    Json list = Json::array();
    for (const std::vector<Spec>& step : steps) {
      Json objects = Json::array();
      for (const Spec& spec : step) {
        objects.push(is_ensemble(spec) ? spec.json : with_set(spec));
      }
      const char* kind = step.front().is_job         ? "job"
                         : step.front().is_route     ? "route"
                         : is_ensemble(step.front()) ? "ensemble"
                                                     : "app";
      list.push(Json::object({{"kind", kind}, {"objects", std::move(objects)}}));
    }
    Json body = Json::object(
        {{"steps", std::move(list)}, {"canary", flags_.canary}, {"pull", flags_.pulls}});
    Json apps = Json::array();
    Json jobs = Json::array();
    Json routes = Json::array();
    for (const Json& one : leaving.items()) {
      if (one["action"].as_string() == "keep" && !one["in_use"].as_bool()) {
        kept->push(one);
      } else {
        (one["kind"].as_string() == "job"     ? jobs
         : one["kind"].as_string() == "route" ? routes
                                              : apps)
            .push(one["id"]);
      }
    }
    return kept->items().size() == leaving.items().size()
               ? body
               : body.set("prune", Json::object({{"applySet", flags_.set.set_of(session_, specs_)},
                                                 {"apps", apps},
                                                 {"jobs", jobs},
                                                 {"routes", routes}}));
  }

  std::string canary_query() const {
    return flags_.canary.empty() ? "" : "&canary=" + http::percent_encode(flags_.canary);
  }

  Status check() {
    std::string notes;
    for (const std::vector<Spec>& batch : batches_to_check(specs_)) {
      SYNOD_TRY_ASSIGN(const Json planned,
                       plan_specs(session_, target_, batch, "check=true" + canary_query()));
      for (const Json& app : planned["apps"].items()) {
        if (!app["reset"].items().empty() && app["action"].as_string() != "none") {
          notes += fmt::format(" {}: resets {}, which the file no longer sets\n",
                               app["name"].as_string(), joined_names(app["reset"]));
        }
        if (!app["kept"].items().empty() && !app["partial"].as_bool()) {
          notes += fmt::format(" {}: {}\n", app["name"].as_string(), kept_in_words(app));
        }
      }
    }
    stdio::print("{}", options_.as_json() ? "" : notes);
    return {};
  }

  int apply_in_order() {
    for (std::size_t i = 0; i < specs_.size(); ++i) {
      const Spec& spec = specs_[i];
      const SpecKind kind = kind_of(spec);
      const int exit = kind == SpecKind::job ? submit_job(spec)
                       : kind == SpecKind::ensemble
                           ? apply_ensemble(session_, target_, options_, spec)
                           : submit_apps({spec});
      if (exit != exit_success) {
        if (!options_.as_json()) {
          tell_how_far(specs_, i);
        }
        return exit;
      }
    }
    return exit_success;
  }

  Json with_set(const Spec& spec) {
    return Json(spec.json).set(services::apply_set_field, flags_.set.set_of(session_, spec));
  }

  // As one deployment.
  int submit_apps(const std::vector<Spec>& apps) {
    const auto rejection = [&apps](const http::Response& response) {
      return Error{code_of_rejection(response), rejection_of_list(response, apps)};
    };
    Submission all{
        {},
        "PUT",
        "/synod/v1/apply/apps?force=true" + canary_query() + (flags_.pulls ? "&pull=true" : ""),
        Json::array(),
        rejection};
    for (const Spec& app : apps) {
      all.apps.push_back(app.name());
      all.body.push(with_set(app));
    }
    return submit_and_follow(session_, target_, options_, all);
  }

  int submit_job(const Spec& job) {
    const auto stored =
        change_jobs(session_, target_, "PUT", "/synod/v1/apply/jobs", with_set(job));
    if (!stored) {
      return fail("apply", rejection_of_job(job, stored.error()));
    }
    stdio::println("{}", options_.as_json()
                             ? json::to_string(*stored)
                             : fmt::format(" {}: applied from {}", job.name(), job.file->path));
    return exit_success;
  }

  Session& session_;
  const Target& target_;
  const ChangeOptions& options_;
  const ApplyFlags& flags_;
  const std::vector<Spec>& specs_;
};

int apply_paths(const ChangeOptions& options, const ApplyFlags& flags,
                const std::vector<std::string>& paths) {
  const auto specs = read_sources(paths, flags.set);
  if (!specs) {
    return fail("apply", specs.error());
  }
  if (!json::parse("[" + flags.canary + "]")) {
    return fail("apply",
                Error{ErrorCode::invalid_argument,
                      "--canary is a percentage of the requests, or several: 20,50"},
                "synod apply web.yaml --canary 20");
  }
  for (const Spec& spec : *specs) {
    if (flags.atomic && (spec.is_job || spec.is_route || is_ensemble(spec))) {
      return fail("apply", Error{ErrorCode::invalid_argument,
                                 fmt::format("{} is {}, which --atomic cannot include", spec.name(),
                                             spec.is_job     ? "a job"
                                             : spec.is_route ? "a route"
                                                             : "an ensemble")});
    }
  }
  warn_of_ignored_fields(*specs);
  Session session;
  const auto target = find_target(session, options.target);
  return target ? Applier(session, *target, options, flags, *specs).run()
                : fail("apply", target.error());
}

}  // namespace

int apply_files(const std::vector<std::string>& arguments, OtherFormat& other) {
  TargetOptions options;
  ChangeOptions change{"apply", {}, options};
  ApplyFlags how;
  std::vector<std::string> promoted;
  std::vector<std::string> files;
  std::vector<std::string> named;  // by -f
  Flags flags("apply");
  add_target_flags(flags, &options);
  add_timeout_flag(flags, &change.limit);
  flags.list("file,-f=FILE", &named, "the same as FILE");
  flags.text("canary=PERCENT", &how.canary,
             "first send this percentage of the requests to the new version: 20, or 20,50");
  flags.toggle("atomic", &how.atomic,
               "submit all apps as one deployment: if one is invalid, none is changed");
  flags.toggle("pull", &how.pulls, "ask the registry again, and deploy image tags that have moved");
  flags.list("go-on=APP", &promoted, "the same as `synod promote APP`");
  flags.toggle("detach", &how.detaches,
               "return once the cluster has stored the apply; see `synod wait`");
  std::string cancelled;
  flags.text("cancel=ID", &cancelled, "in place of FILE: begin no further step of that apply");
  how.set.add_to(flags);
  other.add_flags(flags);
  flags.rest("FILE", &files, files_help);
  flags.footer(
      "All files are checked first. Without --atomic, apps are then deployed one after another:\n"
      "dependencies first, then in the order of the files, and jobs last. A final failure stops\n"
      "the apply. Otherwise it continues without this command.\n"
      "Exit code: 0 succeeded or paused, 1 failed or rolled back, 2 invalid, 4 timed out.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  files.append_range(named);
  if (!promoted.empty() && files.empty()) {
    return promote_apps(change, promoted);
  }
  if (flags.given().contains("cancel")) {
    return files.empty() && names_apply(cancelled)
               ? cancel_apply(change, cancelled)
               : fail("apply",
                      Error{ErrorCode::invalid_argument,
                            "--cancel takes an ID such as apply:3f2a9c01d4e7, and no FILE"},
                      "synod status");
  }
  if (files.empty()) {
    return fail("apply", Error{ErrorCode::invalid_argument, "missing argument FILE"},
                "synod apply web.yaml");
  }
  if (const Status right = how.set.check(files); !right) {
    return fail("apply", right.error(), "synod apply --prune deploy/");
  }
  if (const auto exit = run_other_format(other, files, flags, change)) {
    return *exit;
  }
  return apply_paths(change, how, files);
}

}  // namespace synod::cli
