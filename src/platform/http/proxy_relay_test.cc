// A client, a relay and an upstream server on loopback.
#include "platform/http/proxy_relay.h"

#include <gtest/gtest.h>

#include "test/real/real.h"

namespace synod::http {
namespace {

class ProxyRelayTest : public testing::Test {
 protected:
  ProxyRelayTest() {
    real.on_lane([this] {
      upstream_server = serve([this](Request request, Responder responder) {
        received = std::move(request);
        stream = responder.stream(upstream_head);
      });
      upstream.to = {"127.0.0.1", upstream_server->address().port};
      relay = std::make_unique<Relay>(real.lane(), real.machine().network());
      front = serve([this](const Request& request, Responder responder) {
        relay->forward(upstream, request, std::move(responder));
      });
      client = std::make_unique<Client>(real.lane(), real.machine().network());
    });
  }
  ~ProxyRelayTest() override {
    real.on_lane([this] {
      call.reset();
      client.reset();
      relay.reset();
      front.reset();
      stream.reset();
      upstream_server.reset();
    });
  }

  std::unique_ptr<Server> serve(Handler handler) {
    auto server = std::make_unique<Server>(real.lane(), real.machine().network(), ServerOptions(),
                                           std::move(handler));
    EXPECT_TRUE(server->listen({"127.0.0.1", 0}));
    return server;
  }
  // Returns when the head of the response is there.
  void send(const Headers& headers = {}, const char* method = "GET") {
    real.on_lane([&] {
      Request request;
      request.method = method;
      request.target = "/a?b=c";
      request.headers = headers;
      head.status = 0;
      call = client->stream(
          {"127.0.0.1", front->address().port}, std::move(request), {},
          {[this](const Response& got) { head = got; }, [this](ByteView piece) { body += piece; },
           [this](const Status& how) { is_whole = how.has_value(); }});
    });
    ASSERT_TRUE(real.eventually([this] { return head.status != 0; }));
  }

  test::Real real;
  Response upstream_head;
  Relay::Upstream upstream;
  std::unique_ptr<Server> upstream_server;
  std::unique_ptr<Server> front;
  std::unique_ptr<Relay> relay;
  std::unique_ptr<Client> client;
  std::unique_ptr<Call> call;
  std::unique_ptr<ResponseStream> stream;
  Request received;
  Response head;
  Bytes body;
  std::optional<bool> is_whole;
};

TEST_F(ProxyRelayTest, credentials_cors_and_unknown_request_fields_are_not_forwarded) {
  upstream.headers = {{"X-Via", "1"}};
  upstream_head.headers = {{"Access-Control-Allow-Origin", "*"}, {"X-Index", "7"}};
  send({{"Accept", "text/plain"},
        {"Authorization", "Bearer t"},
        {"Cookie", "a=b"},
        {"X-Other", "3"}});
  EXPECT_EQ(received.target, "/a?b=c");
  EXPECT_EQ(received.headers.get("Accept"), "text/plain");
  EXPECT_EQ(received.headers.get("X-Via"), "1");
  for (const char* name : {"Authorization", "Cookie", "X-Other"}) {
    EXPECT_FALSE(received.headers.has(name)) << name;
  }
  EXPECT_EQ(head.headers.get("X-Index"), "7");
  EXPECT_FALSE(head.headers.has("Access-Control-Allow-Origin"));
}

TEST_F(ProxyRelayTest, a_body_is_streamed_and_a_broken_one_does_not_look_whole) {
  send();
  real.on_lane([this] { stream->write_record("first"); });
  ASSERT_TRUE(real.eventually([this] { return body == "first"; }));
  real.on_lane([this] { stream->cut(); });
  EXPECT_TRUE(real.eventually([this] { return is_whole == false; }));
}

TEST_F(ProxyRelayTest, a_client_that_leaves_closes_the_upstream_request) {
  send();
  real.on_lane([this] { call.reset(); });
  EXPECT_TRUE(real.eventually([this] { return !stream->is_open(); }));
}

TEST_F(ProxyRelayTest, a_shared_connection_carries_the_next_request_after_a_whole_response) {
  upstream.headers = {{"Connection", "keep-alive"}};
  const auto port_of_a_request = [this](bool ends) {
    real.on_lane([this] { is_whole.reset(); });
    send();
    // More than the relay buffers, so that it pauses its connection.
    real.on_lane(
        [&] { ends ? (stream->write_record(Bytes(2 << 20, 'x')), stream->end()) : stream->cut(); });
    EXPECT_TRUE(real.eventually([&] { return is_whole == ends; }));
    return received.peer.address.port;
  };
  const std::uint16_t first = port_of_a_request(true);
  EXPECT_EQ(port_of_a_request(true), first);
  EXPECT_EQ(port_of_a_request(false), first);
  EXPECT_NE(port_of_a_request(true), first);
}

TEST_F(ProxyRelayTest, a_head_request_for_a_stream_does_not_hold_up_the_next_request) {
  upstream.headers = {{"Connection", "keep-alive"}};
  send({}, "HEAD");
  ASSERT_TRUE(real.eventually([this] { return is_whole == true; }));
  send();
  EXPECT_EQ(received.method, "GET");
}

TEST_F(ProxyRelayTest, a_request_to_a_frozen_server_fails_once_that_is_known_to_be_gone) {
  std::optional<Responder> unanswered;
  real.on_lane([&] {
    upstream_server =
        serve([&](const Request&, Responder responder) { unanswered = std::move(responder); });
    upstream.to.port = upstream_server->address().port;
    upstream.is_gone = [&] { return unanswered.has_value(); };
  });
  send();
  EXPECT_EQ(head.status, 502);
  real.on_lane([&] { unanswered.reset(); });
}

TEST_F(ProxyRelayTest, the_caller_may_replace_a_response) {
  upstream.on_head = [](Response&) { return std::optional(text_response(503, "other")); };
  send();
  EXPECT_EQ(head.status, 503);
  EXPECT_TRUE(real.eventually([this] { return is_whole == true && body == "other"; }));
}

TEST_F(ProxyRelayTest, without_a_response_the_caller_gets_the_responder_back) {
  real.on_lane([this] { upstream_server.reset(); });
  send();
  EXPECT_EQ(head.status, 502);
  upstream.on_failure = [](const Error& error, Responder responder) {
    responder.respond(text_response(error.code == ErrorCode::refused ? 503 : 500, ""));
  };
  send();
  EXPECT_EQ(head.status, 503);
}

}  // namespace
}  // namespace synod::http
