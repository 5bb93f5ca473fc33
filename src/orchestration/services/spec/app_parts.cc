#include "orchestration/services/spec/app_parts.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "orchestration/mesos/probe_labels.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/services/spec/unknown_fields.h"
#include "platform/base/text/duration.h"

namespace synod::services {
namespace {

namespace v1 = ::mesos::v1;
using Json = json::Value;

constexpr std::array<std::string_view, 7> protocols = {
    "HTTP", "HTTPS", "TCP", "COMMAND", "MESOS_HTTP", "MESOS_HTTPS", "MESOS_TCP"};

constexpr std::array<std::string_view, 12> told_only = {
    "version",        "versionInfo",           "tasks",
    "tasksStaged",    "tasksRunning",          "tasksHealthy",
    "tasksUnhealthy", "deployments",           "lastTaskFailure",
    "taskStats",      "readinessCheckResults", "taskRateLimit"};

constexpr std::int64_t default_delay_seconds = 15;

// Marathon's other checks ignore delaySeconds.
bool has_own_delay(std::string_view protocol) {
  return protocol == "COMMAND" || protocol.starts_with("MESOS");
}

bool is_command_check(const Json& check) {
  return check["protocol"].as_string() == "COMMAND" || check["protocol"].as_string() == "IMAGE";
}

std::string place(const char* list, std::size_t index, const std::string& field) {
  return "/" + std::string(list) + "(" + std::to_string(index) + ")" +
         (field.empty() ? "" : "/" + field);
}

// A number from the JSON, or what Marathon takes if there is none.
void copy_number(const Json& from, const char* name, std::int64_t otherwise,
                 const std::string& where, Json* to, Faults* faults) {
  const Json* value = from.find(name);
  if (value != nullptr && value->as_int(-1) < 0) {
    faults->push_back({where + "/" + name, "error.expected.jsnumber", true});
  }
  to->set(name, value == nullptr ? otherwise : value->as_int());
}

// What it leaves out is the image's. An image without a check counts as an app without one does.
Json image_check_from(const Json& json, const std::string& where, Faults* faults) {
  constexpr std::int64_t healthy_after_seconds = 5;
  std::vector<std::string> known = {"gracePeriodSeconds", "intervalSeconds", "timeoutSeconds",
                                    "maxConsecutiveFailures"};
  Json check = Json::object({{"protocol", "IMAGE"}});
  for (const std::string& name : known) {
    if (json.find(name) != nullptr) {
      copy_number(json, name.c_str(), 0, where, &check, faults);
    }
  }
  copy_number(json, "delaySeconds", healthy_after_seconds, where, &check, faults);
  known.insert(known.end(), {"protocol", "delaySeconds"});
  reject_unknown_fields(json, where, known, faults);
  return check;
}

Json check_command_from(const Json& command, const std::string& where, Faults* faults) {
  const std::string_view text =
      command.is_string() ? command.as_string() : command["value"].as_string();
  const Json& argv = command["argv"];
  if (says_nothing(argv)) {
    if (text.empty()) {
      faults->push_back({where, "is required for a COMMAND check"});
    }
    return Json::object({{"value", text}});
  }
  if (!text.empty()) {
    faults->push_back({where, "must have either value or argv"});
  } else if (!argv.is_array() || argv.items().front().as_string().empty() ||
             !std::ranges::all_of(argv.items(), &Json::is_string)) {
    faults->push_back({where + "/argv", "must be a list of strings: a program and its arguments"});
  }
  return Json::object({{"argv", argv}});
}

Json check_from(const Json& json, std::size_t ports, const std::string& where, Faults* faults) {
  if (json["protocol"].as_string() == "IMAGE") {
    return image_check_from(json, where, faults);
  }
  reject_unknown_fields(
      json, where,
      {"protocol", "path", "portIndex", "port", "command", "gracePeriodSeconds", "intervalSeconds",
       "timeoutSeconds", "maxConsecutiveFailures", "delaySeconds", "ipProtocol", "ignoreHttp1xx",
       "healthCheckResults", "type"},
      faults);
  const std::string protocol(json.find("protocol") == nullptr ? "HTTP"
                                                              : json["protocol"].as_string());
  Json check = Json::object({{"protocol", protocol}});
  if (!std::ranges::contains(protocols, protocol)) {
    faults->push_back(
        not_allowed(where + "/protocol", fmt::format("{}", fmt::join(protocols, ", "))));
  }
  if (json["ipProtocol"].as_string() == "IPv6") {
    check.set("ipProtocol", "IPv6");
  }
  if (protocol == "COMMAND") {
    check.set("command", check_command_from(json["command"], where + "/command", faults));
  } else {
    if (protocol.contains("HTTP")) {
      check.set("path", json.find("path") == nullptr ? "/" : json["path"].as_string());
      if (json["ignoreHttp1xx"].as_bool()) {
        check.set("ignoreHttp1xx", true);
      }
    }
    if (json.find("port") != nullptr) {
      copy_number(json, "port", 0, where, &check, faults);
    } else {
      copy_number(json, "portIndex", 0, where, &check, faults);
      if (check["portIndex"].as_int() >= static_cast<std::int64_t>(ports)) {
        faults->push_back({where + "/portIndex",
                           "Health check port index must address an element "
                           "of the ports array"});
      }
    }
  }
  copy_number(json, "gracePeriodSeconds", 300, where, &check, faults);
  copy_number(json, "intervalSeconds", 60, where, &check, faults);
  copy_number(json, "timeoutSeconds", 20, where, &check, faults);
  copy_number(json, "maxConsecutiveFailures", 3, where, &check, faults);
  copy_number(json, "delaySeconds", default_delay_seconds, where, &check, faults);
  return check;
}

bool is_archive(std::string_view uri) {
  constexpr std::array<std::string_view, 9> endings = {
      ".tgz", ".tar.gz", ".tbz2", ".tar.bz2", ".txz", ".tar.xz", ".tar", ".zip", ".gz"};
  return std::any_of(endings.begin(), endings.end(),
                     [uri](std::string_view ending) { return uri.ends_with(ending); });
}

Json fetched(std::string_view uri, bool extract, bool executable, bool cache) {
  return Json::object(
      {{"uri", uri}, {"extract", extract}, {"executable", executable}, {"cache", cache}});
}

}  // namespace

bool says_nothing(const Json& value) {
  return value == Json() || (value.is_string() && value.as_string().empty()) ||
         (value.is_number() && value.as_double() == 0) || value == Json(false) ||
         (value.is_array() && value.items().empty()) ||
         (value.is_object() && value.members().empty());
}

bool is_told_only(std::string_view field) { return std::ranges::contains(told_only, field); }

Json without_member(const Json& object, std::string_view name) {
  Json kept = Json::object();
  for (const auto& [key, value] : object.members()) {
    if (key != name) {
      kept.append_member(key, value);
    }
  }
  return kept;
}

Json sorted(const Json& value) {
  if (value.is_array()) {
    Json array = Json::array();
    for (const Json& item : value.items()) {
      array.push(sorted(item));
    }
    return array;
  }
  if (!value.is_object()) {
    return value;
  }
  Json::Object members = value.members();
  std::stable_sort(members.begin(), members.end(),
                   [](const Json::Member& a, const Json::Member& b) { return a.first < b.first; });
  Json object = Json::object();
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (i + 1 == members.size() || members[i].first != members[i + 1].first) {  // the last counts
      object.append_member(members[i].first, sorted(members[i].second));
    }
  }
  return object;
}

std::string health_checks_from(const Json& checks, std::size_t ports, Faults* faults) {
  if (!checks.is_array()) {
    faults->push_back({"/healthChecks", "error.expected.jsarray", true});
    return "";
  }
  if (checks.items().size() > mesos::health_checks_max) {
    faults->push_back({"/healthChecks", "at most " + std::to_string(mesos::health_checks_max) +
                                            " health checks are supported"});
    return "";
  }
  Json all = Json::array();
  for (std::size_t i = 0; i < checks.items().size(); ++i) {
    all.push(check_from(checks.items()[i], ports, place("healthChecks", i, ""), faults));
  }
  if (std::ranges::count_if(all.items(), is_command_check) > 1) {
    faults->push_back({"/healthChecks", "only one of them may be a COMMAND or IMAGE check"});
  }
  return all.items().empty() ? "" : json::to_string(all);
}

// A health check's defaults would follow a failover minutes late.
std::string primary_check_from(const Json& check, std::size_t ports, Faults* faults) {
  if (says_nothing(check)) {
    return "";
  }
  if (check["protocol"].as_string() == "IMAGE") {
    faults->push_back(not_allowed("/primaryCheck/protocol", "HTTP, HTTPS, TCP, COMMAND"));
    return "";
  }
  Json read = check_from(check, ports, "/primaryCheck", faults);
  for (const auto& [name, value] : {std::pair("intervalSeconds", 1),
                                    {"timeoutSeconds", 5},
                                    {"maxConsecutiveFailures", 1},
                                    {"gracePeriodSeconds", 0},
                                    {"delaySeconds", 0}}) {
    if (check[name].is_null()) {
      read.set(name, value);
    }
  }
  if (read["maxConsecutiveFailures"].as_int() == 0) {
    faults->push_back({"/primaryCheck/maxConsecutiveFailures", "must be at least 1"});
  }
  return json::to_string(read);
}

std::string fetch_from(const Json& fetch, Faults* faults) {
  Json all = Json::array();
  for (std::size_t i = 0; i < fetch.items().size(); ++i) {
    const Json& one = fetch.items()[i];
    const std::string_view uri = one["uri"].as_string();
    if (uri.empty()) {
      faults->push_back({place("fetch", i, "uri"), "error.path.missing", true});
    }
    Json kept = fetched(uri, one["extract"].as_bool(true), one["executable"].as_bool(),
                        one["cache"].as_bool());
    reject_unknown_fields(one, place("fetch", i, ""),
                          {"uri", "extract", "executable", "cache", "destPath"}, faults);
    if (!one["destPath"].as_string().empty()) {
      kept.set("destPath", one["destPath"].as_string());
    }
    all.push(std::move(kept));
  }
  return all.items().empty() ? "" : json::to_string(all);
}

std::string fetch_from_uris(const Json& uris, Faults* faults) {
  Json all = Json::array();
  for (const Json& uri : uris.items()) {
    if (!uri.is_string()) {
      faults->push_back({"/uris", "error.expected.jsstring", true});
    }
    all.push(fetched(uri.as_string(), is_archive(uri.as_string()), false, false));
  }
  return all.items().empty() ? "" : json::to_string(all);
}

// Marathon asks some protocols from its own machine. Here the agent asks them all, beside the task:
// a check costs the scheduler nothing, and goes on while nobody leads.
std::optional<Duration> lingers_of(const core::App& app) {
  constexpr Duration usual = Duration::seconds(2);
  return labelled_time(app, "discovery.drain", app.ports.empty() ? Duration() : usual);
}

std::optional<Duration> labelled_time(const core::App& app, const std::string& name,
                                      Duration otherwise) {
  const auto label = app.labels.find(name);
  if (label == app.labels.end()) {
    return otherwise;
  }
  const auto time = text::parse_duration(label->second, Duration::seconds(1));
  return time && *time <= Duration::seconds(3600) ? time : std::nullopt;
}

namespace {

void fill_check_command(const Json& check, v1::CommandInfo* target) {
  const Json::Array& argv = check["command"]["argv"].items();
  if (check["protocol"].as_string() == "IMAGE") {
    target->set_value("false");  // the agent replaces the whole check (mesos/task_setup.h)
  } else if (argv.empty()) {
    target->set_value(std::string(check["command"]["value"].as_string()));
  } else {
    target->set_shell(false);
    target->set_value(std::string(argv.front().as_string()));
    for (const Json& word : argv) {
      target->add_arguments(std::string(word.as_string()));
    }
  }
}

void fill_health_check(const Json& check, const std::vector<std::uint32_t>& ports,
                       v1::HealthCheck* target) {
  const std::string_view protocol = check["protocol"].as_string();
  const auto index = static_cast<std::size_t>(check["portIndex"].as_int());
  const std::uint32_t port = check.find("port") != nullptr
                                 ? static_cast<std::uint32_t>(check["port"].as_int())
                             : index < ports.size() ? ports[index]
                                                    : 0;
  const bool is_ipv6 = check["ipProtocol"].as_string() == "IPv6";
  if (is_command_check(check)) {
    target->set_type(v1::HealthCheck::COMMAND);
    fill_check_command(check, target->mutable_command());
  } else if (protocol.ends_with("TCP")) {
    target->set_type(v1::HealthCheck::TCP);
    target->mutable_tcp()->set_port(port);
    if (is_ipv6) {
      target->mutable_tcp()->set_protocol(v1::NetworkInfo::IPv6);
    }
  } else {
    target->set_type(v1::HealthCheck::HTTP);
    target->mutable_http()->set_scheme(protocol.ends_with("S") ? "https" : "http");
    target->mutable_http()->set_port(port);
    target->mutable_http()->set_path(std::string(check["path"].as_string()));
    if (is_ipv6) {
      target->mutable_http()->set_protocol(v1::NetworkInfo::IPv6);
    }
  }
  // Marathon's own checks begin after five seconds; only those of agents have a delay of their own.
  target->set_delay_seconds(has_own_delay(protocol)
                                ? check["delaySeconds"].as_double()
                                : std::min(check["intervalSeconds"].as_double(), 5.0));
  target->set_interval_seconds(check["intervalSeconds"].as_double());
  target->set_timeout_seconds(check["timeoutSeconds"].as_double());
  target->set_grace_period_seconds(check["gracePeriodSeconds"].as_double());
  const std::int64_t failures = check["maxConsecutiveFailures"].as_int();
  target->set_consecutive_failures(failures == 0 ? UINT32_MAX
                                                 : static_cast<std::uint32_t>(failures));
}

}  // namespace

void fill_health_checks(const std::string& text, const std::vector<std::uint32_t>& ports,
                        v1::TaskInfo* task) {
  const auto parsed = json::parse(text);
  Json::Array checks = parsed ? parsed->items() : Json::Array();
  std::stable_partition(checks.begin(), checks.end(), is_command_check);
  for (const Json& check : checks) {
    v1::HealthCheck filled;
    fill_health_check(check, ports, &filled);
    mesos::add_health_check(filled, task);
  }
}

std::string primary_check_message(const std::string& text,
                                  const std::vector<std::uint32_t>& ports) {
  if (text.empty()) {
    return "";
  }
  const Json check = json::parse(text).value_or({});
  v1::HealthCheck filled;
  fill_health_check(check, ports, &filled);
  filled.set_delay_seconds(check["delaySeconds"].as_double());
  return filled.SerializeAsString();
}

// Stored checks have their defaults filled in, so the default cannot be told from a 15 that was
// set.
Duration startup_probe_delay(const std::string& text) {
  const auto checks = json::parse(text);
  Duration longest;
  for (const Json& check : checks ? checks->items() : Json::Array()) {
    const std::int64_t delay = std::min<std::int64_t>(check["delaySeconds"].as_int(), UINT32_MAX);
    if (has_own_delay(check["protocol"].as_string()) && delay != default_delay_seconds) {
      longest = std::max(longest, Duration::seconds(delay));
    }
  }
  return longest;
}

void fill_fetch(const std::string& text, v1::CommandInfo* target) {
  const auto all = json::parse(text);
  for (const Json& one : all ? all->items() : Json::Array()) {
    v1::CommandInfo::URI* uri = target->add_uris();
    uri->set_value(std::string(one["uri"].as_string()));
    uri->set_extract(one["extract"].as_bool());
    uri->set_executable(one["executable"].as_bool());
    uri->set_cache(one["cache"].as_bool());
    if (one.find("destPath") != nullptr) {
      uri->set_output_file(std::string(one["destPath"].as_string()));
    }
  }
}

}  // namespace synod::services
