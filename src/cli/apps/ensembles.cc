// `synod ensemble`: ZooKeeper-compatible ensembles that the cluster runs for its teams.
#include "cli/apps/ensembles.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <span>

#include "cli/client/json_summary.h"
#include "cli/client/named.h"
#include "cli/client/waiting.h"
#include "cli/client/without_quorum.h"
#include "orchestration/controllers/ensembles/ensemble_json.h"
#include "orchestration/services/core/names.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"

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
  std::vector<std::string> constraints;
  bool has_members = false;  // the flag was given
  bool wipe = false;
  bool force = false;
  Duration limit;
};

// "2/3"
std::string voters_of(const Json& ensemble) {
  const auto voting = std::ranges::count_if(ensemble["members"].items(), [](const Json& member) {
    return member["role"].as_string() == "leader" || member["role"].as_string() == "follower";
  });
  return fmt::format("{}/{}", voting, ensemble["definition"]["ensemble"]["members"].as_int());
}

// Empty while it has a quorum.
std::string recovery_advice(const Json& ensemble) {
  if (ensemble["state"].as_string() != "Failed") {
    return "";
  }
  const auto& members = ensemble["members"].items();
  const auto best =
      std::ranges::max_element(members, {}, [](const Json& one) { return one["slot"].as_int(); });
  if (best == members.end() || (*best)["slot"].as_int() == 0) {
    return as_typed(fmt::format(
        "no member with data responds; if all are lost for good: synod ensemble delete --wipe "
        "--force {}",
        ensemble["name"].as_string()));
  }
  return fmt::format("if a majority is lost for good: `synod data recover` from member {} on {}",
                     (*best)["id"].as_int(), (*best)["agent"].as_string());
}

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
    if (!all) {
      return fail(command_, all.error());
    }
    std::vector<std::vector<std::string>> rows = {{"NAME", "STATE", "MEMBERS", "CONNECT"}};
    for (const Json& one : (*all)["ensembles"].items()) {
      rows.push_back({std::string(one["name"].as_string()), std::string(one["state"].as_string()),
                      voters_of(one), std::string(one["connect"].as_string())});
    }
    stdio::print("{}", as_json_ ? json::to_pretty_string(*all) + "\n" : table(rows));
    return exit_success;
  }

  int show() {
    const auto ensemble = call("GET");
    if (!ensemble) {
      const auto lost = ensemble.error().code == ErrorCode::unreachable && !as_json_
                            ? tell_lost_quorum(session_, target_, command_)
                            : std::nullopt;
      return lost ? *lost : fail(command_, ensemble.error(), "synod ensemble list");
    }
    print(*ensemble);
    return exit_success;
  }

  int check_room(const Json& definition) {
    const Status fits = check_agents(definition["ensemble"]["members"].as_int());
    return fits ? exit_success : fail(command_, fits.error(), more_agents_advice());
  }

  int follow() { return wait_until_healthy(); }

  // Sends the change, and waits until it is carried out.
  int change(const char* method, const Json& body, const std::string& query = "",
             bool must_be_new = false) {
    if (const int exit = check_room(body); exit != exit_success) {
      return exit;
    }
    const auto sent = call(method, body, query, must_be_new);
    if (!sent) {
      return fail(command_, sent.error());
    }
    if (!query.empty() && (*sent)["members"].items().size() == 1 && !as_json_) {
      stdio::println(" {} has one member, so it stops for a moment", name_);
    }
    return wait_until_healthy();
  }

  int remove(const EnsembleFlags& flags) {
    const auto sent = call("DELETE", {}, fmt::format("?wipe={}", flags.wipe));
    if (!sent) {
      const bool keeps_data = sent.error().code == ErrorCode::already_exists && !flags.wipe;
      return keeps_data ? fail(command_,
                               Error{ErrorCode::permission_denied,
                                     name_ + " has data, which would be deleted with it"},
                               "synod ensemble delete --wipe " + name_)
                        : fail(command_, sent.error());
    }
    return wait_until_deleted(flags.force);
  }

 private:
  int wait_until_deleted(bool force) {
    constexpr Duration agents_patience = Duration::seconds(3);  // those that are there answer
    constexpr Duration advice_after = Duration::seconds(15);
    const std::string advice =
        "if that agent is gone for good: " + as_typed("synod ensemble delete --force " + name_);
    Waiting waiting(session_, limit_);
    do {
      const bool gives_up = force && waiting.elapsed() > agents_patience;
      const auto ensemble = gives_up ? call("DELETE", {}, "?force=true") : call("GET");
      if (!ensemble && ensemble.error().code == ErrorCode::not_found) {
        stdio::println(" {} was deleted", name_);
        return exit_success;
      }
      const std::string why =
          ensemble ? std::string((*ensemble)["message"].as_string()) : ensemble.error().message;
      const bool advises = !force && ensemble && waiting.elapsed() > advice_after;
      const std::string text = advises ? fmt::format("{}; {}", why, advice) : why;
      waiting.tell(name_, text, text);
    } while (waiting.goes_on());
    if (!force && !session_.interrupted()) {
      stdio::println(stderr, " {}: an agent has not confirmed the deletion; {}", name_, advice);
    }
    return stopped_waiting(waiting);
  }

  const char* more_agents_advice() const {
    return target_.file && !target_.joined ? "synod down, then synod up --agents N" : "synod nodes";
  }

  // Those who may not see the agents learn it from the ensemble's state.
  Status check_agents(std::int64_t members) {
    const auto view = read_cluster_view(session_, target_);
    const auto agents = view ? std::ssize(view->json["agents"].items()) : 0;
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
        const std::string why = app ? why_waiting(session_, target_, *app) : "";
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
      if (!ensemble && ensemble.error().code == ErrorCode::not_found) {
        return fail(command_, ensemble.error());
      }
      if (!ensemble) {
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
    stdio::println(stderr, " {}: {}; the change continues: {}", name_, waiting.how_it_ended(),
                   as_typed("synod ensemble show " + name_));
    return waiting.exit_code();
  }

  void print(const Json& ensemble) {
    if (as_json_) {
      return stdio::println("{}", json::to_pretty_string(ensemble));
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
    stdio::print(" {}: {}: {}\n connect: {}synod:2181 from tasks, or {}\n{}", name_,
                 ensemble["state"].as_string(), cause_of(ensemble), host,
                 ensemble["connect"].as_string(), table(rows));
    if (std::ranges::any_of(hosts,
                            [&](auto one) { return !one.empty() && hosts.count(one) > 1; })) {
      stdio::println(" warning: members share a machine, and would fail together");
    }
    if (const std::string_view why = ensemble["refusal"].as_string(); !why.empty()) {
      stdio::println(" a member cannot start: {}", why);
    }
    if (const std::string advice = recovery_advice(ensemble); !advice.empty()) {
      stdio::println(" {}", advice);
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
  Json own = Json::object({});
  if (flags.has_members || flags.words.front() == "create") {
    own.set("members", flags.members);
  }
  if (!flags.replace_after.empty()) {
    SYNOD_TRY_ASSIGN(const Duration after, parse_duration(flags.replace_after));
    own.set("replaceAfterSeconds", after.seconds());
  }
  Json definition = Json::object({{"ensemble", std::move(own)}});
  Json constraints = Json::array();
  for (const std::string& text : flags.constraints) {
    const std::size_t first = text.find(':');
    const std::size_t second = text.find(':', first + 1);
    if (first == std::string::npos || second == std::string::npos) {
      return Error{ErrorCode::invalid_argument, "--constraint is FIELD:OPERATOR:VALUE"};
    }
    constraints.push(Json::Array{text.substr(0, first), text.substr(first + 1, second - first - 1),
                                 text.substr(second + 1)});
    definition.set("constraints", constraints);
  }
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
    return definition ? command.change("PUT", *definition, "", true)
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

int check_room_for_ensemble(Session& session, const Target& target, const Spec& spec) {
  return EnsembleCommand(session, target, "apply", spec.name(), false, {}).check_room(spec.json);
}

int follow_ensemble(Session& session, const Target& target, const ChangeOptions& options,
                    const std::string& name) {
  return EnsembleCommand(session, target, options.command, name, options.as_json(), options.limit)
      .follow();
}

Result<Json> plan_ensemble(Session& session, const Target& target, const Spec& spec) {
  services::Faults faults;
  const Json wanted =
      services::ensemble_spec_to_json(services::ensemble_spec_from({}, spec.json, &faults));
  if (!faults.empty()) {
    return Error{ErrorCode::invalid_argument, spec.name() + ": " + services::in_words(faults)};
  }
  const auto now = EnsembleCommand(session, target, "plan", spec.name(), false, {}).call("GET");
  if (!now && now.error().code != ErrorCode::not_found) {
    return now.error();
  }
  Json fields = Json::array();
  for (const auto& [name, value] : wanted.members()) {
    const Json before = now ? (*now)["definition"][name] : Json();
    if (json::to_string(before) != json::to_string(value)) {
      fields.push(Json::object({{"path", name}, {"before", before}, {"after", value}}));
    }
  }
  const char* action = !now ? "create" : fields.items().empty() ? "none" : "update";
  return Json::object({{"name", spec.name()},
                       {"kind", "ensemble"},
                       {"action", action},
                       {"fields", std::move(fields)}});
}

Json all_ensembles(Session& session, const Target& target) {
  const auto all = EnsembleCommand(session, target, "status", "", false, {}).call("GET");
  return all ? (*all)["ensembles"] : Json::array();
}

bool needs_attention(const Json& ensemble) {
  const std::string_view state = ensemble["state"].as_string();
  return state != "Healthy" && state != "Progressing";
}

std::string ensemble_lines(const Json& ensembles) {
  constexpr std::size_t listed_max = 5;
  std::vector<const Json*> listed;
  for (const Json& one : ensembles.items()) {
    listed.push_back(&one);
  }
  std::ranges::stable_sort(listed, {}, [](const Json* one) { return !needs_attention(*one); });
  std::string lines;
  for (const Json* one : std::span(listed).first(std::min(listed.size(), listed_max))) {
    const std::string_view state = (*one)["state"].as_string();
    const std::string advice = recovery_advice(*one);
    lines += fmt::format(
        " ensemble {}: {}, {} voters{}{}\n", (*one)["name"].as_string(), state, voters_of(*one),
        state == "Healthy" ? "" : fmt::format(": {}", (*one)["message"].as_string()),
        advice.empty() ? "" : "; " + advice);
  }
  return listed.size() <= listed_max
             ? lines
             : lines + as_typed(fmt::format("          {} more: synod ensemble list\n",
                                            listed.size() - listed_max));
}

std::optional<int> explain_ensemble(Session& session, const Target& target, const std::string& name,
                                    bool as_json) {
  EnsembleCommand command(session, target, "explain", plain_name(name), as_json, {});
  return !plain_name(name).empty() && command.call("GET") ? std::optional(command.show())
                                                          : std::nullopt;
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
  flags.list("constraint=FIELD:OPERATOR:VALUE", &options.constraints,
             "create: which agents may get a member, such as rack:IS:r1");
  flags.toggle("wipe", &options.wipe, "delete: also delete its data");
  flags.toggle("force", &options.force, "delete: stop waiting for agents that are gone");
  add_timeout_flag(flags, &options.limit);
  flags.rest("VERB", &options.words, "");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  options.has_members = flags.given().contains("members");
  if (options.words.front() == "delete") {
    summarize_as(options.target.output);
  }
  Session session;
  if (options.words.front() == "list" || options.words.front() == "show") {
    session.display_as(options.target.output);
  }
  const auto target = find_target(session, options.target);
  if (!target) {
    return fail("ensemble", target.error());
  }
  EnsembleCommand command(session, *target, "ensemble",
                          options.words.size() > 1 ? plain_name(options.words[1]) : "",
                          options.target.output == "json", options.limit);
  return run_ensemble_verb(command, options);
}

}  // namespace synod::cli
