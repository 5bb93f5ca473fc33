#include "orchestration/agent/io/session.h"

#include <algorithm>

#include "orchestration/agent/os/sweep.h"
#include "orchestration/containerizer/session.h"

namespace synod::agent {

namespace {

// From a hang-up to the end by force: a shell may want to write down what was typed.
constexpr Duration hang_up_grace = Duration::millis(300);
// What nobody holds open any more is read within this time.
constexpr Duration reading_grace = Duration::seconds(1);
constexpr char end_of_transmission[] = "\x04";

void look_and_end(ports::Lane& lane, ports::Processes& processes, const std::string& variable,
                  const std::string& value, int round, const std::function<void()>& done) {
  const auto left = processes.find_by_environment(variable, value);
  for (const auto& process : left) {
    (void)processes.signal(process.id, ports::signal_kill).has_value();  // or it has gone by itself
  }
  if (left.empty()) {
    return done();
  }
  if (is_told_after(round)) {
    lane.log().warning("agent", "process {} of {}={} does not exit after SIGKILL",
                       left.front().id.pid, variable, value);
  }
  lane.after(sweep_pause(round), [&lane, &processes, variable, value, round, done] {
    look_and_end(lane, processes, variable, value, round + 1, done);
  });
}

}  // namespace

void end_by_variable(const LauncherPorts& ports, const std::string& variable,
                     const std::string& value, std::function<void()> done) {
  ports.journal_lane.post([lane = &ports.lane, journal_lane = &ports.journal_lane,
                           processes = &ports.processes, variable, value, done = std::move(done)] {
    look_and_end(*journal_lane, *processes, variable, value, 0,
                 [lane, done] { lane->post([done] { done(); }); });
  });
}

struct Session::End final : ports::StreamHandler {
  End(Session& to, int of, std::unique_ptr<ports::Stream> by)
      : session(to), number(of), stream(std::move(by)) {}

  void on_bytes(ByteView bytes) override { session.heard(number, bytes); }
  void on_eof() override { finish(); }
  void on_drained() override {
    if (closes) {
      stream->close();
    }
    if (session.input_taken_) {
      session.input_taken_();
    }
  }
  void on_closed(const Error&) override { finish(); }
  void finish() {
    over = true;
    session.finish_if_over();
  }

  Session& session;
  const int number;
  std::unique_ptr<ports::Stream> stream;
  bool closes = false;  // once what was written has been taken
  bool over = false;
};

Session::Session(const LauncherPorts& ports, std::string id) : ports_(ports), id_(std::move(id)) {}

Session::~Session() {
  if (first_ && !over_) {
    kill_all([] {});
  }
}

void Session::start(const ports::ProcessSpec& spec, std::function<void(const Status&)> done) {
  has_terminal_ = spec.terminal.has_value();
  ports_.processes.start(
      ports_.lane, spec,
      [this, done = std::move(done)](Result<std::unique_ptr<ports::Child>> child) {
        if (!child) {
          return done(child.error());
        }
        started(std::move(*child));
        done({});
      });
}

void Session::started(std::unique_ptr<ports::Child> child) {
  child_ = std::move(child);
  first_ = child_->id();
  watch_ = ports_.processes.watch(
      ports_.lane, child_->id(),
      scope_.wrap([this](const ports::ExitStatus& status) { on_exit(status); }));
  take_end(0);
  if (!has_terminal_) {
    take_end(1);
    take_end(2);
  }
}

void Session::take_end(int number) {
  auto stream = child_->take_pipe(number);
  if (stream != nullptr) {
    ends_.push_back(std::make_unique<End>(*this, number, std::move(stream)));
    ends_.back()->stream->attach(ports_.lane, *ends_.back());
  }
}

void Session::add_output(std::unique_ptr<ProcessOutput> output) {
  if (over_) {
    return;  // which ends its stream
  }
  const bool first = outputs_.empty() && !exited_ && !stays_;
  output->on_drained(scope_.wrap([this] { flow(); }));
  output->on_closed(scope_.wrap([this, first] {
    std::erase_if(outputs_, [](const auto& one) { return !one->is_open(); });
    first ? hang_up() : flow();
  }));
  outputs_.push_back(std::move(output));
}

void Session::heard(int number, ByteView bytes) {
  for (const auto& output : outputs_) {
    output->write(number == 2 ? Written::errors : Written::output, bytes);
  }
  flow();
}

// As fast as the slowest client.
void Session::flow() {
  const bool hold = std::any_of(outputs_.begin(), outputs_.end(),
                                [](const auto& output) { return output->is_behind(); });
  if (hold == held_) {
    return;
  }
  held_ = hold;
  for (const auto& end : ends_) {
    if (!end->over && (end->number != 0 || has_terminal_)) {
      hold ? end->stream->pause_reading() : end->stream->resume_reading();
    }
  }
}

void Session::write_input(ByteView bytes) {
  if (!ends_.empty() && !ends_.front()->over && !ends_.front()->closes) {
    ends_.front()->stream->write(Bytes(bytes));
  }
}

void Session::end_input() {
  if (has_terminal_) {
    write_input(end_of_transmission);
  } else if (!ends_.empty() && !ends_.front()->over) {
    End& input = *ends_.front();
    input.closes = true;
    if (input.stream->buffered() == 0) {
      input.stream->close();
    }
  }
}

Status Session::resize(const ports::TerminalSize& size) {
  return child_ == nullptr ? Status() : child_->resize(size);
}

std::size_t Session::input_waiting() const {
  return ends_.empty() || ends_.front()->over ? 0 : ends_.front()->stream->buffered();
}

void Session::signal(int number) {
  if (number == ports::signal_kill) {
    kill_all([] {});
  } else if (child_ != nullptr && !exited_) {
    (void)ports_.processes.signal_group(child_->id(), number).has_value();  // or it has just ended
  }
}

void Session::end_soon() {
  if (!exited_) {
    ports_.lane.after(reading_grace, scope_.wrap([this] { held_ ? end_soon() : sweep(); }));
  }
}

// Its client has gone: it hears what a program hears whose terminal is closed.
void Session::hang_up() {
  if (over_) {
    return;
  }
  ends_.clear();
  held_ = false;
  child_.reset();
  ports_.lane.after(hang_up_grace, scope_.wrap([this] { sweep(); }));
}

void Session::on_exit(const ports::ExitStatus& status) {
  status_ = status;
  exited_ = true;
  sweep();
}

// The group holds those that have cleared their environment, the variable those that have left it.
void Session::kill_all(std::function<void()> done) {
  if (first_ && !swept_) {
    (void)ports_.processes.signal_group(*first_, ports::signal_kill).has_value();  // or it is empty
  }
  end_by_variable(ports_, containerizer::session_variable, id_, std::move(done));
}

void Session::sweep() {
  kill_all(scope_.wrap([this] {
    if (!exited_ || swept_) {
      return;  // on_exit follows, or was here before
    }
    swept_ = true;
    read_no_more_later();
    finish_if_over();
  }));
}

// Against one that has hidden and keeps a pipe open. A client that is behind is waited for.
void Session::read_no_more_later() {
  ports_.lane.after(reading_grace, scope_.wrap([this] {
    if (held_) {
      return read_no_more_later();
    }
    ends_.clear();
    finish_if_over();
  }));
}

void Session::finish_if_over() {
  const bool heard_all = std::all_of(ends_.begin(), ends_.end(),
                                     [](const auto& end) { return end->over || end->number == 0; });
  const bool terminal_open = has_terminal_ && !ends_.empty() && !ends_.front()->over;
  if (over_ || !swept_ || !heard_all || terminal_open) {
    return;
  }
  over_ = true;
  // On a later turn: this may be inside of a call of one of them.
  ports_.lane.after(Duration(), scope_.wrap([this] {
    ends_.clear();
    outputs_.clear();
    child_.reset();
    for (const auto& callback : std::exchange(waiting_, {})) {
      callback();
    }
  }));
}

void Session::when_over(std::function<void()> callback) {
  waiting_.push_back(std::move(callback));
  if (over_) {
    ports_.lane.after(Duration(), scope_.wrap([this] {
      for (const auto& waiting : std::exchange(waiting_, {})) {
        waiting();
      }
    }));
  }
}

}  // namespace synod::agent
