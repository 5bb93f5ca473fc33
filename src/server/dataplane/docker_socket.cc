#include "server/dataplane/docker_socket.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "network/dockerapi/docker_server.h"
#include "orchestration/containerizer/preparation.h"

namespace synod::cli {
namespace {

std::string path_through(const machine::Descriptor& directory, const std::string& name) {
  return "/proc/self/fd/" + std::to_string(directory.get()) + name;
}

}  // namespace

DockerSocket::DockerSocket(ports::Lane& lane, ports::Network& network, std::string app)
    : lane_(lane),
      network_(network),
      app_(std::move(app)),
      relay_(lane, network),
      server_(lane, network, {.body_size_bytes_max = 1 << 20, .connections_max = 64},
              [this](const http::Request& request, http::Responder responder) {
                http::Relay::Upstream upstream;
                upstream.to = {path_through(work_dir_, "/dataplane/docker"), 0};
                upstream.headers.set(dockerapi::asker_header, app_);
                relay_.forward(std::move(upstream), request, std::move(responder));
              }) {}

Status DockerSocket::open(const std::string& bundle) {
  constexpr int flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;
  work_dir_ = machine::Descriptor(::open((bundle + "/../../..").c_str(), flags));
  own_directory_ =
      machine::Descriptor(::open((bundle + containerizer::private_directory).c_str(), flags));
  if (!work_dir_.is_open() || !own_directory_.is_open() ||
      ::fchmod(own_directory_.get(), 0700) != 0) {
    return machine::last_error("open the directory of the Docker socket");
  }
  const std::string path = path_through(own_directory_, containerizer::docker_socket_file);
  SYNOD_TRY_ASSIGN(listener_, network_.listen(lane_, {path, 0}, {},
                                              [this](std::unique_ptr<ports::Stream> stream) {
                                                server_.adopt(std::move(stream));
                                              }));
  // Any user of the container may use it; on the machine its directory keeps them out.
  return ::chmod(path.c_str(), 0666) == 0 ? Status()
                                          : machine::last_error("open the Docker socket");
}

}  // namespace synod::cli
