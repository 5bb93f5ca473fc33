#include "orchestration/executor/probe.h"

#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/http/server.h"
#include "test/real/real.h"

namespace synod::executor {
namespace {

class ProbeTest : public testing::Test {
 protected:
  ~ProbeTest() override {
    real.on_lane([this] {
      probe.reset();
      server.reset();
    });
  }

  void serve(const ports::Tls& tls = {}) {
    real.on_lane([&] {
      http::ServerOptions options;
      options.tls = tls;
      server = std::make_unique<http::Server>(
          real.lane(), real.machine().network(), std::move(options),
          [this](const http::Request& request, http::Responder responder) {
            asked.push_back(request.target);
            http::Response response;
            if (const auto redirect = redirects.find(request.target); redirect != redirects.end()) {
              response = http::redirect_response(redirect->second);
            } else if (request.target == "/broken") {
              response.status = 503;
            } else {
              response.body = Bytes(300'000, 'x');  // more than comes at once
            }
            responder.respond(std::move(response));
          });
      ASSERT_TRUE(server->listen({"127.0.0.1", 0}));
    });
  }

  Answer answer_to(const Ask& ask) {
    std::optional<Answer> heard;
    real.on_lane([&] { probe = ask([&heard](const Answer& answer) { heard = answer; }); });
    EXPECT_TRUE(real.eventually([&] { return heard.has_value(); }));
    real.on_lane([this] { probe.reset(); });
    return heard.value_or(Answer{});
  }

  Answer get(const std::string& path, bool tls = false) {
    return answer_to(ask_by_http(real.lane(), real.machine().network(),
                                 HttpQuestion{server->address(), tls, path}));
  }

  ports::ProcessSpec shell(const std::string& command) {
    ports::ProcessSpec spec;
    spec.argv = {"/bin/sh", "-c", command};
    spec.env = {{"PATH", "/usr/bin:/bin"}, {"PROBE_TEST", directory.path()}};
    spec.new_session = true;
    return spec;
  }

  test::Real real;
  test::TemporaryDirectory directory;
  std::unique_ptr<http::Server> server;
  std::unique_ptr<Probe> probe;
  std::map<std::string, std::string> redirects;
  std::vector<std::string> asked;
};

TEST_F(ProbeTest, an_http_status_is_the_answer) {
  serve();
  const Answer good = get("/");
  EXPECT_TRUE(good.passed);
  EXPECT_EQ(good.value, 200);
  const Answer bad = get("/broken");
  EXPECT_FALSE(bad.passed);
  EXPECT_EQ(bad.value, 503);
  EXPECT_EQ(bad.words, "HTTP status 503");
}

TEST_F(ProbeTest, redirects_are_followed_within_the_task) {
  redirects = {{"/a", "/b/c?x=1"}, {"/b/c?x=1", "d"}, {"/b/d", "?y"}, {"/loop", "/loop"}};
  serve();
  redirects["/b/d?y"] =
      "http://localhost:" + std::to_string(server->address().port) + "/broken#part";
  EXPECT_EQ(get("/a").value, 503);
  EXPECT_EQ(asked, (std::vector<std::string>{"/a", "/b/c?x=1", "/b/d", "/b/d?y", "/broken"}));
  const Answer loop = get("/loop");
  EXPECT_FALSE(loop.passed);
  EXPECT_EQ(loop.value, std::nullopt);
}

// The task's words could send us anywhere.
TEST_F(ProbeTest, a_redirect_to_another_host_is_the_answer) {
  redirects = {{"/login", "https://127.0.0.9/"}};
  serve();
  const Answer answer = get("/login");
  EXPECT_TRUE(answer.passed);
  EXPECT_EQ(answer.value, 307);
}

TEST_F(ProbeTest, https_takes_any_certificate) {
  const std::string file = directory.path() + "/own.pem";
  const std::string make =
      "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "
      "-subj /CN=x -days 2 -keyout " +
      file + " -out " + file + ".crt 2>/dev/null && cat " + file + ".crt >> " + file;
  ASSERT_EQ(std::system(make.c_str()), 0);
  ports::Tls tls;
  tls.certificate_path = file;
  serve(tls);
  EXPECT_EQ(get("/", true).value, 200);
  EXPECT_EQ(get("/").value, std::nullopt);  // it speaks TLS alone
}

TEST_F(ProbeTest, a_port_takes_connections_or_not) {
  serve();
  const ports::Address address = server->address();
  const Ask ask = ask_by_tcp(real.lane(), real.machine().network(), address);
  EXPECT_TRUE(answer_to(ask).passed);
  real.on_lane([this] { server.reset(); });
  const Answer answer = answer_to(ask);
  EXPECT_FALSE(answer.passed);
  EXPECT_EQ(answer.value, 0);
}

TEST_F(ProbeTest, a_command_answers_by_its_exit_status) {
  const auto run = [this](const std::string& command) {
    return answer_to(ask_by_command(real.lane(), real.machine().processes(), shell(command)));
  };
  EXPECT_TRUE(run("exit 0").passed);
  EXPECT_EQ(run("exit 3").value, 3);
  EXPECT_EQ(run("exit 3").words, "exit status 3");
  EXPECT_EQ(run("kill -9 $$").value, 137);
  ports::ProcessSpec missing = shell("");
  missing.argv = {"/no/such/program"};
  const Answer answer = answer_to(ask_by_command(real.lane(), real.machine().processes(), missing));
  EXPECT_FALSE(answer.passed);
  EXPECT_EQ(answer.value, std::nullopt);
}

TEST_F(ProbeTest, a_command_that_nobody_waits_for_ends_with_its_children) {
  const auto left = [this] {
    return real.machine().processes().find_by_environment("PROBE_TEST", directory.path()).size();
  };
  real.on_lane([this] {
    probe = ask_by_command(real.lane(), real.machine().processes(),
                           shell("sleep 1000 & sleep 1000"))([](const Answer&) { FAIL(); });
  });
  EXPECT_TRUE(real.eventually([&] { return left() == 3; }));
  real.on_lane([this] { probe.reset(); });
  EXPECT_TRUE(real.eventually([&] { return left() == 0; }));
}

}  // namespace
}  // namespace synod::executor
