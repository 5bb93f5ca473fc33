#include "cli/tasks/conversation.h"

#include <unistd.h>

#include <csignal>
#include <cstdlib>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1/agent.pb.h"
#include "platform/ports/entropy.h"

namespace synod::cli {
namespace {

using ::mesos::v1::agent::ProcessIO;
using ::mesos::v1::agent::Response;

constexpr Duration begin_timeout = Duration::seconds(20);
constexpr Duration end_timeout = Duration::seconds(365 * 24 * 3600);
constexpr Duration heartbeat = Duration::seconds(30);
// An agent sends a heartbeat every 30 s, also for a process that writes nothing.
constexpr Duration agent_silence_max = Duration::seconds(90);
constexpr Duration silence_step = Duration::seconds(5);
constexpr std::size_t input_unsent_max = 256 << 10;

// Of a status as wait(2) gives it.
int exit_code_from(int status) {
  return (status & 0x7f) != 0 ? 128 + (status & 0x7f) : status >> 8;
}

void set_window(::mesos::v1::TTYInfo& info) {
  const ports::TerminalSize size = machine::Console::size();
  info.mutable_window_size()->set_rows(size.rows);
  info.mutable_window_size()->set_columns(size.columns);
}

}  // namespace

Conversation::Conversation(Session& session, const TaskAgent& agent, std::string container)
    : session_(session),
      agent_(agent),
      container_(std::move(container)),
      client_(session.lane(), session.machine().network(), {.tls = session.tls()}),
      console_(session.lane()) {}

Conversation::~Conversation() = default;

Conversation::Call Conversation::launch_call(const ConversationOptions& options) {
  id_ = to_string(session_.lane().entropy().uuid());
  Call call;
  call.set_type(Call::LAUNCH_NESTED_CONTAINER_SESSION);
  auto& launch = *call.mutable_launch_nested_container_session();
  launch.mutable_container_id()->set_value(id_);
  launch.mutable_container_id()->mutable_parent()->set_value(container_);
  launch.mutable_command()->set_shell(false);
  launch.mutable_command()->set_value(options.command.front());
  for (const std::string& word : options.command) {
    launch.mutable_command()->add_arguments(word);
  }
  if (!options.user.empty()) {
    launch.mutable_command()->set_user(options.user);
  }
  if (options.terminal) {
    launch.mutable_container()->set_type(::mesos::v1::ContainerInfo::MESOS);
    set_window(*launch.mutable_container()->mutable_tty_info());
    const char* kind = std::getenv("TERM");
    auto* variable = launch.mutable_command()->mutable_environment()->add_variables();
    variable->set_name("TERM");
    variable->set_value(kind == nullptr ? "xterm" : kind);
  }
  for (const auto& [name, value] : options.environment) {
    auto* variable = launch.mutable_command()->mutable_environment()->add_variables();
    variable->set_name(name);
    variable->set_value(value);
  }
  return call;
}

void Conversation::relay(const std::vector<std::string>& command,
                         std::unique_ptr<ports::Stream> connection,
                         std::function<void(const Status&)> done) {
  relayed_ = std::move(done);
  connection_ = std::move(connection);
  connection_->attach(session_.lane(), *this);
  connection_->pause_reading();
  open(launch_call({command, false, false, {}}), [this] {
    send_input();
    connection_->resume_reading();
  });
}

// To close sooner would cut a slow reader off.
void Conversation::on_drained() { heard_all_ ? connection_->close() : output_->resume(); }

void Conversation::on_closed(const Error& /*reason*/) {
  output_.reset();
  input_.reset();
  relayed_(failed_ ? Status(*failed_) : Status());
}

bool Conversation::print(bool is_error, const std::string& data) {
  if (connection_ == nullptr || is_error) {
    return machine::Console::write(is_error ? STDERR_FILENO : STDOUT_FILENO, data);
  }
  connection_->write(data);
  if (connection_->buffered() > input_unsent_max) {
    output_->pause();
  }
  return true;
}

Result<int> Conversation::run(const ConversationOptions& options) {
  open(launch_call(options), [this, options] {
    Call wait;
    wait.set_type(Call::WAIT_NESTED_CONTAINER);
    auto* id = wait.mutable_wait_nested_container()->mutable_container_id();
    id->set_value(id_);
    id->mutable_parent()->set_value(container_);
    wait_for_end(wait);
    send_input();
    for (const int number : {SIGINT, SIGTERM}) {
      if (options.forwards_signals) {
        session_.machine().on_signal(number,
                                     scope_.wrap([this, number] { forward_signal(number); }));
      }
    }
    if (options.terminal) {
      session_.machine().on_signal(SIGWINCH, scope_.wrap([this] { send_size(); }));
      send_size();  // it may have changed since
    }
    if (options.interactive) {
      if (options.terminal) {
        console_.set_raw();
      }
      console_.read([this](ByteView piece) { send_typed(piece); }, [this] { send_typed(""); });
    } else if (!options.terminal) {
      send_typed("");
    }
  });
  return turn();
}

Result<std::optional<int>> Conversation::listen() {
  Call call;
  call.set_type(Call::ATTACH_CONTAINER_OUTPUT);
  call.mutable_attach_container_output()->mutable_container_id()->set_value(container_);
  Call wait;
  wait.set_type(Call::WAIT_CONTAINER);
  wait.mutable_wait_container()->mutable_container_id()->set_value(container_);
  wait_for_end(wait);
  open(call, [] {});
  const auto code = turn();
  if (!code && code.error().code == ErrorCode::closed && session_.interrupted()) {
    return std::optional<int>();
  }
  SYNOD_TRY_ASSIGN(const int known, code);
  return std::optional<int>(known);
}

// Turns until all has been heard and the exit status is there.
Result<int> Conversation::turn() {
  while (!failed_ && !(heard_all_ && exit_code_)) {
    if (!session_.turn()) {
      return Error{ErrorCode::closed, "interrupted"};
    }
  }
  if (failed_) {
    return *failed_;
  }
  return *exit_code_;
}

void Conversation::open(const Call& call, std::function<void()> begun) {
  http::Request request = agent_.request_of(call);
  request.headers.set("Accept", "application/recordio");
  request.headers.set("Message-Accept", mesos::protobuf_type);
  http::CallOptions options;
  options.timeout = begin_timeout;
  http::StreamConsumer consumer;
  consumer.on_head = [this, begun = std::move(begun)](const http::Response& head) {
    refused_ = head.status == 200 ? 0 : head.status;
    if (refused_ == 0) {
      watch_silence();
      begun();
    }
  };
  consumer.on_body = [this](ByteView piece) {
    silent_for_ = {};
    refused_ == 0 ? take(piece) : static_cast<void>(refusal_ += piece);
  };
  consumer.on_end = [this](const Status& end) {
    if (refused_ != 0) {
      failed_ = error_of_answer(refused_, refusal_);
    } else if (!end) {
      failed_ = Error{ErrorCode::unreachable, "the agent is gone: " + end.error().message};
    }
    heard_all_ = true;
    if (connection_ == nullptr) {
      session_.machine().stop();
    } else if (connection_->buffered() == 0) {
      connection_->close();
    }
  };
  session_.sign(agent_.endpoint(), &request);
  output_ = client_.stream(agent_.endpoint(), std::move(request), options, std::move(consumer));
}

// A master reports a lost agent, but nobody reports the loss of that master's own node. The time in
// which our own reader is behind must not count, as it would for CallOptions::silence_max.
void Conversation::watch_silence() {
  session_.lane().after(silence_step, scope_.wrap([this] {
    if (output_ == nullptr || (connection_ != nullptr && heard_all_)) {
      return;
    }
    const bool is_behind = connection_ != nullptr && connection_->buffered() != 0;
    silent_for_ = is_behind ? Duration() : silent_for_ + silence_step;
    if (silent_for_ < agent_silence_max) {
      return watch_silence();
    }
    failed_ =
        Error{ErrorCode::unreachable, "the task's node has not answered for " +
                                          std::to_string(agent_silence_max.millis() / 1000) + " s"};
    connection_ == nullptr ? session_.machine().stop() : connection_->close();
  }));
}

void Conversation::take(ByteView piece) {
  std::vector<Bytes> records;
  const Status fed = records_.feed(piece, records);
  for (const Bytes& record : records) {
    ProcessIO io;
    if (mesos::decode_protobuf(record, io) && io.type() == ProcessIO::DATA) {
      // Who has nobody to read it, as `| head`, ends with what wrote it.
      if (!print(io.data().type() == ProcessIO::Data::STDERR, io.data().data())) {
        failed_ = Error{ErrorCode::io, "its output is no longer being read"};
        session_.machine().stop();
        return;
      }
    }
  }
  if (!fed) {
    failed_ = fed.error();
    session_.machine().stop();
  }
}

void Conversation::send_input() {
  http::Request request;
  request.method = "POST";
  request.target = agent_.api_path();
  request.headers = {{"Content-Type", "application/recordio"},
                     {"Message-Content-Type", mesos::protobuf_type}};
  http::CallOptions options;
  options.timeout = end_timeout;
  options.connect_timeout = begin_timeout;
  options.body_follows = true;
  http::StreamConsumer consumer;
  consumer.on_head = [](const http::Response&) {};
  consumer.on_body = [](ByteView) {};
  consumer.on_end = [](const Status&) {};  // the output tells how the process fares
  consumer.on_drained = [this] {
    connection_ == nullptr ? console_.resume() : connection_->resume_reading();
  };
  session_.sign(agent_.endpoint(), &request);
  input_ = client_.stream(agent_.endpoint(), std::move(request), options, std::move(consumer));
  Call first;
  first.set_type(Call::ATTACH_CONTAINER_INPUT);
  first.mutable_attach_container_input()->set_type(Call::AttachContainerInput::CONTAINER_ID);
  auto* id = first.mutable_attach_container_input()->mutable_container_id();
  id->set_value(id_);
  id->mutable_parent()->set_value(container_);
  input_->write(mesos::encode_record(mesos::encode_protobuf(first)));
  beat_later();
}

// `call` holds what is said; the rest is the same each time.
void Conversation::send(const Call& call) {
  if (input_ == nullptr) {
    return;
  }
  Call whole = call;
  whole.set_type(Call::ATTACH_CONTAINER_INPUT);
  whole.mutable_attach_container_input()->set_type(Call::AttachContainerInput::PROCESS_IO);
  input_->write(mesos::encode_record(mesos::encode_protobuf(whole)));
  if (input_->unsent() > input_unsent_max) {
    connection_ == nullptr ? console_.pause() : connection_->pause_reading();
  }
}

// Nothing is the end.
void Conversation::send_typed(ByteView piece) {
  Call typed;
  auto& io = *typed.mutable_attach_container_input()->mutable_process_io();
  io.set_type(ProcessIO::DATA);
  io.mutable_data()->set_type(ProcessIO::Data::STDIN);
  io.mutable_data()->set_data(std::string(piece));
  send(typed);
}

void Conversation::send_size() {
  Call call;
  auto& io = *call.mutable_attach_container_input()->mutable_process_io();
  io.set_type(ProcessIO::CONTROL);
  io.mutable_control()->set_type(ProcessIO::Control::TTY_INFO);
  set_window(*io.mutable_control()->mutable_tty_info());
  send(call);
}

// A second signal ends the session, and so kills a command that ignores the first.
void Conversation::forward_signal(int number) {
  if (signal_ != nullptr) {
    heard_all_ = true;
    exit_code_ = 128 + number;
    return session_.machine().stop();
  }
  Call call;
  call.set_type(Call::KILL_NESTED_CONTAINER);
  auto& kill = *call.mutable_kill_nested_container();
  kill.mutable_container_id()->set_value(id_);
  kill.mutable_container_id()->mutable_parent()->set_value(container_);
  kill.set_signal(number);
  http::Request request = agent_.request_of(call);
  session_.sign(agent_.endpoint(), &request);
  signal_ = client_.request(agent_.endpoint(), std::move(request), {},
                            [this, number](const Result<http::Response>& answer) {
                              if (!answer || answer->status != 200) {
                                forward_signal(number);
                              }
                            });
}

// What stands between may end connections on which nothing is said.
void Conversation::beat_later() {
  session_.lane().after(heartbeat, scope_.wrap([this] {
    Call call;
    auto& io = *call.mutable_attach_container_input()->mutable_process_io();
    io.set_type(ProcessIO::CONTROL);
    io.mutable_control()->set_type(ProcessIO::Control::HEARTBEAT);
    io.mutable_control()->mutable_heartbeat()->mutable_interval()->set_nanoseconds(
        heartbeat.nanos());
    send(call);
    beat_later();
  }));
}

void Conversation::wait_for_end(const Call& call) {
  http::CallOptions options;
  options.timeout = end_timeout;
  options.connect_timeout = begin_timeout;
  http::Request request = agent_.request_of(call);
  session_.sign(agent_.endpoint(), &request);
  end_ = client_.request(
      agent_.endpoint(), std::move(request), options, [this](Result<http::Response> answer) {
        Response response;
        if (!answer) {
          failed_ = answer.error();
        } else if (answer->status != 200) {
          failed_ = error_of_answer(answer->status, answer->body);
        } else if (const Status read = mesos::decode_protobuf(answer->body, response); !read) {
          failed_ = read.error();
        } else {
          exit_code_ = exit_code_from(response.has_wait_container()
                                          ? response.wait_container().exit_status()
                                          : response.wait_nested_container().exit_status());
        }
        session_.machine().stop();
      });
}

}  // namespace synod::cli
