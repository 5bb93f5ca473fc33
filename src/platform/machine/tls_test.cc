#include "platform/machine/tls.h"

#include <gtest/gtest.h>

#include <fstream>
#include <thread>

#include "platform/machine/crypto/authority.h"
#include "platform/machine/log.h"
#include "test/real/real.h"

namespace synod::machine {
namespace {

struct TlsEnd final : ports::StreamHandler {
  void on_bytes(ByteView bytes) override {
    heard.append(bytes);
    ++deliveries;
  }
  void on_eof() override { stream->close(); }
  void on_closed(const Error&) override { closed = true; }
  std::unique_ptr<ports::Stream> stream;
  Bytes heard;
  int deliveries = 0;
  bool closed = false;
};

class TlsTest : public testing::Test {
 protected:
  TlsTest() {
    server_tls.certificate_path = write("server.pem", signed_by(authority, "one", {"127.0.0.1"}));
    client_tls.authority_path = write("authority.pem", authority.certificate);
  }
  ~TlsTest() override {
    real.on_lane([this] {
      client.stream.reset();
      server.stream.reset();
      dial.reset();
      listener.reset();
    });
  }

  std::string write(const std::string& name, const std::string& text) const {
    std::ofstream(directory.path() + "/" + name) << text;
    return directory.path() + "/" + name;
  }
  static Identity new_authority(const std::string& name) {
    return make_authority({.name = name}).value();
  }
  // Certificate and key as one file has them.
  static std::string signed_by(const Identity& authority, const std::string& name,
                               const std::vector<std::string>& hosts) {
    const Identity made =
        make_certificate(authority, {.name = name, .organization = "Synod", .hosts = hosts})
            .value();
    return made.key + made.certificate;
  }
  // The client shows a certificate, and the server wants one.
  void introduce_client(const Identity& by) {
    client_tls.certificate_path = write("client.pem", signed_by(by, "two", {}));
    server_tls.authority_path = client_tls.authority_path;
    server_tls.require_peer_certificate = true;
  }

  void listen() {
    real.on_lane([&] {
      auto made = real.machine().network().listen(real.lane(), {"127.0.0.1", 0},
                                                  {.backlog = 8, .tls = server_tls},
                                                  [this](std::unique_ptr<ports::Stream> stream) {
                                                    server.stream = std::move(stream);
                                                    server.stream->attach(real.lane(), server);
                                                  });
      ASSERT_TRUE(made) << to_string(made.error());
      listener = std::move(made).value();
    });
  }
  void dial_it(const ports::Tls& tls) {
    real.on_lane([&] {
      dial = real.machine().network().dial(real.lane(), listener->address(),
                                           {.timeout = Duration::seconds(5), .tls = tls},
                                           [this](Result<std::unique_ptr<ports::Stream>> result) {
                                             if (!result) {
                                               failure = result.error();
                                               return;
                                             }
                                             client.stream = std::move(result).value();
                                             client.stream->attach(real.lane(), client);
                                           });
    });
  }
  void connect() {
    listen();
    dial_it(client_tls);
  }
  void hang_up() {
    real.on_lane([this] {
      for (TlsEnd* end : {&client, &server}) {
        end->stream.reset();
        end->closed = false;
      }
      failure.reset();
    });
  }
  testing::AssertionResult meets() {
    const bool settled = real.eventually(
        [&] { return (client.stream && server.stream) || failure || client.closed; });
    return settled && !failure && !client.closed
               ? testing::AssertionSuccess()
               : testing::AssertionFailure() << (failure ? failure->message : "closed");
  }

  test::TemporaryDirectory directory;
  test::Real real;
  Identity authority = new_authority("authority");
  ports::Tls server_tls;
  ports::Tls client_tls;
  std::unique_ptr<ports::Listener> listener;
  std::unique_ptr<ports::Dial> dial;
  TlsEnd client;
  TlsEnd server;
  std::optional<Error> failure;
};

TEST_F(TlsTest, bytes_pass_and_both_sides_know_each_other) {
  introduce_client(authority);
  connect();
  ASSERT_TRUE(meets());
  const Bytes large(3 << 20, 'z');
  real.on_lane([&] {
    EXPECT_EQ(server.stream->peer().certificate_subject, "CN=two,O=Synod");
    EXPECT_EQ(client.stream->peer().certificate_subject, "CN=one,O=Synod");
    client.stream->write("hello");
    client.stream->write(large);
    server.stream->write(large);
    server.stream->close();
  });
  ASSERT_TRUE(real.eventually([&] { return client.closed && server.closed; }));
  EXPECT_EQ(client.heard, large);
}

class TlsBurstTest : public TlsTest {
 protected:
  static constexpr std::size_t clients = 16;

  ~TlsBurstTest() override {
    real.on_lane([this] {
      listener.reset();
      dials.clear();
      dialled.clear();
    });
  }

  void burst(const std::function<void()>& accepted) {
    real.on_lane([&] {
      ports::Network& network = real.machine().network();
      listener = network
                     .listen(real.lane(), {"127.0.0.1", 0}, {.backlog = 64, .tls = server_tls},
                             [accepted](auto) { accepted(); })
                     .value();
      while (dials.size() < clients) {
        dials.push_back(network.dial(
            real.lane(), listener->address(), {.timeout = Duration::seconds(30), .tls = client_tls},
            [this](auto stream) { dialled.push_back(std::move(stream)); }));
      }
    });
  }

  std::vector<std::unique_ptr<ports::Dial>> dials;
  std::vector<Result<std::unique_ptr<ports::Stream>>> dialled;
  std::size_t handshakes = 0;
  std::size_t timers = 0;
};

TEST_F(TlsBurstTest, timers_run_between_slow_handshakes) {
  burst([this] {
    EXPECT_EQ(timers, handshakes++);
    real.lane().after(Duration(), [this] { ++timers; });
    std::this_thread::sleep_for(std::chrono::milliseconds(15));  // a slow CPU
  });
  EXPECT_TRUE(real.eventually([this] { return timers == clients; }));
}

TEST_F(TlsBurstTest, a_listener_may_close_while_handshakes_wait) {
  burst([this] {
    ++handshakes;
    listener.reset();
  });
  EXPECT_TRUE(real.eventually([this] { return handshakes == 1 && dialled.size() == clients; }));
}

TEST_F(TlsTest, a_paused_reader_gets_the_rest_when_it_resumes) {
  connect();
  ASSERT_TRUE(meets());
  real.on_lane([&] {
    server.stream->pause_reading();
    for (int i = 0; i < 100; ++i) {
      client.stream->write(Bytes(10'000, 'q'));
    }
  });
  ASSERT_TRUE(real.eventually([&] { return client.stream->buffered() == 0; }));
  real.on_lane([&] { server.stream->resume_reading(); });
  EXPECT_TRUE(real.eventually([&] { return server.heard.size() == 1'000'000; }));
}

TEST_F(TlsTest, small_writes_of_one_turn_arrive_together_and_before_the_end) {
  connect();
  ASSERT_TRUE(meets());
  real.on_lane([&] {
    for (int i = 0; i < 200; ++i) {
      client.stream->write("piece");
    }
    client.stream->shutdown_write();
  });
  ASSERT_TRUE(real.eventually([&] { return server.closed; }));
  EXPECT_EQ(server.heard.size(), 1000U);
  EXPECT_LE(server.deliveries, 4);
}

TEST_F(TlsTest, pieces_keep_their_order_when_writes_are_repeated) {
  connect();
  ASSERT_TRUE(meets());
  real.on_lane([&] { server.stream->pause_reading(); });
  Bytes sent;
  for (std::size_t i = 0; sent.size() < (24 << 20); ++i) {
    real.on_lane([&] {
      for (const std::size_t size : {i % 100, i * 7919 % 20'000, i % 3000}) {
        const Bytes piece(size, static_cast<char>(sent.size()));
        sent += piece;
        client.stream->write(piece);
      }
    });
  }
  real.on_lane([&] { server.stream->resume_reading(); });
  EXPECT_TRUE(real.eventually([&] { return server.heard == sent; }));
}

TEST_F(TlsTest, a_strange_server_is_refused) {
  client_tls.authority_path = write("other.pem", new_authority("other").certificate);
  connect();
  EXPECT_FALSE(meets());
  EXPECT_NE(failure->message.find("certificate"), std::string::npos);
  EXPECT_FALSE(server.stream);
}

TEST_F(TlsTest, a_strange_client_is_refused_and_so_is_one_without_a_certificate) {
  introduce_client(new_authority("other"));
  connect();
  EXPECT_TRUE(real.eventually([&] { return client.closed || failure; }));
  hang_up();
  client_tls.certificate_path.clear();
  dial_it(client_tls);
  EXPECT_TRUE(real.eventually([&] { return client.closed || failure; }));
  EXPECT_FALSE(server.stream);
}

TEST_F(TlsTest, whoever_asks_for_nobody_in_particular_talks_to_a_stranger) {
  client_tls.authority_path = "*";
  connect();
  EXPECT_TRUE(meets());
}

TEST_F(TlsTest, a_server_must_be_the_host_that_was_asked_for) {
  client_tls.peer_host = "127.0.0.1";
  connect();
  EXPECT_TRUE(meets());
  hang_up();
  client_tls.peer_host = "zk1.example.org";
  dial_it(client_tls);
  ASSERT_TRUE(real.eventually([&] { return failure.has_value(); }));
  EXPECT_NE(failure->message.find("certificate verify failed"), std::string::npos)
      << failure->message;
}

TEST_F(TlsTest, whoever_dials_must_be_one_of_the_hosts_that_may) {
  introduce_client(authority);
  client_tls.certificate_path = write("zk2.pem", signed_by(authority, "zk2", {"zk2", "10.0.0.2"}));
  std::vector<std::string> hosts{"zk1", "zk2"};
  server_tls.peer_hosts = [&] { return hosts; };
  connect();
  EXPECT_TRUE(meets());
  hosts.pop_back();
  hang_up();
  dial_it(client_tls);
  EXPECT_TRUE(real.eventually([&] { return client.closed; }));
  EXPECT_FALSE(server.stream);
}

TEST_F(TlsTest, a_user_who_is_called_like_a_host_is_not_that_host) {
  introduce_client(authority);
  server_tls.peer_hosts = [] { return std::vector<std::string>{"two"}; };
  connect();
  EXPECT_TRUE(real.eventually([&] { return client.closed || failure || server.stream; }));
  EXPECT_FALSE(server.stream);
}

TEST_F(TlsTest, one_port_for_tls_and_clear_text) {
  server_tls.takes_plain = true;
  connect();
  ASSERT_TRUE(meets());
  hang_up();
  dial_it({});
  ASSERT_TRUE(real.eventually([&] { return client.stream != nullptr; }));
  real.on_lane([&] { client.stream->write("ruok"); });
  EXPECT_TRUE(real.eventually([&] { return server.heard == "ruok"; }));
}

TEST_F(TlsTest, what_no_configuration_can_mean_is_said) {
  const auto why = [&](const ports::Tls& tls) {
    const auto context = make_tls_context(tls, TlsRole::server);
    return context ? "" : context.error().message;
  };
  ports::Tls tls = server_tls;
  EXPECT_EQ(why(tls), "");
  tls.certificate_path = "/no/such.pem";
  EXPECT_EQ(why(tls), "/no/such.pem: No such file or directory");
  tls = server_tls;
  tls.require_peer_certificate = true;
  EXPECT_EQ(why(tls),
            "TLS: client certificates are required, but no CA is configured to verify them");
  tls = server_tls;
  tls.ciphers = {"TLS_AES_256_GCM_SHA384", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"};
  EXPECT_EQ(why(tls), "");
  tls.ciphers = {"TLS_WITH_LOVE"};
  EXPECT_EQ(why(tls), "TLS: unknown cipher suite TLS_WITH_LOVE");
  tls.ciphers = {"TLS_AES_256_GCM_SHA384"};
  tls.version_1_3 = false;
  EXPECT_EQ(why(tls), "TLS: none of the cipher suites belongs to a version that is allowed");
}

TEST_F(TlsTest, files_that_change_are_taken_up_once_they_fit_together) {
  const std::unique_ptr<Log> log = open_log(LogLevel::error);
  auto opened = TlsFiles::open(server_tls, *log);
  ASSERT_TRUE(opened);
  TlsFiles& files = **opened;
  Instant now = Instant() + Duration::seconds(10);
  const auto first = files.context(now);
  write("server.pem", "-----BEGIN CERTIFICATE-----\nhalf of it");
  EXPECT_EQ(files.context(now), first);  // it looks once a second
  now = now + Duration::seconds(2);
  EXPECT_EQ(files.context(now), first);
  write("server.pem", signed_by(authority, "new", {"127.0.0.1"}));
  now = now + Duration::seconds(2);
  const auto second = files.context(now);
  EXPECT_NE(second, first);
  now = now + Duration::seconds(2);
  EXPECT_EQ(files.context(now), second);
}

}  // namespace
}  // namespace synod::machine
