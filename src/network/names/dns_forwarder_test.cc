#include "network/names/dns_forwarder.h"

#include <gtest/gtest.h>

#include "network/names/dns/told_for_tests.h"
#include "network/names/dns_server.h"
#include "platform/machine/datagrams.h"
#include "test/real/real.h"

namespace synod::names {
namespace {

class Forwarding : public testing::Test {
 protected:
  // The responses to a query.
  using Behaviour = std::function<std::vector<Bytes>(const dns::Question&)>;

  static Bytes address_response(const dns::Question& question, const std::string& address) {
    return dns::write_answer(question, {.records = {{question.name, dns::Type::a, address}}}, 512);
  }

  ~Forwarding() override {
    real.on_lane([this] {
      server.reset();
      forwarder.reset();
      sockets.clear();
      client.reset();
    });
  }

  void start(const std::vector<Behaviour>& upstreams, bool is_allowed = true) {
    real.on_lane([&] {
      std::vector<ports::Address> addresses;
      for (const Behaviour& behaviour : upstreams) {
        const auto respond = [this, behaviour, i = sockets.size()](const ports::Address& from,
                                                                   ByteView query) {
          for (const Bytes& response : behaviour(*dns::read_question(query))) {
            sockets[i]->send(from, response);
          }
        };
        sockets.push_back(network->open(real.lane(), {"127.0.0.1", 0}, respond).value());
        addresses.push_back(sockets.back()->address());
      }
      client =
          network
              ->open(real.lane(), {"127.0.0.1", 0},
                     [this](const auto&, ByteView message) { told = dns::read_answer(message); })
              .value();
      at = {"127.94.9.53", client->address().port};
      forwarder =
          std::make_unique<DnsForwarder>(real.lane(), real.machine().network(), *network, 2);
      forwarder->set_servers(addresses);
      const DnsPlace place{.at = at,
                           .forwards_for = [is_allowed](const auto&) { return is_allowed; }};
      server =
          std::make_unique<DnsServer>(real.lane(), real.machine().network(), *network, directory,
                                      std::vector{place}, DnsOptions{.forwarder = forwarder.get()});
    });
  }

  void send(const std::string& name) {
    real.on_lane([&] {
      told.reset();
      client->send(at, dns::question_bytes(name, dns::Type::a));
    });
  }
  dns::Told response() {
    EXPECT_TRUE(real.eventually([this] { return told.has_value(); }));
    return told.value_or(dns::Told());
  }
  dns::Told ask(const std::string& name) {
    send(name);
    return response();
  }

  test::Real real;
  const std::unique_ptr<ports::DatagramNetwork> network = machine::make_datagram_network();
  Directory directory{real.lane()};
  std::vector<std::unique_ptr<ports::Datagrams>> sockets;
  std::unique_ptr<ports::Datagrams> client;
  std::unique_ptr<DnsForwarder> forwarder;
  std::unique_ptr<DnsServer> server;
  ports::Address at;
  std::optional<dns::Told> told;
  const Behaviour answers = [](const dns::Question& question) {
    return std::vector{address_response(question, "192.0.2.7")};
  };
  const Behaviour refuses = [](const dns::Question& question) {
    return std::vector{dns::write_answer(question, {.code = dns::Code::refused}, 512)};
  };
};

TEST_F(Forwarding, OtherZonesAreForwardedBeforeTheTableIsKnownAndOursNever) {
  start({answers});
  const dns::Told outside = ask("example.com");
  EXPECT_EQ(outside.records.at(0).text, "192.0.2.7");
  EXPECT_EQ(outside.id, dns::read_question(dns::question_bytes("example.com", dns::Type::a))->id);
  send("web.synod");
  real.on_lane([this] {
    directory.lead(1, "c");
    directory.tell(true);
  });
  EXPECT_EQ(response().code, dns::Code::no_name);
}

TEST_F(Forwarding, ServersThatRefuseOrAreSilentAreSkipped) {
  int asked = 0;
  const Behaviour is_silent = [&asked](const dns::Question&) {
    ++asked;
    return std::vector<Bytes>();
  };
  start({refuses, is_silent, answers});
  EXPECT_EQ(ask("example.com").records.at(0).text, "192.0.2.7");
  EXPECT_EQ(ask("example.org").records.at(0).text, "192.0.2.7");
  real.on_lane([&] { EXPECT_EQ(asked, 1) << "it goes last for a while"; });
}

TEST_F(Forwarding, ResponsesToOtherQueriesAreIgnored) {
  start({[](const dns::Question& question) {
    dns::Question other_id = question;
    ++other_id.id;
    dns::Question other_name =
        *dns::read_question(dns::question_bytes("example.net", dns::Type::a));
    other_name.id = question.id;
    return std::vector{Bytes("x"), address_response(other_id, "192.0.2.1"),
                       address_response(other_name, "192.0.2.2"),
                       address_response(question, "192.0.2.7")};
  }});
  EXPECT_EQ(ask("example.com").records.at(0).text, "192.0.2.7");
}

TEST_F(Forwarding, QueriesThatHangDoNotKeepOthersOut) {
  start({[this](const dns::Question& question) {
    return question.name == "slow.example" ? std::vector<Bytes>() : answers(question);
  }});
  send("slow.example");
  send("slow.example");
  send("example.com");
  EXPECT_TRUE(real.eventually([this] { return told && told->code == dns::Code::ok; }));
}

TEST_F(Forwarding, IdleConnectionsDoNotKeepOthersOut) {
  struct Connection final : ports::StreamHandler {
    void on_bytes(ByteView bytes) override { heard += bytes; }
    void on_eof() override {}
    void on_closed(const Error&) override {}
    std::unique_ptr<ports::Dial> dial;
    std::unique_ptr<ports::Stream> stream;
    Bytes heard;
  };
  start({});
  std::vector<Connection> all(201);
  for (Connection& one : all) {
    real.on_lane([&] {
      one.dial = real.machine().network().dial(real.lane(), at, {}, [this, &one](auto dialled) {
        one.stream = std::move(dialled).value();
        one.stream->attach(real.lane(), one);
      });
    });
    EXPECT_TRUE(real.eventually([&] { return one.stream != nullptr; }));
  }
  const Bytes query = dns::question_bytes("example.com", dns::Type::a);
  real.on_lane([&] {
    all.back().stream->write(Bytes{'\0', static_cast<char>(query.size())} + query);
  });
  EXPECT_TRUE(real.eventually([&] { return !all.back().heard.empty(); }));
  real.on_lane([&] { all.clear(); });
}

TEST_F(Forwarding, WithoutAnyServerTheClientGetsAFailure) {
  start({});
  EXPECT_EQ(ask("example.com").code, dns::Code::failed);
}

TEST_F(Forwarding, OtherClientsAreRefused) {
  start({answers}, false);
  EXPECT_EQ(ask("example.com").code, dns::Code::refused);
}

}  // namespace
}  // namespace synod::names
