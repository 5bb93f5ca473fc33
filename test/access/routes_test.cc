// All routes of all HTTP servers: the list of the rights that they need, and callers without a
// certificate who spell their paths in odd ways.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <sstream>

#include "coordination/coordinator/admin/admin.h"
#include "coordination/coordinator/zookeeper/crowded_edge_test.h"
#include "orchestration/agent/node.h"
#include "orchestration/master/api/api_server.h"
#include "orchestration/services/node.h"
#include "platform/http/client.h"
#include "server/node/machine_routes.h"
#include "test/real/real.h"
#include "test/script/script.h"

namespace synod::test {
namespace {

using testing::AnyOf;
using testing::HasSubstr;
using testing::StartsWith;

ports::Tls secured() {
  ports::Tls tls;
  tls.certificate_path = "/nowhere.pem";  // read when somebody is called, and nobody is
  return tls;
}

// One of each server that listens to callers with certificates, not started.
class Servers {
 public:
  Servers() {
    real.on_lane([this] {
      machine::Machine& machine = real.machine();
      agent::Options agent_options;
      agent_options.work_dir = "/nowhere";
      agent_options.tls = secured();
      agent = std::make_unique<agent::Node>(
          agent_options,
          agent::NodePorts{real.lane(), real.lane(), real.lane(), machine.network(), machine.disk(),
                           machine.processes(), machine.host()},
          agent::NodeHandler{[](const ports::Address&) {}, [](const Status&) {}});
      cli::add_node_controller(machine.network(), &master_options);  // without the CA's routes
      master_options.tls = secured();
      master_options.assets["/"] = {"text/html", "<html>"};
      master = std::make_unique<master::ApiServer>(
          real.lane(), machine.network(), master_options, master::Identity(),
          ports::Sender<master::ToController>(real.lane(), [](master::ToController) {}));
      services::NodeOptions scheduler_options;
      scheduler_options.tls = secured();
      scheduler =
          std::make_unique<services::Node>(real.lane(), machine.network(), machine.processes(),
                                           scheduler_options, [](const std::string&) {});
    });
  }
  ~Servers() {
    real.on_lane([this] {
      agent.reset();
      master.reset();
      scheduler.reset();
    });
  }

  std::map<std::string, const http::Router*> routers() const {
    return {{"agent", &agent->routes()},
            {"master", &master->routes()},
            {"scheduler", &scheduler->routes()}};
  }

  Real real;
  std::unique_ptr<agent::Node> agent;
  master::Options master_options;
  std::unique_ptr<master::ApiServer> master;
  std::unique_ptr<services::Node> scheduler;
};

class Lists final : public script::Handler {
 public:
  std::string run(const script::Command& command) override {
    if (command.word(0) != "coordinator") {
      return servers_.routers().at(command.word(0))->list();
    }
    coordinator::CrowdedEdge edge;
    coordinator::AdminOptions options;
    options.only_metrics = command.has("only_metrics");
    return coordinator::Admin(edge.edge(), servers_.real.machine().network(), options)
        .routes()
        .list();
  }

 private:
  Servers servers_;
};

TEST(Routes, need_these_rights) {
  script::run_scripts("test/access/testdata", [] { return std::make_unique<Lists>(); });
}

class Spelled : public testing::Test {
 protected:
  // 403 for the lack of a certificate, or what else the path leads to.
  std::string ask(const http::Router& router, const std::string& method, const std::string& target,
                  const std::string& type) {
    std::unique_ptr<http::Server> server;
    std::unique_ptr<http::Client> client;
    std::unique_ptr<http::Call> call;
    std::string heard;
    Real& real = servers.real;
    real.on_lane([&] {
      http::ServerOptions options;
      options.in_pieces = [&](const http::Request& head) { return router.takes_in_pieces(head); };
      server =
          std::make_unique<http::Server>(real.lane(), real.machine().network(), options,
                                         [&](http::Request request, http::Responder responder) {
                                           router(std::move(request), std::move(responder));
                                         });
      ASSERT_TRUE(server->listen({"127.0.0.1", 0}));
      client = std::make_unique<http::Client>(real.lane(), real.machine().network());
      http::Request request;
      request.method = method;
      request.target = target;
      request.headers.set("Content-Type", type);
      request.body = method == "POST" ? R"({"type":"GET_CONTAINERS"})" : "";
      call = client->request({"127.0.0.1", server->address().port}, request, {},
                             [&](Result<http::Response> answer) {
                               heard = answer ? std::to_string(answer->status) + " " + answer->body
                                              : answer.error().message;
                             });
    });
    EXPECT_TRUE(real.eventually([&] { return !heard.empty(); }));
    real.on_lane([&] {
      call.reset();
      client.reset();
      server.reset();
    });
    return heard;
  }

  // With "x" for each name.
  static std::vector<std::string> paths_of(const http::Router& router) {
    std::vector<std::string> paths;
    std::istringstream lines(router.list());
    for (std::string line; std::getline(lines, line);) {
      std::string path = line.substr(line.find(' ') + 1, line.rfind(": ") - line.find(' ') - 1);
      for (std::size_t open = path.find('{'); open != std::string::npos; open = path.find('{')) {
        path.replace(open, path.find('}') - open + 1, "x");
      }
      if (paths.empty() || paths.back() != path) {
        paths.push_back(path);
      }
    }
    return paths;
  }

  Servers servers;
  const std::string open = "/api/v1/executor";
};

// The way into a secured agent was once any path that ended as that of its executors.
TEST_F(Spelled, no_path_opens_a_secured_server_but_that_of_executors) {
  for (const auto& [name, router] : servers.routers()) {
    for (const std::string& path : paths_of(*router)) {
      const bool is_open = name == "agent" && path == open;
      const std::vector<std::string> spellings = {
          path,
          "/" + path + "//",
          "/x/.." + path,
          "/%2e" + path + "/%2E",
          "/%" +
              std::string(path.size() > 1 && path[1] == 's' ? "73" + path.substr(2) : "2F" + path),
          "http://h" + path,
          (name == "master" ? "/master" : "/slave(1)") + path};
      for (const std::string& spelling : spellings) {
        if (name == "scheduler" && spelling.starts_with("/slave(1)")) {
          continue;
        }
        EXPECT_THAT(ask(*router, "POST", spelling, "application/json"),
                    StartsWith(is_open ? "503 " : "403 On this server at https://"))
            << name << " " << spelling;
      }
      for (const std::string& spelling :
           {path + open, open + "/.." + "/../.." + path + "/x", path + "?" + open,
            path + "%2F" + open, path + "%3F" + open, open + "/" + path}) {
        const std::string type = "application/recordio";
        EXPECT_THAT(
            ask(*router, "POST", spelling, type),
            StartsWith(is_open && spelling == path + "?" + open ? "503 " : "403 On this server"))
            << name << " " << spelling;
      }
      for (const char* method : {"GET", "HEAD", "OPTIONS", "ODD"}) {
        EXPECT_THAT(ask(*router, method, path, ""), StartsWith(is_open ? "503 " : "403 "))
            << name << " " << method << " " << path;
      }
    }
  }
}

}  // namespace
}  // namespace synod::test
