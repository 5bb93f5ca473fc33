// `synod run`, `synod kill`: an app is wanted, and is wanted no longer.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <filesystem>
#include <set>

#include "cli/apps/foreground.h"
#include "cli/apps/run_like.h"
#include "cli/client/json_summary.h"
#include "cli/client/logs.h"
#include "cli/client/named.h"
#include "cli/content/upload.h"
#include "platform/base/service_limits.h"
#include "platform/base/text/base64.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

using Json = json::Value;

struct RunOptions {
  std::string name;
  std::string like;  // an app
  std::string cpus = "0.1";
  std::string mem = "128";
  std::string disk = "0";
  std::int64_t ports = 0;
  std::vector<std::string> port;  // by which others call it
  std::int64_t instances = 1;
  bool foreground = false;
  std::vector<std::string> env;
  std::vector<std::string> labels;
  std::vector<std::string> secrets;
  std::string image;
  std::vector<std::string> volumes;
  std::vector<std::string> files;
  std::vector<std::string> command;
  ConversationOptions conversation;

  bool is_attached() const { return conversation.interactive || conversation.terminal; }
};

constexpr Duration app_poll_interval = Duration::millis(25);
// Each answer describes every instance.
constexpr Duration poll_interval_per_instance = Duration::micros(300);
// How long all must have run before `run` calls it a success.
constexpr Duration settle_time = Duration::millis(150);
// An app that found no offer for this long is told why.
constexpr Duration waiting_told_after = Duration::millis(1500);

constexpr double amount_max = 1e9;

Result<double> parse_cpus(const std::string& text) {
  char* end = nullptr;
  const double value = std::strtod(text.c_str(), &end);
  if (text.empty() || *end != '\0' || !(value >= 0) || value > amount_max) {
    return Error{ErrorCode::invalid_argument,
                 "--cpus cannot be \"" + text + "\": a number such as 0.5 or 2"};
  }
  return value;
}

Result<double> parse_size(const std::string& flag, const std::string& text) {
  const Result<double> size = parse_mebibytes(text);
  if (!size) {
    return with_context("--" + flag, size.error());
  }
  if (*size > amount_max) {
    return Error{ErrorCode::invalid_argument, "--" + flag + ": no machine has " + text};
  }
  return size;
}

// "run-3f2a" when none was given: short, and unlikely to be taken.
std::string fresh_name(Session& session) {
  return fmt::format("run-{:04x}", session.lane().entropy().next() & 0xffff);
}

// "HOST:CONTAINER[:ro]", as docker has it.
Result<Json> volume_of(const std::string& text) {
  const std::size_t first = text.find(':');
  const std::size_t second = first == std::string::npos ? first : text.find(':', first + 1);
  const std::string mode = second == std::string::npos ? "rw" : text.substr(second + 1);
  if (first == 0 || first == std::string::npos || second == first + 1 || first + 1 == text.size() ||
      (mode != "ro" && mode != "rw")) {
    return Error{ErrorCode::invalid_argument, "--volume needs HOST:CONTAINER[:ro], not " + text};
  }
  return Json::object({{"hostPath", absolute_path(text.substr(0, first))},
                       {"containerPath", text.substr(first + 1, second - first - 1)},
                       {"mode", mode == "ro" ? "RO" : "RW"}});
}

// "LOCAL[:PATH]". In an image the working directory is not the sandbox, so / is easier to name.
Result<Json> sent_file_of(const std::string& text, bool has_image) {
  namespace fs = std::filesystem;
  const std::size_t colon = text.rfind(':');
  const std::string local = text.substr(0, colon);
  const std::string path = colon != std::string::npos
                               ? text.substr(colon + 1)
                               : (has_image ? "/" : "") + fs::path(local).filename().string();
  const auto content = read_content(local, limits::app_size);
  if (!content) {
    return with_context("--file", content.error());
  }
  std::error_code ignored;
  const bool is_program =
      content->starts_with("#!") || (local != "-" && (fs::status(local, ignored).permissions() &
                                                      fs::perms::owner_exec) != fs::perms::none);
  const bool is_ascii = std::ranges::all_of(
      *content, [](char c) { return c == '\n' || c == '\t' || (c >= ' ' && c <= '~'); });
  return Json::object(
      {{"path", path},
       {is_ascii ? "content" : "contentBase64", is_ascii ? *content : text::to_base64(*content)},
       {"mode", is_program ? "0755" : "0644"}});
}

Status add_files(const RunOptions& options, Json* app) {
  Json files = Json::array();
  for (const std::string& given : options.files) {
    SYNOD_TRY_ASSIGN(Json file, sent_file_of(given, !options.image.empty()));
    files.push(std::move(file));
  }
  if (!options.files.empty()) {
    app->set("files", std::move(files));
  }
  return {};
}

Result<Json> container_of(const RunOptions& options) {
  // A file is meant where a path is written; names of registries begin otherwise.
  const bool is_path = options.image.starts_with("./") || options.image.starts_with("../");
  Json volumes = Json::array();
  for (const std::string& text : options.volumes) {
    SYNOD_TRY_ASSIGN(Json volume, volume_of(text));
    volumes.push(std::move(volume));
  }
  const std::string image = is_path ? absolute_path(options.image) : options.image;
  return Json::object({{"type", "DOCKER"},
                       {"docker", Json::object({{"image", image}, {"network", "HOST"}})},
                       {"volumes", volumes}});
}

// On a node, and for an absolute path, the agents read the file themselves.
Status upload_image_file(Session& session, const Target& target, const std::string& image,
                         Json* app) {
  if (std::error_code error;
      !image.starts_with('.') || !std::filesystem::is_regular_file(image, error)) {
    return {};
  }
  SYNOD_TRY_ASSIGN(const bool is_outside, is_outside_cluster(session, target));
  if (is_outside) {
    SYNOD_TRY_ASSIGN(
        const std::string stored,
        upload_image(session, target, std::string((*app)["id"].as_string()), image, image));
    Json container = (*app)["container"];
    app->set("container", container.set("docker", Json(container["docker"]).set("image", stored)));
  }
  return {};
}

// Those by which others call it come first: $PORT0 is where they lead.
Result<std::vector<std::int64_t>> called_ports(const RunOptions& options) {
  std::vector<std::int64_t> ports;
  for (const std::string& text : options.port) {
    std::int64_t port = 0;
    const char* const end = text.data() + text.size();
    if (std::from_chars(text.data(), end, port).ptr != end || port < 1 || port > 65535) {
      return Error{ErrorCode::invalid_argument, "--port must be 1 to 65535, not \"" + text + "\""};
    }
    ports.push_back(port);
  }
  return ports;
}

// What runs in an image has a network of its own, where it listens at the very port: most images
// have theirs.
Status add_ports(const RunOptions& options, Json* app, Json* container) {
  SYNOD_TRY_ASSIGN(const std::vector<std::int64_t> called, called_ports(options));
  if (container != nullptr && !called.empty()) {
    if (options.ports > 0) {
      return Error{ErrorCode::invalid_argument,
                   "--ports and --port exclude each other in an image"};
    }
    Json mappings = Json::array();
    for (const std::int64_t port : called) {
      mappings.push(
          Json::object({{"containerPort", port}, {"hostPort", 0}, {"servicePort", port}}));
    }
    container->set("portMappings", mappings);
    container->set("docker", Json::object({{"image", (*container)["docker"]["image"]}}));
    app->set("networks", Json::array().push(Json::object({{"mode", "container/bridge"}})));
    return {};
  }
  Json definitions = Json::array();
  for (const std::int64_t port : called) {
    definitions.push(Json::object({{"port", port}}));
  }
  for (std::int64_t i = 0; i < options.ports; ++i) {
    definitions.push(Json::object({{"port", 0}}));
  }
  app->set("portDefinitions", definitions);
  return {};
}

Result<Json> labels_of(const RunOptions& options) {
  Json labels = Json::object();
  for (const std::string& assignment : options.labels) {
    const std::size_t equals = assignment.find('=');
    if (equals == 0 || equals == std::string::npos) {
      return Error{ErrorCode::invalid_argument, "--label needs NAME=VALUE, not " + assignment};
    }
    labels.set(assignment.substr(0, equals), assignment.substr(equals + 1));
  }
  if (options.is_attached()) {
    labels.set("synod.auto-remove", "true");
  }
  return labels;
}

Result<Json> app_of(const RunOptions& options) {
  SYNOD_TRY_ASSIGN(const double cpus, parse_cpus(options.cpus));
  SYNOD_TRY_ASSIGN(const double mem, parse_size("mem", options.mem));
  SYNOD_TRY_ASSIGN(const double disk, parse_size("disk", options.disk));
  Json app = Json::object({{"id", "/" + options.name},
                           {"cpus", cpus},
                           {"mem", mem},
                           {"disk", disk},
                           {"instances", options.instances}});
  if (options.command.size() == 1) {
    app.set("cmd", options.command.front());
  } else {
    Json args = Json::array();
    for (const std::string& word : options.command) {
      args.push(word);
    }
    app.set("args", args);
  }
  Json env = Json::object();
  for (const std::string& assignment : options.env) {
    const std::size_t equals = assignment.find('=');
    if (equals == 0 || equals == std::string::npos) {
      return Error{ErrorCode::invalid_argument, "--env needs NAME=VALUE, not " + assignment};
    }
    env.set(assignment.substr(0, equals), assignment.substr(equals + 1));
  }
  Json secrets = Json::object();
  for (const std::string& assignment : options.secrets) {
    const std::size_t equals = assignment.find('=');
    if (equals == std::string::npos || equals == 0) {
      return Error{ErrorCode::invalid_argument,
                   "--secret needs NAME=PATH, such as --secret DB_PASSWORD=/shop/db-password"};
    }
    const std::string name = assignment.substr(0, equals);
    secrets.set(name, Json::object({{"source", assignment.substr(equals + 1)}}));
    env.set(name, Json::object({{"secret", name}}));
  }
  app.set("env", env).set("secrets", std::move(secrets));
  if (!options.labels.empty() || options.is_attached()) {
    SYNOD_TRY_ASSIGN(Json labels, labels_of(options));
    app.set("labels", std::move(labels));
  }
  if (!options.image.empty()) {
    SYNOD_TRY_ASSIGN(Json container, container_of(options));
    SYNOD_TRY(add_ports(options, &app, &container));
    if (options.is_attached()) {
      const Json hold = Json::object({{"key", "hold"}, {"value", "true"}});
      container.set("docker",
                    Json(container["docker"]).set("parameters", Json::array().push(hold)));
      app.set("taskKillGracePeriodSeconds", 0);
    }
    app.set("container", std::move(container));
  } else if (!options.volumes.empty()) {
    return Error{ErrorCode::invalid_argument, "--volume needs --image"};
  } else {
    SYNOD_TRY(add_ports(options, &app, nullptr));
  }
  SYNOD_TRY(add_files(options, &app));
  // What is tried by hand is tried again soon, and rarely for long.
  app.set("backoffFactor", 2).set("maxLaunchDelaySeconds", 60);
  if (options.foreground) {
    app.set("restartPolicy", "never");
  }
  return app;
}

Status post_app(Session& session, const Target& target, const Json& app) {
  http::Request request;
  request.method = "POST";
  request.target = "/v2/apps";
  request.headers.set("content-type", "application/json");
  request.body = json::to_string(app);
  SYNOD_TRY_ASSIGN(const http::Response response,
                   call_services(session, target, std::move(request)));
  if (const auto body = json::parse(response.body);
      response.status == 409 && body && body->find("host") != nullptr) {
    return Error{ErrorCode::invalid_argument, message_of(response)};
  }
  if (response.status == 409) {
    return Error{
        ErrorCode::already_exists,
        "an app of that name already exists; choose another --name, or change it with synod apply"};
  }
  if (response.status / 100 != 2) {
    return Error{response.status == 422 || response.status == 400 ? ErrorCode::invalid_argument
                                                                  : ErrorCode::internal,
                 message_of(response)};
  }
  return {};
}

// Follows an app from "wanted" to "running", and prints each step once.
class Follower {
 public:
  Follower(Session& session, const Target& target, std::string name)
      : session_(session),
        target_(target),
        name_(std::move(name)),
        started_(session.lane().now()) {}

  // Until all run, one ends, or Ctrl-C. The exit code.
  int follow() {
    while (true) {
      const auto app = find_app(session_, target_, name_);
      if (app) {
        if (const Json* note = ending(*app)) {
          return ended(*app, *note);
        }
        if (settled(*app)) {
          return all_running(*app);
        }
        tell_waiting(*app);
      } else if (app.error().code == ErrorCode::not_found) {
        return fail("run", app.error());
      }
      const std::int64_t instances = app ? (*app)["instances"].as_int() : 0;
      if (!session_.wait(std::max(app_poll_interval, poll_interval_per_instance * instances))) {
        stdio::println("\n left queued: {} cancels it", as_typed("synod delete " + name_));
        return exit_success;
      }
    }
  }

 private:
  std::int64_t elapsed() const { return (session_.lane().now() - started_).millis(); }

  // A launch that was lost, as when a node is briefly silent, says nothing about the app.
  static bool is_only_replaced(const Json& app, const Json& note) {
    return std::ranges::any_of(app["tasks"].items(), [&note](const Json& task) {
      const std::string_view phase = task["phase"].as_string();
      return task["name"] == note["task"] && task["crashes"].as_int(1) == 0 &&
             task["failures"].as_int() == 0 && phase != "finished" && phase != "failed";
    });
  }

  static const Json* ending(const Json& app) {
    for (const Json& note : app["notes"].items()) {
      if (note["kind"].as_string() == "ended" && !is_only_replaced(app, note)) {
        return &note;
      }
    }
    return nullptr;
  }

  // All run, and have for a moment: what fails at its first step would otherwise look well.
  bool settled(const Json& app) {
    if (app["running"].as_int() < app["instances"].as_int()) {
      running_since_.reset();
      return false;
    }
    if (!running_since_) {
      running_since_ = session_.lane().now();
      took_ms_ = elapsed();
    }
    return session_.lane().now() - *running_since_ >= settle_time;
  }

  int all_running(const Json& app) {
    std::string places;
    std::int64_t wanted_at = 0;
    std::int64_t launched_at = 0;
    for (const Json& note : app["notes"].items()) {
      const std::string_view kind = note["kind"].as_string();
      if (kind == "wanted") {
        wanted_at = note["at_ms"].as_int();
        launched_at = 0;
      } else if (kind == "launched") {
        launched_at = launched_at == 0 ? note["at_ms"].as_int() : launched_at;
      }
    }
    for (const Json& task : app["tasks"].items()) {
      places += " " + std::string(task["agent"].as_string());
      for (std::size_t i = 0; i < task["ports"].items().size(); ++i) {
        places += fmt::format(":{}", task["ports"].items()[i].as_int());
      }
    }
    const std::int64_t wanted = app["instances"].as_int();
    stdio::println(" {}: {} desired   offer {} ms   launched{}   running {}/{}   {:.2f} s", name_,
                   wanted, std::max<std::int64_t>(launched_at - wanted_at, 0), places,
                   app["running"].as_int(), wanted, static_cast<double>(took_ms_) / 1000);
    stdio::println("{}", as_typed(fmt::format(" logs: synod logs -f {0}   why: synod explain {0}   "
                                              "stop: synod stop {0}",
                                              name_)));
    return exit_success;
  }

  int ended(const Json& app, const Json& note) {
    const std::string task(note["task"].as_string());
    const std::string_view how = note["text"].as_string();
    const Launch launch{std::string(note["task_id"].as_string()),
                        std::string(note["agent_id"].as_string())};
    AgentBook agents(session_, target_);
    const bool well = exit_code_of(agents, launch) == 0;
    std::string line = fmt::format(" {} {} {}", task, well ? "exited" : "failed", how);
    const std::string last = last_log_line(agents, launch, "stderr");
    if (!last.empty()) {
      line += "   last line of stderr: " + last;
    }
    stdio::println("{}", line);
    std::string next = as_typed(
        fmt::format(" synod logs {} | synod explain {} | synod stop {}", task, name_, name_));
    for (const Json& other : app["notes"].items()) {
      const std::string_view kind = other["kind"].as_string();
      if (other["task"].as_string() == task && (kind == "restarting" || kind == "gave_up")) {
        next = " " + std::string(other["text"].as_string()) + "  " + next;
        break;
      }
    }
    stdio::println("{}", next);
    return exit_failed;
  }

  void tell_waiting(const Json& app) {
    if (told_ || elapsed() < waiting_told_after.millis()) {
      return;
    }
    const std::string why = why_waiting(session_, target_, app);
    if (!why.empty()) {
      stdio::println(" waiting: {}. Ctrl-C leaves it queued.", why);
      std::fflush(stdout);
      told_ = true;
    }
  }

  Session& session_;
  const Target& target_;
  const std::string name_;
  const Instant started_;
  std::optional<Instant> running_since_;
  std::int64_t took_ms_ = 0;  // until all ran
  bool told_ = false;
};

void add_container_flags(Flags& flags, RunOptions& options) {
  flags.text("image=IMAGE", &options.image,
             "the container image: from a registry (alpine, host:5000/app:1.2) or ./FILE.tar");
  flags.list("volume=HOST:CONTAINER[:ro]", &options.volumes,
             "mount a host path into the container; may be repeated");
  flags.text("like=APP", &options.like,
             "take the image, environment, files and volumes of an app; implies --foreground");
  flags.toggle("interactive,-i", &options.conversation.interactive,
               "pass standard input to the container; implies --foreground");
  flags.toggle("tty,-t", &options.conversation.terminal,
               "allocate a terminal for the container; implies --foreground");
}

Status check_run_options(const RunOptions& options) {
  if (options.instances < 0 || options.ports < 0) {
    return Error{ErrorCode::invalid_argument, "--instances and --ports cannot be negative"};
  }
  if (!options.like.empty() && (options.command.empty() || options.ports > 0 ||
                                !options.port.empty() || options.instances != 1)) {
    return Error{ErrorCode::invalid_argument,
                 "--like needs a command, and excludes --port, --ports and --instances"};
  }
  if (options.is_attached() &&
      ((options.image.empty() && options.like.empty()) || options.instances != 1)) {
    return Error{ErrorCode::invalid_argument, "-i and -t need --image, and one instance"};
  }
  if (options.conversation.interactive && options.conversation.terminal &&
      !machine::Console::is_terminal(STDIN_FILENO)) {
    return Error{ErrorCode::invalid_argument,
                 "-t needs a terminal as standard input; leave it out"};
  }
  return {};
}

// The definition for --like. Of its resources, only those that were given replace the model's.
Result<Json> app_like(Session& session, const Target& target, const Flags& flags,
                      RunOptions options) {
  SYNOD_TRY_ASSIGN(const Json model, read_model_app(session, target, options.like));
  if (options.image.empty()) {
    options.image = model["container"]["docker"]["image"].as_string();
  }
  if (options.image.empty() && options.is_attached()) {
    return Error{ErrorCode::invalid_argument,
                 "-i and -t need an image, and " + options.like + " has none"};
  }
  SYNOD_TRY_ASSIGN(Json app, app_of(options));
  for (const char* resource : {"cpus", "mem", "disk"}) {
    if (!flags.given().contains(resource)) {
      app.set(resource, Json());
    }
  }
  return run_like(model, std::move(app));
}

// A run that is like an app is beside it, where the same secrets and volumes may be used.
Result<Target> resolve_names(Session& session, const TargetOptions& where, RunOptions& options) {
  const bool is_beside = options.name.empty() && !options.like.empty();
  std::array names{options.name.empty() ? fresh_name(session) : options.name, options.like};
  auto target = find_target_of(session, where, names, options.like.empty() ? 1 : 2);
  options.like = plain_name(names[1]);
  options.name = is_beside
                     ? options.like.substr(0, options.like.rfind('/') + 1) + fresh_name(session)
                     : plain_name(names[0]);
  return target;
}

std::string namespace_advice(const Error& error, const std::string& name) {
  return error.code == ErrorCode::permission_denied && !name.contains('/')
             ? "synod run --name NAMESPACE/NAME ...   or: synod context namespace NAMESPACE"
             : "";
}

}  // namespace

int run_main(const std::vector<std::string>& arguments) {
  TargetOptions target_options;
  RunOptions options;
  Flags flags("run");
  add_target_flags(flags, &target_options);
  flags.text("name=NAME", &options.name, "the app's name (default: generated)");
  flags.text("cpus=NUMBER", &options.cpus, "CPUs of each instance");
  flags.text("mem=SIZE", &options.mem, "memory of each instance: MiB, or with a unit such as 2GB");
  flags.text("disk=SIZE", &options.disk, "disk space of each instance");
  flags.list("port=PORT", &options.port,
             "a service port, reached at NAME.synod:PORT. The app listens on $PORT0, or in an "
             "image on PORT; may be repeated");
  flags.number("ports", &options.ports,
               "the number of host ports of each instance: $PORT0, $PORT1, ...");
  flags.number("instances", &options.instances, "the number of instances");
  flags.list("env=NAME=VALUE", &options.env, "an environment variable; may be repeated");
  flags.list("label=NAME=VALUE", &options.labels,
             "a label, such as ingress=shop.example.com; may be repeated");
  flags.list("secret=NAME=PATH", &options.secrets,
             "set the environment variable NAME to a secret's value; may be repeated");
  add_container_flags(flags, options);
  flags.list("file=FILE[:PATH]", &options.files,
             "send a local file along: into the working directory, or with an image to /NAME; may "
             "be repeated");
  flags.toggle("foreground", &options.foreground,
               "run once, stream its output and exit with its exit code");
  flags.command_line("COMMAND", &options.command,
                     "one string is run by sh -c, several words as they are");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (options.command.empty() && options.image.empty()) {
    return fail("run", Error{ErrorCode::invalid_argument, "no command given"},
                "synod run --name web --ports 1 -- 'exec python3 -m http.server $PORT0'");
  }
  if (const Status checked = check_run_options(options); !checked) {
    return fail("run", checked.error());
  }
  options.foreground |= options.is_attached() || !options.like.empty();
  if (!options.foreground) {
    summarize_as(target_options.output);
  }
  Session session;
  // The other codes are those of what it runs.
  const auto told = [&options](const Error& error, const std::string& advice = "") {
    const int code = fail("run", error, advice);
    return options.foreground ? static_cast<int>(exit_not_run) : code;
  };
  const auto target = resolve_names(session, target_options, options);
  add_to_summary("app", options.name);
  auto app = options.like.empty() ? app_of(options)
             : target             ? app_like(session, *target, flags, options)
                                  : target.error();
  if (!app) {
    return told(app.error(), "synod run --help");
  }
  if (!target) {
    return told(target.error());
  }
  const Status uploaded = upload_image_file(session, *target, options.image, &*app);
  if (const Status posted = uploaded ? post_app(session, *target, *app) : uploaded; !posted) {
    return told(posted.error(), namespace_advice(posted.error(), options.name));
  }
  return options.is_attached() ? run_attached(session, *target, options.name, options.conversation)
         : options.foreground  ? run_in_foreground(session, *target, options.name)
                               : Follower(session, *target, options.name).follow();
}

}  // namespace synod::cli
