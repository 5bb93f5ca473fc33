#include "orchestration/agent/executor_socket.h"

namespace synod::agent {

namespace {

bool is_served_at_socket(std::string_view path) {
  constexpr std::string_view actor = "/slave(1)";
  path.remove_prefix(path.starts_with(actor) ? actor.size() : 0);
  return path == "/api/v1/executor" || path == "/api/v1";
}

http::ServerOptions options_of_socket(const http::Router& routes) {
  http::ServerOptions options;
  options.in_pieces = [&routes](const http::Request& head) { return routes.takes_in_pieces(head); };
  return options;
}

}  // namespace

ExecutorSocket::ExecutorSocket(ports::Lane& lane, ports::Network& network,
                               const http::Router& routes)
    : lane_(lane),
      network_(network),
      server_(lane, network, options_of_socket(routes),
              [&routes](http::Request request, http::Responder responder) {
                if (!is_served_at_socket(request.path)) {
                  return responder.respond(http::text_response(
                      403, "This socket serves /api/v1/executor and /api/v1 only\n"));
                }
                request.peer.address = {"127.0.0.1", 0};
                routes(std::move(request), std::move(responder));
              }) {}

// Not by the Server's own listen(), which hears nobody but our own user at a socket.
Status ExecutorSocket::listen(const std::string& path) {
  ports::ListenOptions options;
  options.backlog = 4096;  // after a restart all executors come at once
  SYNOD_TRY_ASSIGN(listener_, network_.listen(lane_, {path, 0}, options,
                                              [this](std::unique_ptr<ports::Stream> stream) {
                                                server_.adopt(std::move(stream));
                                              }));
  return {};
}

}  // namespace synod::agent
