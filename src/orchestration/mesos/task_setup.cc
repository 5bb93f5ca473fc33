#include "orchestration/mesos/task_setup.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "orchestration/mesos/v1.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/strings.h"
#include "platform/json/value.h"

namespace synod::mesos {
namespace {

using json::Value;

constexpr std::string_view setup_scheme = "synod-setup://";
constexpr std::size_t task_file_path_max = 1024;
constexpr std::array<std::string_view, 3> file_kind_names = {"content", "template", "secret"};

Error malformed_setup(const std::string& what) {
  return Error{ErrorCode::invalid_argument, "the task's setup is malformed: " + what};
}

Value texts_to_json(const std::map<std::string, std::string>& texts) {
  Value object = Value::object();
  for (const auto& [name, value] : texts) {
    object.append_member(name, value);
  }
  return object;
}

void set_if_given(const char* name, const std::optional<std::uint32_t>& number, Value* object) {
  if (number) {
    object->set(name, *number);
  }
}

std::optional<std::uint32_t> optional_count(const Value& value) {
  if (value.is_null()) {
    return std::nullopt;
  }
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(value.as_int(), 0, UINT32_MAX));
}

Value files_to_json(const TaskSetup& setup) {
  Value list = Value::array();
  for (const TaskFile& file : setup.files) {
    Value one = Value::object({{"path", file.path},
                               {"kind", file_kind_names.at(static_cast<std::size_t>(file.kind))},
                               {"data", text::to_base64(file.data)},
                               {"owner", file.owner}});
    set_if_given("mode", file.mode, &one);
    list.push(std::move(one));
  }
  return Value::object({{"list", std::move(list)},
                        {"secrets", texts_to_json(setup.secrets)},
                        {"values", texts_to_json(setup.values)}});
}

// One member for each feature that is used.
Value setup_to_json(const TaskSetup& setup) {
  Value all = Value::object();
  if (!setup.files.empty()) {
    all.set("files", files_to_json(setup));
  }
  Value steps;
  for (const InitStep& step : setup.init_steps) {
    steps.push(Value::object({{"name", step.name},
                              {"argv", Value::Array(step.argv.begin(), step.argv.end())},
                              {"timeout", step.timeout.seconds()}}));
  }
  Value ports;
  for (const PortBinding& port : setup.ports) {
    ports.push(Value::object({{"port", port.host_port},
                              {"udp", port.is_udp},
                              {"address", port.address},
                              {"published", port.is_published}}));
  }
  if (!steps.is_null()) {
    all.set("initSteps", std::move(steps));
  }
  if (!ports.is_null()) {
    all.set("hostPorts", std::move(ports));
  }
  if (!setup.stop_signal.empty()) {
    all.set("stopSignal", setup.stop_signal);
  }
  if (!setup.primary_check.empty()) {
    all.set("primaryCheck", text::to_base64(setup.primary_check));
  }
  if (setup.ignores_image_cmd) {
    all.set("ignoreImageCmd", true);
  }
  if (setup.image_check) {
    Value check = Value::object({{"healthyAfter", setup.image_check->healthy_after}});
    set_if_given("interval", setup.image_check->interval, &check);
    set_if_given("timeout", setup.image_check->timeout, &check);
    set_if_given("gracePeriod", setup.image_check->grace_period, &check);
    set_if_given("failuresMax", setup.image_check->failures_max, &check);
    all.set("imageHealthCheck", std::move(check));
  }
  return all;
}

Status read_setup_files(const Value& files, TaskSetup* setup) {
  for (const Value& one : files["list"].items()) {
    const auto kind = std::ranges::find(file_kind_names, one["kind"].as_string());
    auto data = text::from_base64(one["data"].as_string());
    if (kind == file_kind_names.end() || !data) {
      return malformed_setup("a file has no known kind, or no data");
    }
    setup->files.push_back({std::string(one["path"].as_string()),
                            static_cast<TaskFile::Kind>(kind - file_kind_names.begin()),
                            std::move(*data), optional_count(one["mode"]),
                            std::string(one["owner"].as_string())});
  }
  for (const auto& [name, source] : files["secrets"].members()) {
    if (name.empty() || source.as_string().empty()) {
      return malformed_setup("a secret has no name or no source");
    }
    setup->secrets[name] = source.as_string();
  }
  for (const auto& [name, value] : files["values"].members()) {
    setup->values[name] = value.as_string();
  }
  return {};
}

Status read_setup_steps(const Value& steps, TaskSetup* setup) {
  for (const Value& one : steps.items()) {
    InitStep step{std::string(one["name"].as_string()),
                  {},
                  Duration::seconds(optional_count(one["timeout"]).value_or(0))};
    for (const Value& word : one["argv"].items()) {
      step.argv.emplace_back(word.as_string());
    }
    if (step.argv.empty() || setup->init_steps.size() == init_steps_max) {
      return malformed_setup("an init step has no command, or there are too many");
    }
    setup->init_steps.push_back(std::move(step));
  }
  return {};
}

Status read_setup_ports(const Value& ports, TaskSetup* setup) {
  for (const Value& one : ports.items()) {
    const std::string address(one["address"].as_string());
    if (address.find_first_not_of("0123456789.") != std::string::npos) {
      return malformed_setup("the address of a port is not an IPv4 address");
    }
    setup->ports.push_back({optional_count(one["port"]).value_or(0), one["udp"].as_bool(), address,
                            one["published"].as_bool()});
  }
  return {};
}

Status read_setup_feature(const std::string& name, const Value& value, TaskSetup* setup) {
  if (name == "files") {
    return read_setup_files(value, setup);
  }
  if (name == "initSteps") {
    return read_setup_steps(value, setup);
  }
  if (name == "hostPorts") {
    return read_setup_ports(value, setup);
  }
  if (name == "stopSignal") {
    setup->stop_signal = value.as_string();
    return signal_number(setup->stop_signal) ? Status() : malformed_setup("no such stop signal");
  }
  if (name == "primaryCheck") {
    setup->primary_check = text::from_base64(value.as_string()).value_or("");
    ::mesos::v1::HealthCheck check;
    return check.ParseFromString(setup->primary_check) && check.has_type()
               ? Status()
               : malformed_setup("the primary check is no health check");
  }
  if (name == "ignoreImageCmd") {
    setup->ignores_image_cmd = value.as_bool();
    return {};
  }
  if (name == "imageHealthCheck") {
    setup->image_check = {optional_count(value["interval"]), optional_count(value["timeout"]),
                          optional_count(value["gracePeriod"]),
                          optional_count(value["failuresMax"]),
                          optional_count(value["healthyAfter"]).value_or(0)};
    return {};
  }
  return Error{ErrorCode::unsupported, name + " is not supported by this agent"};
}

std::optional<std::string> path_problem(std::string_view path, bool has_image) {
  const bool is_absolute = path.starts_with('/');
  const auto names = text::split(path.substr(is_absolute ? 1 : 0), '/');
  const auto is_special = [](std::string_view name) {
    return name.empty() || name == "." || name == "..";
  };
  if (path.size() > task_file_path_max) {
    return "must not be longer than " + std::to_string(task_file_path_max) + " bytes";
  }
  if (std::ranges::any_of(names, is_special) ||
      std::ranges::any_of(path, [](char c) { return static_cast<unsigned char>(c) < ' '; })) {
    return "must name a file, without \".\", \"..\", \"//\" or control characters";
  }
  if (is_absolute && !has_image) {
    return "must be relative to the sandbox in a task without an image";
  }
  const std::string_view top = names.front();
  const bool is_reserved = is_absolute ? top == "proc" || top == "sys" || top == "dev"
                                       : top == ".synod" || top == "stdout" || top == "stderr";
  if (is_reserved) {
    return "must not begin with " + std::string(is_absolute ? "/" : "") + std::string(top);
  }
  return std::nullopt;
}

std::optional<int> whole_int(std::string_view text) {
  int number = 0;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && rest == end && number >= 0 ? std::optional(number) : std::nullopt;
}

}  // namespace

bool is_setup_uri(std::string_view uri) { return uri.starts_with(setup_scheme); }

void attach_setup(const TaskSetup& setup, ::mesos::v1::CommandInfo* command) {
  const Value all = setup_to_json(setup);
  std::string features;
  for (const auto& [name, value] : all.members()) {
    features += (features.empty() ? "" : ",") + name;
  }
  if (!features.empty()) {
    command->add_uris()->set_value(std::string(setup_scheme) + features + "?" +
                                   text::to_base64url(json::to_string(all)));
  }
}

Result<TaskSetup> setup_of(const ::mesos::v1::CommandInfo& command) {
  TaskSetup setup;
  for (const auto& uri : command.uris()) {
    if (!is_setup_uri(uri.value())) {
      continue;
    }
    const std::string_view encoded =
        std::string_view(uri.value()).substr(uri.value().find('?') + 1);
    const auto all = json::parse(text::from_base64url(encoded).value_or(""));
    if (!all || !all->is_object()) {
      return malformed_setup("it is not a JSON object");
    }
    for (const auto& [name, value] : all->members()) {
      SYNOD_TRY(read_setup_feature(name, value, &setup));
    }
  }
  return setup;
}

std::optional<FileProblem> problem_with(const std::vector<TaskFile>& files, bool has_image) {
  constexpr std::uint32_t mode_max = 0777;
  for (std::size_t i = 0; i < files.size(); ++i) {
    const TaskFile& file = files[i];
    if (i == task_files_max) {
      return FileProblem{i, "path",
                         "is one too many: a task has at most " + std::to_string(i) + " files"};
    }
    if (auto problem = path_problem(file.path, has_image)) {
      return FileProblem{i, "path", std::move(*problem)};
    }
    if (file.mode.value_or(0) > mode_max) {
      return FileProblem{i, "mode", "must not be above 0777"};
    }
    if (!file.owner.empty() && !has_image) {
      return FileProblem{i, "owner", "needs an image: without one, files are the task's user's"};
    }
    for (std::size_t j = 0; j < i; ++j) {
      const std::string mine = file.path + "/";
      const std::string other = files[j].path + "/";
      if (mine.starts_with(other) || other.starts_with(mine)) {
        return FileProblem{i, "path", "conflicts with the file " + files[j].path};
      }
    }
  }
  return std::nullopt;
}

std::optional<int> signal_number(std::string_view text) {
  // Linux' numbers on all machines that we run on, from 1.
  constexpr std::array<std::string_view, 31> names = {
      "HUP",  "INT",  "QUIT", "ILL",    "TRAP",   "ABRT",  "BUS",  "FPE",  "KILL", "USR1", "SEGV",
      "USR2", "PIPE", "ALRM", "TERM",   "STKFLT", "CHLD",  "CONT", "STOP", "TSTP", "TTIN", "TTOU",
      "URG",  "XCPU", "XFSZ", "VTALRM", "PROF",   "WINCH", "IO",   "PWR",  "SYS"};
  // Real-time signals, counted as the C library does.
  constexpr int first = 34;
  constexpr int last = 64;
  if (const auto number = whole_int(text)) {
    return *number >= 1 && *number <= last ? number : std::nullopt;
  }
  const std::string upper = text::to_upper(text);
  const std::string_view name = std::string_view(upper).substr(upper.starts_with("SIG") ? 3 : 0);
  if (const auto at = std::ranges::find(names, name); at != names.end()) {
    return static_cast<int>(at - names.begin()) + 1;
  }
  if (name == "RTMIN" || name == "RTMAX") {
    return name == "RTMIN" ? first : last;
  }
  const bool counts_up = name.starts_with("RTMIN+");
  const auto distance =
      counts_up || name.starts_with("RTMAX-") ? whole_int(name.substr(6)) : std::nullopt;
  if (!distance || *distance > last - first) {
    return std::nullopt;
  }
  return counts_up ? first + *distance : last - *distance;
}

}  // namespace synod::mesos
