// `synod port-forward`: local ports that lead to a task. Each connection is a session beside it, so
// the master checks and audits it like an `exec`.
#include <fmt/format.h>

#include <charconv>
#include <list>
#include <utility>

#include "cli/client/named.h"
#include "cli/tasks/conversation.h"
#include "orchestration/containerizer/session.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

constexpr std::size_t forwarded_connections_max = 64;
constexpr Duration failover_patience = Duration::seconds(60);

struct PortPair {
  std::uint16_t local = 0;  // 0: any
  std::uint16_t remote = 0;
};

Result<PortPair> port_pair_of(const std::string& word) {
  const auto read = [](const std::string& text, std::uint16_t* port) {
    std::from_chars(text.data(), text.data() + text.size(), *port);
    return text.empty() || std::to_string(*port) == text;
  };
  PortPair pair;
  const std::size_t colon = word.find(':');
  if (!read(word.substr(0, colon), &pair.local) || !read(word.substr(colon + 1), &pair.remote) ||
      pair.remote == 0) {
    return Error{ErrorCode::invalid_argument, "\"" + word + "\" is not PORT, LOCAL:PORT or :PORT"};
  }
  return pair;
}

// On its node's network an instance listens elsewhere than at the service port that users know.
std::map<std::int64_t, std::int64_t> ports_by_service_port(Session& session, const Target& target,
                                                           const json::Value& task) {
  const std::string_view name = task["name"].as_string();
  http::Request request;
  request.target = "/v2/apps/" + http::percent_encode(name.substr(0, name.rfind('.')));
  const json::Value answer =
      json::parse(call_services(session, target, std::move(request)).value_or({}).body)
          .value_or({});
  const json::Value::Array& defined = answer["app"]["portDefinitions"].items();
  std::map<std::int64_t, std::int64_t> ports;
  for (const json::Value& one : answer["app"]["tasks"].items()) {
    const json::Value::Array& held = one["ports"].items();
    for (std::size_t i = 0; one["id"] == task["id"] && i < std::min(defined.size(), held.size());
         ++i) {
      ports[defined[i]["port"].as_int()] = held[i].as_int();
    }
  }
  return ports;
}

class PortForwarder {
 public:
  PortForwarder(Session& session, const Target& target, const json::Value& task, TaskAgent agent,
                std::string container)
      : session_(session),
        target_(target),
        task_(task),
        agent_(std::move(agent)),
        container_(std::move(container)) {}

  Result<ports::Address> listen(const ports::Address& at, std::int64_t remote) {
    const std::string port = std::to_string(remote);
    SYNOD_TRY_ASSIGN(const int checked,
                     Conversation(session_, agent_, container_)
                         .run({{containerizer::connect_command, port, "check"}, false, false, {}}));
    if (checked != 0) {
      return Error{ErrorCode::unsupported, "its agent cannot forward ports"};
    }
    SYNOD_TRY_ASSIGN(auto listener, session_.machine().network().listen(
                                        session_.lane(), at, {},
                                        std::bind_front(&PortForwarder::accept, this, port)));
    return listeners_.emplace_back(std::move(listener))->address();
  }

  // Until it is interrupted, or no further connection can succeed.
  Status run() {
    while (!session_.interrupted()) {
      if (accepted_.empty()) {
        SYNOD_TRY(end_);
        is_idle_ = true;
        session_.turn();
        is_idle_ = false;
      } else if (const Status found = find_agent(); !found) {
        return session_.interrupted() ? Status() : found;
      } else {
        for (auto& [port, connection] : std::exchange(accepted_, {})) {
          relay(port, std::move(connection));
        }
      }
    }
    return {};
  }

 private:
  // A blocking call would take a stop for an interrupt.
  void wake() {
    if (std::exchange(is_idle_, false)) {
      session_.machine().stop();
    }
  }

  void accept(const std::string& port, std::unique_ptr<ports::Stream> connection) {
    if (open_.size() + accepted_.size() >= forwarded_connections_max) {
      return stdio::println(stderr, " closed a connection: {} are open", forwarded_connections_max);
    }
    accepted_.emplace_back(port, std::move(connection));
    wake();
  }

  // The way to it leads through the leading master, which may have changed.
  Status find_agent() {
    const Instant deadline = session_.lane().now() + failover_patience;
    auto found = agent_.container();
    while (!found) {
      const auto agent = TaskAgent::reach(session_, target_, task_);
      agent_ = agent ? *agent : agent_;
      // A new leader answers 404 as well, until it has learned whose task this is.
      const bool is_answering = agent && agent_.get("/synod/v1/agent");
      found = agent ? agent_.container() : agent.error();
      if (!found && (found.error().code == ErrorCode::permission_denied ||
                     (is_answering && found.error().code == ErrorCode::not_found) ||
                     session_.lane().now() > deadline || !session_.wait(Duration::millis(500)))) {
        return found.error();
      }
    }
    container_ = *found;
    return {};
  }

  void relay(const std::string& port, std::unique_ptr<ports::Stream> connection) {
    const auto one = open_.emplace(open_.end(), session_, agent_, container_);
    one->relay({containerizer::connect_command, port}, std::move(connection),
               [this, one](const Status& relayed) {
                 session_.lane().post(scope_.wrap([this, one] { open_.erase(one); }));
                 if (!relayed && relayed.error().code == ErrorCode::permission_denied) {
                   end_ = relayed;
                   wake();
                 } else if (!relayed) {
                   stdio::println(stderr, " lost a connection: {}", relayed.error().message);
                 }
               });
  }

  Session& session_;
  const Target& target_;
  const json::Value& task_;
  TaskAgent agent_;
  std::string container_;
  std::vector<std::unique_ptr<ports::Listener>> listeners_;
  std::list<Conversation> open_;
  std::vector<std::pair<std::string, std::unique_ptr<ports::Stream>>> accepted_;
  bool is_idle_ = false;
  Status end_;
  ports::Scope scope_;
};

Status forward_ports(const TargetOptions& options, const std::string& address,
                     std::vector<std::string> words) {
  std::vector<PortPair> pairs;
  for (std::size_t i = 1; i < words.size(); ++i) {
    SYNOD_TRY_ASSIGN(pairs.emplace_back(), port_pair_of(words[i]));
  }
  Session session;
  SYNOD_TRY_ASSIGN(const Target target, find_target_of(session, options, words, 1));
  SYNOD_TRY_ASSIGN(const json::Value task, find_any_task(session, target, words[0]));
  SYNOD_TRY_ASSIGN(const TaskAgent agent, TaskAgent::reach(session, target, task));
  SYNOD_TRY_ASSIGN(const std::string container, agent.container());
  const auto known = ports_by_service_port(session, target, task);
  PortForwarder forwarder(session, target, task, agent, container);
  for (const PortPair& pair : pairs) {
    const std::int64_t remote = known.contains(pair.remote) ? known.at(pair.remote) : pair.remote;
    SYNOD_TRY_ASSIGN(const ports::Address at, forwarder.listen({address, pair.local}, remote));
    stdio::println(
        "{}", options.output == "json"
                  ? json::to_string(json::Value::object(
                        {{"address", to_string(at)}, {"task", task["name"]}, {"port", remote}}))
                  : fmt::format(" forwarding {} to port {} of {}", to_string(at), remote,
                                task["name"].as_string()));
  }
  static_cast<void>(std::fflush(stdout));
  return forwarder.run();
}

}  // namespace

int port_forward_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::string address = "127.0.0.1";
  std::vector<std::string> words;
  Flags flags("port-forward");
  add_target_flags(flags, &options);
  flags.text("address=IP", &address, "listen there; whoever reaches it acts with your permissions");
  flags.rest("TASK", &words,
             "an app, web.1 or a task ID; then PORT, LOCAL:PORT, or :PORT for a free local one");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (words.size() < 2) {
    return fail("port-forward", {ErrorCode::invalid_argument, "expected a task and a port"},
                "synod port-forward web 8080:80");
  }
  const Status forwarded = forward_ports(options, address, words);
  return forwarded ? exit_success : fail("port-forward", forwarded.error());
}

}  // namespace synod::cli
