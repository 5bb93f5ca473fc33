#include "orchestration/executor/output.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "orchestration/mesos/last_line.h"

namespace synod::executor {

namespace {

// Compressing ten megabytes takes a second on a busy machine.
constexpr Duration program_patience = Duration::seconds(60);

std::string take_text(std::map<std::string, std::string>* environment, const std::string& name) {
  const auto node = environment->extract(name);
  return node.empty() ? "" : node.mapped();
}

std::string text_of(const std::map<std::string, std::string>& environment,
                    const std::string& name) {
  const auto it = environment.find(name);
  return it == environment.end() ? "" : it->second;
}

std::string quoted(const std::string& path) {
  std::string text = "\"";
  for (const char c : path) {
    text += c == '"' || c == '\\' ? std::string("\\") + c : std::string(1, c);
  }
  return text + "\"";
}

}  // namespace

OutputOptions take_output_options(std::map<std::string, std::string>* environment) {
  OutputOptions options;
  options.sandbox = text_of(*environment, "MESOS_SANDBOX");
  options.owner = text_of(*environment, "SYNOD_COMMAND_USER");
  options.output = rotation_from(take_text(environment, "SYNOD_ROTATE_STDOUT"));
  options.errors = rotation_from(take_text(environment, "SYNOD_ROTATE_STDERR"));
  if (std::string program = take_text(environment, "SYNOD_LOGROTATE"); !program.empty()) {
    options.program = std::move(program);
  }
  options.path = text_of(*environment, "PATH");
  std::istringstream size(take_text(environment, "SYNOD_TERMINAL"));
  if (ports::TerminalSize terminal; size >> terminal.rows >> terminal.columns) {
    options.terminal = terminal;
  }
  return options;
}

// The reading end of one pipe.
class Output::Source final : public ports::StreamHandler {
 public:
  Source(Output& output, std::size_t which, std::unique_ptr<ports::Stream> stream)
      : output_(output), which_(which), stream_(std::move(stream)) {
    stream_->attach(output_.lane_, *this);
  }

  void on_bytes(ByteView bytes) override { output_.print(which_, bytes); }
  void on_eof() override { stream_.reset(); }
  void on_closed(const Error&) override { stream_.reset(); }

  std::size_t which() const { return which_; }
  ports::Stream* stream() const { return stream_.get(); }

 private:
  Output& output_;
  const std::size_t which_;
  std::unique_ptr<ports::Stream> stream_;
};

Output::Output(OutputOptions options, ports::Lane& lane, ports::Disk& disk,
               ports::Processes& processes)
    : options_(std::move(options)),
      lane_(lane),
      disk_(disk),
      processes_(processes),
      targets_{Target{OutputFile(disk, lane.log(), options_.sandbox, "stdout", options_.owner,
                                 options_.output),
                      {},
                      nullptr,
                      nullptr,
                      {}},
               Target{OutputFile(disk, lane.log(), options_.sandbox, "stderr", options_.owner,
                                 options_.errors),
                      {},
                      nullptr,
                      nullptr,
                      {}}},
      times_(disk, options_.sandbox, options_.owner) {}

Output::~Output() {
  for (Target& target : targets_) {
    lane_.cancel(target.deadline);
  }
}

void Output::open() {
  for (Target& target : targets_) {
    if (const Status opened = target.file.open(); !opened) {
      lane_.log().error("output", "{}", to_string(opened.error()));
    }
  }
}

std::vector<ports::Descriptor> Output::descriptors() {
  return {{1, ports::Descriptor::Kind::pipe_out, ""}, {2, ports::Descriptor::Kind::pipe_out, ""}};
}

void Output::connect(ports::ProcessSpec& spec) const {
  spec.terminal = options_.terminal;
  if (!spec.terminal) {
    spec.descriptors = descriptors();
  }
}

void Output::take_terminal(std::unique_ptr<ports::Stream> terminal) {
  sources_.push_back(std::make_unique<Source>(*this, 0, std::move(terminal)));
}

void Output::take(ports::Child& child) {
  std::erase_if(sources_, [](const auto& source) { return source->stream() == nullptr; });
  if (auto terminal = wants_terminal() ? child.take_pipe(0) : nullptr) {
    take_terminal(std::move(terminal));
  }
  for (const std::size_t which : {0, 1}) {
    if (auto stream = child.take_pipe(static_cast<int>(which) + 1)) {
      sources_.push_back(std::make_unique<Source>(*this, which, std::move(stream)));
    }
  }
}

void Output::complain(const std::string& text) { print(1, text + "\n"); }

void Output::print(std::size_t which, ByteView bytes) {
  times_.note(which, bytes.size(), lane_.wall().millis);
  printed_at_.at(which) = lane_.now();
  write(which, bytes);
}

std::vector<std::string> Output::last_lines(const std::string& own) const {
  const auto lines_of = [this](const char* name, const std::string& left_out) {
    constexpr std::uint64_t tail_size = 4096;
    const auto file = disk_.open_beneath(options_.sandbox, name);
    const std::uint64_t size = file ? (*file)->size().value_or(0) : 0;
    const Bytes tail =
        file ? (*file)->read_at(size - std::min(size, tail_size), tail_size).value_or("") : "";
    return mesos::last_lines_in(
        ByteView(tail).substr(tail.starts_with(left_out) ? left_out.size() : 0));
  };
  std::vector<std::string> earlier = lines_of("stdout", "");
  std::vector<std::string> later = lines_of("stderr", own);
  // Within a moment the order says nothing: programs flush their output after their last error.
  if (printed_at_[0] > printed_at_[1] + Duration::millis(100)) {
    earlier.swap(later);
  }
  const auto keep_last = [](std::vector<std::string>& lines, std::size_t most) {
    lines.erase(lines.begin(),
                lines.end() - static_cast<std::ptrdiff_t>(std::min(most, lines.size())));
  };
  keep_last(later, mesos::last_lines_max - std::min(earlier.size(), mesos::last_lines_max / 2));
  keep_last(earlier, mesos::last_lines_max - later.size());
  earlier.append_range(later);
  return earlier;
}

void Output::write(std::size_t which, ByteView bytes) {
  Target& target = targets_[which];
  if (target.program != nullptr) {
    target.held += bytes;
    return;
  }
  const ByteView rest = target.file.write(bytes);
  if (!rest.empty()) {
    target.held = Bytes(rest);
    move(which);
  }
}

// By logrotate, as the task's user; who writes much waits for it meanwhile.
void Output::move(std::size_t which) {
  Target& target = targets_[which];
  const std::string config = ".rotate-" + target.file.name();
  const std::string path = options_.sandbox + "/" + config;
  static_cast<void>(disk_.remove(path));  // that of the last time
  const auto written = disk_.create_for(path, options_.owner);
  const std::string text = quoted(target.file.path()) + " {\n" + target.file.rotation().options +
                           "\nsize 1\nnocreate\nnocopy\nnocopytruncate\nmissingok\n}\n";
  ports::ProcessSpec spec;
  spec.argv = {options_.program, "--state", ".rotate-state-" + target.file.name(), config};
  spec.env = {{"PATH", options_.path}, {"LC_ALL", "C.UTF-8"}};
  spec.directory = options_.sandbox;
  spec.user = options_.owner;
  spec.new_session = true;
  const auto kind = ports::Descriptor::Kind::inherit;  // our log
  spec.descriptors = {{1, kind, ""}, {2, kind, ""}};
  target.file.before_program();
  auto child = written && (*written)->write_at(0, text)
                   ? processes_.spawn(lane_, spec)
                   : Result<std::unique_ptr<ports::Child>>(
                         Error{ErrorCode::io, "its configuration cannot be written"});
  if (!child) {
    lane_.log().warning("output", "{} is not rotated: {}", target.file.path(),
                        child.error().message);
    return go_on(which);
  }
  for (const auto& source : sources_) {
    if (source->which() == which && source->stream() != nullptr) {
      source->stream()->pause_reading();
    }
  }
  target.program = std::move(*child);
  target.watch = processes_.watch(
      lane_, target.program->id(), scope_.wrap([this, which](const ports::ExitStatus& status) {
        if (status.code != 0) {
          lane_.log().warning("output", "{}: {}", options_.program, to_string(status));
        }
        go_on(which);
        settle_now();
      }));
  target.deadline = lane_.after(program_patience, scope_.wrap([this, id = target.program->id()] {
    static_cast<void>(processes_.signal_group(id, ports::signal_kill));  // or it has just ended
  }));
}

void Output::go_on(std::size_t which) {
  Target& target = targets_[which];
  lane_.cancel(target.deadline);
  target.program.reset();
  target.file.after_program();
  const Bytes held = std::exchange(target.held, {});
  write(which, held);
  if (target.program != nullptr) {
    return;  // it was full again
  }
  for (const auto& source : sources_) {
    if (source->which() == which && source->stream() != nullptr) {
      source->stream()->resume_reading();
    }
  }
}

void Output::settle(std::function<void()> then) {
  settled_ = std::move(then);
  settle_now();
}

void Output::settle_now() {
  if (settled_ == nullptr) {
    return;
  }
  for (const auto& source : sources_) {
    if (targets_[source->which()].program == nullptr && source->stream() != nullptr) {
      source->stream()->deliver_now();
    }
  }
  if (targets_[0].program == nullptr && targets_[1].program == nullptr) {
    std::exchange(settled_, nullptr)();
  }
}

}  // namespace synod::executor
