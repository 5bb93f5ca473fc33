// `synod compose cp`. The archive is made and unpacked by the container's own `tar`, so that no
// link in the container can lead to the machine's files. A stopped service's volumes are reached
// from a one-off container.
#include <fcntl.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "cli/compose/container_io.h"
#include "cli/nodes/join_start.h"
#include "cli/tasks/exec.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"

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

bool is_in_shared_mount(const compose::Project& project, const CopyEnd& end) {
  const std::string path = compose::absolute_in("/", end.path);
  bool is_within = false;
  for (const compose::Node& mount :
       compose::mounts_of(project, project.model["services"][end.service])) {
    const std::string target = compose::absolute_in("/", mount["target"].text);
    const bool is_shared = !mount["source"].text.empty() && mount["type"].text != "tmpfs";
    if (!is_shared && (compose::is_within(target, path) || compose::is_within(path, target))) {
      return false;
    }
    is_within = is_within || compose::is_within(target, path);
  }
  return is_within;
}

class Copier {
 public:
  // `task` "": the service of `call` is stopped.
  Copier(ComposeCall call, std::string task, bool keeps_owners)
      : call_(std::move(call)), task_(std::move(task)), keeps_owners_(keeps_owners) {}

  // As root, like Docker, unless access control holds the caller to the container's user.
  Status prepare() {
    if (scratch_.path().empty()) {
      return machine::last_error("make a temporary directory");
    }
    for (const char* user : {"0:0", ""}) {
      user_ = user;
      if (succeeds({"tar", "-cf", "/dev/null", "/dev/null"})) {
        return {};
      }
    }
    return Error{ErrorCode::unsupported,
                 "cp needs `tar` in the container, and the permission for exec"};
  }

  Status copy_out(const CopyEnd& from, const std::string& to) {
    const std::vector<std::string> pack = {
        "tar", "-cf", "-", "-C", from.directory(), "./" + from.name()};
    if (to == "-") {
      return in_container(pack, STDOUT_FILENO, false);
    }
    const machine::Descriptor file(::open(archive().c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    SYNOD_TRY(in_container(pack, file.get(), false));
    const std::string files = scratch_.path() + "/files";
    SYNOD_TRY(run_here({"mkdir", files}));
    SYNOD_TRY(run_here({"tar", keeps_owners_ ? "--same-owner" : "--no-same-owner",
                        "--numeric-owner", "-C", files, "-xf", archive()}));
    // An existing directory keeps its owner and mode.
    if (std::error_code ignored; from.name() == "." && std::filesystem::is_directory(to, ignored)) {
      return run_here({"find", files, "-mindepth", "1", "-maxdepth", "1", "-exec", "cp", "-a",
                       "--target-directory=" + to, "{}", "+"});
    }
    return run_here({"cp", "-a", "--", files + "/" + from.name(), to});
  }

  Status copy_in(const CopyEnd& from, const CopyEnd& to) {
    if (from.path == "-") {
      return in_container({"tar", "-xf", "-", "-C", to.path}, STDIN_FILENO, true);
    }
    const bool is_directory = succeeds({"sh", "-c", R"(test -d "$0")", to.path});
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
    return in_container({"tar", "-xf", "-", "-C", is_directory ? to.path : to.directory()},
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
    if (task_.empty()) {
      return run_tool({call_.cluster, call_.project, command}, user_, has_input);
    }
    Session session;
    SYNOD_TRY_ASSIGN(const Target target, find_target(session, call_.cluster));
    return exec_in(session, target, task_, {command, has_input, false, {}, user_});
  }

  bool succeeds(const std::vector<std::string>& command) const {
    const machine::Descriptor nowhere(::open("/dev/null", O_WRONLY | O_CLOEXEC));
    const Redirection output(STDOUT_FILENO, nowhere.get());
    const Redirection errors(STDERR_FILENO, nowhere.get());
    return execute(command, false).value_or(1) == 0;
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
    SYNOD_TRY_ASSIGN(auto tasks, find_tasks(of_service, to.service.empty() ? from : to));
    tasks.resize(to.service.empty() || from.path == "-" ? 1 : tasks.size());
    for (const std::string& task : tasks) {
      Copier copier(of_service, task, keeps_owners_);
      SYNOD_TRY(copier.prepare());
      SYNOD_TRY(to.service.empty() ? copier.copy_out(from, to.path) : copier.copy_in(from, to));
    }
    return exit_success;
  }

 private:
  Result<std::vector<std::string>> find_tasks(const ComposeCall& call, const CopyEnd& end) const {
    Session session;
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    auto tasks = running_containers(session, project, end.service, index_);
    if (tasks.ok() || tasks.error().code != ErrorCode::not_found || index_ > 1 ||
        project.chosen({end.service}).empty()) {
      return tasks;
    }
    if (!is_in_shared_mount(project.open.project, end)) {
      return Error{
          ErrorCode::unsupported,
          tasks.error().message + ", so only its named volumes and bind mounts can be reached"};
    }
    return std::vector<std::string>{""};
  }

  std::int64_t index_ = 0;
  bool keeps_owners_ = false;
};

}  // namespace

std::unique_ptr<ComposeVerb> make_copy_verb(std::string_view name) {
  return name == "cp" ? std::make_unique<CopyVerb>() : nullptr;
}

}  // namespace synod::cli
