#include "cli/apps/foreground.h"

#include <algorithm>
#include <cstdio>
#include <memory>
#include <vector>

#include "cli/client/logs.h"
#include "cli/tasks/exec.h"
#include "orchestration/containerizer/session.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr Duration foreground_interval = Duration::millis(100);
// Its agent has told of the end before we hear of it.
constexpr Duration last_words_patience = Duration::seconds(5);

class Run {
 public:
  Run(Session& session, const Target& target, std::string name)
      : session_(session), target_(target), name_(std::move(name)), agents_(session, target) {}

  // `attach`, if given, takes over once its task runs.
  int wait(const std::function<int()>& attach = {}) {
    while (true) {
      const auto app = find_app(session_, target_, name_);
      const Json& instances = app ? (*app)["tasks"] : none_;
      const Json& instance = instances.items().empty() ? none_ : instances.items().front();
      const std::string phase(instance["phase"].as_string());
      read_launch(app ? newest_launch(*app, name_ + ".1") : Launch());
      print();
      if (phase == "running" && attach) {
        const int exit = attach();
        remove();
        return exit;
      }
      if (phase == "finished" || phase == "failed") {
        return ended(phase == "finished", std::string(instance["last"].as_string()));
      }
      if (!app && app.error().code == ErrorCode::not_found) {
        return fail_ours("it was deleted while it ran");
      }
      if (!session_.wait(foreground_interval)) {
        if (attach) {  // nobody else can start its command
          remove();
          return exit_interrupted;
        }
        stdio::println(stderr, "\n it keeps running: {}",
                       as_typed("synod logs -f " + name_ + ", synod delete " + name_));
        return exit_interrupted;
      }
    }
  }

 private:
  // One that was lost is started again: what that one prints comes after.
  void read_launch(const Launch& launch) {
    if (!launch || launch.agent_id.empty() ||
        (!tails_.empty() && tails_.front()->launch() == launch)) {
      return;
    }
    tails_.clear();
    for (const char* stream : {"stdout", "stderr"}) {
      tails_.push_back(std::make_unique<LogTail>(agents_, launch, stream));
    }
  }

  // True once there is no more to come.
  bool print() {
    bool all = true;
    for (const auto& tail : tails_) {
      const Status printed = tail->print_new(tail->stream() == "stderr" ? stderr : stdout);
      all = all && (tail->is_over() || (!printed && printed.error().code == ErrorCode::not_found));
    }
    return all;
  }

  void remove() {
    http::Request request;
    request.method = "DELETE";
    request.target = "/v2/apps/" + name_ + "?force=true";
    const auto removed = call_services(session_, target_, std::move(request));
    (void)removed.has_value();  // a finished run leaves nothing that matters
  }

  int ended(bool well, const std::string& words) {
    const Instant patience = session_.lane().now() + last_words_patience;
    while (!print() && session_.lane().now() < patience && session_.wait(foreground_interval)) {
    }
    remove();
    if (well) {
      return exit_success;
    }
    const auto code = tails_.empty() ? std::nullopt : tails_.front()->exit_code();
    if (!code || *code == 0) {
      return fail_ours(words);
    }
    stdio::println(stderr, "synod run: {}", words);
    return *code;
  }

  static int fail_ours(const std::string& why) {
    stdio::println(stderr, "synod run: {}", why);
    return exit_not_run;
  }

  Session& session_;
  const Target& target_;
  const std::string name_;
  const Json none_;
  AgentBook agents_;
  std::vector<std::unique_ptr<LogTail>> tails_;
};

}  // namespace

int run_in_foreground(Session& session, const Target& target, const std::string& name) {
  return Run(session, target, name).wait();
}

int run_attached(Session& session, const Target& target, const std::string& name,
                 ConversationOptions conversation) {
  conversation.command = {containerizer::held_command};
  conversation.forwards_signals = true;
  return Run(session, target, name).wait([&] {
    return exec_in(session, target, name + ".1", conversation);
  });
}

}  // namespace synod::cli
