#include "network/dataplane/command.h"

#include <algorithm>

namespace synod::dataplane {
namespace {

constexpr Duration command_timeout = Duration::seconds(60);
constexpr std::size_t command_errors_max = 300;

}  // namespace

void Command::Pipe::on_bytes(ByteView bytes) {
  text += bytes.substr(0, command_errors_max - text.size());
}

Command::Command(ports::Lane& lane, ports::Processes& processes, std::vector<std::string> argv,
                 Bytes input, Done done)
    : lane_(lane), processes_(processes), done_(std::move(done)) {
  using Kind = ports::Descriptor::Kind;
  ports::ProcessSpec spec;
  spec.argv = std::move(argv);
  spec.env = {{"PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}};
  spec.descriptors = {{0, Kind::pipe_in, ""}, {2, Kind::pipe_out, ""}};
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
  const std::string line = errors_.text.substr(0, errors_.text.find('\n'));
  const Status result = status.code == 0
                            ? Status()
                            : Status(Error{ErrorCode::io, line.empty() ? to_string(status) : line});
  timer_ = lane_.after(Duration(), [this, result] { finish(result); });
}

void Command::finish(const Status& status) { std::exchange(done_, nullptr)(status); }

}  // namespace synod::dataplane
