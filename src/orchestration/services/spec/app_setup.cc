#include "orchestration/services/spec/app_setup.h"

#include <algorithm>
#include <charconv>

#include "orchestration/mesos/probe_labels.h"
#include "orchestration/mesos/task_setup.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/app_secrets.h"
#include "orchestration/services/spec/failover/restore_step.h"
#include "orchestration/services/spec/unknown_fields.h"
#include "orchestration/translate/file_template.h"
#include "platform/base/text/base64.h"

namespace synod::services {
namespace {

namespace v1 = ::mesos::v1;
using Json = json::Value;

// Two versions of an app must fit into its record (limits::app_size).
constexpr std::size_t files_size_max = 256 << 10;
constexpr std::int64_t usual_init_seconds = 600;
constexpr std::int64_t setup_seconds_max = 86'400;

Json setup_json(const core::App& app) {
  return app.setup.empty() ? Json::object() : json::parse(app.setup).value_or(Json::object());
}

std::string item_path(const char* list, std::size_t index) {
  return "/" + std::string(list) + "(" + std::to_string(index) + ")";
}

bool is_plain_text(const Json& value) {
  return value.is_string() && !value.as_string().contains('\0');
}

std::int64_t setup_seconds(const Json& object, const char* name, std::int64_t least,
                           std::int64_t otherwise, const std::string& where, Faults* faults) {
  const std::int64_t seconds = object.find(name) == nullptr ? otherwise : object[name].as_int(-1);
  if (seconds < least || seconds > setup_seconds_max) {
    faults->push_back({where + "/" + name, "must be a whole number from " + std::to_string(least) +
                                               " to " + std::to_string(setup_seconds_max)});
  }
  return std::clamp(seconds, least, setup_seconds_max);
}

// --- files

std::optional<std::uint32_t> file_mode_from(std::string_view text) {
  std::uint32_t mode = 0;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), mode, 8);
  return error == std::errc() && rest == end ? std::optional(mode) : std::nullopt;
}

Json file_from(const Json& given, const std::string& where, Faults* faults) {
  const std::vector<std::string> fields = {"path",   "content", "contentBase64", "template",
                                           "secret", "owner",   "mode"};
  reject_unknown_fields(given, where, fields, faults);
  Json file = Json::object();
  for (const std::string& name : fields) {
    const Json* value = given.find(name);
    if (value != nullptr && name == "mode" && !file_mode_from(value->as_string())) {
      // The number 440 could mean either of two modes.
      faults->push_back({where + "/mode", R"(must be octal digits in quotes, such as "0440")"});
    } else if (value != nullptr && !value->is_string()) {
      faults->push_back({where + "/" + name, "error.expected.jsstring", true});
    } else if (value != nullptr) {
      file.set(name, *value);
    }
  }
  if (given.find("path") == nullptr) {
    faults->push_back({where + "/path", "error.path.missing", true});
  }
  const auto is_given = [&given](const std::string& name) { return given.find(name) != nullptr; };
  if (std::count_if(fields.begin() + 1, fields.begin() + 5, is_given) != 1) {
    faults->push_back({where, "needs exactly one of content, contentBase64, template and secret"});
  }
  if (!text::from_base64(file["contentBase64"].as_string())) {
    faults->push_back({where + "/contentBase64", "is not Base64"});
  }
  return file;
}

std::vector<mesos::TaskFile> task_files_of(const Json& setup) {
  using Kind = mesos::TaskFile::Kind;
  std::vector<mesos::TaskFile> files;
  for (const Json& given : setup["files"].items()) {
    mesos::TaskFile& file = files.emplace_back();
    file.path = given["path"].as_string();
    file.mode = file_mode_from(given["mode"].as_string());
    file.owner = given["owner"].as_string();
    if (const Json* encoded = given.find("contentBase64")) {
      file.data = text::from_base64(encoded->as_string()).value_or("");
    }
    for (const auto& [name, kind] : {std::pair("content", Kind::content),
                                     {"template", Kind::templated},
                                     {"secret", Kind::secret}}) {
      if (const Json* value = given.find(name)) {
        file.kind = kind;
        file.data = value->as_string();
      }
    }
  }
  return files;
}

// A file that is a secret is like a template with that one name.
Result<std::set<std::string>> placeholders_of(const mesos::TaskFile& file) {
  using Kind = mesos::TaskFile::Kind;
  if (file.kind == Kind::templated) {
    return translate::template_names(file.data);
  }
  return file.kind == Kind::secret ? std::set{"secret." + file.data} : std::set<std::string>();
}

std::map<std::string, std::string> instance_values(const core::App& app,
                                                   const InstanceFacts& instance) {
  std::map<std::string, std::string> values = {{"instance", std::to_string(instance.index)}};
  for (std::size_t i = 0; i < app.ports.size() && i < instance.host_ports.size(); ++i) {
    for (const std::string& name : {std::to_string(i), app.ports[i].name}) {
      if (!name.empty()) {
        values["port." + name] = std::to_string(instance.inside_ports[i]);
        values["hostPort." + name] = std::to_string(instance.host_ports[i]);
      }
    }
  }
  return values;
}

// What only a launch knows is taken on trust; the agent names it if it is missing.
bool is_known_placeholder(const core::App& app, const AppSecrets& secrets,
                          const std::string& name) {
  if (name.starts_with("secret.")) {
    return secrets.sources.contains(name.substr(7));
  }
  if (name.starts_with("env.")) {
    const std::string variable = name.substr(4);
    return app.env.contains(variable) || variable == "HOST" || variable == "MESOS_TASK_ID" ||
           variable.starts_with("PORT") || variable.starts_with("MARATHON_") ||
           variable.starts_with("SYNOD_INSTANCE");
  }
  return name == "node.hostname" || name == "node.ip" || name == "node.region" ||
         name == "node.zone" || name.starts_with("node.attribute.");
}

void check_files(const core::App& app, const Json& setup, Faults* faults) {
  const std::vector<mesos::TaskFile> files = task_files_of(setup);
  if (const auto problem = mesos::problem_with(files, !app.container.empty())) {
    faults->push_back({item_path("files", problem->index) + "/" + problem->field, problem->text});
    return;
  }
  const AppSecrets secrets = secrets_of(app);
  const std::vector<std::uint32_t> any_ports(app.ports.size());
  const auto values = instance_values(app, {0, any_ports, any_ports});
  std::size_t size = 0;
  for (std::size_t i = 0; i < files.size(); ++i) {
    size += files[i].data.size();
    const bool is_secret = files[i].kind == mesos::TaskFile::Kind::secret;
    const std::string where = item_path("files", i) + (is_secret ? "/secret" : "/template");
    const auto names = placeholders_of(files[i]);
    if (!names) {
      faults->push_back({where, names.error().message});
      continue;
    }
    const auto unknown = std::ranges::find_if(*names, [&](const std::string& name) {
      return !values.contains(name) && !is_known_placeholder(app, secrets, name);
    });
    if (unknown != names->end() && unknown->starts_with("secret.")) {
      faults->push_back({where, "names the secret \"" + unknown->substr(7) +
                                    "\", which \"secrets\" does not have"});
    } else if (unknown != names->end()) {
      faults->push_back({where, "names {{ " + *unknown + " }}, which this app does not have"});
    }
  }
  if (size > files_size_max) {
    faults->push_back({"/files", "must not hold more than 256 KiB together; use fetch"});
  }
}

void fill_files(const core::App& app, const Json& given, const InstanceFacts& instance,
                mesos::TaskSetup* setup) {
  setup->files = task_files_of(given);
  if (setup->files.empty()) {
    return;
  }
  setup->values = instance_values(app, instance);
  const AppSecrets secrets = secrets_of(app);
  for (const mesos::TaskFile& file : setup->files) {
    const auto names = placeholders_of(file).value_or({});
    for (const auto& [name, source] : secrets.sources) {
      if (names.contains("secret." + name)) {
        setup->secrets[name] = source;
      }
    }
  }
}

// --- init steps

Json init_step_from(const Json& given, const std::string& where, Faults* faults) {
  reject_unknown_fields(given, where, {"name", "cmd", "args", "timeoutSeconds"}, faults);
  Json step = Json::object();
  for (const char* name : {"name", "cmd", "args"}) {
    const Json& value = given[name];
    if (says_nothing(value)) {
      continue;
    }
    const bool is_list = std::string_view(name) == "args";
    if (is_list && !value.is_array()) {
      faults->push_back({where + "/args", "error.expected.jsarray", true});
    } else if (is_list ? !std::ranges::all_of(value.items(), is_plain_text)
                       : !is_plain_text(value)) {
      faults->push_back({where + "/" + name, "error.expected.jsstring", true});
    }
    step.set(name, value);
  }
  if ((step.find("cmd") == nullptr) == (step.find("args") == nullptr)) {
    faults->push_back({where, "must have either cmd or args"});
  }
  return step.set("timeoutSeconds",
                  setup_seconds(given, "timeoutSeconds", 1, usual_init_seconds, where, faults));
}

void fill_init_steps(const Json& steps, mesos::TaskSetup* setup) {
  for (const Json& given : steps.items()) {
    mesos::InitStep& step = setup->init_steps.emplace_back();
    step.name = given.find("name") != nullptr ? std::string(given["name"].as_string())
                                              : std::to_string(setup->init_steps.size());
    step.timeout = Duration::seconds(given["timeoutSeconds"].as_int());
    if (const Json* command = given.find("cmd")) {
      step.argv = {"/bin/sh", "-c", std::string(command->as_string())};
    }
    for (const Json& word : given["args"].items()) {
      step.argv.emplace_back(word.as_string());
    }
  }
}

// Null if it is empty.
Json setup_list_from(const Json& given, const char* name, std::size_t count_max,
                     Json (*read)(const Json&, const std::string&, Faults*), Faults* faults) {
  Json list;
  if (!given.is_array() && !says_nothing(given)) {
    faults->push_back({std::string("/") + name, "error.expected.jsarray", true});
  }
  if (given.items().size() > count_max) {
    faults->push_back({std::string("/") + name,
                       "must not have more than " + std::to_string(count_max) + " items"});
    return list;
  }
  for (std::size_t i = 0; i < given.items().size(); ++i) {
    list.push(read(given.items()[i], item_path(name, i), faults));
  }
  return list;
}

// --- check

Json checked_endpoint_from(const Json& given, const std::string& kind, Faults* faults) {
  const std::string where = "/check/" + kind;
  std::vector<std::string> fields = {"port", "portIndex"};
  if (kind == "http") {
    fields.insert(fields.end(), {"path", "scheme"});
  }
  reject_unknown_fields(given, where, fields, faults);
  const char* name = given.find("port") != nullptr ? "port" : "portIndex";
  const std::int64_t number = given.find(name) == nullptr ? 0 : given[name].as_int(-1);
  if (number < (given.find("port") != nullptr ? 1 : 0) || number > UINT16_MAX) {
    faults->push_back({where + "/" + name, "is out of range"});
  }
  Json endpoint = Json::object({{name, number}});
  if (const Json* path = given.find("path")) {
    endpoint.set("path", *path);
    if (!path->as_string().starts_with('/')) {
      faults->push_back({where + "/path", "must begin with /"});
    }
  }
  if (const Json* scheme = given.find("scheme")) {
    endpoint.set("scheme", *scheme);
    if (scheme->as_string() != "HTTP" && scheme->as_string() != "HTTPS") {
      faults->push_back({where + "/scheme", "must be HTTP or HTTPS"});
    }
  }
  return endpoint;
}

Json general_check_from(const Json& given, Faults* faults) {
  reject_unknown_fields(
      given, "/check", {"http", "tcp", "exec", "intervalSeconds", "timeoutSeconds", "delaySeconds"},
      faults);
  Json check = Json::object();
  for (const char* kind : {"http", "tcp"}) {
    if (given[kind].is_object()) {
      check.set(kind, checked_endpoint_from(given[kind], kind, faults));
    }
  }
  if (const Json* exec = given.find("exec")) {
    const Json& shell = (*exec)["command"]["shell"];
    reject_unknown_fields(*exec, "/check/exec", {"command"}, faults);
    reject_unknown_fields((*exec)["command"], "/check/exec/command", {"shell"}, faults);
    if (!is_plain_text(shell) || says_nothing(shell)) {
      faults->push_back({"/check/exec/command/shell", "error.path.missing", true});
    }
    check.set("exec", Json::object({{"command", Json::object({{"shell", shell}})}}));
  }
  if (check.members().size() != 1) {
    faults->push_back({"/check", "needs exactly one of http, tcp and exec"});
  }
  return check
      .set("intervalSeconds", setup_seconds(given, "intervalSeconds", 0, 60, "/check", faults))
      .set("timeoutSeconds", setup_seconds(given, "timeoutSeconds", 0, 20, "/check", faults))
      .set("delaySeconds", setup_seconds(given, "delaySeconds", 0, 15, "/check", faults));
}

const Json& checked_endpoint(const Json& check) {
  return check[check.find("http") != nullptr ? "http" : "tcp"];
}

void fill_general_check(const Json& check, const std::vector<std::uint32_t>& ports,
                        v1::TaskInfo* task) {
  const Json& endpoint = checked_endpoint(check);
  const auto index = static_cast<std::size_t>(endpoint["portIndex"].as_int());
  const auto port =
      static_cast<std::uint32_t>(endpoint["port"].as_int(index < ports.size() ? ports[index] : 0));
  v1::CheckInfo* target = task->mutable_check();
  if (const Json* exec = check.find("exec")) {
    target->set_type(v1::CheckInfo::COMMAND);
    target->mutable_command()->mutable_command()->set_value(
        std::string((*exec)["command"]["shell"].as_string()));
  } else if (check.find("tcp") != nullptr) {
    target->set_type(v1::CheckInfo::TCP);
    target->mutable_tcp()->set_port(port);
  } else {
    target->set_type(v1::CheckInfo::HTTP);
    target->mutable_http()->set_port(port);
    target->mutable_http()->set_path(std::string(endpoint["path"].as_string()));
  }
  if (endpoint["scheme"].as_string() == "HTTPS") {
    mesos::request_https_check(task);
  }
  target->set_delay_seconds(check["delaySeconds"].as_double());
  target->set_interval_seconds(check["intervalSeconds"].as_double());
  target->set_timeout_seconds(check["timeoutSeconds"].as_double());
}

// --- of other fields

std::optional<mesos::ImageCheck> image_check_of(const core::App& app) {
  const Json checks = json::parse(app.health_checks).value_or(Json());
  for (const Json& check : checks.items()) {
    const auto number = [&check](const char* name) -> std::optional<std::uint32_t> {
      if (check.find(name) == nullptr) {
        return std::nullopt;
      }
      return static_cast<std::uint32_t>(std::min<std::int64_t>(check[name].as_int(), UINT32_MAX));
    };
    if (check["protocol"].as_string() == "IMAGE") {
      return mesos::ImageCheck{number("intervalSeconds"), number("timeoutSeconds"),
                               number("gracePeriodSeconds"), number("maxConsecutiveFailures"),
                               number("delaySeconds").value_or(0)};
    }
  }
  return std::nullopt;
}

void fill_port_bindings(const core::App& app, const InstanceFacts& instance,
                        mesos::TaskSetup* setup) {
  for (std::size_t i = 0; i < app.ports.size() && i < instance.host_ports.size(); ++i) {
    const core::Port& port = app.ports[i];
    const bool is_published = core::holds_published(port, app);
    // Compose opens a port at all addresses, also if it chooses the number.
    const bool is_open = !port.published && port.host_ip.empty() && app.bridged &&
                         app.labels.contains("compose.project");
    for (const std::string_view protocol : {"tcp", "udp"}) {
      if ((is_published || is_open || !port.host_ip.empty()) && port.protocol.contains(protocol)) {
        setup->ports.push_back({instance.host_ports[i], protocol == "udp",
                                is_open ? "0.0.0.0" : port.host_ip, is_published});
      }
    }
  }
}

}  // namespace

void read_setup(const SetupFields& fields, core::App* app, Faults* faults) {
  Json setup = setup_json(*app);
  if (fields.files != nullptr) {
    setup.set("files",
              setup_list_from(*fields.files, "files", mesos::task_files_max, file_from, faults));
  }
  if (fields.init_steps != nullptr) {
    setup.set("initSteps", setup_list_from(*fields.init_steps, "initSteps", mesos::init_steps_max,
                                           init_step_from, faults));
  }
  if (const Json* signal = fields.stop_signal) {
    const std::string name =
        signal->is_number() ? json::to_string(*signal) : std::string(signal->as_string());
    if (!says_nothing(*signal) && !mesos::signal_number(name)) {
      faults->push_back({"/stopSignal", "must be a signal, such as SIGQUIT"});
    }
    setup.set("stopSignal", says_nothing(*signal) ? Json() : Json(name));
  }
  if (const Json* check = fields.check) {
    setup.set("check", says_nothing(*check) ? Json() : general_check_from(*check, faults));
  }
  Json kept = Json::object();
  for (const char* name : {"files", "initSteps", "stopSignal", "check"}) {
    if (const Json* value = setup.find(name)) {
      kept.set(name, *value);
    }
  }
  app->setup = kept.members().empty() ? "" : json::to_string(kept);
  app->init_time = Duration();
  for (const Json& step : kept["initSteps"].items()) {
    app->init_time = app->init_time + Duration::seconds(step["timeoutSeconds"].as_int());
  }
}

void check_setup(const core::App& app, Faults* faults) {
  if (app.container.empty() && app.pod.empty() && image_check_of(app)) {
    faults->push_back({"/healthChecks", "of the protocol IMAGE need a container with an image"});
  }
  if (app.setup.empty()) {
    return;
  }
  const Json setup = setup_json(app);
  check_files(app, setup, faults);
  if (setup.find("check") != nullptr && !app.readiness.empty()) {
    faults->push_back({"/check", "cannot be combined with readinessChecks"});
  }
  if (checked_endpoint(setup["check"])["portIndex"].as_int(-1) >= std::ssize(app.ports)) {
    faults->push_back({"/check", "portIndex must name one of the app's ports"});
  }
}

void write_setup(const core::App& app, Json* json) {
  const Json setup = setup_json(app);
  for (const auto& [name, value] : setup.members()) {
    json->set(name, value);
  }
}

void fill_setup(const core::App& app, const InstanceFacts& instance, v1::TaskInfo* task) {
  const Json given = setup_json(app);
  mesos::TaskSetup setup;
  fill_files(app, given, instance, &setup);
  add_restore_step(app, &setup);
  fill_init_steps(given["initSteps"], &setup);
  setup.stop_signal = given["stopSignal"].as_string();
  if (!app.container.empty()) {
    const Json container = json::parse(app.container).value_or(Json());
    setup.ignores_image_cmd = container["docker"]["ignoreImageCmd"].as_bool();
    setup.image_check = image_check_of(app);
  }
  if (app.bridged) {
    fill_port_bindings(app, instance, &setup);
  }
  setup.primary_check = primary_check_message(app.primary_check, instance.inside_ports);
  mesos::attach_setup(setup, task->mutable_command());
  if (const Json* check = given.find("check")) {
    fill_general_check(*check, instance.inside_ports, task);
  }
}

}  // namespace synod::services
