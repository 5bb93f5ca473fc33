#include "server/main/agent_socket.h"

#include <filesystem>

#include "orchestration/containerizer/paths.h"

namespace synod::cli {

namespace {

// Of the 107 characters that the kernel allows, the name under which it is made takes four more.
constexpr std::size_t socket_path_size_max = 103;

Status set_mode(const std::string& path, unsigned mode) {
  std::error_code error;
  std::filesystem::permissions(path, static_cast<std::filesystem::perms>(mode), error);
  return error ? Status(Error{ErrorCode::io, path + ": " + error.message()}) : Status();
}

}  // namespace

void add_socket_flags(Flags& flags, SocketFlags& given) {
  flags.toggle("http_executor_domain_sockets", &given.is_wanted,
               "also accept executors on the Unix socket in MESOS_DOMAIN_SOCKET");
  flags.path("domain_socket_location", &given.location,
             "path of that socket (default: WORK_DIR/sockets/agent.sock)");
}

Status complete_socket(const SocketFlags& given, agent::Options& options) {
  namespace fs = std::filesystem;
  if (!given.is_wanted) {
    return {};  // as in Mesos, whatever the location is
  }
  const auto wrong = [](const std::string& why) {
    return Error{ErrorCode::invalid_argument, "--domain_socket_location: " + why};
  };
  const std::string path =
      given.location.empty()
          ? containerizer::sockets_directory(options.work_dir) + containerizer::executor_socket_name
          : given.location;
  if (path.starts_with("systemd:")) {
    return wrong("systemd socket activation is not supported. Give a path");
  }
  if (!path.starts_with('/') || path.size() > socket_path_size_max) {
    return wrong("give a path that begins with / and has at most " +
                 std::to_string(socket_path_size_max) + " characters, not " + path);
  }
  std::error_code error;
  if (const auto there = fs::symlink_status(path, error);
      fs::exists(there) && !fs::is_socket(there)) {
    return wrong(path + " already exists and is not a socket");
  }
  const std::string folder = fs::path(path).parent_path().string();
  if (fs::create_directories(folder, error)) {
    SYNOD_TRY(set_mode(folder, 0755));  // whatever our umask is
  } else if (error) {
    return wrong(folder + ": " + error.message());
  }
  options.executor_socket = path;
  options.open_socket_to_all = [](const std::string& socket) { return set_mode(socket, 0666); };
  return {};
}

}  // namespace synod::cli
