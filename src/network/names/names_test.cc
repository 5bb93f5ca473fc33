// The parts of names/ as they work together, over real sockets.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <numeric>

#include "network/names/api.h"
#include "network/names/core/turns.h"
#include "network/names/dns/told_for_tests.h"
#include "network/names/dns_server.h"
#include "network/names/follower.h"
#include "network/names/node.h"
#include "network/names/walk.h"
#include "platform/http/client.h"
#include "platform/http/members.h"
#include "platform/machine/datagrams.h"
#include "test/real/real.h"

namespace synod::names {
namespace {

using testing::HasSubstr;

core::App app(const std::string& name, std::uint32_t port,
              std::map<std::string, std::string> labels = {}) {
  core::App made;
  made.name = name;
  made.ports = {{"http", port, "tcp"}};
  made.labels = std::move(labels);
  return made;
}

core::Instances instances(const std::vector<std::uint32_t>& ports,
                          core::State state = core::State::healthy) {
  core::Instances made;
  for (const std::uint32_t port : ports) {
    core::Instance instance;
    instance.id = "task.1.a-" + std::to_string(port);
    instance.host = "h1";
    instance.address = "127.0.0.1";
    instance.ports = {port};
    instance.state = state;
    made[instance.id] = instance;
  }
  return made;
}

// A scheduler as far as names go: its table, told by HTTP.
class Teller {
 public:
  explicit Teller(test::Real& real)
      : directory(real.lane()),
        api(real.lane(), directory, [] { return "here"; }),
        router(http::guard_by({.strangers_may = access::Right::own})),
        server(real.lane(), real.machine().network(), {}, [this](auto request, auto responder) {
          router(std::move(request), std::move(responder));
        }) {
    api.serve(router);
    EXPECT_TRUE(server.listen({"127.0.0.1", 0}));
  }
  ports::HostPort address() const { return {"127.0.0.1", server.address().port}; }
  void put(core::App one, core::Instances all) {
    directory.edit().put(std::move(one), std::move(all));
    directory.tell(true);
  }

  Directory directory;
  Api api;
  http::Router router;
  http::Server server;
};

class Names : public testing::Test {
 protected:
  Names() {
    real.on_lane([this] {
      teller = std::make_unique<Teller>(real);
      client = std::make_unique<http::Client>(real.lane(), real.machine().network());
    });
  }
  ~Names() override {
    real.on_lane([this] {
      call.reset();
      client.reset();
      follower.reset();
      followed.reset();
      other.reset();
      teller.reset();
    });
  }

  void follow() {
    real.on_lane([this] {
      followed = std::make_unique<Directory>(real.lane());
      follower = std::make_unique<Follower>(real.lane(), real.machine().network(), ports::Tls(),
                                            *followed);
      follower->follow({teller->address()});
    });
  }
  bool has_the_same() {
    return followed->is_known() && followed->table().rows() == teller->directory.table().rows() &&
           followed->table().version() == teller->directory.table().version();
  }
  void ask(const std::string& target) {
    real.on_lane([&] {
      answer.reset();
      http::Request request;
      request.target = target;
      http::CallOptions options;
      options.body_size_bytes_max = 64 << 20;
      call = client->request(teller->address(), std::move(request), options,
                             [this](const Result<http::Response>& got) { answer = got; });
    });
  }
  http::Response get(const std::string& target) {
    ask(target);
    EXPECT_TRUE(real.eventually([this] { return answer.has_value(); }));
    return answer->has_value() ? **answer : http::Response();
  }

  test::Real real;
  std::unique_ptr<Teller> teller;
  std::unique_ptr<Teller> other;
  std::unique_ptr<http::Client> client;
  std::unique_ptr<http::Call> call;
  std::optional<Result<http::Response>> answer;
  std::unique_ptr<Directory> followed;
  std::unique_ptr<Follower> follower;
};

TEST_F(Names, WhatIsNotKnownYetIsNeverToldAsNothing) {
  for (const char* path :
       {"/synod/v1/endpoints", "/synod/v1/table", "/synod/v1/http_sd", "/v1/catalog/services"}) {
    EXPECT_EQ(get(path).status, 503) << path;
  }
  real.on_lane([this] {
    teller->directory.lead(3, "c");
    teller->directory.edit().put(app("web", 80), instances({31000}));
    teller->directory.tell(false);
  });
  EXPECT_EQ(get("/synod/v1/endpoints").status, 503) << "more may be missing";
  real.on_lane([this] { teller->directory.tell(true); });
  EXPECT_THAT(get("/synod/v1/endpoints").body, HasSubstr("\"state\":\"healthy\""));
}

// Wherever in memory they are: else the same run would not go the same way again.
TEST_F(Names, WhoCameFirstHearsFirst) {
  struct Listener final : DirectoryListener {
    void on_change(const core::Change&) override { heard->push_back(name); }
    void on_replaced() override { heard->push_back(name); }
    char name = ' ';
    std::string* heard = nullptr;
  };
  std::string heard;
  std::vector<Listener> listeners(4);
  real.on_lane([&] {
    for (const std::size_t i : {2, 0, 3, 1}) {
      listeners[i].name = static_cast<char>('0' + i);
      listeners[i].heard = &heard;
      teller->directory.add(listeners[i]);
    }
    teller->put(app("/shop/web", 80), instances({31001}));
    for (Listener& listener : listeners) {
      teller->directory.remove(listener);
    }
  });
  EXPECT_EQ(heard.substr(0, 4), "2031");
}

TEST_F(Names, WhoFollowsHasTheSameTable) {
  real.on_lane([this] {
    teller->directory.lead(3, "c");
    for (int i = 0; i < 500; ++i) {  // more than one event holds
      teller->put(app("shop/app" + std::to_string(i), 80), instances({31000}));
    }
  });
  follow();
  real.on_lane([this] { teller->put(app("shop/app7", 81), instances({31000, 31001})); });
  EXPECT_TRUE(real.eventually([this] { return has_the_same(); }));
  real.on_lane([this] {
    teller->put(app("db", 5432), instances({31002}));
    teller->directory.edit().remove("shop/app0");
    teller->directory.tell(true);
  });
  EXPECT_TRUE(real.eventually([this] { return has_the_same(); }));
}

TEST_F(Names, ManyFollowersGetChangesTogetherAndInOrder) {
  constexpr std::uint32_t count = 300;
  std::vector<std::unique_ptr<Directory>> tables;
  std::vector<std::unique_ptr<Follower>> followers;
  const auto all_have_the_same = [&] {
    return std::ranges::all_of(tables, [this](const auto& one) {
      return one->is_known() && one->table().rows() == teller->directory.table().rows();
    });
  };
  real.on_lane([&] { teller->directory.lead(3, "c"); });
  for (std::uint32_t round = 0; round < 3; ++round) {
    real.on_lane([&] {
      while (tables.size() < (round + 1) * count / 3) {
        tables.push_back(std::make_unique<Directory>(real.lane()));
        followers.push_back(std::make_unique<Follower>(real.lane(), real.machine().network(),
                                                       ports::Tls(), *tables.back()));
        followers.back()->follow({teller->address()});
      }
      for (std::uint32_t i = 1; i <= 20; ++i) {
        teller->put(app("web" + std::to_string(i % 7), 80), instances({i, round + 100}));
      }
    });
    EXPECT_TRUE(real.eventually(all_have_the_same));
  }
  real.on_lane([&] {
    followers.clear();
    tables.clear();
  });
}

TEST_F(Names, AServerThatKnowsLessChangesNothing) {
  real.on_lane([this] {
    teller->directory.lead(3, "c");
    teller->put(app("web", 80), instances({31000}));
  });
  follow();
  ASSERT_TRUE(real.eventually([this] { return has_the_same(); }));
  real.on_lane([this] {
    other = std::make_unique<Teller>(real);
    other->directory.lead(2, "c");
    other->put(app("old", 80), {});
    follower->follow({other->address()});
  });
  // It has been heard, and sent away, when it is asked again.
  EXPECT_TRUE(real.eventually([this] { return follower->server().empty(); }));
  real.on_lane([this] {
    EXPECT_TRUE(has_the_same());
    other->directory.lead(4, "c");  // the next leader
    other->put(app("new", 80), {});
  });
  EXPECT_TRUE(real.eventually([this] { return followed->table().find("new") != nullptr; }));
}

TEST_F(Names, ConsulsClientsHearOfAChangeWhenItComes) {
  real.on_lane([this] {
    teller->directory.lead(3, "c");
    teller->put(app("shop/web", 80, {{"a", "b"}}), instances({31000}));
  });
  const http::Response first = get("/v1/health/service/web.shop?passing");
  EXPECT_THAT(first.body, HasSubstr("\"Port\":31000"));
  EXPECT_THAT(first.body, HasSubstr("\"Tags\":[\"a=b\"]"));
  const std::string index(first.headers.get("X-Consul-Index"));
  ask("/v1/health/service/web.shop?passing&wait=60s&index=" + index);
  real.on_lane([this] { teller->put(app("other", 80), {}); });
  EXPECT_EQ(
      get("/v1/health/service/web.shop?index=" + index + "&wait=1ms").headers.get("X-Consul-Index"),
      index)
      << "another app is no change of this one";
  ask("/v1/health/service/web.shop?passing&wait=60s&index=" + index);
  real.on_lane([this] {
    EXPECT_FALSE(answer);
    teller->put(app("shop/web", 80), instances({31000}, core::State::unhealthy));
  });
  ASSERT_TRUE(real.eventually([this] { return answer.has_value(); }));
  EXPECT_EQ((*answer)->body, "[]");
  EXPECT_EQ(get("/v1/health/service/web.shop?near=_agent&wait=1m0s").status, 200);
  EXPECT_EQ(get("/v1/catalog/services?filter=x").status, 400) << "what is not honoured is refused";
}

TEST_F(Names, ConsulsClientsLeaveAloneWhatDrains) {
  real.on_lane([this] {
    teller->directory.lead(3, "c");
    teller->put(app("shop/web", 80), instances({31000}, core::State::draining));
  });
  EXPECT_THAT(get("/v1/health/service/web.shop").body, HasSubstr("\"Status\":\"critical\""));
}

// What is made in one step has a length; what is made in turns has none.
TEST_F(Names, ListsOfAllAppsAreMadeInTurns) {
  constexpr std::size_t apps = 2000;
  real.on_lane([this] {
    teller->directory.lead(3, "c");
    teller->put(app("none", 80), {});
    for (std::size_t i = 0; i < apps; ++i) {
      teller->put(app("shop/app" + std::to_string(i), 80, {{"a", std::string(80, 'b')}}),
                  instances({31000}));
    }
  });
  for (const std::string path : {"/synod/v1/endpoints", "/synod/v1/http_sd", "/v1/catalog/services",
                                 "/v1/health/state/any"}) {
    const http::Response told = get(path);
    EXPECT_FALSE(told.headers.has("Content-Length")) << path;
    const json::Value list = json::parse(told.body).value();
    EXPECT_EQ(list.is_array()           ? list.items().size()
              : list["apps"].is_array() ? list["apps"].items().size() - 1
                                        : list.members().size(),
              apps)
        << path;
  }
  EXPECT_EQ(get("/v1/health/state/critical").body, "[]");
}

TEST_F(Names, ListsOfOneLargeAppAreMadeInTurns) {
  std::vector<std::uint32_t> ports(5000);
  std::iota(ports.begin(), ports.end(), 10'000);
  real.on_lane([&] {
    teller->directory.lead(3, "c");
    teller->put(app("shop/web", 80), instances(ports));
  });
  for (const std::string path :
       {"/v1/health/service/web.shop", "/v1/catalog/service/web.shop", "/v1/health/state/any",
        "/synod/v1/http_sd", "/v1/services/_web-shop._tcp.marathon.mesos", "/v1/enumerate"}) {
    const http::Response told = get(path);
    EXPECT_FALSE(told.headers.has("Content-Length")) << path;
    const json::Value all =
        json::parse(told.body, {.size_bytes_max = 64 << 20, .values_max = 2'000'000}).value();
    const json::Value& list = all.is_array() ? all : all["frameworks"].items().at(0)["tasks"];
    EXPECT_EQ(list.items().size(), ports.size()) << path;
  }
}

TEST_F(Names, AListHasWhatStaysOnceWhateverChangesMeanwhile) {
  real.on_lane([this] {
    teller->directory.lead(3, "c");
    teller->put(app("a", 80), instances({1, 2, 3}));
    teller->put(app("b", 80), instances({4, 5}));
    teller->put(app("c", 80), instances({6}));
    http::MoreText more = list_of_instances(teller->directory, "", [](const core::Row&) {
      return
          [](const core::Row&, const core::Instance& one) { return std::to_string(one.ports[0]); };
    });
    Bytes text;
    while (more(text)) {
      if (text == "[1") {
        teller->put(app("a", 80), instances({3}));
      } else if (text == "[1,3,4") {
        teller->directory.edit().remove("b");
      }
    }
    EXPECT_EQ(text, "[1,3,4,6]");
  });
}

TEST_F(Names, MesosDnsEnumeratesWhatServesByFramework) {
  real.on_lane([this] { teller->directory.lead(3, "c"); });
  real.on_lane([this] { teller->put(app("@agent/h1", 80), instances({1})); });
  EXPECT_EQ(get("/v1/enumerate").body, R"({"frameworks":[]})");
  real.on_lane([this] {
    teller->put(app("1st", 80), instances({2}));
    teller->put(app("shop/web", 80), instances({3}));
    teller->put(app("sick", 80), instances({4}, core::State::unhealthy));
    teller->put(app("@mesos/marathon/old", 80), instances({5}));
    teller->put(app("@mesos/spark/driver", 80), instances({6}));
    teller->put(app("@mesos/spark/worker", 80), instances({7}));
    teller->put(app("@mesos/spark-2/driver", 80), instances({8}));
  });
  const json::Value all = json::parse(get("/v1/enumerate").body).value();
  std::string told;
  for (const json::Value& framework : all["frameworks"].items()) {
    told += std::string(framework["name"].as_string()) + ":";
    for (const json::Value& task : framework["tasks"].items()) {
      told += std::string(task["name"].as_string()) + " ";
    }
  }
  EXPECT_EQ(told, "marathon:1st old web-shop spark:driver worker spark-2:driver ");
  EXPECT_EQ(get("/v1/services/_web-shop._tcp.marathon.mesos").body,
            R"([{"service":"_web-shop._tcp.marathon.mesos.","host":"a-3.i.synod.",)"
            R"("ip":"127.0.0.1","port":"3"}])");
}

TEST_F(Names, AKeptTableFollowsChangesAndIsWholeOrNotUsed) {
  const test::TemporaryDirectory folder;
  const std::string path = folder.path() + "/names";
  std::unique_ptr<TableCache> cache;
  Bytes text;
  const auto is_kept = [&] {
    text = ports::read_file(real.machine().disk(), path, 8 << 20).value_or("");
    Directory again(real.lane());
    return take_kept(text, &again) && again.table().rows() == teller->directory.table().rows();
  };
  real.on_lane([&] {
    teller->directory.lead(3, "c");
    teller->put(app("db", 80), {});
    cache = std::make_unique<TableCache>(real.lane(), real.lane(), real.machine().disk(),
                                         teller->directory, path, Duration());
    for (int i = 0; i < 3; ++i) {  // more than one turn takes
      teller->put(app("big" + std::to_string(i), 80, {{"a", std::string(200'000, 'b')}}), {});
    }
  });
  EXPECT_TRUE(real.eventually(is_kept));
  real.on_lane([this] {
    for (const char* name : {"big0", "big1", "big2"}) {
      teller->directory.edit().remove(name);
    }
    teller->put(app("shop/web", 80, {{"a", "b\n"}}), instances({31000}));
  });
  EXPECT_TRUE(real.eventually(is_kept));
  // A mark that no change announces reaches the file only if all rows are serialized again.
  real.on_lane([this] {
    core::Row row = *teller->directory.table().find("db");
    row.app.labels["unannounced"] = "yes";
    teller->directory.edit().take(row);
    teller->put(app("last", 80), {});
  });
  EXPECT_TRUE(real.eventually([&] { return !is_kept() && text.find("last") != Bytes::npos; }));
  real.on_lane([&] {
    cache.reset();
    for (std::size_t size = 0; size < text.size(); ++size) {
      Directory none(real.lane());
      EXPECT_FALSE(take_kept(text.substr(0, size), &none)) << size;
      EXPECT_FALSE(none.is_known());
    }
  });
}

TEST_F(Names, FollowersOfALargeTableDoNotAllReconnectAtOnce) {
  constexpr std::size_t count = 12;
  std::vector<std::unique_ptr<Directory>> directories;
  std::vector<std::unique_ptr<Follower>> followers;
  real.on_lane([&] {
    teller->directory.lead(3, "c");
    for (int i = 0; i < 3000; ++i) {  // they spread over 300 ms; the backoff alone, over 25
      teller->directory.edit().put(app(std::to_string(i), 80), {});
    }
    teller->directory.tell(true);
    while (followers.size() < count) {
      directories.push_back(std::make_unique<Directory>(real.lane()));
      followers.push_back(std::make_unique<Follower>(real.lane(), real.machine().network(),
                                                     ports::Tls(), *directories.back()));
      followers.back()->follow({teller->address()});
    }
  });
  for (const auto& one : followers) {
    EXPECT_TRUE(real.eventually([&one] { return one->is_current(); }));
  }
  std::vector<std::pair<Instant, std::unique_ptr<ports::Stream>>> arrivals;
  std::unique_ptr<ports::Listener> successor;
  real.on_lane([&] {
    const ports::Address at = teller->server.address();
    teller.reset();
    const auto note = [&](std::unique_ptr<ports::Stream> stream) {
      arrivals.emplace_back(real.lane().now(), std::move(stream));
    };
    successor = real.machine().network().listen(real.lane(), at, {}, note).value();
  });
  EXPECT_TRUE(real.eventually([&] { return arrivals.size() >= count; }));
  real.on_lane([&] {
    EXPECT_GT((arrivals.back().first - arrivals.front().first).millis(), 60);
    followers.clear();
    directories.clear();
    successor.reset();
    arrivals.clear();
  });
}

// The follower's rows are given a mark here, which stays only if they are not sent again.
TEST_F(Names, AFollowerThatReconnectsFetchesOnlyWhatChanged) {
  real.on_lane([this] {
    teller->directory.lead(3, "c");
    for (const char* name : {"changes", "goes", "stays"}) {
      teller->put(app(name, 80), instances({31000}));
    }
  });
  follow();
  ASSERT_TRUE(real.eventually([this] { return has_the_same(); }));
  const auto reconnect_after = [this](const std::function<void(core::Row&)>& edit) {
    real.on_lane([&] {
      follower->follow({});
      core::Row row = *followed->table().find("stays");
      edit(row);
      followed->edit().take(row);
      teller->directory.edit().remove("goes");
      teller->put(app("changes", 81), {});
      follower->follow({teller->address()});
    });
    EXPECT_TRUE(real.eventually([this] { return follower->is_current(); }));
  };
  reconnect_after([](core::Row& row) { row.app.labels["mark"] = "yes"; });
  real.on_lane([this] {
    EXPECT_TRUE(followed->table().find("stays")->app.labels.contains("mark"));
    EXPECT_EQ(followed->table().find("goes"), nullptr);
    EXPECT_EQ(*followed->table().find("changes"), *teller->directory.table().find("changes"));
  });
  // As if it had seen a change that the server never did.
  reconnect_after([](core::Row& row) { ++row.changed.serial; });
  real.on_lane([this] { EXPECT_TRUE(has_the_same()); });
}

TEST(WaitOf, ReadsTimes) {
  const auto of = [](const char* text) {
    return core::wait_of(app("x", 1, {{"discovery.wait", text}}));
  };
  EXPECT_EQ(of("20s"), Duration::seconds(20));
  EXPECT_EQ(of("20"), Duration::seconds(20));
  EXPECT_EQ(of("500ms"), Duration::millis(500));
  EXPECT_EQ(of("2m"), Duration::seconds(120));
  EXPECT_EQ(of("1h"), Duration::seconds(3600));
  EXPECT_EQ(of("2h"), Duration::seconds(3600)) << "the maximum";
  for (const char* wrong : {"", "soon", "-1s"}) {
    EXPECT_EQ(of(wrong), Duration()) << wrong;
  }
}

// --- DNS by sockets

TEST(DnsServerTest, AnswersOnceTheTableIsKnownAndTakesThePortOver) {
  test::Real real;
  const auto network = machine::make_datagram_network();
  Bytes heard;
  std::unique_ptr<Directory> directory;
  std::unique_ptr<DnsServer> first;
  std::unique_ptr<DnsServer> second;
  std::unique_ptr<ports::Datagrams> asker;
  ports::Address at{"127.0.0.1", 0};
  const auto ask = [&] {
    asker->send(at, dns::question_bytes("web.synod", dns::Type::a));
    return !heard.empty();
  };
  real.on_lane([&] {
    at.port = network->open(real.lane(), at, nullptr).value()->address().port;
    asker = network
                ->open(real.lane(), {"127.0.0.1", 0},
                       [&](const auto&, ByteView message) { heard = message; })
                .value();
    directory = std::make_unique<Directory>(real.lane());
    const auto make = [&] {
      return std::make_unique<DnsServer>(real.lane(), real.machine().network(), *network,
                                         *directory, std::vector<DnsPlace>{{at}});
    };
    first = make();
    EXPECT_TRUE(network->open(real.lane(), at, nullptr)) << "nothing is known yet";
    directory->lead(1, "c");
    directory->edit().put(app("web", 80), instances({31000}));
    directory->tell(true);
    second = make();
  });
  EXPECT_TRUE(real.eventually(ask));
  EXPECT_EQ(dns::read_answer(heard)->records.at(0).text, "127.0.0.1");
  real.on_lane([&] {
    EXPECT_NE(second->trouble(), "");
    first.reset();
    heard.clear();
  });
  EXPECT_TRUE(real.eventually(ask)) << "the other one has not taken over";
  real.on_lane([&] {
    second.reset();
    asker.reset();
    directory.reset();
  });
}

}  // namespace
}  // namespace synod::names
