// The routes of a server as callers with names meet them: over HTTP, each with what the rules of a
// small cluster let them do. olga owns it, ann changes /shop, gil sees it, ci changes /shop/web,
// and pia changes /pay. "" is a caller while rights are open.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "platform/access/pass.h"
#include "platform/http/client.h"
#include "platform/http/router.h"
#include "platform/http/server.h"
#include "test/real/real.h"

namespace synod::test {

inline std::shared_ptr<const access::Book> rules_of_a_small_cluster() {
  auto book = std::make_shared<access::Book>();
  book->state = access::State::on;
  const auto grant = [&book](const char* who, access::Right right, const char* place) {
    book->places[place].push_back(access::Grant{who, right, place, 0, "", ""});
  };
  grant("olga", access::Right::own, "/");
  grant("ann", access::Right::change, "/shop");
  grant("gil", access::Right::see, "/shop");
  grant("ci", access::Right::change, "/shop/web");
  grant("pia", access::Right::change, "/pay");
  return book;
}

inline access::Pass pass_of(const std::string& who) {
  static const auto book = rules_of_a_small_cluster();
  return who.empty() ? access::Pass::to_all() : access::Pass(access::Who{.name = who}, book, 1000);
}

class Callers {
 public:
  explicit Callers(Real& real) : real_(real) {}
  ~Callers() { stop(); }
  Callers(const Callers&) = delete;
  Callers& operator=(const Callers&) = delete;

  // By the name that a request tells: routes judge the rest.
  static http::Router::Guard guard() {
    return [](const http::Request& request,
              const access::Need&) -> Result<access::Pass, http::Response> {
      return pass_of(std::string(request.headers.get("X-Who")));
    };
  }

  // On the Lane. `router` outlives stop().
  void serve(const http::Router& router) {
    ports::Network& network = real_.machine().network();
    server_ =
        std::make_unique<http::Server>(real_.lane(), network, http::ServerOptions(),
                                       [&router](http::Request request, http::Responder responder) {
                                         router(std::move(request), std::move(responder));
                                       });
    ASSERT_TRUE(server_->listen({"127.0.0.1", 0}));
    client_ = std::make_unique<http::Client>(real_.lane(), network);
  }
  void stop() {
    real_.on_lane([this] {
      calls_.clear();
      client_.reset();
      server_.reset();
    });
  }

  static http::Request request(const std::string& who, const std::string& method,
                               const std::string& target, const std::string& body = "") {
    http::Request request;
    request.method = method;
    request.target = target;
    request.body = body;
    request.headers.set("X-Who", who);
    request.headers.set("Content-Type", "application/json");
    return request;
  }

  // "200 {...}"
  std::string ask(const http::Request& request) {
    auto heard = std::make_shared<std::string>();
    real_.on_lane([&] {
      calls_.push_back(
          client_->request(address(), request, {}, [heard](Result<http::Response> answer) {
            *heard = answer ? std::to_string(answer->status) + " " + answer->body
                            : answer.error().message;
          }));
    });
    EXPECT_TRUE(real_.eventually([&] { return !heard->empty(); }))
        << request.method << " " << request.target;
    return *heard;
  }
  std::string ask(const std::string& who, const std::string& method, const std::string& target,
                  const std::string& body = "") {
    return ask(request(who, method, target, body));
  }

  // What a stream tells, as it comes; "END" once it has ended.
  std::shared_ptr<const std::string> follow(const http::Request& request) {
    auto heard = std::make_shared<std::string>();
    real_.on_lane([&] {
      http::StreamConsumer consumer;
      consumer.on_head = [](const http::Response&) {};
      consumer.on_body = [heard](ByteView piece) { *heard += piece; };
      consumer.on_end = [heard](const Status&) { *heard += "END"; };
      calls_.push_back(client_->stream(address(), request, {}, consumer));
    });
    return heard;
  }

 private:
  ports::HostPort address() const { return {"127.0.0.1", server_->address().port}; }

  Real& real_;
  std::unique_ptr<http::Server> server_;
  std::unique_ptr<http::Client> client_;
  std::vector<std::unique_ptr<http::Call>> calls_;
};

}  // namespace synod::test
