#include "cli/upgrade/node_trial.h"

#include <fmt/format.h>

#include <cstdlib>

#include "orchestration/controllers/nodes/join_token.h"
#include "orchestration/controllers/upgrade/test_task.h"
#include "platform/http/server.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/node/node_file.h"

namespace synod::cli {
namespace {

constexpr Duration test_interval = Duration::millis(250);
constexpr Duration reach_timeout = Duration::seconds(15);
constexpr Duration placement_timeout = Duration::seconds(15);
constexpr Duration test_timeout = Duration::seconds(50);
constexpr int exit_name_fails = 10;
constexpr int exit_ingress_fails = 11;

// The body of a 200.
std::optional<Bytes> page_at(Session& session, const std::string& address, const std::string& host,
                             const std::string& path) {
  http::Request request;
  request.target = path;
  request.headers.set("Host", host);
  const auto answer = session.call(address, std::move(request), Duration::seconds(1));
  return answer && answer->status == 200 ? std::optional(answer->body) : std::nullopt;
}

int be_test_task(const std::string& name, const std::string& ingress) {
  Session session;
  session.show({});  // not the task's own token
  auto environment = own_environment();
  const std::string id = environment["MESOS_EXECUTOR_ID"];
  const std::string port = environment["PORT0"];
  http::Server server(
      session.lane(), session.machine().network(), {.names = {name}},
      [id](const http::Request&, http::Responder to) { to.respond(http::text_response(200, id)); });
  if (const Status heard = server.listen(
          {"0.0.0.0", static_cast<std::uint16_t>(std::strtoul(port.c_str(), nullptr, 10))});
      !heard) {
    return fail("cluster", heard.error());
  }
  const auto reaches_itself = [&](const std::vector<std::string>& addresses) {
    for (const Instant end = session.lane().now() + reach_timeout;
         session.lane().now() < end && session.wait(test_interval);) {
      for (const std::string& address : addresses) {
        if (page_at(session, address, name, "/") == id) {
          return true;
        }
      }
    }
    return false;
  };
  // If another program has port 53, tasks keep the node's resolver, and know no names.
  const Bytes resolver = read_content("/etc/resolv.conf").value_or("");
  const bool has_names =
      resolver.starts_with("nameserver 127.") && !resolver.starts_with("nameserver 127.0.");
  // Without virtual IPs the name leads to the node.
  if (has_names && !reaches_itself({fmt::format("{}:{}", name, upgrade::test_service_port),
                                    name + ":" + port})) {
    return exit_name_fails;
  }
  const bool has_ingress =
      page_at(session, ingress, name, "/.well-known/synod/connected").has_value();
  return !has_ingress || reaches_itself({ingress}) ? exit_success : exit_ingress_fails;
}

class SelfTest {
 public:
  SelfTest(Session& session, const Target& target, const NodeFile& node, std::string ingress)
      : session_(session),
        target_(target),
        socket_(node.number == 0 ? "" : NodePaths("").master_socket),
        task_{node.host, "", std::move(ingress)} {}

  // Why nothing could be tested; empty if the test has passed.
  Result<std::string> run() {
    Result<std::string> outcome = start_and_follow();
    static_cast<void>(ask("end").has_value());  // an app that has ended is also removed by itself
    return outcome;
  }

 private:
  // The leading master may still have the release that does not relay this, so a control plane node
  // uses its own.
  Result<http::Response> ask(const char* verb) {
    if (!socket_.empty()) {
      SYNOD_TRY(find_own_agent());
      return session_.call(socket_, *upgrade::request_for(task_, verb), Duration::seconds(5));
    }
    SYNOD_TRY_ASSIGN(
        const json::Value answer,
        ask_rights(session_, target_, "POST", nodes::nodes_route + std::string("/self"),
                   json::Value::object(
                       {{"host", task_.host}, {"test_task", verb}, {"ingress", task_.ingress}})));
    return http::text_response(static_cast<int>(answer["status"].as_int(not_relayed)),
                               std::string(answer["body"].as_string()));
  }

  Status find_own_agent() {
    if (!task_.agent_id.empty()) {
      return {};
    }
    SYNOD_TRY_ASSIGN(const json::Value cluster, session_.get(socket_, "/synod/v1/cluster"));
    for (const json::Value& agent : cluster["agents"].items()) {
      const auto at = ports::parse_host_port(std::string(agent["address"].as_string()), 0);
      const std::string_view state = agent["state"].as_string();
      if (at && at->host == task_.host && state != "unreachable" && state != "gone") {
        task_.agent_id = agent["id"].as_string();
        return {};
      }
    }
    return Error{ErrorCode::unreachable, "the leading master does not list this node"};
  }

  Result<std::string> start_and_follow() {
    std::string last;
    std::optional<Instant> started_at;
    for (const Instant end = session_.lane().now() + test_timeout;
         session_.lane().now() < end && session_.wait(test_interval);) {
      const auto answer = ask(started_at ? "show" : "start");
      if (answer && answer->status == not_relayed) {
        return "the leading master has an earlier release";
      }
      if (!answer || answer->status / 100 != 2) {
        last = answer ? message_of(*answer) : answer.error().message;
        if (!started_at) {
          static_cast<void>(ask("end").has_value());  // that of an interrupted test
        }
        continue;
      }
      if (!std::exchange(started_at, started_at.value_or(session_.lane().now()))) {
        continue;
      }
      const json::Value apps = json::parse(answer->body).value_or({})["apps"];
      for (const json::Value& app : apps.items()) {
        for (const json::Value& instance : app["tasks"].items()) {
          const std::string_view phase = instance["phase"].as_string();
          last = fmt::format("it is {} {}", phase, instance["last"].as_string());
          if (phase == "finished") {
            return "";
          }
          if (phase == "failed") {
            return failure_of(std::string(instance["last"].as_string()));
          }
          if (phase == "waiting" && instance["last"].as_string().empty() &&
              session_.lane().now() - *started_at > placement_timeout) {
            return "this node is cordoned or full";
          }
        }
      }
    }
    return Error{ErrorCode::timed_out, "no task has run within 50 s: " + last};
  }

  static Error failure_of(const std::string& end) {
    const auto has_code = [&end](int code) { return end.contains(fmt::format("status {}", code)); };
    return {ErrorCode::internal, has_code(exit_name_fails)      ? "its name does not lead to it"
                                 : has_code(exit_ingress_fails) ? "the ingress does not reach it"
                                                                : end};
  }

  static constexpr int not_relayed = 501;
  Session& session_;
  const Target& target_;
  const std::string socket_;  // empty: the node has no master
  upgrade::TestTask task_;
};

}  // namespace

int self_test_main(const std::vector<std::string>& arguments) {
  std::string name;
  std::string ingress = "leader.master.synod:80";
  Flags flags("self-test", "run a task on this node (internal; run during an upgrade)");
  flags.text("as", &name, "be that task, which has this name");
  flags.text("ingress", &ingress, "the task is to be reached through this ingress, if it serves");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (!name.empty()) {
    return be_test_task(name, ingress);
  }
  Session session;
  const auto node = read_node_file(session.machine().disk(), NodePaths("").node_file);
  const auto target = node ? find_target(session, {}) : node.error();
  const auto untested = target ? SelfTest(session, *target, *node, ingress).run() : target.error();
  if (!untested || !untested->empty()) {
    stdio::println("{}", untested ? "no task was run: " + *untested : untested.error().message);
  }
  return untested ? exit_success : exit_failed;
}

}  // namespace synod::cli
