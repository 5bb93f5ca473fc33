#include "network/names/window.h"

#include <fmt/format.h>

#include "platform/http/framing.h"
#include "platform/http/members.h"
#include "platform/ports/entropy.h"

namespace synod::names {
namespace {

constexpr char word_header[] = "X-Synod-Window";
constexpr std::size_t window_untaken_max = 4 << 20;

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
  for (const char* path : api_paths) {
    router.add("GET", path, {access::Right::see, access::Where::root},
               [this](const http::Request& request, http::Responder responder) {
                 show(request, std::move(responder));
               });
  }
}

void Window::show(const http::Request& request, http::Responder responder) {
  const std::uint64_t number = ++asked_;
  http::Request asks;
  asks.target = request.target;
  asks.headers = {{"Accept", std::string(request.headers.get("Accept"))}, {word_header, word_}};
  http::CallOptions options;
  options.timeout = Duration::seconds(660);  // Consul's clients wait for changes
  http::StreamConsumer consumer;
  consumer.on_head = scope_.wrap([this, number](const http::Response& head) {
    const auto it = shown_.find(number);
    if (it != shown_.end()) {
      http::Response told{head.status, http::end_to_end(head.headers), ""};
      it->second.stream = it->second.responder.stream(std::move(told));
      it->second.stream->on_closed(scope_.wrap([this, number] { shown_.erase(number); }));
    }
  });
  consumer.on_body = scope_.wrap([this, number](ByteView piece) {
    const auto it = shown_.find(number);
    if (it != shown_.end() && it->second.stream != nullptr) {
      it->second.stream->write_record(piece);
      if (it->second.stream->buffered() > window_untaken_max) {
        it->second.call->pause();
        it->second.stream->on_drained(scope_.wrap([this, number] {
          if (const auto open = shown_.find(number); open != shown_.end()) {
            open->second.call->resume();
          }
        }));
      }
    }
  });
  consumer.on_end = scope_.wrap([this, number](const Status& end) {
    const auto it = shown_.find(number);
    if (it == shown_.end()) {
      return;
    }
    if (it->second.stream == nullptr) {
      it->second.responder.respond(
          http::error_response(503, "names cannot be told at the moment; ask again soon"));
    } else if (!end.ok()) {
      it->second.stream->cut();
    }
    // On a later turn: its call is at work.
    lane_.after(Duration(), scope_.wrap([this, number] { shown_.erase(number); }));
  });
  responder.on_closed(scope_.wrap([this, number] { shown_.erase(number); }));
  Shown& shown = shown_[number];
  shown.responder = std::move(responder);
  shown.call = client_.stream(at_, std::move(asks), options, std::move(consumer));
}

}  // namespace synod::names
