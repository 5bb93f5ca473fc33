// `synod compose cp`. The archive is made and unpacked inside the container, so that no link there
// can lead to the machine's files. A stopped container's files are reached from a one-off.
#include "cli/compose/copy_verb.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "cli/compose/container_io.h"
#include "cli/projects/operation.h"
#include "cli/projects/survey.h"
#include "cli/tasks/exec.h"
#include "orchestration/compose/deployed/containers.h"
#include "orchestration/containerizer/session.h"
#include "orchestration/services/view/instances.h"
#include "server/calls/services_client.h"
#include "server/processes/join_start.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

struct CopyEnd {
  std::string service;  // empty: this machine
  std::string path;

  // "a/." has the name ".", which stands for the content of a.
  std::string name() const { return plain().substr(plain().rfind('/') + 1); }
  std::string directory() const {
    const std::size_t slash = plain().rfind('/');
    return slash == std::string::npos ? "." : plain().substr(0, slash + 1);
  }
  std::string plain() const {
    const std::size_t last = path.find_last_not_of('/');
    return last == std::string::npos ? "/." : path.substr(0, last + 1);
  }
};

CopyEnd copy_end_of(const std::string& word) {
  const std::size_t colon = word.find(':');
  if (colon == std::string::npos || word.starts_with('/') || word.starts_with('.')) {
    return {"", word};
  }
  const std::string path = word.substr(colon + 1);
  return {word.substr(0, colon), path.starts_with('/') ? path : "/" + path};
}

class ScratchDirectory {
 public:
  ScratchDirectory() {
    const std::string base = own_environment()["TMPDIR"];
    path_ = (base.empty() ? "/var/tmp" : base) + "/synod-cp-XXXXXX";
    path_ = ::mkdtemp(path_.data()) == nullptr ? "" : path_;
  }
  ~ScratchDirectory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  ScratchDirectory(const ScratchDirectory&) = delete;
  ScratchDirectory& operator=(const ScratchDirectory&) = delete;

  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

Status run_here(const std::vector<std::string>& command) {
  Session session;
  return run_program(session, command);
}

Result<std::vector<std::string>> entries_of(const std::string& directory) {
  Session session;
  return session.machine().disk().list(directory);
}

class Copier {
 public:
  Copier(ComposeCall call, std::string task, bool keeps_owners)
      : call_(std::move(call)), task_(std::move(task)), keeps_owners_(keeps_owners) {}

  // As root, like Docker, unless access control holds the caller to the container's user.
  Status prepare(bool prefers_root = true) {
    if (scratch_.path().empty()) {
      return machine::last_error("make a temporary directory");
    }
    for (const char* tar : {containerizer::tar_command, "tar"}) {  // the agent may have none
      for (const char* user : {"0:0", ""}) {
        tar_ = tar;
        user_ = user;
        if (!prefers_root && !user_.empty()) {
          continue;
        }
        SYNOD_TRY_ASSIGN(const bool works, has_directory("/"));
        if (works) {
          return {};
        }
      }
    }
    return Error{ErrorCode::unsupported,
                 "cp needs the permission `enter`, and `tar` on the agent or in the container"};
  }

  Status copy_out(const CopyEnd& from, const std::string& to) {
    const std::vector<std::string> pack = {
        tar_, "-cf", "-", "-C", from.directory(), "./" + from.name()};
    if (to == "-") {
      return in_container(pack, STDOUT_FILENO, false);
    }
    const machine::Descriptor file(::open(archive().c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    SYNOD_TRY(in_container(pack, file.get(), false));
    const std::string files = scratch_.path() + "/files";
    SYNOD_TRY(run_here({"mkdir", files}));
    SYNOD_TRY(run_here({"tar", keeps_owners_ ? "--same-owner" : "--no-same-owner",
                        "--numeric-owner", "-C", files, "-xf", archive()}));
    // The files now belong to the caller, whose rights a task's program must not get.
    SYNOD_TRY(keeps_owners_ ? Status()
                            : run_here({"find", files, "-type", "f", "-perm", "/6000", "-exec",
                                        "chmod", "ug-s", "{}", "+"}));
    // An existing directory keeps its owner and mode.
    if (std::error_code ignored; from.name() == "." && std::filesystem::is_directory(to, ignored)) {
      return run_here({"find", files, "-mindepth", "1", "-maxdepth", "1", "-exec", "cp", "-a",
                       "--target-directory=" + to, "{}", "+"});
    }
    return run_here({"cp", "-a", "--", files + "/" + from.name(), to});
  }

  Status copy_in(const CopyEnd& from, const CopyEnd& to) {
    if (from.path == "-") {
      return in_container({tar_, "-xf", "-", "-C", to.path}, STDIN_FILENO, true);
    }
    SYNOD_TRY_ASSIGN(const bool is_directory, has_directory(to.path));
    if (std::error_code ignored; !is_directory && to.path.ends_with('/') &&
                                 !std::filesystem::is_directory(from.path, ignored)) {
      return Error{ErrorCode::not_found, "the container has no directory " + to.path};
    }
    const std::string name = is_directory ? from.name() : to.name();
    std::vector<std::string> pack = {"tar", "-cf",           archive(), "--numeric-owner",
                                     "-C",  from.directory()};
    if (!keeps_owners_) {
      pack.insert(pack.end(), {"--owner=0", "--group=0"});
    }
    if (name == "." && is_directory) {  // which keeps its owner and mode
      SYNOD_TRY_ASSIGN(const auto entries, entries_of(from.directory()));
      if (entries.empty()) {
        return {};
      }
      std::ofstream list(scratch_.path() + "/entries");
      for (const std::string& entry : entries) {
        list << "./" << entry << '\0';
      }
      if (!list.flush()) {
        return machine::last_error("write to a temporary directory");
      }
      pack.insert(pack.end(), {"--null", "--files-from=" + scratch_.path() + "/entries"});
    } else {
      // Of the content of a directory, the directory itself gets the new name.
      pack.insert(pack.end(),
                  {"--transform=s,^\\./[^/]*,./" + escaped(name) + ",S", "./" + from.name()});
    }
    SYNOD_TRY(run_here(pack));
    const machine::Descriptor file(::open(archive().c_str(), O_RDONLY | O_CLOEXEC));
    return in_container({tar_, "-xf", "-", "-C", is_directory ? to.path : to.directory()},
                        file.get(), true);
  }

 private:
  static std::string escaped(const std::string& name) {
    std::string text;
    for (const char c : name) {
      text += c == ',' || c == '&' || c == '\\' ? std::string{'\\', c} : std::string{c};
    }
    return text;
  }

  std::string archive() const { return scratch_.path() + "/archive.tar"; }

  Result<int> execute(const std::vector<std::string>& command, bool has_input) const {
    Session session;
    SYNOD_TRY_ASSIGN(const Target target, find_target(session, call_.cluster));
    return exec_in(session, target, task_, {command, has_input, false, {}, user_});
  }

  // The probe's own message is not shown, and a silent node must not pass for a missing directory.
  Result<bool> has_directory(const std::string& path) const {
    const int exit = probe(path);
    SYNOD_TRY(exit == exit_not_run ? check_node_answers() : Status());
    return exit == 0;
  }

  Status check_node_answers() const {
    Session session;
    SYNOD_TRY_ASSIGN(const Target target, find_target(session, call_.cluster));
    SYNOD_TRY_ASSIGN(const json::Value task, find_any_task(session, target, task_));
    const auto agent = TaskAgent::reach(session, target, task);
    return agent || agent.error().code != ErrorCode::unreachable
               ? Status()
               : with_context("the task's node does not answer", agent.error());
  }

  int probe(const std::string& path) const {
    const machine::Descriptor nowhere(::open("/dev/null", O_WRONLY | O_CLOEXEC));
    const Redirection output(STDOUT_FILENO, nowhere.get());
    const Redirection errors(STDERR_FILENO, nowhere.get());
    return execute({tar_, "-cf", "/dev/null", "-C", path, "/dev/null"}, false)
        .value_or(exit_not_run);
  }

  Status in_container(const std::vector<std::string>& command, int file, bool is_input) {
    const Redirection redirection(is_input ? STDIN_FILENO : STDOUT_FILENO, file);
    SYNOD_TRY_ASSIGN(const int exit, execute(command, is_input));
    return exit == 0 ? Status() : Error{ErrorCode::io, "the copy has failed"};
  }

  const ComposeCall call_;
  const std::string task_;
  const bool keeps_owners_;
  const ScratchDirectory scratch_;
  std::string user_;
  std::string tar_;
};

class CopyVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    flags.number("index", &index_, "cp: only this container of the service");
    flags.toggle("archive,-a", &keeps_owners_, "cp: keep the owners of the files");
  }

  Result<int> run(const ComposeCall& call) override {
    const CopyEnd from = copy_end_of(call.project.services.at(0));
    const CopyEnd to = copy_end_of(call.project.services.at(1));
    if (from.service.empty() == to.service.empty()) {
      return Error{ErrorCode::invalid_argument, "one of the two paths must be SERVICE:PATH"};
    }
    ComposeCall of_service = call;
    of_service.project.services = {from.service + to.service};
    const Status copied = copy(of_service, from, to);
    if (!stand_ins_.remove.empty()) {
      Session session;
      SYNOD_TRY_ASSIGN(const Target target, find_target(session, call.cluster));
      SYNOD_TRY(ProjectOperation(session, target, {}, true).run(stand_ins_));
    }
    SYNOD_TRY(copied);
    return exit_success;
  }

 private:
  Status copy(const ComposeCall& call, const CopyEnd& from, const CopyEnd& to) {
    const bool is_one = to.service.empty() || from.path == "-";
    SYNOD_TRY_ASSIGN(auto tasks, find_tasks(call, is_one));
    tasks.resize(is_one ? 1 : tasks.size());
    for (const std::string& task : tasks) {
      Copier copier(call, task, keeps_owners_);
      SYNOD_TRY(copier.prepare());
      SYNOD_TRY(to.service.empty() ? copier.copy_out(from, to.path) : copier.copy_in(from, to));
    }
    return {};
  }

  Result<std::vector<std::string>> find_tasks(const ComposeCall& call, bool is_one) {
    Session session;
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    const auto services = project.chosen(call.project.services);
    auto running = running_containers(session, project, call.project.services[0], index_);
    if (running || running.error().code != ErrorCode::not_found || services.empty() ||
        compose::layer_of(services[0].definition).empty() ||
        !ask_scheduler(session, project.target, "GET", "/synod/v1/projects")) {
      return running;
    }
    SYNOD_TRY_ASSIGN(const json::Value app, find_app(session, project.target, services[0].app));
    SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session, project.target));
    const std::int64_t count = app["instances"].as_int() != 0
                                   ? app["instances"].as_int()
                                   : services::view::instances_before(app);
    stand_ins_.project = project.open.key();
    projects::Request request{.project = stand_ins_.project, .spans = project.open.spans};
    std::vector<std::string> tasks;
    for (auto n = std::max<std::int64_t>(index_, 1);
         n <= count && (tasks.empty() || (!is_one && index_ == 0)); ++n) {
      request.deploy.push_back(compose::stand_in_for(services[0].definition, n,
                                                     last_agent(view, app, n),
                                                     std::to_string(session.lane().wall().millis)));
      tasks.push_back(
          stand_ins_.remove.emplace(std::as_const(request.deploy.back())["id"].as_string())
              .first->substr(1) +
          ".1");
    }
    ProjectOperation operation(session, project.target);
    SYNOD_TRY(tasks.empty() ? running.error() : operation.run(request));
    const Redirection progress(STDOUT_FILENO, STDERR_FILENO);
    const auto exit = follow_deployment(session, project.target, {"compose", {}, call.cluster},
                                        std::string(operation.view()["deployment"].as_string()));
    return exit == exit_success ? Result<std::vector<std::string>>(tasks) : running;
  }

  static std::optional<compose::Pin> last_agent(const ClusterView& view, const json::Value& app,
                                                std::int64_t number) {
    for (const json::Value& instance : app["tasks"].items()) {
      for (const json::Value& agent : view.json["agents"].items()) {
        if (instance["name"].as_string().ends_with("." + std::to_string(number)) &&
            agent["id"] == instance["agent_id"]) {
          return projects::pin_of(agent);
        }
      }
    }
    return std::nullopt;
  }

  projects::Request stand_ins_;  // their removal
  std::int64_t index_ = 0;
  bool keeps_owners_ = false;
};

}  // namespace

std::unique_ptr<ComposeVerb> make_copy_verb(std::string_view name) {
  return name == "cp" ? std::make_unique<CopyVerb>() : nullptr;
}

Status copy_with_task(const TargetOptions& cluster, const std::string& task, bool uploads,
                      const std::string& from, const std::string& to) {
  ComposeCall call;
  call.cluster = cluster;
  Copier copier(call, task, false);
  SYNOD_TRY(copier.prepare(false));
  return uploads ? copier.copy_in({"", from}, {task, to}) : copier.copy_out({task, from}, to);
}

}  // namespace synod::cli
