// `synod up`, `down`, `apply`, `plan` and `validate`: with a Compose file here, else elsewhere.
#include <fmt/format.h>

#include <algorithm>

#include "cli/apply/file_commands.h"
#include "cli/apply/sources.h"
#include "cli/client/waiting.h"
#include "cli/cluster/up.h"
#include "cli/projects/deploy.h"
#include "cli/projects/remove.h"
#include "server/config/escaped_output.h"
#include "server/config/typed.h"
#include "server/processes/down.h"

namespace synod::cli {
namespace {

class ComposeFormat final : public OtherFormat {
 public:
  explicit ComposeFormat(std::string command) : command_(std::move(command)) {}

  void add_flags(Flags& flags) override { add_project_flags(flags, command_, &project_); }

  // A directory of app files stays one, whatever COMPOSE_FILE says.
  bool has_directory(const std::string& path) const override {
    const std::vector<std::string> files = files_at(path).value_or({});
    const auto is_compose = [](const std::string& file) { return names_compose_files({file}); };
    return is_project_directory(project_, path) &&
           (files.empty() || std::ranges::any_of(files, is_compose));
  }

  std::optional<int> run(const std::vector<std::string>& files, const Flags& flags,
                         const ChangeOptions& options) override {
    if (!names_compose_files(files)) {
      const Status none = reject_project_flags(flags);
      return none ? std::nullopt : std::optional(give_up(none.error()));
    }
    project_.files = files;
    for (const std::string flag : {"canary", "detach", "complete", "partial", "var"}) {
      if (flags.given().contains(flag)) {
        return give_up({ErrorCode::invalid_argument, "--" + flag + " needs an app file"});
      }
    }
    if (command_ == "validate") {
      return validate_project(project_, options.as_json());
    }
    const auto open = open_project(project_);
    const auto translation = open ? translate_for_any_cluster(*open) : open.error();
    if (!translation) {
      return give_up(translation.error());
    }
    Session session;
    const auto target = find_target(session, options.target);
    if (!target) {
      return give_up(target.error());
    }
    DeployChoices choices;
    if (const auto pull = flags.given().find("pull");
        pull != flags.given().end() && pull->second != "false") {
      choices.pulls = Pulls::always;
    }
    return command_ == "plan" ? plan_project(session, *target, *open, options.as_json())
                              : deploy_project(session, *target, *open, options, choices);
  }

 private:
  // For `plan`, 2 means that something would change.
  int give_up(const Error& error) const {
    const int exit = fail(command_, error);
    return command_ == "plan" ? exit_failed : exit;
  }

  std::string command_;
  ProjectFlags project_;
};

class ComposeWorkload final : public UpWorkload {
 public:
  void add_flags(Flags& flags) override { add_project_flags(flags, "up", &project_); }

  Status prepare(Session& session, const Flags& flags, bool is_new, UpOptions* options) override {
    if (project_.files.empty()) {
      return reject_project_flags(flags);
    }
    if (options->agents == 0 || options->services == 0) {
      return Error{ErrorCode::invalid_argument, "--file needs an agent and an app scheduler"};
    }
    SYNOD_TRY_ASSIGN(open_, open_project(project_));
    SYNOD_TRY_ASSIGN(const compose::Translation translation,
                     translate_project(open_, open_.site()));
    if (!is_new || options->base_port != 0) {
      return {};
    }
    // 8080 is the app scheduler's usual port, and that of many projects.
    constexpr std::int64_t other_base_port = 18'000;
    SYNOD_TRY_ASSIGN(const UpPlan plan, plan_up(*options, own_path(), session.machine().host()));
    for (const compose::PublishedPort& port : translation.ports) {
      const auto has_it = [&port](const PlannedProcess& process) {
        return process.address.ends_with(":" + std::to_string(port.port));
      };
      if (options->base_port == 0 && std::ranges::any_of(plan.processes, has_it)) {
        options->base_port = other_base_port;
        stdio::println(" {} publishes port {}, so the cluster uses ports from {}", port.service,
                       port.port, other_base_port);
      }
    }
    return {};
  }

  int deploy(Session& session, const Target& target) override {
    if (project_.files.empty()) {
      return exit_success;
    }
    const TargetOptions as_text;
    const int exit = deploy_project(session, target, open_, {"up", {}, as_text});
    if (exit != exit_success && !session.interrupted()) {
      stdio::println(stderr, "{}", as_typed(" the cluster keeps running until: synod down"));
    }
    return exit;
  }

 private:
  ProjectFlags project_;
  OpenProject open_;
};

}  // namespace

int apply_main(const std::vector<std::string>& arguments) {
  ComposeFormat format("apply");
  return apply_files(arguments, format);
}

int plan_main(const std::vector<std::string>& arguments) {
  ComposeFormat format("plan");
  return plan_files(arguments, format);
}

int validate_main(const std::vector<std::string>& arguments) {
  ComposeFormat format("validate");
  return validate_files(arguments, format);
}

int up_main(const std::vector<std::string>& arguments) {
  ComposeWorkload workload;
  return start_cluster(arguments, workload);
}

int down_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  ProjectFlags project;
  Duration limit;
  bool removes_volumes = false;
  Flags flags("down");
  flags.text("dir=DIR", &options.directory,
             "the cluster's directory (default: SYNOD_DIR, then ./.synod)");
  add_project_flags(flags, "down", &project);
  flags.toggle("volumes,-v", &removes_volumes, "also remove the project's volumes");
  flags.text("zk=URL", &options.zk, "with --file, the cluster's coordinators");
  flags.text("master=HOST:PORT", &options.master, "with --file, one of the cluster's masters");
  flags.path("tls=FILE", &options.tls, "with --file, the certificate for a cluster with TLS");
  flags.duration("timeout", &limit, "with --file, how long to wait; 0 is no limit");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  Session session;
  if (project.files.empty()) {
    for (const auto& [name, value] : flags.given()) {
      if (name != "dir") {
        return fail("down", Error{ErrorCode::invalid_argument, "--" + name + " needs --file"},
                    "synod down -f compose.yaml");
      }
    }
    return take_down(session, absolute_path(options.directory.empty() ? default_directory()
                                                                      : options.directory));
  }
  const auto open = open_project(project);
  const auto target = open ? find_target(session, options) : open.error();
  const Status removed =
      target ? remove_project(session, *target, *open, limit, removes_volumes) : target.error();
  return removed ? exit_success : fail("down", removed.error());
}

}  // namespace synod::cli
