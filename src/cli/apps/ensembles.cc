// `synod ensemble`: ZooKeeper-compatible ensembles that the cluster runs for its teams.
#include "cli/apps/ensembles.h"

#include <fmt/format.h>

#include <set>

#include "cli/client/cluster_view.h"
#include "cli/client/named.h"
#include "cli/client/services_client.h"
#include "cli/client/waiting.h"
#include "cli/config/commands.h"
#include "cli/config/flags.h"
#include "cli/config/typed.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/ensemble_json.h"

namespace synod::cli {
namespace {

using Json = json::Value;

struct EnsembleFlags {
  TargetOptions target;
  std::vector<std::string> words;
  std::int64_t members = 3;
  std::string cpus;
  std::string mem;
  std::string disk;
  std::string replace_after;
  bool wipe = false;
  bool force = false;
  Duration limit;
};

class EnsembleCommand {
 public:
  EnsembleCommand(Session& session, const Target& target, std::string command, std::string name,
                  bool as_json, Duration limit)
      : session_(session),
        target_(target),
        command_(std::move(command)),
        name_(std::move(name)),
        as_json_(as_json),
        limit_(limit) {}

  Result<Json> call(const char* method, const Json& body = {}, const std::string& query = "",
                    bool must_be_new = false) {
    http::Request request;
    request.method = method;
    request.target =
        "/synod/v1/ensembles" + (name_.empty() ? "" : "/" + http::percent_encode(name_)) + query;
    if (!body.is_null()) {
      request.headers.set("content-type", "application/json");
      request.body = json::to_string(body);
    }
    if (must_be_new) {
      request.headers.set("if-none-match", "*");
    }
    SYNOD_TRY_ASSIGN(const http::Response response,
                     call_services(session_, target_, std::move(request)));
    if (response.status / 100 == 2) {
      return json::parse(response.body);
    }
    return Error{
        response.status == 404   ? ErrorCode::not_found
        : response.status == 422 ? ErrorCode::invalid_argument
        : response.status == 409 ? ErrorCode::already_exists
                                 : ErrorCode::refused,
        response.status == 404 ? message_of(response) : name_ + ": " + message_of(response)};
  }

  int list() {
    const auto all = call("GET");
    if (!all.ok()) {
      return fail(command_, all.error());
    }
    std::vector<std::vector<std::string>> rows = {{"NAME", "STATE", "MEMBERS", "CONNECT"}};
    for (const Json& one : (*all)["ensembles"].items()) {
      const auto& members = one["members"].items();
      const auto voting = std::ranges::count_if(members, [](const Json& member) {
        return member["role"].as_string() == "leader" || member["role"].as_string() == "follower";
      });
      rows.push_back(
          {std::string(one["name"].as_string()), std::string(one["state"].as_string()),
           fmt::format("{}/{}", voting, one["definition"]["ensemble"]["members"].as_int()),
           std::string(one["connect"].as_string())});
    }
    fmt::print("{}", as_json_ ? json::to_pretty_string(*all) + "\n" : table(rows));
    return exit_success;
  }

  int show() {
    const auto ensemble = call("GET");
    if (!ensemble.ok()) {
      return fail(command_, ensemble.error(), "synod ensemble list");
    }
    print(*ensemble);
    return exit_success;
  }

  // Sends the change, and waits until it is carried out.
  int change(const char* method, const Json& body, const std::string& query = "",
             bool must_be_new = false) {
    if (const Status fits = check_agents(body["ensemble"]["members"].as_int()); !fits.ok()) {
      return fail(command_, fits.error(), "synod nodes");
    }
    const auto sent = call(method, body, query, must_be_new);
    if (!sent.ok()) {
      return fail(command_, sent.error());
    }
    if (!query.empty() && (*sent)["members"].items().size() == 1 && !as_json_) {
      fmt::print(" {} has one member, so it stops for a moment\n", name_);
    }
    return wait_until_healthy();
  }

  int remove(const EnsembleFlags& flags) {
    const auto sent = call("DELETE", {}, fmt::format("?wipe={}&force={}", flags.wipe, flags.force));
    if (!sent.ok()) {
      const bool keeps_data = sent.error().code == ErrorCode::already_exists && !flags.wipe;
      return keeps_data ? fail(command_,
                               Error{ErrorCode::permission_denied,
                                     name_ + " has data, which would be deleted with it"},
                               "synod ensemble delete --wipe " + name_)
                        : fail(command_, sent.error());
    }
    Waiting waiting(session_, limit_);
    do {
      const auto ensemble = call("GET");
      if (!ensemble.ok() && ensemble.error().code == ErrorCode::not_found) {
        fmt::print(" {} was deleted\n", name_);
        return exit_success;
      }
      const std::string why = ensemble.ok() ? std::string((*ensemble)["message"].as_string())
                                            : ensemble.error().message;
      waiting.tell(
          name_, why,
          why + "; if it is gone for good: " + as_typed("synod ensemble delete --force " + name_));
    } while (waiting.goes_on());
    return stopped_waiting(waiting);
  }

 private:
  // Those who may not see the agents learn it from the ensemble's state.
  Status check_agents(std::int64_t members) {
    const auto view = read_cluster_view(session_, target_);
    const auto agents = view.ok() ? std::ssize(view->json["agents"].items()) : 0;
    return agents == 0 || members <= agents
               ? Status()
               : Error{ErrorCode::invalid_argument,
                       fmt::format("{} members need as many agents, and there are {}", members,
                                   agents)};
  }

  std::string cause_of(const Json& ensemble) {
    std::string cause(ensemble["message"].as_string());
    for (const Json& member : ensemble["members"].items()) {
      if (member["role"].as_string() == "pending") {
        const auto app = find_app(session_, target_, std::string(member["app"].as_string()));
        const std::string why = app.ok() ? why_waiting(session_, target_, *app) : "";
        return why.empty() ? cause : fmt::format("{} without a member: {}", cause, why);
      }
      if (!member["error"].as_string().empty()) {
        cause += fmt::format("; member {}: {}", member["id"].as_int(), member["error"].as_string());
      }
    }
    return cause;
  }

  int wait_until_healthy() {
    Waiting waiting(session_, limit_);
    do {
      const auto ensemble = call("GET");
      if (!ensemble.ok() && ensemble.error().code == ErrorCode::not_found) {
        return fail(command_, ensemble.error());
      }
      if (!ensemble.ok()) {
        waiting.tell(name_, "no scheduler", ensemble.error().message);
      } else if ((*ensemble)["state"].as_string() == "Healthy") {
        print(*ensemble);
        return exit_success;
      } else if (const std::string_view why = (*ensemble)["refusal"].as_string(); !why.empty()) {
        return fail(command_,
                    Error{ErrorCode::permission_denied,
                          fmt::format("{} is stored, but a member cannot start: {}", name_, why)},
                    "synod ensemble show " + name_);
      } else if (const std::string_view kind = (*ensemble)["message"].as_string();
                 !as_json_ && waiting.is_due(kind)) {
        waiting.tell(name_, kind, cause_of(*ensemble));
      }
    } while (waiting.goes_on());
    return stopped_waiting(waiting);
  }

  int stopped_waiting(const Waiting& waiting) const {
    fmt::print(stderr, " {}: {}; the change continues: {}\n", name_, waiting.how_it_ended(),
               as_typed("synod ensemble show " + name_));
    return waiting.exit_code();
  }

  void print(const Json& ensemble) {
    if (as_json_) {
      return fmt::print("{}\n", json::to_pretty_string(ensemble));
    }
    std::string host;
    for (std::string rest = name_; !rest.empty(); rest = services::core::group_of(rest)) {
      host += services::core::last_of(rest) + ".";
    }
    std::vector<std::vector<std::string>> rows = {
        {"MEMBER", "ROLE", "AGENT", "ADDRESS", "VERSION"}};
    std::multiset<std::string_view> hosts;
    for (const Json& member : ensemble["members"].items()) {
      rows.push_back({std::to_string(member["id"].as_int())});
      for (const char* field : {"role", "agent", "address", "version"}) {
        rows.back().emplace_back(member[field].as_string().empty() ? "-"
                                                                   : member[field].as_string());
      }
      hosts.insert(member["host"].as_string());
    }
    fmt::print(" {}: {}: {}\n connect: {}synod:2181 from tasks, or {}\n{}", name_,
               ensemble["state"].as_string(), cause_of(ensemble), host,
               ensemble["connect"].as_string(), table(rows));
    if (std::ranges::any_of(hosts,
                            [&](auto one) { return !one.empty() && hosts.count(one) > 1; })) {
      fmt::print(" warning: members share a machine, and would fail together\n");
    }
    if (const std::string_view why = ensemble["refusal"].as_string(); !why.empty()) {
      fmt::print(" a member cannot start: {}\n", why);
    }
    if (ensemble["state"].as_string() == "Failed") {
      fmt::print(" if a majority is lost for good: `synod data recover` on a surviving member\n");
    }
  }

  Session& session_;
  const Target& target_;
  std::string command_;
  std::string name_;
  bool as_json_;
  Duration limit_;
};

// The scheduler checks the values, units included.
Result<Json> ensemble_from_flags(const EnsembleFlags& flags) {
  Json own = Json::object({{"members", flags.members}});
  if (!flags.replace_after.empty()) {
    SYNOD_TRY_ASSIGN(const Duration after, parse_duration(flags.replace_after));
    own.set("replaceAfterSeconds", after.seconds());
  }
  Json definition = Json::object({{"ensemble", std::move(own)}});
  if (!flags.cpus.empty()) {
    definition.set("cpus", json::parse(flags.cpus).value_or(Json(flags.cpus)));
  }
  for (const auto& [name, size] : {std::pair("mem", &flags.mem), {"disk", &flags.disk}}) {
    if (!size->empty()) {
      SYNOD_TRY_ASSIGN(const double mebibytes, parse_mebibytes(*size));
      definition.set(name, mebibytes);
    }
  }
  return definition;
}

int run_ensemble_verb(EnsembleCommand& command, const EnsembleFlags& flags) {
  const std::string& verb = flags.words.front();
  if (verb == "create") {
    const auto definition = ensemble_from_flags(flags);
    return definition.ok() ? command.change("PUT", *definition, "", true)
                           : fail("ensemble", definition.error());
  }
  if (verb == "scale") {
    const Json count = json::parse(flags.words[2]).value_or(Json(flags.words[2]));
    return command.change("PATCH",
                          Json::object({{"ensemble", Json::object({{"members", count}})}}));
  }
  return verb == "list"      ? command.list()
         : verb == "show"    ? command.show()
         : verb == "restart" ? command.change("POST", {}, "?restart=true")
                             : command.remove(flags);
}

}  // namespace

int apply_ensemble(Session& session, const Target& target, const ChangeOptions& options,
                   const Spec& spec) {
  return EnsembleCommand(session, target, options.command, spec.name(), options.as_json(),
                         options.limit)
      .change("PUT", spec.json);
}

Result<Json> plan_ensemble(Session& session, const Target& target, const Spec& spec) {
  services::Faults faults;
  const Json wanted =
      services::ensemble_spec_to_json(services::ensemble_spec_from({}, spec.json, &faults));
  if (!faults.empty()) {
    return Error{ErrorCode::invalid_argument, spec.name() + ": " + services::in_words(faults)};
  }
  const auto now = EnsembleCommand(session, target, "plan", spec.name(), false, {}).call("GET");
  if (!now.ok() && now.error().code != ErrorCode::not_found) {
    return now.error();
  }
  Json fields = Json::array();
  for (const auto& [name, value] : wanted.members()) {
    const Json before = now.ok() ? (*now)["definition"][name] : Json();
    if (json::to_string(before) != json::to_string(value)) {
      fields.push(Json::object({{"path", name}, {"before", before}, {"after", value}}));
    }
  }
  const char* action = !now.ok() ? "create" : fields.items().empty() ? "none" : "update";
  return Json::object({{"name", spec.name()},
                       {"kind", "ensemble"},
                       {"action", action},
                       {"fields", std::move(fields)}});
}

int ensemble_main(const std::vector<std::string>& arguments) {
  EnsembleFlags options;
  Flags flags("ensemble");
  add_target_flags(flags, &options.target);
  flags.number("members", &options.members, "create: 1, 3, 5, 7 or 9");
  flags.text("cpus=NUMBER", &options.cpus, "create: CPUs of each member; 0.1 by default");
  flags.text("mem=SIZE", &options.mem, "create: memory of each member; 256 MiB by default");
  flags.text("disk=SIZE", &options.disk, "create: disk space of each member; 1 GiB by default");
  flags.text("replace-after=DURATION", &options.replace_after,
             "create: replace a member that does not respond for this long; 10m by default");
  flags.toggle("wipe", &options.wipe, "delete: also delete its data");
  flags.toggle("force", &options.force, "delete: stop waiting for agents that are gone");
  add_timeout_flag(flags, &options.limit);
  flags.rest("VERB", &options.words, "");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  Session session;
  const auto target = find_target(session, options.target);
  if (!target.ok()) {
    return fail("ensemble", target.error());
  }
  EnsembleCommand command(session, *target, "ensemble",
                          options.words.size() > 1 ? plain_name(options.words[1]) : "",
                          options.target.output == "json", options.limit);
  return run_ensemble_verb(command, options);
}

}  // namespace synod::cli
