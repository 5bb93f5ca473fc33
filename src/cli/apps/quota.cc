// `synod quota`: what the apps and jobs of a folder may want, and what they want. It is the quota
// of the role of that name, which frameworks have as well.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <optional>

#include "cli/client/json_summary.h"
#include "cli/client/state_quotas.h"
#include "platform/access/namespace_state.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/session/cluster_view.h"
#include "server/session/proof.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr char form[] = "synod quota /shop cpus=40 mem=128GB instances=500";

struct QuotaFlags {
  TargetOptions target;
  std::vector<std::string> words;
  bool force = false;
};

struct Amount {
  std::string name;
  bool is_guaranteed = false;
  std::optional<double> value;  // none: there is to be none
};

bool is_size(const std::string& name) {
  return name == "mem" || name == "disk" || name == "max.mem" || name == "default.mem" ||
         name == "limits.mem";
}

Result<Amount> amount_from(const std::string& word) {
  constexpr std::string_view guaranteed = "guaranteed.";
  const std::size_t equals = word.find('=');
  Amount amount;
  amount.name = word.substr(0, equals);
  amount.is_guaranteed = amount.name.starts_with(guaranteed);
  amount.name.erase(0, amount.is_guaranteed ? guaranteed.size() : 0);
  const std::string value = equals == std::string::npos ? "" : word.substr(equals + 1);
  const bool is_counted =
      amount.name == "instances" || amount.name == "apps" || amount.name == "priority";
  const bool is_limit_only = is_counted || amount.name.ends_with(".mem");
  const bool is_known =
      (is_size(amount.name) || amount.name == "cpus" || amount.name == "gpus" || is_counted) &&
      !(is_limit_only && amount.is_guaranteed);
  if (!is_known || value.empty()) {
    return Error{ErrorCode::invalid_argument,
                 "\"" + word +
                     "\" is not a quota: use cpus=N, mem=SIZE, disk=SIZE, gpus=N, instances=N, "
                     "apps=N, priority=N, max.mem=SIZE, default.mem=SIZE, limits.mem=SIZE, "
                     "znodes=SIZE, keys=SIZE, private=yes|no, and "
                     "guaranteed.cpus=N and the like; NAME=none removes one"};
  }
  if (value == "none") {
    return amount;
  }
  if (is_size(amount.name)) {
    SYNOD_TRY_ASSIGN(amount.value, parse_mebibytes(value));
    return amount;
  }
  const auto number = json::parse(value);
  if (!number || number->as_double(-1) < 0) {
    return Error{ErrorCode::invalid_argument, amount.name + " is a number, not \"" + value + "\""};
  }
  if (amount.name == "priority" && (number->as_int(-1) < 0 || number->as_int(-1) > 100)) {
    return Error{ErrorCode::invalid_argument, "priority is a whole number from 0 to 100"};
  }
  amount.value = number->as_double(0);
  return amount;
}

// znodes=, keys= and private=, which the coordinators enforce. False: it is another word.
Result<bool> take_state_setting(const std::string& word, Json* settings) {
  const std::size_t equals = word.find('=');
  const std::string name = word.substr(0, equals);
  if (equals == std::string::npos || (name != "znodes" && name != "keys" && name != "private")) {
    return false;
  }
  const std::string value = word.substr(equals + 1);
  if (value == "none") {
    settings->set(name, Json());
  } else if (name == "private") {
    if (value != "yes" && value != "no") {
      return Error{ErrorCode::invalid_argument, "private is yes, no or none"};
    }
    settings->set(name, value == "yes");
  } else if (value.ends_with('%')) {
    const auto percent = json::parse(value.substr(0, value.size() - 1)).value_or({}).as_int(-1);
    if (percent < 0 || percent > 100) {
      return Error{ErrorCode::invalid_argument, "a share is a whole number from 0% to 100%"};
    }
    settings->set(name, Json::object({{"percent", percent}}));
  } else {
    constexpr double bytes_max = 1e18;
    SYNOD_TRY_ASSIGN(const double mebibytes, parse_mebibytes(value));
    const auto bytes = static_cast<std::int64_t>(std::min(mebibytes * (1 << 20), bytes_max));
    settings->set(name, Json::object({{"bytes", bytes}}));
  }
  return true;
}

// "/" has the defaults. `only`: as for list_quotas().
Json state_of_namespaces(Session& session, const Target& target, const std::string& only) {
  const Json known = read_state_quotas(session, target, true);
  const bool is_listed = known["namespaces"].find(only) != nullptr;
  Json shown = Json::object();
  for (const auto& [name, one] : known["namespaces"].members()) {
    if (only.empty() || name == (is_listed ? only : "/")) {
      shown.append_member(name, one);
    }
  }
  return shown;
}

void add_state_rows(const Json& state, std::vector<std::vector<std::string>>* rows) {
  for (const auto& [name, one] : state.members()) {
    const std::string whose = name == "/" ? "default" : name;
    for (const std::string store : {"znodes", "keys"}) {
      if (const Json* quota = one.find(store + "_quota")) {
        rows->push_back({whose, store,
                         name == "/" ? "-" : state_size_in_words(one[store + "_bytes"]),
                         "of " + state_size_in_words(*quota)});
      }
    }
    if (const Json* is_private = one.find("private")) {
      rows->push_back({whose, "private", is_private->as_bool() ? "yes" : "no", ""});
    }
  }
}

Status send_state_settings(Session& session, const Target& target, const std::string& place,
                           Json settings) {
  const bool sets_any = std::ranges::any_of(settings.members(), [](const auto& member) {
    const auto& [name, value] = member;
    return !value.is_null();
  });
  SYNOD_TRY(ask_rights(session, target, "POST", access::state_quotas_route,
                       settings.set("place", place)));
  stdio::println(" {} has its settings for znodes and keys; nothing stored is deleted",
                 place == "/" ? "the default" : place.c_str());
  const auto lacking = [&] {
    const Json now = read_state_quotas(session, target, true);
    return now["serving"].as_int() - now["enforcing"].as_int();
  };
  // A follower may be a moment behind.
  if (sets_any && lacking() > 0 && session.wait(Duration::seconds(1)) && lacking() > 0) {
    stdio::println(stderr,
                   " warning: not every coordinator enforces them: that needs "
                   "synod.rights in zoo.cfg");
  }
  return {};
}

// A folder at the top, as the role that it is.
Result<std::string> role_of(const std::string& folder) {
  std::string role = folder.starts_with('/') ? folder.substr(1) : folder;
  if (!role.empty() && role.back() == '/') {
    role.pop_back();
  }
  if (role.empty() || role.contains('/')) {
    return Error{ErrorCode::invalid_argument,
                 "a quota applies to a namespace, such as /shop, and to everything in it"};
  }
  return role;
}

std::string as_amount(const std::string& name, double value) {
  const std::string number = fmt::format("{:.12g}", value);  // 0.1 and 0.2 make 0.3
  return is_size(name) ? (value >= 1024 ? fmt::format("{:.4g} GB", value / 1024) : number + " MB")
                       : number;
}

Result<http::Response> call_about_quotas(Session& session, const Target& target, const Json& call,
                                         const std::string& query = "") {
  http::Request request;
  request.method = "POST";
  request.target = "/api/v1" + query;
  request.headers.set("content-type", "application/json");
  request.headers.set("accept", "application/json");
  request.body = json::to_string(call);
  allow_repetition(session, &request);  // these calls read or set a state
  return call_master(session, target, request);
}

Result<Json> quotas_of_roles(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const http::Response answer,
                   call_about_quotas(session, target, Json::object({{"type", "GET_QUOTA"}})));
  if (answer.status != 200) {
    return Error{ErrorCode::refused, sentence_of(answer)};
  }
  SYNOD_TRY_ASSIGN(const Json known, json::parse(answer.body));
  return known["get_quota"]["status"]["configs"];
}

// {"/shop": {"cpus": 10}}: the masters keep them, and the scheduler knows no amounts.
Json guarantees_of_folders(Session& session, const Target& target, const std::string& only) {
  Json all = Json::object();
  const auto configs = quotas_of_roles(session, target);
  if (!configs) {
    stdio::println(stderr, "synod quota: guarantees are not known: {}", configs.error().message);
    return all;
  }
  for (const Json& one : configs->items()) {
    Json amounts = Json::object();
    for (const auto& [name, amount] : one["guarantees"].members()) {
      amounts.append_member(name, amount["value"]);
    }
    const std::string folder = "/" + std::string(one["role"].as_string());
    if (!amounts.members().empty() && (only.empty() || folder == only)) {
      all.append_member(folder, amounts);
    }
  }
  return all;
}

// `only`: a folder, "/shop"; "": all.
int list_quotas(Session& session, const QuotaFlags& flags, const Target& target,
                const std::string& only) {
  http::Request request;
  request.target = "/synod/v1/quotas";
  const auto answer = call_services(session, target, std::move(request));
  if (!answer) {
    return fail("quota", answer.error());
  }
  const auto json = answer->status == 200 ? json::parse(answer->body) : Result<Json>(Error{});
  if (!json) {
    return fail("quota", Error{ErrorCode::refused, message_of(*answer)});
  }
  Json quotas = Json::array();
  for (const Json& folder : (*json)["quotas"].items()) {
    if (only.empty() || folder["folder"].as_string() == only) {
      quotas.push(folder);
    }
  }
  const Json guarantees = guarantees_of_folders(session, target, only);
  const Json state = state_of_namespaces(session, target, only);
  if (flags.target.output == "json") {
    print_json(Json(*json).set("quotas", quotas).set("guarantees", guarantees).set("state", state));
    return exit_success;
  }
  std::vector<std::vector<std::string>> rows;
  for (const Json& folder : quotas.items()) {
    for (const auto& [name, limit] : folder["limits"].members()) {
      const Json* wanted = folder["wanted"].find(name);
      const double used = folder["frameworks"][name].as_double(0);
      rows.push_back({std::string(folder["folder"].as_string()), name,
                      wanted == nullptr ? "-" : as_amount(name, wanted->as_double(0) + used),
                      "of " + as_amount(name, limit.as_double(0)) +
                          (used > 0 ? "; frameworks use " + as_amount(name, used) : "")});
    }
  }
  for (const auto& [folder, amounts] : guarantees.members()) {
    for (const auto& [name, amount] : amounts.members()) {
      rows.push_back(
          {folder, "guaranteed." + name, as_amount(name, amount.as_double(0)), "are guaranteed"});
    }
  }
  add_state_rows(state, &rows);
  if (rows.empty()) {
    const std::string none = only.empty() ? "no namespace has a quota" : only + " has no quota";
    stdio::println(" {} that you may see; set one with {}", none, form);
  } else {
    stdio::print("{}", table(rows));
  }
  return exit_success;
}

// A new memory quota also bounds each instance. One that an earlier release has set stays as it is.
void follow_memory_quota(const Json& limits, std::vector<Amount>* amounts) {
  const auto named = [amounts](const char* name) {
    return std::ranges::find_if(
        *amounts, [name](const Amount& one) { return one.name == name && !one.is_guaranteed; });
  };
  if (named("mem") != amounts->end() && named("max.mem") == amounts->end() &&
      limits["max.mem"] == limits["mem"]) {
    amounts->push_back({"max.mem", false, named("mem")->value});
  }
}

// What the role has, with the amounts that were named changed. Adds those that follow them.
Result<Json> changed(Session& session, const Target& target, const std::string& role,
                     std::vector<Amount>& amounts) {
  SYNOD_TRY_ASSIGN(const Json configs, quotas_of_roles(session, target));
  Json limits = Json::object();
  Json guarantees = Json::object();
  for (const Json& one : configs.items()) {
    if (one["role"].as_string() == role) {
      limits = one["limits"].is_null() ? limits : one["limits"];
      guarantees = one["guarantees"].is_null() ? guarantees : one["guarantees"];
    }
  }
  follow_memory_quota(limits, &amounts);
  for (const Amount& amount : amounts) {
    Json& all = amount.is_guaranteed ? guarantees : limits;
    Json others = Json::object();
    for (const auto& [name, value] : all.members()) {
      if (name != amount.name) {
        others.append_member(name, value);
      }
    }
    if (amount.value) {
      others.append_member(amount.name, Json::object({{"value", *amount.value}}));
    }
    all = std::move(others);
  }
  return Json::object({{"role", role}, {"limits", limits}, {"guarantees", guarantees}});
}

// A limit below what is wanted is always set: nothing ends for it. Guarantees that the agents
// cannot keep would stop all other folders.
Status send_quota(Session& session, const Target& target, const Json& quota,
                  const std::vector<Amount>& amounts, bool must_fit) {
  // Somebody else may have changed the other amounts.
  std::string only;
  for (const Amount& amount : amounts) {
    only += (amount.is_guaranteed ? "guarantees." : "limits.") + amount.name + ",";
  }
  SYNOD_TRY_ASSIGN(
      const http::Response answer,
      call_about_quotas(
          session, target,
          Json::object(
              {{"type", "UPDATE_QUOTA"},
               {"update_quota", Json::object({{"force", !must_fit},
                                              {"quota_configs", Json::array().push(quota)}})}}),
          "?only=" + http::percent_encode(only)));
  if (answer.status / 100 == 2) {
    return {};
  }
  const std::string why = sentence_of(answer);
  const std::string_view code = answer.headers.get("synod-error-code");
  if (code == "LimitBelowUsage") {
    return send_quota(session, target, quota, amounts, false);
  }
  if (code == "GuaranteesExceedCapacity") {
    return Error{ErrorCode::invalid_argument,
                 why.substr(0, why.rfind("; ")) +
                     ". No other namespace could start anything; --force sets it anyway"};
  }
  return Error{answer.status == 400 ? ErrorCode::invalid_argument : ErrorCode::refused, why};
}

int set_or_show_quota(Session& session, const QuotaFlags& flags, const Target& target) {
  // "synod quota cpus=4" must not be read as a question about a folder of that name.
  if (flags.words.front().contains('=')) {
    return fail("quota", Error{ErrorCode::invalid_argument, "name the namespace first"}, form);
  }
  std::vector<Amount> amounts;
  Json state = Json::object();
  const auto role = [&]() -> Result<std::string> {
    for (std::size_t i = 1; i < flags.words.size(); ++i) {
      SYNOD_TRY_ASSIGN(const bool is_taken, take_state_setting(flags.words[i], &state));
      if (!is_taken) {
        SYNOD_TRY_ASSIGN(Amount amount, amount_from(flags.words[i]));
        amounts.push_back(std::move(amount));
      }
    }
    return flags.words.front() == "/" && amounts.empty() ? std::string()
                                                         : role_of(flags.words.front());
  }();
  if (!role) {
    return fail("quota", role.error(), form);
  }
  if (!state.members().empty()) {
    const Status sent = send_state_settings(session, target, "/" + *role, state);
    if (!sent || amounts.empty()) {
      return sent ? exit_success : fail("quota", sent.error());
    }
  }
  if (amounts.empty()) {
    return list_quotas(session, flags, target, "/" + *role);
  }
  const auto quota = changed(session, target, *role, amounts);
  if (!quota) {
    return fail("quota", quota.error());
  }
  const bool guarantees_more = std::any_of(amounts.begin(), amounts.end(), [](const Amount& one) {
    return one.is_guaranteed && one.value;
  });
  if (const Status sent =
          send_quota(session, target, *quota, amounts, guarantees_more && !flags.force);
      !sent) {
    return fail("quota", sent.error());
  }
  const bool has_any =
      !(*quota)["limits"].members().empty() || !(*quota)["guarantees"].members().empty();
  stdio::println(" /{} has {}", *role,
                 has_any ? "its quota; running tasks keep running" : "no quota");
  if (const Json& most = (*quota)["limits"]["max.mem"]; !most.is_null()) {
    stdio::println(" each new instance is held to max.mem, whatever its own memory limit");
  }
  return exit_success;
}

}  // namespace

int quota_main(const std::vector<std::string>& arguments) {
  QuotaFlags quota;
  Flags flags("quota");
  add_target_flags(flags, &quota.target);
  flags.toggle("force", &quota.force, "accept a guarantee that exceeds the capacity of the agents");
  flags.rest("NAMESPACE", &quota.words,
             "/shop cpus=40 mem=128GB instances=500 sets a quota; /shop alone shows it; without a "
             "namespace all quotas are shown");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (quota.words.size() == 1 && (quota.words[0] == "ls" || quota.words[0] == "list")) {
    quota.words.clear();  // a namespace of that name is written /ls
  }
  if (quota.force && quota.words.size() < 2) {
    return fail("quota", Error{ErrorCode::invalid_argument, "--force is for setting a quota"},
                form);
  }
  if (quota.words.size() > 1) {
    summarize_as(quota.target.output);
  }
  Session session;
  const auto target = find_target(session, quota.target);
  if (!target) {
    return fail("quota", target.error());
  }
  return quota.words.empty() ? list_quotas(session, quota, *target, "")
                             : set_or_show_quota(session, quota, *target);
}

}  // namespace synod::cli
