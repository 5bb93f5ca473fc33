// Talking with a process beside a task, or hearing what a task writes: what `synod exec` and
// `synod attach` do once they know where.
//
// Threads  The main thread only: it turns the main Lane until the process has ended.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/task_agent.h"
#include "orchestration/mesos/recordio.h"
#include "platform/machine/console.h"

namespace synod::cli {

struct ConversationOptions {
  std::vector<std::string> command;
  bool interactive = false;  // with our standard input
  bool terminal = false;
  std::map<std::string, std::string> environment;  // on top of the task's
  std::string user = {};                           // "UID:GID" in a container; empty: the task's
  bool forwards_signals = false;  // the first SIGINT or SIGTERM goes to the command
};

class Conversation final : private ports::StreamHandler {
 public:
  Conversation(Session& session, const TaskAgent& agent, std::string container);
  ~Conversation() override;
  Conversation(const Conversation&) = delete;
  Conversation& operator=(const Conversation&) = delete;

  // Runs the command in the task's container; its exit code (128 and the signal's number for one
  // that was killed). It ends when we do.
  Result<int> run(const ConversationOptions& options);
  // What the task writes from now on, until it ends: its exit code. nullopt: interrupted, and the
  // task goes on.
  Result<std::optional<int>> listen();
  // Runs the command with a connection as its input and output, and returns at once. `done` comes
  // once that has closed, and must not destroy this object during the call.
  void relay(const std::vector<std::string>& command, std::unique_ptr<ports::Stream> connection,
             std::function<void(const Status&)> done);

 private:
  using Call = ::mesos::v1::agent::Call;

  void on_bytes(ByteView bytes) override { send_typed(bytes); }
  void on_eof() override { send_typed(""); }
  void on_drained() override;
  void on_closed(const Error& reason) override;

  Call launch_call(const ConversationOptions& options);
  bool print(bool is_error, const std::string& data);
  void open(const Call& call, std::function<void()> begun);
  void watch_silence();
  void take(ByteView piece);
  void send_input();
  void send(const Call& call);
  void send_typed(ByteView piece);
  void send_size();
  void forward_signal(int number);
  void beat_later();
  void wait_for_end(const Call& call);
  Result<int> turn();

  Session& session_;
  const TaskAgent& agent_;
  const std::string container_;
  std::string id_;  // of the command's own container in it
  http::Client client_;
  machine::Console console_;
  std::unique_ptr<ports::Stream> connection_;  // in place of the console
  std::function<void(const Status&)> relayed_;
  std::unique_ptr<http::Call> output_;
  std::unique_ptr<http::Call> input_;
  std::unique_ptr<http::Call> end_;
  std::unique_ptr<http::Call> signal_;
  mesos::RecordDecoder records_;
  int refused_ = 0;      // status of an answer that is no success
  std::string refusal_;  // and its text
  std::optional<Error> failed_;
  std::optional<int> exit_code_;
  Duration silent_for_;
  bool heard_all_ = false;
  ports::Scope scope_;
};

}  // namespace synod::cli
