#include "cli/compose/machine_cluster.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "cli/cluster/up.h"
#include "cli/compose/container_io.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/installed.h"

namespace synod::cli {
namespace {

class NoWorkload final : public UpWorkload {
 public:
  void add_flags(Flags& /*flags*/) override {}
  Status prepare(Session& /*session*/, const Flags& /*flags*/, bool /*is_new*/,
                 UpOptions* /*options*/) override {
    return {};
  }
  int deploy(Session& /*session*/, const Target& /*target*/) override { return exit_success; }
};

bool is_missing(const TargetOptions& options) {
  Session session;
  const auto target = find_target(session, options);
  if (!target) {
    return target.error().code == ErrorCode::not_found && !has_units(session.machine().disk());
  }
  return target->directory == machine_cluster_directory() && target->file &&
         !session.machine().processes().alive(target->file->supervisor);
}

}  // namespace

Status provide_machine_cluster(const TargetOptions& options) {
  if (::geteuid() != 0 || !options.directory.empty() || !own_environment()["SYNOD_DIR"].empty() ||
      !is_missing(options)) {
    return {};
  }
  const std::string directory = machine_cluster_directory();
  std::error_code ignored;  // `up` reports it
  std::filesystem::create_directories(directory, ignored);
  // Two projects may be started at once.
  const machine::Descriptor lock(::open(directory.c_str(), O_RDONLY | O_CLOEXEC));
  ::flock(lock.get(), LOCK_EX);
  stdio::println(stderr, " starting this machine's cluster; to stop it: synod down --dir {}",
                 directory);
  const machine::Descriptor nowhere(::open("/dev/null", O_WRONLY | O_CLOEXEC));
  const Redirection summary(STDOUT_FILENO, nowhere.get());
  NoWorkload none;
  // One agent offers the whole machine. The usual ports are left to the projects.
  const int exit = start_cluster({"--dir=" + directory, "--detach", "--coordinators=1",
                                  "--masters=1", "--agents=1", "--services=1", "--base-port=19000"},
                                 none);
  ::flock(lock.get(), LOCK_UN);
  return exit == exit_success
             ? Status()
             : Error{ErrorCode::unreachable, "the cluster in " + directory + " has not started"};
}

}  // namespace synod::cli
