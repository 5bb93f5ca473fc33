#include "network/names/window.h"

#include "platform/http/members.h"

namespace synod::names {

WindowServer::WindowServer(ports::Lane& lane, ports::Network& network, Directory& directory,
                           std::string own_name)
    : api_(lane, directory, [name = std::move(own_name)] { return name; }),
      router_(
          [](const http::Request&, const access::Need&) -> Result<access::Pass, http::Response> {
            return access::Pass::to_all();
          }),
      server_(lane, network, {}, [this](http::Request request, http::Responder responder) {
        router_(std::move(request), std::move(responder));
      }) {
  api_.serve(router_);
}

void Window::serve(http::Router& router) {
  http::Relay::Upstream upstream;
  upstream.to = at_;
  upstream.timeout = Duration::seconds(660);  // Consul's clients wait for changes
  upstream.on_failure = [](const Error&, http::Responder responder) {
    responder.respond(
        http::error_response(503, "service discovery is unavailable; try again soon"));
  };
  for (const char* path : api_paths) {
    router.add("GET", path, {access::Right::see, access::Where::root},
               [this, upstream](const http::Request& request, http::Responder responder) {
                 relay_.forward(upstream, request, std::move(responder));
               });
  }
}

}  // namespace synod::names
