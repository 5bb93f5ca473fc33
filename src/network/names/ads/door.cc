#include "network/names/ads/door.h"

#include "platform/http/members.h"

namespace synod::names::ads {
namespace {

constexpr Duration retry_interval = Duration::seconds(1);

http::ServerOptions server_options(const http::Router& router) {
  http::ServerOptions options;
  options.in_pieces = [&router](const http::Request& head) { return router.takes_in_pieces(head); };
  return options;
}

access::Rules rules() {
  access::Rules rules;
  rules.strangers_may = access::Right::see;
  return rules;
}

}  // namespace

Door::Door(ports::Lane& lane, ports::Network& network, Directory& directory,
           std::vector<ports::Address> places, Server::Contained contained)
    : lane_(lane),
      directory_(directory),
      closed_(std::move(places)),
      ads_(lane, directory, std::move(contained)),
      router_(http::guard_by(rules())),
      server_(lane, network, server_options(router_),
              [this](http::Request request, http::Responder responder) {
                router_(std::move(request), std::move(responder));
              }) {
  ads_.serve(router_);
  directory_.add(*this);
  if (directory_.is_known()) {
    listen();
  }
}

Door::~Door() {
  directory_.remove(*this);
  lane_.cancel(retry_);
}

void Door::count_into(calls::Sink& sink, LoadReports::Proves proves) {
  load_reports_ = std::make_unique<LoadReports>(directory_, sink, std::move(proves));
  load_reports_->serve(router_);
}

void Door::on_replaced() { listen(); }

void Door::listen() {
  lane_.cancel(retry_);
  std::string trouble;
  std::erase_if(closed_, [&](const ports::Address& at) {
    const Status opened = server_.listen(at);
    if (opened) {
      lane_.log().info("names", "serving ADS on {}", ports::to_string(at));
    } else {
      trouble = opened.error().message;
    }
    return opened.has_value();
  });
  if (trouble != trouble_ && !trouble.empty()) {
    lane_.log().info("names", "{}: retrying every second", trouble);
  }
  trouble_ = trouble;
  if (!closed_.empty()) {
    retry_ = lane_.after(retry_interval, scope_.wrap([this] { listen(); }));
  }
}

}  // namespace synod::names::ads
