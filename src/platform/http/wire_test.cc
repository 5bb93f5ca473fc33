#include <gtest/gtest.h>
#include <linux/filter.h>
#include <sys/socket.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>

#include "platform/http/client.h"
#include "platform/http/server.h"
#include "platform/machine/crypto/authority.h"
#include "platform/machine/crypto/revocations.h"
#include "platform/machine/posix/socket_address.h"
#include "test/real/real.h"

namespace synod::http {
namespace {

class KeptConnections : public testing::Test {
 protected:
  void SetUp() override {
    issue("server.pem", "server");
    issue("client.pem", "ann");
    start({});
  }
  void TearDown() override {
    real.on_lane([this] {
      calls.clear();
      held.clear();
      client.reset();
      server.reset();
    });
  }

  std::string path_of(const std::string& file) const { return directory.path() + "/" + file; }
  ports::Tls tls_of(const std::string& file) const {
    return {.certificate_path = path_of(file), .authority_path = path_of(file)};
  }
  void issue(const std::string& file, const std::string& name) const {
    const auto made = machine::make_certificate(authority, {.name = name, .hosts = {"127.0.0.1"}});
    std::ofstream(path_of("new")) << made->key << made->certificate << authority.certificate;
    std::filesystem::rename(path_of("new"), path_of(file));
  }
  void revoke(const std::string& file, const std::string& name) const {
    std::ofstream(path_of(file), std::ios::app) << machine::revocation_lines({{name, INT32_MAX}});
  }

  void start(ServerOptions options) {
    options.tls = tls_of("server.pem");
    real.on_lane([&] {
      server = std::make_unique<Server>(real.lane(), real.machine().network(), options,
                                        std::bind_front(&KeptConnections::serve, this));
      ASSERT_TRUE(server->listen({"127.0.0.1", 0}));
      client = std::make_unique<Client>(real.lane(), real.machine().network(),
                                        ClientOptions{.tls = tls_of("client.pem")});
    });
  }
  void serve(const Request& request, Responder responder) {
    ++requests;
    client_ports.insert(request.peer.address.port);
    if (request.path == "/hold") {
      held.push_back(std::move(responder));
    } else if (request.path == "/cut") {
      responder.stream({}, StreamHead::with_first_record)->cut();
    } else {
      responder.respond(text_response(200, request.peer.certificate_subject));
    }
  }

  void begin(const std::string& target, std::size_t count) {
    Request request;
    request.method = "POST";
    request.target = target;
    real.on_lane([&] {
      for (std::size_t i = 0; i < count; ++i) {
        calls.push_back(client->request({"127.0.0.1", server->address().port}, request, {},
                                        [this, target](const Result<Response>& got) {
                                          answers.emplace(target, got ? got->body : "failed");
                                        }));
      }
    });
  }
  // The certificate that the server saw, or "failed".
  std::string post(const std::string& target = "/") {
    begin(target, 1);
    std::string answer;
    EXPECT_TRUE(real.eventually([&] {
      const auto got = answers.extract(target);
      answer = got ? got.mapped() : "";
      return !got.empty();
    }));
    return answer;
  }
  void stay_idle() {
    bool is_over = false;
    real.on_lane([&] { real.lane().after(Duration::millis(5100), [&] { is_over = true; }); });
    ASSERT_TRUE(real.eventually([&] { return is_over; }));
  }
  // As after a power cut: nothing arrives on the client's connections any more.
  void silence_connections() const {
    sock_filter drop_all{BPF_RET | BPF_K, 0, 0, 0};
    const sock_fprog program{1, &drop_all};
    for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
      const int socket = std::stoi(entry.path().filename());
      if (client_ports.contains(machine::local_address_of(socket).port)) {
        ASSERT_EQ(::setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)), 0);
      }
    }
  }

  test::TemporaryDirectory directory;
  test::Real real;
  machine::Identity authority = machine::make_authority({.name = "authority"}).value();
  std::unique_ptr<Server> server;
  std::unique_ptr<Client> client;
  std::vector<std::unique_ptr<Call>> calls;
  std::vector<Responder> held;
  std::multimap<std::string, std::string> answers;  // by target
  std::set<std::uint16_t> client_ports;
  int requests = 0;
};

TEST_F(KeptConnections, an_idle_one_is_used_only_while_its_peer_answers) {
  EXPECT_EQ(post(), "CN=ann");
  stay_idle();
  EXPECT_EQ(post(), "CN=ann");
  EXPECT_EQ(client_ports.size(), 1U);

  silence_connections();
  stay_idle();
  EXPECT_EQ(post(), "CN=ann");
  EXPECT_EQ(client_ports.size(), 2U);
  EXPECT_EQ(requests, 3);
}

TEST_F(KeptConnections, a_post_that_may_have_arrived_is_not_repeated) {
  EXPECT_EQ(post(), "CN=ann");
  EXPECT_EQ(post("/cut"), "failed");
  EXPECT_EQ(requests, 2);
}

TEST_F(KeptConnections, the_next_call_shows_a_renewed_certificate) {
  EXPECT_EQ(post(), "CN=ann");
  issue("client.pem", "renewed");
  EXPECT_EQ(post(), "CN=renewed");
}

TEST_F(KeptConnections, a_revoked_server_gets_no_further_call) {
  EXPECT_EQ(post(), "CN=ann");
  revoke("client.pem", "server");
  EXPECT_EQ(post(), "failed");
  EXPECT_EQ(requests, 1);
}

TEST_F(KeptConnections, a_revoked_client_loses_its_own) {
  EXPECT_EQ(post(), "CN=ann");
  revoke("server.pem", "ann");
  EXPECT_TRUE(real.eventually([&] { return server->connections() == 0; }));
}

TEST_F(KeptConnections, a_burst_shares_them) {
  begin("/", 30);
  ASSERT_TRUE(real.eventually([&] { return answers.size() == 30; }));
  EXPECT_EQ(requests, 30);
  EXPECT_LT(client_ports.size(), 30U);
}

TEST_F(KeptConnections, a_client_that_holds_all_of_them_keeps_no_other_out) {
  start({.connections_max = 4});
  begin("/hold", 5);
  ASSERT_TRUE(real.eventually([&] { return held.size() == 4 && answers.size() == 1; }));
  issue("client.pem", "pia");
  EXPECT_EQ(post(), "CN=pia");
  real.on_lane([&] {
    EXPECT_EQ(std::ranges::count_if(held, &Responder::is_open), 3);
    EXPECT_EQ(server->connections(), 4U);
  });
}

}  // namespace
}  // namespace synod::http
