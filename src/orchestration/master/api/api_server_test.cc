// The ApiServer over real sockets; the Controller is a list of what it was told.
#include "orchestration/master/api/api_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <charconv>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/internal.h"
#include "orchestration/mesos/recordio.h"
#include "platform/ports/entropy.h"
#include "test/real/real.h"

namespace synod::master {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

struct Raw final : ports::StreamHandler {
  void on_bytes(ByteView bytes) override { heard.append(bytes); }
  void on_eof() override { ended = true; }
  void on_closed(const Error&) override { ended = true; }
  std::unique_ptr<ports::Dial> dial;
  std::unique_ptr<ports::Stream> stream;
  Bytes heard;
  bool ended = false;
};

class ApiServerTest : public testing::Test {
 protected:
  ApiServerTest() {
    real.on_lane([this] {
      options.join_token = "secret";
      options.listen = {"127.0.0.1", 0};
      Identity self;
      self.id = "m";
      self.hostname = self.ip = "127.0.0.1";
      ports::Sender<ToController> controller(
          real.lane(), [this](ToController message) { told.push_back(std::move(message)); });
      api_server = std::make_unique<ApiServer>(real.lane(), real.machine().network(), options, self,
                                               controller);
      ASSERT_TRUE(api_server->listen());
    });
  }
  ~ApiServerTest() override {
    real.on_lane([this] {
      raws.clear();
      api_server.reset();
    });
  }

  void lead(bool fresh = true) {
    real.on_lane([&] {
      LeaderStatus leader_status;
      leader_status.role = LeaderStatus::Role::leading;
      leader_status.leader = api_server->identity();
      leader_status.leadership.epoch = MasterEpoch(3);
      api_server->receive(leader_status);
      if (fresh) {
        api_server->receive(Fresh{real.lane().now() + Duration::seconds(60)});
      }
    });
  }

  Raw& say(const std::string& bytes) {
    auto raw = std::make_shared<Raw>();
    real.on_lane([&] {
      raws.push_back(raw);
      raw->dial = real.machine().network().dial(
          real.lane(), {"127.0.0.1", api_server->identity().port}, {},
          [raw, bytes, this](Result<std::unique_ptr<ports::Stream>> made) {
            raw->stream = *std::move(made);
            raw->stream->attach(real.lane(), *raw);
            raw->stream->write(bytes);
          });
    });
    return *raw;
  }

  static std::string post(const std::string& path, const std::string& headers,
                          const std::string& body) {
    return "POST " + path + " HTTP/1.1\r\nHost: localhost\r\n" + headers +
           "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
  }

  // The whole answer, once the last byte of `until` has come.
  std::string answer(const std::string& request, const std::string& until = "\r\n\r\n") {
    Raw& raw = say(request);
    EXPECT_TRUE(real.eventually([&] { return raw.heard.find(until) != Bytes::npos; }));
    return raw.heard;
  }

  std::string status_of(const std::string& request) { return answer(request).substr(9, 3); }

  Raw& subscribe() {
    Raw& raw = say(post("/api/v1/scheduler", json,
                        R"({"type":"SUBSCRIBE","subscribe":{"framework_info":)"
                        R"({"user":"u","name":"n"}}})"));
    EXPECT_TRUE(real.eventually([&] { return raw.heard.find("\r\n\r\n") != Bytes::npos; }));
    EXPECT_TRUE(real.eventually([this] { return !told.empty(); }));
    return raw;
  }

  void say_subscribed(core::Stream stream) {
    real.on_lane([&] {
      api_server->receive(Say{{core::ToFramework{stream, {}, core::Subscribed{{"m-0000"}}}}});
    });
  }

  static std::string stream_id_of(const Bytes& head) {
    const std::string name = "Mesos-Stream-Id: ";
    const auto at = head.find(name) + name.size();
    return head.substr(at, head.find("\r\n", at) - at);
  }

  // The chunks after the head.
  static std::vector<std::string> chunks_of(const Bytes& heard) {
    std::vector<std::string> out;
    std::size_t at = heard.find("\r\n\r\n") + 4;
    while (at < heard.size()) {
      std::size_t size = 0;
      std::from_chars(heard.data() + at, heard.data() + heard.size(), size, 16);
      at = heard.find("\r\n", at) + 2;
      out.push_back(heard.substr(at, size));
      at += size + 2;
    }
    return out;
  }

  const std::string json = "Content-Type: application/json\r\n";
  test::Real real;
  Options options;
  std::vector<ToController> told;
  std::unique_ptr<ApiServer> api_server;
  std::vector<std::shared_ptr<Raw>> raws;
};

TEST_F(ApiServerTest, who_does_not_lead_sends_away) {
  const std::string call = post("/master/api/v1/scheduler?x=1", json, "{}");
  EXPECT_EQ(status_of(call), "503");
  real.on_lane([this] {
    LeaderStatus leader_status;
    leader_status.leader = Identity{"o", "other", "127.0.0.2", 5051, 0, {}};
    api_server->receive(leader_status);
  });
  const std::string away = answer(call);
  EXPECT_THAT(away, HasSubstr(" 307 "));
  EXPECT_THAT(away, HasSubstr("Location: //other:5051/master/api/v1/scheduler?x=1\r\n"));
  EXPECT_THAT(answer("GET /state HTTP/1.1\r\nHost: localhost\r\n\r\n"), HasSubstr(" 307 "));
  EXPECT_THAT(answer("GET /redirect HTTP/1.1\r\nHost: localhost\r\n\r\n"),
              HasSubstr("Location: //other:5051\r\n"));
  EXPECT_THAT(answer("GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n"), HasSubstr(" 200 "));
  EXPECT_THAT(answer("GET /metrics/snapshot HTTP/1.1\r\nHost: localhost\r\n\r\n", "}"),
              HasSubstr("\"master/elected\":0.0"));
}

// Its candidate node of before the restart is still there, and names the same address.
TEST_F(ApiServerTest, who_is_taken_for_the_leader_sends_nobody_to_itself) {
  real.on_lane([this] {
    LeaderStatus leader_status;
    leader_status.leader = api_server->identity();
    leader_status.leader->id = "former";
    api_server->receive(leader_status);
  });
  EXPECT_EQ(status_of(post("/api/v1/scheduler", json, "{}")), "503");
}

TEST_F(ApiServerTest, while_the_registry_is_read_nobody_is_served) {
  real.on_lane([this] {
    LeaderStatus leader_status;
    leader_status.role = LeaderStatus::Role::recovering;
    leader_status.leader = api_server->identity();
    api_server->receive(leader_status);
  });
  EXPECT_EQ(status_of(post("/api/v1/scheduler", json, "{}")), "503");
}

TEST_F(ApiServerTest, calls_are_checked_in_order) {
  lead();
  const std::string path = "/api/v1/scheduler";
  const std::string get = answer("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n");
  EXPECT_THAT(get, HasSubstr(" 405 "));
  EXPECT_THAT(get, HasSubstr("Allow: POST\r\n"));
  EXPECT_EQ(status_of(post(path, "", "{}")), "400");
  EXPECT_EQ(status_of(post(path, "Content-Type: text/plain\r\n", "{}")), "415");
  EXPECT_EQ(status_of(post(path, json, "{")), "400");
  EXPECT_EQ(status_of(post(path, json, "{}")), "400");
  EXPECT_EQ(status_of(post(path, "Content-Type: application/x-protobuf\r\n", "\xff")), "400");
  const std::string subscribe =
      R"({"type":"SUBSCRIBE","subscribe":{"framework_info":{"user":"u","name":"n"}}})";
  EXPECT_EQ(status_of(post(path, json + "Accept: text/html\r\n", subscribe)), "406");
  EXPECT_EQ(status_of(post(path, json + "Mesos-Stream-Id: x\r\n", subscribe)), "400");
  EXPECT_EQ(status_of("GET /no/such/path HTTP/1.1\r\nHost: localhost\r\n\r\n"), "404");
  EXPECT_TRUE(told.empty());
}

TEST_F(ApiServerTest, a_framework_is_torn_down_by_either_path) {
  lead();
  say(post("/teardown", "Content-Type: application/x-www-form-urlencoded\r\n", "frameworkId=f-1"));
  ASSERT_TRUE(real.eventually([this] { return told.size() == 1; }));
  say(post("/master/api/v1", json,
           R"({"type":"TEARDOWN","teardown":{"framework_id":{"value":"f-1"}}})"));
  ASSERT_TRUE(real.eventually([this] { return told.size() == 2; }));
  for (const ToController& message : told) {
    const core::EventBody& event = std::get<OperatorCall>(message).event;
    EXPECT_EQ(std::get<core::OperatorTeardown>(event).framework.value, "f-1");
  }
  EXPECT_EQ(status_of(post("/teardown", "", "frameworkId=")), "400");
  EXPECT_EQ(status_of(post("/teardown", "", "")), "400");
}

TEST_F(ApiServerTest, one_record_is_one_chunk_and_a_heartbeat_follows_subscribed) {
  lead();
  Raw& raw = subscribe();
  EXPECT_THAT(raw.heard, HasSubstr("Transfer-Encoding: chunked\r\n"));
  EXPECT_THAT(raw.heard, HasSubstr("Content-Type: application/json\r\n"));
  EXPECT_EQ(stream_id_of(raw.heard).size(), 36U);
  const auto& event = std::get<core::Subscribe>(std::get<Opened>(told[0]).event);
  say_subscribed(event.stream);
  ASSERT_TRUE(real.eventually([&] { return chunks_of(raw.heard).size() >= 2; }));
  const auto chunks = chunks_of(raw.heard);
  mesos::RecordDecoder decoder;
  std::vector<Bytes> records;
  ASSERT_TRUE(decoder.feed(chunks[0], records));
  ASSERT_EQ(records.size(), 1U);
  EXPECT_TRUE(decoder.at_boundary());
  EXPECT_THAT(records[0], StartsWith(R"({"type":"SUBSCRIBED","subscribed":{"framework_id":)"
                                     R"({"value":"m-0000"},"heartbeat_interval_seconds":15.0,)"));
  EXPECT_EQ(chunks[1], "20\n{\"type\":\"HEARTBEAT\"}");
}

TEST_F(ApiServerTest, nothing_is_said_that_is_not_vouched_for) {
  lead(false);
  Raw& raw = subscribe();
  const auto stream = std::get<core::Subscribe>(std::get<Opened>(told[0]).event).stream;
  say_subscribed(stream);
  real.on_lane([&] {
    api_server->receive(Fresh{real.lane().now() - Duration::millis(1)});  // over already
    EXPECT_TRUE(chunks_of(raw.heard).empty());
    api_server->receive(Fresh{real.lane().now() + Duration::seconds(60)});
  });
  EXPECT_TRUE(real.eventually([&] { return !chunks_of(raw.heard).empty(); }));
}

TEST_F(ApiServerTest, what_was_held_back_is_never_said_once_the_right_is_gone) {
  lead(false);
  Raw& raw = subscribe();
  say_subscribed(std::get<core::Subscribe>(std::get<Opened>(told[0]).event).stream);
  real.on_lane([this] { api_server->receive(LeaderStatus{}); });
  ASSERT_TRUE(real.eventually([&] { return raw.ended; }));
  EXPECT_TRUE(chunks_of(raw.heard).empty());
}

TEST_F(ApiServerTest, calls_name_their_stream_and_wait_for_the_seat) {
  lead();
  Raw& subscriber = subscribe();
  const std::string call = R"({"type":"REVIVE","framework_id":{"value":"m-0000"}})";
  Raw& raw = say(post("/api/v1/scheduler",
                      json + "Mesos-Stream-Id: " + stream_id_of(subscriber.heard) + "\r\n", call));
  ASSERT_TRUE(real.eventually([this] { return told.size() == 2; }));
  const auto& message = std::get<FrameworkCall>(told[1]);
  EXPECT_EQ(message.stream, core::Stream(1));
  EXPECT_EQ(message.framework.value, "m-0000");
  EXPECT_EQ(raw.heard, "");
  real.on_lane([&] { api_server->receive(Answer{message.exchange, 202, ""}); });
  EXPECT_TRUE(real.eventually([&] { return raw.heard.find(" 202 ") != Bytes::npos; }));
  say(post("/api/v1/scheduler", json + "Mesos-Stream-Id: unknown\r\n", call));
  ASSERT_TRUE(real.eventually([this] { return told.size() == 3; }));
  EXPECT_EQ(std::get<FrameworkCall>(told[2]).stream, core::Stream());
}

TEST_F(ApiServerTest, a_broken_stream_is_told_to_the_seat) {
  lead();
  Raw& raw = subscribe();
  real.on_lane([&] { raw.stream.reset(); });
  ASSERT_TRUE(real.eventually([this] { return told.size() == 2; }));
  EXPECT_EQ(std::get<Closed>(told[1]).stream, core::Stream(1));
}

TEST_F(ApiServerTest, a_master_that_no_longer_leads_cuts_its_streams) {
  lead();
  Raw& raw = subscribe();
  real.on_lane([this] { api_server->receive(LeaderStatus{}); });
  EXPECT_TRUE(real.eventually([&] { return raw.ended; }));
  EXPECT_EQ(raw.heard.find("0\r\n\r\n"), Bytes::npos) << "a cut stream has no last chunk";
}

class OriginTest : public ApiServerTest {
 protected:
  // Two masters; this one leads after another one that died.
  void SetUp() override {
    lead();
    auto picture = std::make_shared<Picture>();
    picture->view = std::make_shared<core::View>();
    Identity follower;
    follower.hostname = follower.ip = "127.0.0.1";
    follower.port = 5051;
    real.on_lane([&] { picture->masters = {api_server->identity(), follower}; });
    Failover failover;
    failover.from = "127.0.0.1:5052";
    picture->failover = failover;
    picture_ = picture;
  }

  // What the answer allows a page from there to read; "" if nothing.
  std::string allowed(const std::string& origin) {
    const std::string header = origin.empty() ? "" : "Origin: " + origin + "\r\n";
    Raw& raw = say("GET /state HTTP/1.1\r\nHost: localhost\r\n" + header + "\r\n");
    EXPECT_TRUE(real.eventually([&] {
      api_server->receive(NewPicture{picture_});  // whenever it is asked for
      return raw.heard.find("\r\n\r\n") != Bytes::npos;
    }));
    EXPECT_THAT(raw.heard, StartsWith("HTTP/1.1 200"));
    const std::string name = "Access-Control-Allow-Origin: ";
    const std::size_t at = raw.heard.find(name);
    return at == Bytes::npos
               ? ""
               : raw.heard.substr(at + name.size(), raw.heard.find('\r', at) - at - name.size());
  }

  std::shared_ptr<const Picture> picture_;
};

TEST_F(OriginTest, the_page_of_another_master_may_read_the_view) {
  EXPECT_EQ(allowed("http://127.0.0.1:5051"), "http://127.0.0.1:5051");
}

TEST_F(OriginTest, the_page_that_a_dead_master_served_may_read_it_too) {
  EXPECT_EQ(allowed("http://127.0.0.1:5052"), "http://127.0.0.1:5052");
}

TEST_F(OriginTest, a_long_document_comes_whole_to_all_who_asked_together) {
  auto framework = std::make_shared<core::FrameworkView>();
  framework->info.name = std::string(2 << 20, 'n');
  mesos::v1::FrameworkInfo message;
  message.set_user("u");
  message.set_name(framework->info.name);
  framework->info.bytes = mesos::encode_protobuf(message);
  auto view = std::make_shared<core::View>();
  view->frameworks.push_back(framework);
  auto picture = std::make_shared<Picture>(*picture_);
  picture->view = view;
  const auto ask = [this](const std::string& target) {
    return &say("GET " + target + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  };
  const std::vector<Raw*> callers = {ask("/frameworks"), ask("/frameworks"), ask("/frameworks"),
                                     ask("/frameworks?jsonp=take")};
  // The answer to a later connection shows that they all wait for the picture.
  EXPECT_EQ(status_of("GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n"), "200");
  ASSERT_TRUE(real.eventually([&] {
    api_server->receive(NewPicture{picture});
    return std::all_of(callers.begin(), callers.end(), [](const Raw* raw) { return raw->ended; });
  }));
  const auto body_of = [](const Raw* raw) {
    return raw->heard.substr(raw->heard.find("\r\n\r\n") + 4);
  };
  const std::string text = body_of(callers[0]);
  EXPECT_GT(text.size(), framework->info.name.size());
  EXPECT_TRUE(text.ends_with("[]}"));
  EXPECT_TRUE(body_of(callers[1]) == text && body_of(callers[2]) == text);
  EXPECT_TRUE(body_of(callers[3]) == "take(" + text + ");");
}

TEST_F(OriginTest, no_other_site_may_read_it) {
  for (const char* origin :
       {"", "null", "http://evil.example", "http://127.0.0.1:50510", "http://127.0.0.1:505",
        "https://127.0.0.1:5051", "http://127.0.0.1:5051.evil.example", "*"}) {
    EXPECT_EQ(allowed(origin), "") << origin;
  }
}

class AgentDoorTest : public ApiServerTest {
 protected:
  static mesos::internal::AgentCall subscription() {
    mesos::internal::AgentCall call;
    call.mutable_versions()->set_protocol(mesos::internal_protocol);
    call.mutable_versions()->set_oldest(1);
    call.mutable_versions()->add_features("0.8.0");
    call.set_type(mesos::internal::AgentCall::SUBSCRIBE);
    call.mutable_subscribe()->mutable_agent_info()->set_hostname("h");
    return call;
  }
  static std::string post_call(const mesos::internal::AgentCall& call,
                               const std::string& token = "secret") {
    return post("/synod/v1/agent",
                "Content-Type: application/x-protobuf\r\nAuthorization: Bearer " + token + "\r\n",
                mesos::encode_protobuf(call));
  }
};

TEST_F(AgentDoorTest, needs_the_join_token) {
  lead();
  EXPECT_EQ(status_of(post_call(subscription(), "guess")), "401");
  EXPECT_TRUE(told.empty());
}

TEST_F(AgentDoorTest, that_speaks_only_later_protocols_is_refused_in_words) {
  lead();
  auto call = subscription();
  call.mutable_versions()->set_oldest(7);
  Raw& raw = say(post_call(call));
  ASSERT_TRUE(real.eventually([&] { return raw.heard.find("0\r\n\r\n") != Bytes::npos; }));
  mesos::RecordDecoder decoder;
  std::vector<Bytes> records;
  ASSERT_TRUE(decoder.feed(chunks_of(raw.heard)[0], records));
  mesos::internal::MasterEvent event;
  ASSERT_TRUE(mesos::decode_protobuf(records[0], event));
  EXPECT_EQ(event.refused().reason(), mesos::internal::MasterEvent::Refused::VERSION);
  EXPECT_EQ(event.epoch().counter(), 3U);
}

TEST_F(AgentDoorTest, that_is_older_than_the_previous_release_is_refused_in_words) {
  lead();
  auto call = subscription();
  call.mutable_versions()->set_features(0, "0.7.0");
  Raw& raw = say(post_call(call));
  ASSERT_TRUE(real.eventually([&] { return raw.heard.find("0\r\n\r\n") != Bytes::npos; }));
  EXPECT_NE(raw.heard.find("the agent at 127.0.0.1 is older than 0.8.0"), Bytes::npos);
  EXPECT_TRUE(told.empty());
}

TEST_F(AgentDoorTest, that_has_seen_a_later_master_is_sent_away) {
  lead();
  auto call = subscription();
  call.mutable_subscribe()->mutable_highest_seen()->set_lineage(std::string(16, '\0'));
  call.mutable_subscribe()->mutable_highest_seen()->set_counter(4);
  EXPECT_EQ(status_of(post_call(call)), "503");
}

TEST_F(AgentDoorTest, is_registered_and_then_calls_on_its_stream) {
  lead();
  Raw& raw = say(post_call(subscription()));
  ASSERT_TRUE(real.eventually([this] { return told.size() == 1; }));
  const auto stream = std::get<core::AgentSubscribe>(std::get<Opened>(told[0]).event).stream;
  real.on_lane([&] {
    api_server->receive(Say{{core::ToAgent{stream,
                                           {"m-S0"},
                                           {{}, MasterEpoch(3)},
                                           core::Registered{{"m-S0"}, Duration::seconds(75)}}}});
  });
  ASSERT_TRUE(real.eventually([&] { return !chunks_of(raw.heard).empty(); }));
  mesos::RecordDecoder decoder;
  std::vector<Bytes> records;
  ASSERT_TRUE(decoder.feed(chunks_of(raw.heard)[0], records));
  mesos::internal::MasterEvent event;
  ASSERT_TRUE(mesos::decode_protobuf(records[0], event));
  EXPECT_EQ(event.registered().silence_limit_ms(), 75'000U);
  auto pong = subscription();
  pong.clear_subscribe();
  pong.set_type(mesos::internal::AgentCall::PONG);
  pong.mutable_pong()->set_number(5);
  pong.set_stream_id("of nobody");
  EXPECT_EQ(status_of(post_call(pong)), "409");
  pong.set_stream_id(event.registered().stream_id());
  *pong.mutable_epoch() = event.epoch();
  say(post_call(pong));
  ASSERT_TRUE(real.eventually([this] { return told.size() == 2; }));
  const auto& message = std::get<AgentCall>(told[1]);
  EXPECT_EQ(message.stream, stream);
  EXPECT_EQ(message.leadership->epoch, MasterEpoch(3));
  EXPECT_EQ(std::get<core::AgentPong>(*message.event).number, 5U);
}

TEST_F(ApiServerTest, an_agent_is_reached_through_its_master_which_shows_who_it_is) {
  lead();
  std::unique_ptr<http::Server> agent;
  std::vector<http::Request> asked;
  std::string typed;
  real.on_lane([&] {
    http::ServerOptions pieces;
    pieces.in_pieces = [](const http::Request&) { return true; };
    agent = std::make_unique<http::Server>(
        real.lane(), real.machine().network(), pieces,
        [&](http::Request request, http::Responder responder) {
          asked.push_back(std::move(request));
          auto shared = std::make_shared<http::Responder>(std::move(responder));
          shared->body().read(
              [&](ByteView piece) { typed.append(piece); },
              [shared] { shared->respond(http::text_response(201, "from the agent")); });
        });
    ASSERT_TRUE(agent->listen({"127.0.0.1", 0}));
  });
  EXPECT_EQ(status_of("GET /synod/v1/agents/a-S0/x HTTP/1.1\r\nHost: localhost\r\n\r\n"), "404");
  mesos::internal::AgentCall call;
  call.set_type(mesos::internal::AgentCall::SUBSCRIBE);
  call.mutable_versions()->set_protocol(mesos::internal_protocol);
  call.mutable_versions()->set_oldest(mesos::internal_protocol_oldest);
  call.mutable_versions()->add_features("0.8.0");
  call.mutable_subscribe()->mutable_agent_info()->set_hostname("h");
  call.mutable_subscribe()->mutable_agent_info()->set_port(agent->address().port);
  call.mutable_subscribe()->set_ip("127.0.0.1");
  say(post("/synod/v1/agent",
           "Authorization: Bearer secret\r\nContent-Type: application/x-protobuf\r\n",
           mesos::encode_protobuf(call)));
  ASSERT_TRUE(real.eventually([&] { return !told.empty(); }));
  const auto& opened = std::get<core::AgentSubscribe>(std::get<Opened>(told.back()).event);
  real.on_lane([&] {
    api_server->receive(Say{{core::ToAgent{opened.stream, {"a-S0"}, {}, core::Registered{}}}});
  });
  const std::string said = answer(
      "POST /synod/v1/agents/a-S0/api/v1?x=%20 HTTP/1.1\r\nHost: localhost\r\nContent-Type: "
      "application/recordio\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n",
      "from the agent");
  EXPECT_THAT(said, StartsWith("HTTP/1.1 201"));
  real.on_lane([&] {
    ASSERT_EQ(asked.size(), 1U);
    EXPECT_EQ(asked[0].target, "/api/v1?x=%20");
    EXPECT_EQ(asked[0].headers.get("Content-Type"), "application/recordio");
    EXPECT_EQ(asked[0].headers.get(mesos::master_stream_header).size(), 36U);
    EXPECT_EQ(typed, "hi");
  });
  EXPECT_EQ(status_of("POST /synod/v1/agents/a-S0/api/v1 HTTP/1.1\r\nHost: localhost\r\nOrigin: "
                      "http://evil.example\r\nContent-Length: 0\r\n\r\n"),
            "403");
  real.on_lane([&] { agent.reset(); });
}

// Somebody to whom requests are handed on: it answers 201 with what it was asked.
class HandedOnTest : public ApiServerTest {
 protected:
  HandedOnTest() {
    real.on_lane([this] {
      knows = std::make_unique<http::Server>(
          real.lane(), real.machine().network(), http::ServerOptions(),
          [this](http::Request request, http::Responder responder) {
            asked.push_back(request);
            http::Response response =
                http::json_response(status, request.body + " " + request.target);
            response.headers.set("Marathon-Deployment-Id", "d");
            response.headers.set("Access-Control-Allow-Origin", "*");
            responder.respond(std::move(response));
          });
      ASSERT_TRUE(knows->listen({"127.0.0.1", 0}));
    });
  }
  ~HandedOnTest() override {
    real.on_lane([this] { knows.reset(); });
  }

  void apps_lead() {
    real.on_lane([this] {
      api_server->receive(AppsLeaderStatus{ports::HostPort{"127.0.0.1", knows->address().port}});
    });
  }

  const std::string console = "X-Synod-Console: 1\r\n";
  const std::string browser = "Accept-Language: en\r\n";
  std::unique_ptr<http::Server> knows;
  std::vector<http::Request> asked;
  int status = 201;
};

TEST_F(HandedOnTest, apps_are_asked_of_their_scheduler_whoever_leads_the_masters) {
  const std::string get = "GET /v2/apps?embed=%20 HTTP/1.1\r\nHost: localhost\r\n\r\n";
  EXPECT_EQ(status_of(get), "503") << "nobody leads";
  apps_lead();
  const std::string said = answer(get, "embed=%20");
  EXPECT_THAT(said, StartsWith("HTTP/1.1 201"));
  EXPECT_THAT(said, HasSubstr("Marathon-Deployment-Id: d\r\n"));
  EXPECT_THAT(said, HasSubstr("Content-Security-Policy: sandbox\r\n"));
  EXPECT_THAT(said, ::testing::Not(HasSubstr("Access-Control"))) << "no other page may read it";
  EXPECT_EQ(status_of("GET /v2x HTTP/1.1\r\nHost: localhost\r\n\r\n"), "503") << "not of apps";
  EXPECT_EQ(asked.size(), 1U);
  status = 307;
  EXPECT_EQ(status_of(get), "503") << "another one leads by now";
  status = 204;
  EXPECT_EQ(status_of(get), "204");
}

TEST_F(HandedOnTest, no_other_page_presses_the_buttons) {
  apps_lead();
  EXPECT_EQ(status_of(post("/v2/apps", json, "{}")), "403") << "a form, or an image";
  EXPECT_EQ(status_of(post("/v2/apps", json + console + "Origin: http://evil.example\r\n", "{}")),
            "403");
  EXPECT_EQ(status_of("DELETE /v2/apps/web HTTP/1.1\r\nHost: evil.example\r\n" + browser + console +
                      "\r\n"),
            "403")
      << "a name that was made to resolve here";
  EXPECT_TRUE(asked.empty());
  EXPECT_THAT(
      answer(post("/v2/apps", json + console + "Origin: http://localhost\r\n", "{1}"), "/v2/apps"),
      HasSubstr("{1} /v2/apps"));
  EXPECT_FALSE(asked.at(0).headers.has("Origin")) << "it was judged here";
}

TEST_F(HandedOnTest, the_page_of_a_master_that_does_not_lead_is_answered_by_the_one_that_does) {
  const std::string get = "GET /synod/v1/cluster HTTP/1.1\r\nHost: localhost\r\n";
  EXPECT_EQ(status_of(get + console + "\r\n"), "503") << "nobody leads";
  real.on_lane([this] {
    LeaderStatus leader_status;
    leader_status.leader = Identity{"o", "127.0.0.1", "127.0.0.1", knows->address().port, 0, {}};
    api_server->receive(leader_status);
  });
  EXPECT_EQ(status_of(get + "\r\n"), "307") << "programs are sent there";
  EXPECT_EQ(status_of(get + console + "\r\n"), "201");
  EXPECT_TRUE(asked.at(0).headers.has("X-Synod-Via"));
  EXPECT_EQ(status_of(get + console + "X-Synod-Via: 1\r\n\r\n"), "307") << "no ball games";
  const std::string output = "GET /synod/v1/agents/S0/state HTTP/1.1\r\n" + console;
  EXPECT_EQ(status_of(output + "Host: evil.example\r\n" + browser + "\r\n"), "403");
  EXPECT_EQ(status_of(output + "Host: localhost\r\n\r\n"), "201");
  const std::string me = answer("GET /synod/v1/me HTTP/1.1\r\nHost: localhost\r\n\r\n", "why_not");
  EXPECT_THAT(me, HasSubstr(R"("leads":false)"));
  EXPECT_THAT(me, HasSubstr(R"("change_apps":false,"change_cluster":true,"read_output":true)"));
  EXPECT_THAT(answer("GET /synod/v1/me HTTP/1.1\r\nHost: localhost\r\n\r\n", "why_not"),
              HasSubstr("No app scheduler is the leader"));
}

}  // namespace
}  // namespace synod::master
