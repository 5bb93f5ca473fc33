// Reads apps: field by field, with every fault and not only the first.
#include <algorithm>
#include <cmath>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/app_limits.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/app_ports.h"
#include "orchestration/services/spec/app_secrets.h"
#include "orchestration/services/spec/app_setup.h"
#include "orchestration/services/spec/canary.h"
#include "orchestration/services/spec/container.h"
#include "orchestration/services/spec/failover/fields.h"
#include "orchestration/services/spec/field_types.h"
#include "orchestration/services/spec/network/allow_from.h"
#include "orchestration/services/spec/pods.h"
#include "orchestration/services/spec/quantities.h"
#include "orchestration/services/spec/readiness.h"
#include "orchestration/services/spec/roles.h"
#include "orchestration/services/spec/scaling/autoscale.h"
#include "orchestration/services/spec/storage/claims.h"
#include "orchestration/services/spec/storage/replicas.h"
#include "orchestration/services/spec/unknown_fields.h"
#include "orchestration/services/spec/upgrade_policy.h"
#include "orchestration/services/spec/volumes.h"
#include "orchestration/services/spec/workload.h"
#include "orchestration/translate/output.h"
#include "orchestration/translate/process_limit.h"
#include "platform/base/text/strings.h"

namespace synod::services {
namespace {

using Json = json::Value;

class AppReader {
 public:
  enum class Origin { user, record };
  AppReader(const Json& json, Origin origin, core::App* app, Faults* faults)
      : json_(json), origin_(origin), app_(*app), faults_(*faults) {}

  void read(const std::string& group) {
    group_ = group;
    if (const Json* id = given("id")) {
      if (id->as_string().empty()) {
        form("id", "error.expected.jsstring");
      }
      app_.name = core::absolute_name(id->as_string(), group);
    }
    read_command();
    read_resources();
    read_all_ports();
    read_placement();
    read_strategies();
    read_files();
    read_texts("env", &app_.env);
    read_secrets({given("secrets"), given("env"), given("container")}, &app_, &faults_);
    read_texts("labels", &app_.labels);
    if (const Json* user = given("user")) {
      app_.user = std::string(user->as_string());
    }
    read_restarts();
    read_setup({given("files"), given("initSteps"), given("stopSignal"), given("check")}, &app_,
               &faults_);
    read_workload({given("mode"), given("restart"), given("stableIdentity"), given("colocate"),
                   given("rebalance"), given("priority"), given("minAvailable"),
                   json_.find("restartPolicy") != nullptr, json_.find("restartsMax") != nullptr},
                  &app_, &faults_);
    read_autoscale(given("autoscale"), &app_, &faults_);
    read_allow_from(given("allowFrom"), &app_, &faults_);
    refuse_others();
    read_kept_data();
    app_.stops_after = lease_length(app_);
    app_.image = image_of(app_);
    app_.lingers = lingers_of(app_).value_or(Duration());
    app_.keeps_all_output = false;
  }

 private:
  // Absent and null are the same. What was read is known from then on.
  const Json* given(const char* name) {
    known_.push_back(name);
    return json_.find(name);
  }
  void form(const std::string& field, const std::string& text) {
    faults_.push_back({"/" + field, text, true});
  }
  void rule(const std::string& field, const std::string& text) {
    faults_.push_back({"/" + field, text});
  }

  void read_milli(const char* name, std::int64_t least, std::int64_t* target) {
    const Json* value = given(name);
    if (value == nullptr) {
      return;
    }
    const Json plain = plain_quantity(name, *value);
    const double number = plain.as_double(-1);
    if (!plain.is_number()) {
      form(name, "error.expected.jsnumber");
    } else if (!(number * 1000 >= static_cast<double>(least)) || number > 1e12) {
      form(name, number > 0 ? "error.max" : "error.min");
    } else {
      *target = std::llround(number * 1000);
    }
  }
  void read_seconds(const char* name, Duration* target) {
    std::int64_t milli = target->millis();
    read_milli(name, 0, &milli);
    *target = Duration::millis(milli);
  }
  void read_count(const char* name, std::uint32_t* target) {
    const Json* value = given(name);
    if (value == nullptr) {
      return;
    }
    const std::int64_t number = value->as_int(-1);
    if (number < 0 || number > UINT32_MAX) {
      form(name,
           value->is_number() && value->as_double() < 0 ? "error.min" : "error.expected.jsnumber");
    } else {
      *target = static_cast<std::uint32_t>(number);
    }
  }
  void read_texts(const char* name, std::map<std::string, std::string>* target) {
    const Json* value = given(name);
    if (value == nullptr) {
      return;
    }
    if (!value->is_object()) {
      form(name, "error.expected.jsobject");
      return;
    }
    target->clear();
    for (const auto& [key, text] : value->members()) {
      const std::string field = std::string(name) + "(" + key + ")";
      const bool is_secret = target == &app_.env && text["secret"].is_string();
      if (is_secret && text.members().size() == 1) {
        continue;  // read_secrets() has it
      }
      if (!text.is_string()) {
        form(field, "error.expected.jsstring");
      }
      (*target)[key] = std::string(text.as_string());
    }
  }

  // One of the two: what is given replaces the other.
  void read_command() {
    const Json* command = given("cmd");
    const Json* arguments = given("args");
    if (command != nullptr && !command->is_string()) {
      form("cmd", "error.expected.jsstring");
      return;
    }
    const bool has_arguments = arguments != nullptr && !arguments->items().empty();
    if (command != nullptr || has_arguments) {
      app_.command = command == nullptr ? "" : std::string(command->as_string());
      app_.argv.clear();
    }
    for (const Json& word : has_arguments ? arguments->items() : Json::Array()) {
      if (!word.is_string()) {
        form("args", "error.expected.jsstring");
      }
      app_.argv.emplace_back(word.as_string());
    }
  }

  void read_resources() {
    read_milli("cpus", 1, &app_.cpus_milli);
    read_milli("mem", 0, &app_.mem_milli);
    read_milli("disk", 0, &app_.disk_milli);
    read_count("instances", &app_.instances);
    if (const Json* limits = given("resourceLimits")) {
      read_limits(*limits);
    }
  }
  void read_limits(const Json& limits) {
    app_.cpus_max_milli = read_limit(limits, "cpus");
    app_.mem_max_milli = read_limit(limits, "mem");
    for (const auto& [name, value] : limits.members()) {
      if (name != "cpus" && name != "mem") {
        rule("resourceLimits/" + name, unknown_field_text(name, {"cpus", "mem"}));
      }
    }
  }
  std::int64_t read_limit(const Json& limits, const char* name) {
    const Json limit = plain_quantity(name, limits[name]);
    if (limit.is_null() || limit.as_string() == "unlimited") {
      return limit.is_null() ? 0 : core::without_limit;
    }
    const double number = limit.as_double(-1);
    if (!(number >= 0) || number > 1e12) {
      form(std::string("resourceLimits/") + name, "error.expected.jsnumber");
    }
    // 0 is below any request, and told as such.
    return std::max<std::int64_t>(std::llround(std::clamp(number, 0.0, 1e12) * 1000), 1);
  }

  void read_all_ports() {
    const Json* said = given("container");
    const Json rest = said == nullptr ? Json() : without_secrets(*said);
    const Json* container = said == nullptr ? nullptr : &rest;
    const bool has_container = container != nullptr && !container->members().empty();
    read_ports({given("portDefinitions"), given("ports"), given("requirePorts"), given("networks"),
                has_container ? container : nullptr, given("ipAddress")},
               &app_, &faults_);
    if (has_container) {
      read_container(without_ports(*container));
    } else if (rest.is_null() && said != nullptr && !said->is_null()) {
      app_.container.clear();  // secrets need no image
      app_.plain_container.clear();
    }
    if (const Json* residency = given("residency");
        residency != nullptr && !says_nothing(*residency)) {
      check_residency(*residency, app_, &faults_);
    }
  }
  void read_container(const Json& container) {
    app_.volumes = volumes_from(container, &faults_);
    const bool has_no_image =
        container["type"].as_string() == "MESOS" && says_nothing(container["docker"]);
    const Json rest =
        app_.volumes.empty() && !has_no_image ? container : without_volumes(container);
    app_.container.clear();
    app_.plain_container.clear();
    if (rest.is_null()) {
      return;  // neither volumes nor the type MESOS need an image
    }
    auto text =
        has_no_image ? plain_container_from_json(sorted(rest)) : container_from_json(sorted(rest));
    if (text) {
      (has_no_image ? app_.plain_container : app_.container) = std::move(*text);
    } else {
      const std::string& what = text.error().message;  // "container.docker.image is missing"
      const std::size_t space = std::min(what.find(' '), what.size());
      std::string field = what.substr(0, space);
      std::replace(field.begin(), field.end(), '.', '/');
      rule(field, what.substr(std::min(space + 1, what.size())));
      faults_.back().is_unknown_field = text.error().code == ErrorCode::unsupported;
    }
  }

  void read_placement() {
    if (const Json* constraints = given("constraints")) {
      app_.constraints.clear();
      for (std::size_t i = 0; i < constraints->items().size(); ++i) {
        read_constraint(constraints->items()[i], "constraints(" + std::to_string(i) + ")");
      }
    }
    read_roles(given("role"), given("acceptedResourceRoles"), &app_, &faults_);
    if (const Json* dependencies = given("dependencies")) {
      read_dependencies(*dependencies, group_, &app_, &faults_);
    }
  }
  void read_constraint(const Json& json, const std::string& field) {
    const auto& parts = json.items();
    const auto text = [&parts](std::size_t i) {
      return i >= parts.size()      ? std::string()
             : parts[i].is_string() ? std::string(parts[i].as_string())
                                    : json::to_string(parts[i]);
    };
    const auto op = core::operator_from(text(1));
    if (parts.size() < 2 || parts.size() > 3 || text(0).empty()) {
      form(field, "error.minLength");
    } else if (!op) {
      rule(field, "Missing or unknown operator " + text(1));
    } else {
      // Both names of it mean the same.
      const std::string trait = text(0) == "@hostname" ? "hostname" : text(0);
      core::Constraint constraint{trait, *op, text(2)};
      if (const auto wrong = core::wrong_with(constraint)) {
        rule(field, *wrong);
      }
      app_.constraints.push_back(std::move(constraint));
    }
  }

  void read_part(const Json& strategy, const char* name, std::uint32_t* target) {
    const Json* value = strategy.find(name);
    if (value == nullptr) {
      return;
    }
    const double part = value->as_double(-1);
    if (!value->is_number() || !(part >= 0 && part <= 1)) {
      form(std::string("upgradeStrategy/") + name, part > 1 ? "error.max" : "error.min");
      return;
    }
    *target = static_cast<std::uint32_t>(std::lround(part * 1000));
  }

  void read_strategies() {
    if (const Json* strategy = given("upgradeStrategy")) {
      read_part(*strategy, "minimumHealthCapacity", &app_.serving_min_milli);
      read_part(*strategy, "maximumOverCapacity", &app_.surplus_max_milli);
      read_upgrade_policy(*strategy, &app_, &faults_);
      for (const auto& [name, value] : strategy->members()) {
        if (name == "canary") {
          read_canary(value, &app_, &faults_);
        }
      }
      reject_unknown_fields(*strategy, "/upgradeStrategy",
                            {"minimumHealthCapacity", "maximumOverCapacity", "canary",
                             "progressDeadlineSeconds", "minHealthySeconds", "autoRevert", "order"},
                            &faults_);
    }
    if (const Json* selection = given("killSelection")) {
      const std::string word = text::to_upper(selection->as_string());
      app_.oldest_end_first = word == "OLDEST_FIRST";
      if (!app_.oldest_end_first && word != "YOUNGEST_FIRST") {
        faults_.push_back(not_allowed("/killSelection", "YOUNGEST_FIRST, OLDEST_FIRST"));
      }
    }
    if (const Json* unreachable = given("unreachableStrategy")) {
      read_unreachable(*unreachable);
    }
  }
  void read_unreachable(const Json& json) {
    read_failover(json, &app_, &faults_);
    if (json.as_string() == "disabled") {
      app_.replaced_after = app_.forgotten_after = core::never;
      return;
    }
    const std::int64_t inactive = json["inactiveAfterSeconds"].as_int();
    const std::int64_t expunge = json["expungeAfterSeconds"].as_int(inactive);
    constexpr std::int64_t seconds_max = 1'000'000'000;
    if (!json.is_object() || inactive < 0 || inactive > seconds_max || expunge > seconds_max) {
      form("unreachableStrategy", "error.expected.jsobject");
    } else if (inactive > expunge) {
      rule("unreachableStrategy", "inactiveAfterSeconds must not be above expungeAfterSeconds");
    } else {
      app_.replaced_after = Duration::seconds(inactive);
      app_.forgotten_after = Duration::seconds(expunge);
    }
  }

  void read_files() {
    const Json* fetch = given("fetch");
    const Json* uris = given("uris");
    const bool has_fetch = fetch != nullptr && !fetch->items().empty();
    if (has_fetch && uris != nullptr && !uris->items().empty()) {
      rule("uris", "Please use either uris or fetch, but not both.");
    }
    if (fetch != nullptr && (has_fetch || uris == nullptr)) {
      app_.fetch = fetch_from(*fetch, &faults_);
    } else if (uris != nullptr) {
      app_.fetch = fetch_from_uris(*uris, &faults_);
    }
    if (const Json* checks = given("healthChecks")) {
      app_.health_checks = health_checks_from(*checks, app_.ports.size(), &faults_);
    }
    if (const Json* check = given("primaryCheck")) {
      app_.primary_check = primary_check_from(*check, app_.ports.size(), &faults_);
    }
    if (const Json* checks = given("readinessChecks")) {
      read_readiness(*checks, &app_, &faults_);
    }
  }

  void read_restarts() {
    read_seconds("backoffSeconds", &app_.backoff_first);
    read_seconds("maxLaunchDelaySeconds", &app_.backoff_max);
    read_seconds("taskKillGracePeriodSeconds", &app_.kill_grace);
    std::int64_t factor = app_.backoff_factor_milli;
    read_milli("backoffFactor", 1000, &factor);
    app_.backoff_factor_milli = static_cast<std::uint32_t>(std::min<std::int64_t>(factor, 1e6));
    read_count("restartsMax", &app_.restarts_max);
    if (const Json* policy = given("restartPolicy")) {
      const std::string_view text = policy->as_string();
      if (text != "always" && text != "on_failure" && text != "never") {
        rule("restartPolicy", "must be always, on_failure or never");
      }
      app_.restart = text == "never"        ? core::RestartPolicy::never
                     : text == "on_failure" ? core::RestartPolicy::on_failure
                                            : core::RestartPolicy::always;
    }
  }

  // A database needs longer than the usual grace period to shut down cleanly.
  void read_kept_data() {
    const bool had_volumes = app_.keeps == core::Keeps::volumes;
    using volumes::Kind;
    app_.layer = app_.labels.contains(core::project_label) ? layer_key_of(app_.container) : "";
    app_.claims = claims_of(app_);
    app_.writes_network_volume = core::writes_to(app_, Kind::share);
    app_.keeps = core::declared_keeps(app_);
    const bool has_volumes = !app_.volumes.empty() || core::writes_to(app_, Kind::named) ||
                             core::writes_to(app_, Kind::anonymous);
    if (has_volumes && !had_volumes && json_.find("taskKillGracePeriodSeconds") == nullptr) {
      app_.kill_grace = std::max(app_.kill_grace, stateful_kill_grace);
    }
  }

  // What a user may believe to be in force must not be ignored.
  void refuse_others() {
    for (const auto& [name, value] : json_.members()) {
      const bool harmless = std::ranges::contains(known_, name) || is_told_only(name) ||
                            (says_nothing(value) && (origin_ == Origin::record ||
                                                     !is_misspelled_setting(name, value, known_)));
      if (!harmless && !(name == "executor" && value.as_string() == "//cmd") &&
          faults_.size() < faults_told_max) {
        rule(name, unknown_field_text(name, known_));
        faults_.back().is_unknown_field = true;
      }
    }
  }

  const Json& json_;
  const Origin origin_;
  core::App& app_;
  Faults& faults_;
  std::string group_;
  std::vector<std::string> known_;
};

}  // namespace

std::string in_words(const Faults& faults) {
  std::string text;
  for (const Fault& fault : faults) {
    std::string field = fault.path.substr(1);
    std::replace(field.begin(), field.end(), '/', '.');
    text += (text.empty() ? "" : "; ") + field + (field.empty() ? "" : " ") + fault.text;
  }
  return text;
}

core::App new_app() {
  core::App app;
  app.cpus_milli = 1000;
  app.ports = {core::Port()};
  app.backoff_factor_milli = 1150;
  app.backoff_max = Duration::seconds(300);
  return app;
}

core::App changed_by(core::App app, const Json& json, const std::string& group, Faults* faults) {
  if (!json.is_object()) {
    faults->push_back({"/", "error.expected.jsobject", true});
    return app;
  }
  if (is_pod(app)) {
    return changed_pod(std::move(app), json, faults);
  }
  const std::size_t before = faults->size();
  count_app(json, faults);
  if (faults->size() == before) {
    const Json change = with_replicas_expanded(with_current_fields(json), app, group, faults);
    AppReader(change, AppReader::Origin::user, &app, faults).read(group);
  }
  if (faults->size() == before) {
    check_app_types(json, faults);
    check_instances(json, app, faults);
  }
  return app;
}

core::App restored_from(core::App app, const Json& json, Faults* faults) {
  if (!json.is_object()) {
    faults->push_back({"/", "error.expected.jsobject", true});
    return app;
  }
  AppReader(json, AppReader::Origin::record, &app, faults).read("");
  return app;
}

void check_app(const core::App& app, Faults* faults) {
  check_rules(app, faults);
  if (faults->empty()) {
    check_limits(app, faults);
  }
}

void check_rules(const core::App& app, Faults* faults) {
  if (const auto wrong = core::wrong_with_name(app.name)) {
    faults->push_back({"/id", *wrong});
  } else if (app.name.starts_with(core::run_prefix)) {
    faults->push_back(
        {"/id", "must not begin with \"job.\": that prefix is reserved for job runs"});
  } else if (const auto problem = core::validate(app)) {
    faults->push_back({"/", *problem});
  }
  check_role(app, faults);
  check_workload(app, faults);
  check_readiness(app, faults);
  check_failover(app, faults);
  check_canary(app, faults);
  check_upgrade_policy(app, faults);
  check_secrets(app, faults);
  check_setup(app, faults);
  check_volume_names(app, faults);
  for (const auto& [name, most, least] : {std::tuple("cpus", app.cpus_max_milli, app.cpus_milli),
                                          {"mem", app.mem_max_milli, app.mem_milli}}) {
    if (most != 0 && most < least) {
      faults->push_back({std::string("/resourceLimits/") + name, "is below what is requested"});
    }
  }
  if (!lingers_of(app)) {
    faults->push_back({"/labels(discovery.drain)", "must be a duration of at most 1h, such as 5s"});
  }
  if (!labelled_time(app, "discovery.wait", {})) {
    faults->push_back({"/labels(discovery.wait)", "must be a duration of at most 1h, such as 20s"});
  }
  const auto output = app.labels.find(translate::output_label);
  if (output != app.labels.end() && !translate::kept_output_from(output->second)) {
    faults->push_back({"/labels(output.rotate)",
                       "must be like 10x10MB (number of files and their size), or off"});
  }
  const auto processes = app.labels.find(translate::process_limit_label);
  if (processes != app.labels.end() && !translate::process_limit_from(processes->second)) {
    faults->push_back({"/labels(limits.processes)", translate::process_limit_rule});
  }
  const auto single = app.labels.find("MARATHON_SINGLE_INSTANCE_APP");
  if (single != app.labels.end() && single->second == "true" && app.instances > 1) {
    faults->push_back({"/instances", "must be at most 1 for a single-instance app"});
  }
}

Result<core::App> app_from_json(const Json& json) {
  Faults faults;
  core::App app = changed_by(new_app(), json, "", &faults);
  if (faults.empty()) {
    check_app(app, &faults);
  }
  if (!faults.empty()) {
    return Error{ErrorCode::invalid_argument, in_words(faults)};
  }
  return app;
}

}  // namespace synod::services
