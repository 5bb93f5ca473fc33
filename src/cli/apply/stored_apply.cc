#include "cli/apply/stored_apply.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/apply/requests.h"
#include "cli/apps/ensembles.h"
#include "cli/apps/unreachable_tasks.h"
#include "cli/apps/validate.h"
#include "cli/client/job_client.h"
#include "cli/client/named.h"
#include "cli/client/waiting.h"
#include "network/routing/issuer.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

using Json = json::Value;

class ApplyFollower {
 public:
  ApplyFollower(Session& session, const Target& target, const ChangeOptions& options,
                std::string id)
      : session_(session), target_(target), options_(options), id_(std::move(id)) {}

  int follow(const std::vector<std::vector<Spec>>& steps, const Json& kept) {
    const bool prunes = kept.is_array();
    int exit = exit_success;
    for (std::size_t i = 0; i < steps.size() && exit == exit_success; ++i) {
      exit = follow_step(i, steps[i], steps.size() > 1 || prunes);
      if (state() == "paused" && step()["state"].as_string() == "pending") {
        stdio::println(options_.as_json() ? stderr : stdout, " {} waits for the promotion",
                       steps[i].front().name());
        tell_rest();
        return exit_success;
      }
    }
    exit = exit == exit_success ? follow_end(steps.size(), kept) : exit;
    if (exit != exit_success && (steps.size() > 1 || prunes)) {
      tell_rest();
    }
    return exit;
  }

 private:
  std::string_view state() const { return last_["state"].as_string(); }
  const Json& step() const {
    return last_["steps"].items().empty() ? last_["steps"] : last_["steps"].items().front();
  }

  // While the apply runs and that step is in this state. Past the last step, the state is "".
  int wait_while(std::size_t index, std::string_view step_state) {
    Waiting waiting(session_, options_.limit);
    do {
      auto apply = call_applies(session_, target_, "GET", fmt::format("/{}?step={}", id_, index));
      if (apply) {
        last_ = *std::move(apply);
        // Until the scheduler has looked at it, nobody knows whether it is waited for.
        const bool is_new =
            step()["assessed"] == Json(false) && step()["state"].as_string() == "running";
        if (state() != "running" || (step()["state"].as_string() != step_state && !is_new)) {
          return exit_success;
        }
        if (step_state == "running" && last_["crash_loop"].as_bool()) {
          return tell_end();
        }
        if (const std::string why(last_["message"].as_string());
            step_state != "running" && !why.empty() && !options_.as_json()) {
          waiting.tell(id_, why, why);
        }
      } else if (apply.error().code == ErrorCode::not_found ||
                 apply.error().code == ErrorCode::permission_denied) {
        return fail("apply", apply.error());
      } else if (!options_.as_json()) {
        waiting.tell(id_, "no scheduler", apply.error().message);
      }
      // Most of these waits are for one write.
    } while (waiting.elapsed() < Duration::millis(100) ? session_.wait(Duration::millis(10))
                                                       : waiting.goes_on());
    stdio::println(stderr, " {}: {}; it continues", id_, waiting.how_it_ended());
    return waiting.exit_code();
  }

  int follow_step(std::size_t index, const std::vector<Spec>& specs, bool has_others) {
    if (const int exit = wait_while(index, "pending"); exit != exit_success) {
      return exit;
    }
    const std::string_view now = step()["state"].as_string();
    if (now == "skipped" || (now == "pending" && state() == "paused")) {
      return exit_success;
    }
    if (now == "pending" || (now == "failed" && last_.find("rejection") != nullptr)) {
      return now == "pending" ? tell_end() : fail("apply", rejection_of(specs));
    }
    for (const Json& warning : step()["warnings"].items()) {
      print_warning_field(warning.as_string());
    }
    if (step()["unready"].as_bool()) {
      stdio::println(stderr, " warning: {0} is unchanged, and not ready: {1}", specs.front().name(),
                     as_typed("synod explain " + specs.front().name()));
      return exit_success;
    }
    const int shown = show_step(specs.front());
    if (shown != exit_success && (shown != exit_failed || !has_others || session_.interrupted())) {
      return shown;
    }
    // The scheduler decides whether the next step begins.
    if (const int exit = wait_while(index, "running"); exit != exit_success) {
      return exit;
    }
    const std::string_view end = step()["state"].as_string();
    return end == "succeeded" || end == "paused" ? exit_success
           : shown == exit_success               ? tell_end()
                                                 : shown;
  }

  int show_step(const Spec& first) {
    if (first.is_route) {
      stdio::println("{}", options_.as_json()
                               ? json::to_string(first.json)
                               : fmt::format(" {}: applied from {}",
                                             routing::typed_name(first.name()), first.file->path));
    } else if (first.is_job && options_.as_json()) {
      const std::string path =
          "/v1/jobs/" + http::percent_encode(job_id_of(first.name())) + "?embed=schedules";
      stdio::println("{}",
                     json::to_string(
                         change_jobs(session_, target_, "GET", path, {}).value_or(Json::object())));
    } else if (first.is_job) {
      stdio::println(" {}: applied from {}", first.name(), first.file->path);
    } else if (is_ensemble(first)) {
      return follow_ensemble(session_, target_, options_, first.name());
    } else {
      return follow_deployment(session_, target_, options_,
                               std::string(step()["deployment"].as_string()))
          .value_or(exit_success);
    }
    return exit_success;
  }

  Error rejection_of(const std::vector<Spec>& specs) const {
    const Json& rejection = last_["rejection"];
    const http::Response response = http::json_response(
        static_cast<int>(rejection["status"].as_int()), json::to_string(rejection["body"]));
    const Spec& first = specs.front();
    const Error plain{
        response.status == 409 ? ErrorCode::already_exists : code_of_rejection(response),
        message_of(response, first.json)};
    return denial_of(response, session_.proof())
        .value_or(first.is_job ? rejection_of_job(first, plain)
                  : is_ensemble(first)
                      ? with_context(first.name(), plain)
                      : Error{code_of_rejection(response), rejection_of_list(response, specs)});
  }

  int follow_end(std::size_t steps, Json kept) {
    const bool prunes = kept.is_array();
    if (const int exit = wait_while(steps, ""); exit != exit_success) {
      return exit;
    }
    if (state() == "paused" && prunes) {
      stdio::println(options_.as_json() ? stderr : stdout,
                     " nothing is pruned until the promotion: {}", as_typed("synod wait " + id_));
    } else if (state() == "succeeded" && prunes) {
      for (const Json& one : last_["pruned"].items()) {
        kept.push(one);
      }
      print_pruned(session_, target_, kept, options_.as_json());
    }
    return state() == "paused" || state() == "succeeded" ? exit_success : tell_end();
  }

  int tell_end() const {
    return fail("apply", Error{ErrorCode::internal, std::string(last_["message"].as_string())});
  }

  void tell_rest() {
    const Json apply = session_.interrupted()
                           ? Json()
                           : call_applies(session_, target_, "GET", "/" + id_).value_or({});
    std::FILE* to = options_.as_json() ? stderr : stdout;
    stdio::print(to, "{}", progress_lines(apply));
    if (apply.is_null() || apply["state"].as_string() == "running") {
      stdio::println(
          to, "{}",
          as_typed(fmt::format(" the cluster applies the rest   follow: synod wait {0}   "
                               "stop: synod apply --cancel {0}",
                               id_)));
    }
  }

  Session& session_;
  const Target& target_;
  const ChangeOptions& options_;
  const std::string id_;
  Json last_;  // with one step
};

}  // namespace

Result<Json> call_applies(Session& session, const Target& target, const char* method,
                          const std::string& rest, const Json& body) {
  return change_jobs(session, target, method, "/synod/v1/applies" + rest, body);
}

int follow_apply(Session& session, const Target& target, const ChangeOptions& options,
                 const std::string& id, const std::vector<std::vector<Spec>>& steps,
                 const Json& kept) {
  return ApplyFollower(session, target, options, id).follow(steps, kept);
}

int cancel_apply(const ChangeOptions& options, const std::string& id) {
  Session session;
  const auto target = find_target(session, options.target);
  const auto apply = target
                         ? call_applies(session, *target, "DELETE", "/" + http::percent_encode(id))
                         : target.error();
  if (!apply) {
    return fail("apply", apply.error(), "synod status");
  }
  const std::string_view state = (*apply)["state"].as_string();
  stdio::print("{}",
               options.as_json() ? json::to_string(*apply) + "\n"
               : state == "cancelled"
                   ? fmt::format(" {} is cancelled; a deployment that has begun continues\n{}", id,
                                 progress_lines(*apply))
                   : fmt::format(" {} has already ended: {}\n", id, state));
  return exit_success;
}

std::string progress_lines(const Json& apply) {
  std::string lines;
  for (const auto& [state, title] : {std::pair("succeeded", "done"),
                                     {"paused", "paused"},
                                     {"skipped", "left to a later change"},
                                     {"pending", "not changed"}}) {
    std::vector<std::string> names;
    for (const Json& step : apply["steps"].items()) {
      for (const Json& path : step["paths"].items()) {
        if (step["state"].as_string() == state) {
          names.push_back(plain_name(std::string(path.as_string())));
        }
      }
    }
    lines += names.empty() ? "" : fmt::format(" {}: {}\n", title, fmt::join(names, ", "));
  }
  return lines;
}

void print_pruned(Session& session, const Target& target, const Json& pruned, bool as_json) {
  stdio::print("{}", as_json ? json::to_string(Json::object({{"pruned", pruned}})) + "\n"
                             : prune_lines(pruned, true));
  std::vector<std::string> ended;
  for (const Json& one : pruned.items()) {
    const std::string id(one["id"].as_string());
    if (one["action"].as_string() != "keep" && one["kind"].as_string() != "route") {
      ended.push_back(one["kind"].as_string() == "job" ? runs_of_job(job_id_of(id))
                                                       : plain_name(id));
    }
  }
  warn_of_unreachable_tasks(session, target, ended);
}

}  // namespace synod::cli
