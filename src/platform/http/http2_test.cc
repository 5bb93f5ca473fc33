#include "platform/http/http2.h"

#include <gtest/gtest.h>
#include <nghttp2/nghttp2.h>

#include "platform/base/prng.h"
#include "platform/http/http2_client_test.h"
#include "test/real/real.h"

namespace synod::http {
namespace {

class Http2Test : public testing::Test {
 protected:
  void serve(Handler handler, ServerOptions options = {}) {
    real.on_lane([&] {
      server = std::make_unique<Server>(real.lane(), real.machine().network(), std::move(options),
                                        std::move(handler));
      ASSERT_TRUE(server->listen({"127.0.0.1", 0}));
    });
  }
  void connect(std::uint32_t window = 65535) {
    real.on_lane([&] {
      client = std::make_unique<Http2Client>(real.lane(), real.machine().network(),
                                             server->address(), window);
    });
    ASSERT_TRUE(real.eventually([&] { return client->is_connected(); }));
  }
  std::int32_t get(const std::string& path) {
    std::int32_t id = 0;
    real.on_lane([&] { id = client->get(path); });
    return id;
  }
  // Once it is whole.
  Answer answer_of(std::int32_t id) {
    EXPECT_TRUE(real.eventually([&] { return client->answers[id].is_over; }));
    Answer answer;
    real.on_lane([&] { answer = client->answers[id]; });
    return answer;
  }

  ~Http2Test() override {
    real.on_lane([this] {
      held.clear();
      streams.clear();
      client.reset();
      server.reset();
    });
  }

  static Handler echo() {
    return [](const Request& request, Responder responder) {
      responder.respond(text_response(200, request.method + " " + request.path + " " +
                                               std::string(request.headers.get("host")) + " " +
                                               request.body));
    };
  }
  static Fields post(const std::string& path) {
    return {{":method", "POST"}, {":path", path}, {":scheme", "http"}, {":authority", "x"}};
  }

  test::Real real;
  std::unique_ptr<Server> server;
  std::unique_ptr<Http2Client> client;
  std::vector<Responder> held;
  std::vector<std::unique_ptr<ResponseStream>> streams;
};

TEST_F(Http2Test, AnAuthorityThatIsNoHostIsAcceptedOnlyOnRequest) {
  const auto ask = [this](const std::string& authority) {
    Fields fields = post("/a");
    fields.back().second = authority;
    std::int32_t id = 0;
    real.on_lane([&] { id = client->ask(fields, "body"); });
    return answer_of(id);
  };
  serve(echo());
  connect();
  EXPECT_EQ(ask("http://h:2379").error, NGHTTP2_PROTOCOL_ERROR);
  serve(echo(), {.names = {any_authority}});
  connect();
  EXPECT_EQ(ask("h\r\nx: y").error, NGHTTP2_PROTOCOL_ERROR);
  EXPECT_EQ(ask("http://h:2379").body, "POST /a http://h:2379 body");
  EXPECT_EQ(ask("#initially=[h]").body, "POST /a #initially=[h] body");
}

TEST_F(Http2Test, AnswersByTheSameHandlersAsHttp1) {
  serve(echo());
  connect();
  const Answer answer = answer_of(get("/a/../b?c=d"));
  EXPECT_EQ(answer.fields.at(":status"), "200");
  EXPECT_EQ(answer.fields.at("content-length"), "9");
  EXPECT_EQ(answer.body, "GET /b x ");
}

TEST_F(Http2Test, ManyExchangesAtATimeAreAnsweredInAnyOrder) {
  serve([this](const Request& request, Responder responder) {
    if (request.path == "/late") {
      held.push_back(std::move(responder));
    } else {
      responder.respond(text_response(200, request.path));
    }
  });
  connect();
  const std::int32_t late = get("/late");
  std::vector<std::int32_t> asked;
  for (int i = 0; i < 200; ++i) {
    asked.push_back(get("/" + std::to_string(i)));
  }
  for (int i = 0; i < 200; ++i) {
    EXPECT_EQ(answer_of(asked[static_cast<std::size_t>(i)]).body, "/" + std::to_string(i));
  }
  real.on_lane([&] { held.front().respond(text_response(200, "at last")); });
  EXPECT_EQ(answer_of(late).body, "at last");
}

TEST_F(Http2Test, AStreamEndsWithTheTrailersGivenAtItsEnd) {
  serve([](const Request&, Responder responder) {
    Response head;
    head.headers = {{"Trailer", "grpc-status"}, {"grpc-status", "0"}};
    const auto stream = responder.stream(std::move(head));
    stream->write_record("first");
    stream->end({{"grpc-status", "14"}});
  });
  connect();
  const Answer answer = answer_of(get("/"));
  EXPECT_EQ(answer.body, "first");
  EXPECT_EQ(answer.trailers, (std::map<std::string, std::string>{{"grpc-status", "14"}}));
}

TEST_F(Http2Test, QueuedBodiesArriveOneAfterTheOther) {
  ServerOptions options;
  options.body_size_bytes_max = 1 << 20;
  options.http2_queues_bodies = true;
  serve(
      [](const Request& request, Responder responder) {
        responder.respond(text_response(200, std::to_string(request.body.size())));
      },
      options);
  connect();
  std::vector<std::int32_t> asked;
  std::int32_t too_large = 0;
  real.on_lane([&] {
    too_large = client->ask(post("/"), Bytes(1'100'000, 'x'));
    for (int i = 0; i < 8; ++i) {
      asked.push_back(client->ask(post("/"), Bytes(900'000, 'x')));
    }
  });
  for (const std::int32_t id : asked) {
    EXPECT_EQ(answer_of(id).body, "900000");
  }
  EXPECT_EQ(answer_of(too_large).fields.at(":status"), "413");
}

TEST_F(Http2Test, FieldsThatTrailerNamesFollowTheBody) {
  serve([](const Request& request, Responder responder) {
    Response response;
    response.headers = {{"Trailer", "Grpc-Status"}, {"Grpc-Status", "0"}, {"X", "y"}};
    response.body = request.path == "/empty" ? "" : "body";
    responder.respond(std::move(response));
  });
  connect();
  const Answer answer = answer_of(get("/"));
  EXPECT_EQ(answer.trailers, (std::map<std::string, std::string>{{"grpc-status", "0"}}));
  EXPECT_EQ(answer.fields.at("x"), "y");
  EXPECT_FALSE(answer.fields.contains("grpc-status"));
  // Without a body there is nothing that they could follow.
  EXPECT_EQ(answer_of(get("/empty")).fields.at("grpc-status"), "0");
}

TEST_F(Http2Test, BodiesGoBothWaysAtTheSameTime) {
  ServerOptions options;
  options.in_pieces = [](const Request& head) { return head.path == "/talk"; };
  serve(
      [this](const Request& request, Responder responder) {
        EXPECT_TRUE(request.in_pieces);
        RequestBody body = responder.body();
        Response head;
        head.headers = {{"Trailer", "grpc-status"}, {"grpc-status", "0"}};
        streams.push_back(responder.stream(std::move(head)));
        ResponseStream* const back = streams.back().get();
        body.read([back](ByteView piece) { back->write_record("<" + Bytes(piece) + ">"); },
                  [back] { back->end(); });
      },
      options);
  connect();
  std::int32_t id = 0;
  real.on_lane([&] { id = client->ask(post("/talk"), "one", false); });
  ASSERT_TRUE(real.eventually([&] { return client->answers[id].body == "<one>"; }));
  real.on_lane([&] { client->go_on(id, "two", false); });
  ASSERT_TRUE(real.eventually([&] { return client->answers[id].body == "<one><two>"; }));
  real.on_lane([&] { client->go_on(id, "", true); });
  EXPECT_EQ(answer_of(id).trailers.at("grpc-status"), "0");
}

TEST_F(Http2Test, AnAnswerMayComeBeforeItsRequestIsWhole) {
  ServerOptions options;
  options.in_pieces = [](const Request&) { return true; };
  serve(
      [](const Request& request, Responder responder) {
        Response response;
        response.headers = {{"Trailer", "grpc-status"}, {"grpc-status", "14"}};
        response.body = request.path == "/empty" ? "" : "no";
        responder.respond(std::move(response));
      },
      options);
  connect();
  std::int32_t empty = 0;
  std::int32_t full = 0;
  real.on_lane([&] {
    empty = client->ask(post("/empty"), "some", false);
    full = client->ask(post("/full"), "some", false);
  });
  EXPECT_EQ(answer_of(empty).fields["grpc-status"], "14");
  EXPECT_EQ(answer_of(full).trailers["grpc-status"], "14");
}

TEST_F(Http2Test, WhoeverReadsNothingLosesTheirStreamAlone) {
  ServerOptions options;
  options.stream_unread_bytes_max = 10'000;
  bool is_gone = false;
  serve(
      [&](const Request& request, Responder responder) {
        if (request.path == "/other") {
          return responder.respond(text_response(200, "here"));
        }
        streams.push_back(responder.stream({}));
        streams.back()->on_closed([&is_gone] { is_gone = true; });
      },
      options);
  connect(100);
  const std::int32_t slow = get("/slow");
  ASSERT_TRUE(real.eventually([&] { return !streams.empty(); }));
  real.on_lane([&] {
    EXPECT_TRUE(streams.front()->write_record(Bytes(9'000, 'x')));
    EXPECT_TRUE(streams.front()->write_record(Bytes(100, 'x')));
    EXPECT_FALSE(streams.front()->write_record(Bytes(9'000, 'x')));
    EXPECT_FALSE(streams.front()->is_open());
  });
  EXPECT_EQ(answer_of(slow).error, std::uint32_t{NGHTTP2_CANCEL});
  EXPECT_TRUE(real.eventually([&] { return is_gone; }));
  EXPECT_EQ(answer_of(get("/other")).body, "here");
}

TEST_F(Http2Test, WhatIsTooLargeIsRefusedAndTheOthersGoOn) {
  ServerOptions options;
  options.header_size_bytes_max = 2'000;
  options.body_size_bytes_max = 5'000;
  serve(echo(), options);
  connect();
  std::int32_t head = 0;
  std::int32_t body = 0;
  real.on_lane([&] {
    Fields fields = post("/");
    fields.emplace_back("x", std::string(3'000, 'x'));
    head = client->ask(fields);
    body = client->ask(post("/"), Bytes(100'000, 'x'));
  });
  EXPECT_EQ(answer_of(head).fields.at(":status"), "431");
  EXPECT_EQ(answer_of(body).fields.at(":status"), "413");
  EXPECT_EQ(answer_of(get("/")).fields.at(":status"), "200");
}

TEST_F(Http2Test, ARequestThatDoesNotEndIsRefusedInTime) {
  ServerOptions options;
  options.request_timeout = Duration::millis(50);
  serve(echo(), options);
  connect();
  std::int32_t id = 0;
  real.on_lane([&] { id = client->ask(post("/"), "some", false); });
  EXPECT_EQ(answer_of(id).fields.at(":status"), "408");
}

TEST_F(Http2Test, AClientThatGoesAwayIsNoticedByEachOfItsExchanges) {
  int gone = 0;
  serve([&](const Request&, Responder responder) {
    responder.on_closed([&gone] { ++gone; });
    held.push_back(std::move(responder));
  });
  connect();
  get("/a");
  get("/b");
  ASSERT_TRUE(real.eventually([&] { return held.size() == 2; }));
  real.on_lane([&] { client.reset(); });
  EXPECT_TRUE(real.eventually([&] { return gone == 2 && server->connections() == 0; }));
}

TEST_F(Http2Test, IdleConnectionsAreClosedAndDrainedOnesToo) {
  ServerOptions options;
  options.idle_timeout = Duration::millis(50);
  serve(echo(), options);
  connect();
  EXPECT_TRUE(real.eventually([&] { return client->is_closed; }));
  server.reset();
  serve(echo());
  connect();
  answer_of(get("/"));
  real.on_lane([&] { server->drain(); });
  EXPECT_TRUE(real.eventually([&] { return client->is_closed; }));
}

// Whatever is said after the first words, the server goes on for all others.
TEST_F(Http2Test, NoBytesHarmOtherClients) {
  serve(echo());
  Prng random(20261222);
  // A whole conversation, of which some bytes are changed.
  const Bytes frames =
      Bytes("\0\0\0\4\0\0\0\0\0", 9) +
      Bytes("\0\0\x0d\1\4\0\0\0\1\x83\x86\x84\x41\x01x\x5f\x05\x61\x62\x63\x64\x65\x0f", 22) +
      Bytes("\0\0\4\0\1\0\0\0\1body", 13) + Bytes("\0\0\x08\6\0\0\0\0\0pingping", 17) +
      Bytes("\0\0\4\x08\0\0\0\0\0\0\0\1\0", 13) + Bytes("\0\0\4\3\0\0\0\0\1\0\0\0\x08", 13);
  for (int round = 0; round < 300; ++round) {
    Bytes said = frames;
    for (std::uint64_t changes = random.below(6); changes > 0; --changes) {
      said[random.below(said.size())] = static_cast<char>(random.below(256));
    }
    said.resize(random.below(said.size() + 1));
    real.on_lane([&] {
      client.reset();
      client =
          std::make_unique<Http2Client>(real.lane(), real.machine().network(), server->address());
    });
    ASSERT_TRUE(real.eventually([&] { return client->is_connected(); }));
    real.on_lane([&] { client->say(said); });
  }
  connect();
  EXPECT_EQ(answer_of(get("/well")).body, "GET /well x ");
}

}  // namespace
}  // namespace synod::http
