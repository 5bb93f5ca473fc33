#include <gtest/gtest.h>

#include <chrono>
#include <cstdio>

#include "network/names/ads/discovery.pb.h"
#include "network/names/ads/door.h"
#include "network/names/ads/messages.h"
#include "network/names/ads/rule_export.h"
#include "platform/grpc/grpc.h"
#include "platform/http/http2_client_test.h"
#include "test/real/real.h"

namespace synod::names::ads {
namespace {

using xds::Kind;

core::Instance instance(const std::string& id, core::State state = core::State::healthy) {
  core::Instance made;
  made.id = id;
  made.address = "10.0.0.1";
  made.ports = {31000};
  made.state = state;
  return made;
}

core::App app(const std::string& name) {
  core::App made;
  made.name = name;
  made.ports = {{"http", 80, "tcp"}};
  return made;
}

// One client of gRPC, that asks for what it is told to.
class Asker {
 public:
  Asker(ports::Lane& lane, ports::Network& network, const ports::Address& to)
      : client_(lane, network, to) {}

  bool is_connected() const { return client_.is_connected(); }
  void ask(Kind kind, const std::vector<std::string>& names, const std::string& nonce = "") {
    DiscoveryRequest request;
    request.set_type_url(type_url(kind));
    request.set_response_nonce(nonce);
    for (const std::string& name : names) {
      request.add_resource_names(name);
    }
    const Bytes message = http::grpc_message(request.SerializeAsString());
    if (id_ != 0) {
      return client_.go_on(id_, message, false);
    }
    id_ = client_.ask(
        {{":method", "POST"},
         {":scheme", "http"},
         {":authority", "xds"},
         {":path",
          "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources"},
         {"content-type", "application/grpc"},
         {"te", "trailers"}},
        message, false);
  }
  // All so far.
  std::vector<DiscoveryResponse> answers() {
    reader_.feed(std::exchange(client_.answers[id_].body, Bytes()));
    while (const auto message = reader_.next()) {
      heard_.emplace_back().ParseFromString(*message);
    }
    return heard_;
  }
  std::string status() { return client_.answers[id_].fields["grpc-status"]; }

 private:
  http::Http2Client client_;
  http::GrpcReader reader_{1 << 20};
  std::vector<DiscoveryResponse> heard_;
  std::int32_t id_ = 0;
};

class Ads : public testing::Test {
 protected:
  void serve() {
    real.on_lane([&] {
      directory = std::make_unique<Directory>(real.lane());
      directory->lead(1, "cluster");
    });
  }
  void open() {
    real.on_lane([&] {
      server = std::make_unique<Server>(real.lane(), *directory);
      router = std::make_unique<http::Router>(
          [](const http::Request&, const access::Need&) { return access::Pass::to_all(); });
      server->serve(*router);
      http::ServerOptions options;
      options.connections_max = 5000;
      options.in_pieces = [this](const http::Request& head) {
        return router->takes_in_pieces(head);
      };
      http =
          std::make_unique<http::Server>(real.lane(), real.machine().network(), options,
                                         [this](http::Request request, http::Responder responder) {
                                           (*router)(std::move(request), std::move(responder));
                                         });
      ASSERT_TRUE(http->listen({"127.0.0.1", 0}));
    });
  }
  void put(const std::string& name, core::Instances instances, bool is_whole = true) {
    real.on_lane([&] {
      directory->edit().put(app(name), std::move(instances));
      directory->tell(is_whole);
    });
  }
  Asker& connect() {
    real.on_lane([&] {
      askers.push_back(
          std::make_unique<Asker>(real.lane(), real.machine().network(), http->address()));
    });
    EXPECT_TRUE(real.eventually([&] { return askers.back()->is_connected(); }));
    return *askers.back();
  }
  static std::size_t endpoints_in(const DiscoveryResponse& response) {
    ClusterLoadAssignment told;
    told.ParseFromString(response.resources(0).value());
    int count = 0;
    for (const auto& group : told.endpoints()) {
      count += group.lb_endpoints_size();
    }
    return static_cast<std::size_t>(count);
  }

  ~Ads() override {
    real.on_lane([this] {
      askers.clear();
      http.reset();
      server.reset();
      directory.reset();
    });
  }

  test::Real real;
  std::unique_ptr<Directory> directory;
  std::unique_ptr<Server> server;
  std::unique_ptr<http::Router> router;
  std::unique_ptr<http::Server> http;
  std::vector<std::unique_ptr<Asker>> askers;
};

TEST_F(Ads, AClientIsToldOfAnAppAndOfItsChanges) {
  serve();
  put("shop/web", {{"a", instance("a")}});
  open();
  Asker& asker = connect();
  real.on_lane([&] { asker.ask(Kind::listener, {"web.shop"}); });
  ASSERT_TRUE(real.eventually([&] { return asker.answers().size() == 1; }));
  real.on_lane([&] {
    Listener listener;
    listener.ParseFromString(asker.answers()[0].resources(0).value());
    EXPECT_EQ(listener.name(), "web.shop");
    EXPECT_TRUE(listener.has_api_listener());
    asker.ask(Kind::endpoints, {"web.shop"});
  });
  ASSERT_TRUE(real.eventually([&] { return asker.answers().size() == 2; }));
  put("shop/web", {{"a", instance("a")}, {"b", instance("b")}});
  ASSERT_TRUE(real.eventually([&] { return asker.answers().size() == 3; }));
  real.on_lane([&] {
    EXPECT_EQ(endpoints_in(asker.answers()[1]), 1U);
    EXPECT_EQ(endpoints_in(asker.answers()[2]), 2U);
  });
}

TEST_F(Ads, WhoeverKnowsNothingYetSaysSoAndNeverNone) {
  serve();
  put("web", {}, false);
  open();
  Asker& asker = connect();
  real.on_lane([&] { asker.ask(Kind::endpoints, {"web"}); });
  EXPECT_TRUE(real.eventually([&] { return asker.status() == "14"; }));  // unavailable
}

TEST_F(Ads, AnAppThatNobodyKnowsHasNoEndpointsAndIsToldAtOnce) {
  serve();
  put("web", {});
  open();
  Asker& asker = connect();
  real.on_lane([&] { asker.ask(Kind::endpoints, {"nobody"}); });
  ASSERT_TRUE(real.eventually([&] { return asker.answers().size() == 1; }));
  real.on_lane([&] { EXPECT_EQ(endpoints_in(asker.answers()[0]), 0U); });
}

TEST_F(Ads, WhoAsksForANameThatIsNotFollowedYetWaitsForIt) {
  NameSet needed;
  const auto table_with = [](core::Instances instances) {
    core::Table table;
    table.take({app("web"), std::move(instances), {}});
    table.complete({1, 1});
    return table;
  };
  real.on_lane([&] {
    directory = std::make_unique<Directory>(real.lane());
    directory->replace(core::Table(), "c", NameSet{"db"});
    directory->on_need([&](const std::string& name) { needed.insert(name); });
  });
  open();
  Asker& asker = connect();
  real.on_lane([&] { asker.ask(Kind::endpoints, {"web"}); });
  ASSERT_TRUE(real.eventually([&] { return needed.contains("web"); }));
  real.on_lane([&] { directory->replace(table_with({{"a", instance("a")}}), "c", needed); });
  ASSERT_TRUE(real.eventually([&] { return !asker.answers().empty(); }));
  real.on_lane([&] {
    EXPECT_EQ(endpoints_in(asker.answers()[0]), 1U);
    directory->on_need(nullptr);
  });
}

// An Envoy reads no other files again, and certificates end after a day.
TEST_F(Ads, AnEnvoyInFrontHasItsCertificateAsASecretAndKnowsWhoMayCall) {
  serve();
  Catalog catalog(*directory);
  View view;
  view.app = "safe";
  view.front_port = 31005;
  view.identity = "/id";
  real.on_lane([&] {
    core::App safe = app("safe");
    safe.labels["discovery.callers"] = "/shop/web";
    directory->edit().put(safe, {});
    directory->tell(true);
    EXPECT_TRUE(catalog.all(view, Kind::cluster, nullptr).empty());
    Listener listener;
    const std::string name = catalog.all(view, Kind::listener, nullptr).at(0);
    listener.ParseFromString(catalog.find(view, Kind::listener, name, nullptr).content);
    const FilterChain& chain = listener.filter_chains(0);
    NetworkRBAC rbac;
    rbac.ParseFromString(chain.filters(0).typed_config().value());
    EXPECT_EQ(rbac.rules().policies().at("callers").principals_size(), 1);
    DownstreamTlsContext tls;
    tls.ParseFromString(chain.transport_socket().typed_config().value());
    EXPECT_TRUE(tls.require_client_certificate().value());
    const std::string own = tls.common_tls_context().tls_certificate_sds_secret_configs(0).name();
    Secret secret;
    secret.ParseFromString(catalog.find(view, Kind::secret, own, nullptr).content);
    EXPECT_EQ(secret.tls_certificate().private_key().filename(), "/id/key.pem");
    EXPECT_EQ(secret.tls_certificate().watched_directory().path(), "/id");
  });
}

TEST_F(Ads, AServerIsToldWhomItsAppWantsAsCallers) {
  serve();
  put("web", {});
  Catalog catalog(*directory);
  View view;
  view.app = "safe";
  const std::string name = "synod/server/0.0.0.0:31005";
  real.on_lane([&] {
    // Until its app is known nobody can say how it should serve.
    EXPECT_EQ(catalog.find(view, Kind::listener, name, nullptr).version, "");
    core::App safe = app("safe");
    safe.labels["discovery.callers"] = "/shop/web, team/*";
    directory->edit().put(safe, {});
    directory->tell(true);
    Listener listener;
    listener.ParseFromString(catalog.find(view, Kind::listener, name, nullptr).content);
    EXPECT_EQ(listener.address().socket_address().port_value(), 31005U);
    ASSERT_EQ(listener.filter_chains_size(), 1);
    EXPECT_TRUE(listener.filter_chains(0).has_transport_socket());
    HttpConnectionManager manager;
    manager.ParseFromString(listener.filter_chains(0).filters(0).typed_config().value());
    // gRPC refuses a route without a path, and an empty one is not sent.
    EXPECT_EQ(manager.route_config().virtual_hosts(0).routes(0).match().prefix(), "/");
    RBAC rbac;
    rbac.ParseFromString(manager.http_filters(0).typed_config().value());
    const Policy& policy = rbac.rules().policies().at("callers");
    ASSERT_EQ(policy.principals_size(), 2);
    EXPECT_EQ(policy.principals(0).authenticated().principal_name().exact(),
              "spiffe://synod/app/shop/web");
    EXPECT_EQ(policy.principals(1).authenticated().principal_name().prefix(),
              "spiffe://synod/app/team/");
  });
}

TEST(AdsRules, OnlyARuleThatRetriesPostRepeatsACallThatAServerHasSeen) {
  const auto repeats = [](const VirtualHost& host) {
    return host.routes(0).route().retry_policy().retry_on().contains("unavailable");
  };
  VirtualHost plain;
  add_default_route("web", &plain);
  EXPECT_FALSE(repeats(plain));
  for (const bool is_for_envoy : {false, true}) {
    for (const std::string method : {"", "GET", "POST"}) {
      for (const int attempts : {0, 2}) {
        const auto rule = std::make_shared<routing::Rule>();
        rule->matches = {{.method = method}};
        rule->backends = {{"web"}};
        rule->retry.attempts = attempts;
        routing::HttpRoute route;
        route.rules = {rule};
        routing::RuleList rules;
        rules.add(routing::entries_of(route).at(0));
        VirtualHost host;
        add_rules(rules, {is_for_envoy, 80, [](const routing::Backend& to) { return to.app; }},
                  &host);
        EXPECT_EQ(repeats(host), method == "POST" && attempts > 0) << method << attempts;
      }
    }
  }
}

TEST_F(Ads, AThousandFollowersHearOfAChange) {
  constexpr std::size_t followers = 1000;
  serve();
  put("web", {{"a", instance("a")}});
  open();
  for (std::size_t i = 0; i < followers; ++i) {
    connect();
  }
  real.on_lane([&] {
    for (const auto& asker : askers) {
      asker->ask(Kind::endpoints, {"web"});
    }
  });
  const auto all_have = [this](std::size_t answers) {
    return std::all_of(askers.begin(), askers.end(),
                       [answers](const auto& asker) { return asker->answers().size() == answers; });
  };
  ASSERT_TRUE(real.eventually([&] { return all_have(1); }));
  const auto began = std::chrono::steady_clock::now();
  put("web", {{"a", instance("a")}, {"b", instance("b")}});
  const auto told = std::chrono::steady_clock::now() - began;
  ASSERT_TRUE(real.eventually([&] { return all_have(2); }));
  const auto took = std::chrono::steady_clock::now() - began;
  const auto in_ms = [](auto time) {
    return static_cast<long long>(
        std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
  };
  std::printf("%zu followers: told of a change in %lld ms, all have read it after %lld ms\n",
              followers, in_ms(told), in_ms(took));
}

}  // namespace
}  // namespace synod::names::ads
