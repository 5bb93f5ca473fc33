#include "network/names/window.h"

#include <fmt/format.h>

#include "platform/http/members.h"
#include "platform/ports/entropy.h"

namespace synod::names {
namespace {

constexpr char word_header[] = "X-Synod-Window";

std::string fresh_word(ports::Lane& lane) {
  std::string word;
  for (int i = 0; i < 4; ++i) {
    word += fmt::format("{:016x}", lane.entropy().next());
  }
  return word;
}

}  // namespace

WindowServer::WindowServer(ports::Lane& lane, ports::Network& network, Directory& directory,
                           std::string own_name)
    : word_(fresh_word(lane)),
      api_(lane, directory, [name = std::move(own_name)] { return name; }),
      router_([this](const http::Request& request,
                     const access::Need&) -> Result<access::Pass, http::Response> {
        if (request.headers.get(word_header) != word_) {
          return http::text_response(403, "Ask the agent itself.\n");
        }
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
  upstream.headers = {{word_header, word_}};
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
