// `synod compose run`: a copy of a service, as an app of its own that runs once.
//
// Unless it is detached, its container is held: the command runs in a session, which has our input
// and terminal, and the container ends by itself if that session does.
#include <fmt/format.h>
#include <unistd.h>

#include <chrono>

#include "cli/compose/container_io.h"
#include "cli/compose/machine_cluster.h"
#include "cli/projects/deploy.h"
#include "cli/projects/operation.h"
#include "cli/projects/survey.h"
#include "cli/tasks/exec.h"
#include "orchestration/compose/normalize.h"
#include "orchestration/compose/service.h"
#include "orchestration/containerizer/session.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

using compose::Node;

class RunVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    process_.add_to(flags);
    flags.toggle("rm", &always_so_, "run: remove the container afterwards, which is the default");
    flags.toggle("detach,-d", &detaches_,
                 "run: in the background; `down --remove-orphans` removes it");
    flags.toggle("no-deps", &no_dependencies_, "run: do not start what the service depends on");
    flags.toggle("build", &builds_, "run: build its image even if it exists");
    flags.text("entrypoint=COMMAND", &entrypoint_, "run: in place of the image's");
    flags.list("volume,-v=SOURCE:PATH", &volumes_, "run: mount this too");
    flags.list("publish=HOST:CONTAINER", &ports_, "run: publish this port; also -p");
    flags.toggle("service-ports,-P", &keeps_ports_, "run: publish the service's ports");
    flags_ = &flags;
  }

  Result<int> run(const ComposeCall& call) override {
    if (call.project.services.empty() || (detaches_ && flags_->given().contains("rm"))) {
      return Error{ErrorCode::invalid_argument, "run needs a service, and takes --rm or --detach"};
    }
    SYNOD_TRY_ASSIGN(OpenProject open, open_called_project(call));
    const std::string& service = call.project.services.front();
    const std::string name = fmt::format(
        "{}-run-{:x}{:x}", service,
        std::chrono::steady_clock::now().time_since_epoch().count() / 1000 % 0x1000000, ::getpid());
    SYNOD_TRY_ASSIGN(const OpenProject extended, with_copy(open, call, name));
    SYNOD_TRY(translate_for_any_cluster(extended));
    SYNOD_TRY(provide_machine_cluster(call.cluster));
    {
      Session session;
      SYNOD_TRY_ASSIGN(const Target target, find_target(session, call.cluster));
      SYNOD_TRY(identify_project(session, target, &open));
    }
    const std::string app = open.group + "/" + compose::id_of(name);
    Result<int> exit = start(call, open, extended, name);
    if (detaches_ && exit && *exit == exit_success) {
      stdio::println("{}", app.substr(1));
      return exit;
    }
    Session session;  // the first one stays interrupted
    SYNOD_TRY_ASSIGN(const Target target, find_target(session, call.cluster));
    SYNOD_TRY(
        ProjectOperation(session, target, {}, true).run({.project = open.key(), .remove = {app}}));
    return exit;
  }

 private:
  bool has_entrypoint() const { return flags_->given().contains("entrypoint"); }

  Result<OpenProject> with_copy(OpenProject open, const ComposeCall& call,
                                const std::string& name) const {
    Node& services = open.project.model.member("services");
    Node& original = services.member(call.project.services.front());
    // The copy runs the image that is built for the original.
    if (original["image"].text.empty()) {
      original.set("image", compose::id_of(open.project.name + "-" + original.key));
    }
    Node copy = original;
    for (const char* key : {"build", "container_name", "hostname", "labels", "depends_on", "links",
                            "restart", "scale", "healthcheck", keeps_ports_ ? "" : "ports"}) {
      copy.erase(key);
    }
    copy.erase("deploy");
    copy.member("deploy").set("resources", original["deploy"]["resources"]);
    copy.member("deploy").member("restart_policy").set("condition", "none");
    for (Node& network : copy.member("networks").children) {
      network.erase("aliases");
      network.erase("ipv4_address");
    }
    copy.member("healthcheck").set("disable", "true");
    copy.member("labels").set(compose::oneoff_label, detaches_ ? "detached" : "held");
    if (!detaches_) {
      copy.set("stop_grace_period", "0");
    }
    SYNOD_TRY(apply_flags(&copy, call.command));
    services.set(name, std::move(copy));
    return open;
  }

  Status apply_flags(Node* copy, const std::vector<std::string>& command) const {
    SYNOD_TRY(apply_short_forms(copy));
    if (!command.empty() || has_entrypoint()) {
      copy->erase("command");
    }
    for (const std::string& word : command) {
      compose::append(&copy->member("command"), word);
    }
    for (const auto& [variable, value] : process_.conversation().environment) {
      copy->member("environment").set(variable, value);
    }
    for (const auto& [key, value] :
         {std::pair("user", process_.user), {"working_dir", process_.directory}}) {
      if (!value.empty()) {
        copy->set(key, value);
      }
    }
    return {};
  }

  // These flags are read as the same keys of a file would be.
  Status apply_short_forms(Node* copy) const {
    Node document;
    document.where = "the command line";
    Node& given = document.member("services").member("run");
    given.set("entrypoint", entrypoint_);
    for (const auto& [key, texts] : {std::pair("volumes", &volumes_), {"ports", &ports_}}) {
      for (const std::string& text : *texts) {
        compose::append(&given.member(key), text);
      }
    }
    std::vector<std::string> warnings;
    SYNOD_TRY(
        compose::normalize(&document, {absolute_path("."), own_environment()["HOME"]}, &warnings));
    const Node& read = document["services"]["run"];
    if (has_entrypoint()) {
      copy->set("entrypoint", read["entrypoint"]);
    }
    for (const char* key : {"volumes", "ports"}) {
      for (const Node& item : read[key].children) {
        copy->member(key).kind = Node::Kind::list;
        copy->member(key).children.push_back(item);
      }
    }
    return {};
  }

  Result<int> start(const ComposeCall& call, const OpenProject& open, const OpenProject& extended,
                    const std::string& name) const {
    Session session;
    SYNOD_TRY_ASSIGN(const Target target, find_target(session, call.cluster));
    DeployChoices choices;
    choices.builds = builds_ ? DeployChoices::Builds::always : DeployChoices::Builds::if_missing;
    choices.reruns_completed = true;
    choices.services = with_dependencies(open, call.project.services);
    choices.services.erase(call.project.services.front());
    {
      const Redirection progress(STDOUT_FILENO, STDERR_FILENO);
      const ChangeOptions options{"compose", {}, call.cluster};
      int exit = no_dependencies_ || choices.services.empty()
                     ? exit_success
                     : deploy_project(session, target, open, options, choices);
      choices.services = {name};
      exit =
          exit != exit_success ? exit : deploy_project(session, target, extended, options, choices);
      if (exit != exit_success || detaches_) {
        return session.interrupted() ? exit_interrupted : std::min<int>(exit, exit_failed);
      }
    }
    ConversationOptions options = process_.conversation();
    options.command = {containerizer::held_command};
    options.forwards_signals = true;
    return exec_in(session, target, open.group.substr(1) + "/" + compose::id_of(name) + ".1",
                   options);
  }

  const Flags* flags_ = nullptr;
  ProcessFlags process_;
  bool always_so_ = false;
  bool detaches_ = false;
  bool no_dependencies_ = false;
  bool builds_ = false;
  bool keeps_ports_ = false;
  std::string entrypoint_;
  std::vector<std::string> volumes_;
  std::vector<std::string> ports_;
};

}  // namespace

std::unique_ptr<ComposeVerb> make_run_verb(std::string_view name) {
  return name == "run" ? std::make_unique<RunVerb>() : nullptr;
}

}  // namespace synod::cli
