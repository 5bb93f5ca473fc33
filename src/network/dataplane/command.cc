#include "network/dataplane/command.h"

#include <algorithm>

namespace synod::dataplane {
namespace {

constexpr Duration command_timeout = Duration::seconds(60);
constexpr std::size_t command_errors_max = 300;
constexpr std::size_t command_output_max = 64 << 10;

}  // namespace

void Command::Pipe::on_bytes(ByteView bytes) {
  text += bytes.substr(0, command_output_max - text.size());
}

Command::Command(ports::Lane& lane, ports::Processes& processes, std::vector<std::string> argv,
                 Bytes input, Done done, Output output)
    : lane_(lane), processes_(processes), done_(std::move(done)) {
  using Kind = ports::Descriptor::Kind;
  ports::ProcessSpec spec;
  spec.argv = std::move(argv);
  spec.env = {{"PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}};
  spec.descriptors = {{0, Kind::pipe_in, ""}, {2, Kind::pipe_out, ""}};
  if (output == Output::kept) {
    spec.descriptors.push_back({1, Kind::pipe_out, ""});
  }
  spec.new_session = true;
  auto child = processes_.spawn(lane_, spec);
  if (!child) {
    timer_ = lane_.after(Duration(), [this, error = child.error()] { finish(error); });
    return;
  }
  child_ = std::move(*child);
  input_.stream = child_->take_pipe(0);
  errors_.stream = child_->take_pipe(2);
  input_.stream->attach(lane_, input_);
  errors_.stream->attach(lane_, errors_);
  if (output == Output::kept) {
    output_.stream = child_->take_pipe(1);
    output_.stream->attach(lane_, output_);
  }
  input_.stream->write(std::move(input));
  input_.stream->shutdown_write();
  watch_ = processes_.watch(lane_, child_->id(), [this](ports::ExitStatus end) { on_exit(end); });
  timer_ = lane_.after(command_timeout, [this] {
    static_cast<void>(processes_.signal_group(child_->id(), ports::signal_kill));
  });
}

Command::~Command() {
  lane_.cancel(timer_);
  if (child_ != nullptr) {
    static_cast<void>(processes_.signal_group(child_->id(), ports::signal_kill));
  }
}

void Command::on_exit(const ports::ExitStatus& status) {
  lane_.cancel(timer_);
  child_.reset();
  errors_.stream->deliver_now();
  if (output_.stream != nullptr) {
    output_.stream->deliver_now();
  }
  const std::string line =
      errors_.text.substr(0, std::min(errors_.text.find('\n'), command_errors_max));
  const Status result = status.code == 0
                            ? Status()
                            : Status(Error{ErrorCode::io, line.empty() ? to_string(status) : line});
  timer_ = lane_.after(Duration(), [this, result] { finish(result); });
}

void Command::finish(const Status& status) { std::exchange(done_, nullptr)(status); }

}  // namespace synod::dataplane
