// Who is heard by a server with certificates, and whom its callers believe.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "platform/http/client.h"
#include "platform/http/members.h"
#include "platform/machine/crypto/authority.h"
#include "test/real/real.h"

namespace synod::http {
namespace {

using testing::HasSubstr;

class MembersTest : public testing::Test {
 protected:
  MembersTest() {
    const ports::Tls tls = tls_of("server", {"127.0.0.1"});
    ServerOptions options;
    options.tls = tls_for_members(tls);
    const auto handler = [](const Request& request, Responder responder) {
      responder.respond(text_response(200, "for " + request.peer.certificate_subject));
    };
    access::Rules rules;
    rules.by_certificate = tls.enabled();
    rules.is_own_address = [](const ports::Address& at) { return at.host == "127.0.0.1"; };
    Router router(guard_by(rules));
    router.add("GET", "/", {access::Right::see, access::Where::open}, handler);
    router.add("GET", "/open", {access::Right::execute, access::Where::open}, handler);
    real.on_lane([&] {
      server = std::make_unique<Server>(real.lane(), real.machine().network(), options,
                                        std::move(router));
      ASSERT_TRUE(server->listen({"127.0.0.1", 0}));
    });
  }
  ~MembersTest() override {
    real.on_lane([this] {
      call.reset();
      client.reset();
      server.reset();
    });
  }

  // One file with all, as `synod tls` writes it.
  ports::Tls tls_of(const std::string& name, const std::vector<std::string>& hosts) {
    const machine::Identity made =
        machine::make_certificate(authority, {.name = name, .hosts = hosts}).value();
    const std::string path = directory.path() + "/" + name + ".pem";
    std::ofstream(path) << made.key << made.certificate << authority.certificate;
    ports::Tls tls;
    tls.certificate_path = path;
    tls.authority_path = path;
    return tls;
  }

  // "200 for CN=x", or what went wrong.
  std::string ask(const ports::Tls& tls, const std::string& target = "/",
                  const std::string& host = "127.0.0.1") {
    std::string heard;
    real.on_lane([&] {
      client = std::make_unique<Client>(real.lane(), real.machine().network(),
                                        ClientOptions{.tls = tls});
      Request request;
      request.target = target;
      call = client->request({host, server->address().port}, request, {}, [&](auto answer) {
        heard =
            answer ? std::to_string(answer->status) + " " + answer->body : answer.error().message;
      });
    });
    EXPECT_TRUE(real.eventually([&] { return !heard.empty(); }));
    return heard;
  }

  test::TemporaryDirectory directory;
  test::Real real;
  machine::Identity authority = machine::make_authority({.name = "authority"}).value();
  std::unique_ptr<Server> server;
  std::unique_ptr<Client> client;
  std::unique_ptr<Call> call;
};

TEST_F(MembersTest, only_who_shows_a_certificate_is_heard) {
  EXPECT_EQ(ask(tls_of("ann", {})), "200 for CN=ann");
  ports::Tls stranger = tls_of("ann", {});
  stranger.certificate_path.clear();
  EXPECT_THAT(ask(stranger), HasSubstr("403 On this server at https://"));
  EXPECT_EQ(ask(stranger, "/open"), "200 for ");
}

TEST_F(MembersTest, clear_text_is_told_where_to_go) {
  const std::string port = std::to_string(server->address().port);
  EXPECT_THAT(ask({}), HasSubstr("403 On this server at https://127.0.0.1:" + port +
                                 " a client certificate"));
  EXPECT_EQ(ask({}, "/open"), "200 for ");
}

// What is open is the route alone, however a path is spelled.
TEST_F(MembersTest, nothing_that_looks_like_an_open_path_is_open) {
  for (const char* path : {"/open/", "//open", "/x/../open", "/%6fpen", "/./open?x"}) {
    EXPECT_EQ(ask({}, path), "200 for ") << path;
  }
  for (const char* path : {"/x/open", "/open/..", "/open/x", "/?/open", "/open%2F..", "/open%3F",
                           "/nowhere", "/%zz/open"}) {
    EXPECT_THAT(ask({}, path), testing::AnyOf(HasSubstr("403 "), HasSubstr("400 "))) << path;
  }
}

TEST(Caller, is_a_browser_by_what_no_script_can_leave_out) {
  const auto judged = [](const Headers& headers) {
    Request request;
    request.headers = headers;
    return caller_of(request).is_browser;
  };
  EXPECT_TRUE(judged({{"User-Agent", "Mozilla/5.0 (X11; Linux x86_64)"}}));
  EXPECT_TRUE(judged({{"accept-language", ""}, {"User-Agent", "curl/7.88"}}));
  EXPECT_TRUE(judged({{"Origin", "null"}}));
  EXPECT_TRUE(judged({{"sec-fetch-site", "none"}}));
  for (const char* program : {"curl/7.88.1", "python-requests/2.28", "Go-http-client/1.1", ""}) {
    EXPECT_FALSE(judged({{"User-Agent", program}, {"Accept", "*/*"}, {"Accept-Encoding", "gzip"}}));
  }
}

TEST_F(MembersTest, callers_believe_only_the_host_that_they_asked_for) {
  EXPECT_THAT(ask(tls_of("ann", {}), "/", "localhost"), HasSubstr("certificate verify failed"));
}

TEST_F(MembersTest, another_authority_counts_nothing) {
  const ports::Tls ours = tls_of("ann", {});
  authority = machine::make_authority({.name = "another"}).value();
  ports::Tls theirs = tls_of("eve", {});
  theirs.authority_path = ours.authority_path;
  EXPECT_THAT(ask(theirs), testing::Not(HasSubstr("200")));
}

}  // namespace
}  // namespace synod::http
