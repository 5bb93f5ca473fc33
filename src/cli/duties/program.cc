#include "cli/duties/program.h"

#include <fmt/format.h>

#include <csignal>
#include <utility>

#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

constexpr std::size_t program_piece_size = std::size_t{256} * 1024;
constexpr std::size_t kept_errors_size = 8192;  // of their beginning, and of their end
constexpr std::size_t cause_line_size = 200;

// The cause of a Go error is at the end of its line.
std::string shortened(std::string_view line) {
  return line.size() <= cause_line_size
             ? std::string(line)
             : fmt::format("{}...{}", line.substr(0, cause_line_size / 4),
                           line.substr(line.size() - cause_line_size * 3 / 4));
}

}  // namespace

std::string cause_in(std::string_view errors) {
  const auto all = text::fields(errors, "\r\n");
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const bool is_frame =
        all[i].starts_with('\t') ||
        (i + 1 < all.size() && all[i + 1].starts_with('\t') && !all[i].contains(' '));
    if (!is_frame) {
      lines.push_back(shortened(text::trim(all[i])));
    }
  }
  if (lines.size() > 3) {
    lines.erase(lines.begin() + 1, lines.end() - 2);
  }
  return fmt::format("{}", fmt::join(lines, "; "));
}

Result<std::unique_ptr<Program>> Program::start(Session& session, ports::ProcessSpec spec,
                                                Options options) {
  using Kind = ports::Descriptor::Kind;
  const Pipe pipe = options.pipe;
  std::unique_ptr<Program> made(new Program(session, std::move(options)));
  spec.descriptors = {{2, Kind::pipe_out, ""}};
  if (pipe != Pipe::none) {
    spec.descriptors.push_back(pipe == Pipe::input ? ports::Descriptor{0, Kind::pipe_in, ""}
                                                   : ports::Descriptor{1, Kind::pipe_out, ""});
  }
  ports::Processes& processes = session.machine().processes();
  SYNOD_TRY_ASSIGN(made->child_, processes.spawn(session.lane(), spec));
  for (const ports::Descriptor& descriptor : spec.descriptors) {
    End& end = descriptor.number == 2 ? made->errors_ : made->data_;
    end.owner = made.get();
    end.is_open = true;
    end.stream = made->child_->take_pipe(descriptor.number);
    end.stream->attach(session.lane(), end);
  }
  made->watch_ = processes.watch(session.lane(), made->child_->id(),
                                 [self = made.get()](const ports::ExitStatus& status) {
                                   self->exit_ = status;
                                   self->wake();
                                 });
  return made;
}

// restic 0.14 removes its lock only after this signal.
Program::~Program() {
  if (child_ != nullptr && !exit_) {
    static_cast<void>(session_.machine().processes().signal(child_->id(), SIGINT));
  }
}

void Program::End::on_bytes(ByteView bytes) {
  received += bytes;
  if (this == &owner->errors_ && received.size() > 2 * kept_errors_size) {
    received.erase(kept_errors_size, received.size() - 2 * kept_errors_size);
  } else if (received.size() >= program_piece_size) {
    stream->pause_reading();
    owner->wake();
  }
}

void Program::End::on_closed(const Error& /*reason*/) {
  is_open = false;
  owner->wake();
}

// Other calls turn the Lane too, and must not be ended.
void Program::wake() {
  if (std::exchange(is_waiting_, false)) {
    session_.machine().stop();
  }
}

Error Program::failure(ErrorCode code, const std::string& how) const {
  const std::string cause = cause_in(errors_.received);
  const Error error{code, cause.empty() ? how : code == ErrorCode::io ? cause : how + ": " + cause};
  return options_.name.empty() ? error : with_context(options_.name, error);
}

Status Program::wait_until(const std::function<bool()>& holds) {
  while (!session_.interrupted()) {
    if (options_.meanwhile) {
      options_.meanwhile();
    }
    if (session_.interrupted()) {
      break;
    }
    if (holds()) {
      return {};
    }
    if (options_.limit != Duration() && session_.lane().now() - started_ > options_.limit) {
      return failure(ErrorCode::timed_out,
                     fmt::format("stopped after {} s", options_.limit.millis() / 1000));
    }
    const ports::TimerId timer = session_.lane().after(Duration::millis(250), [this] { wake(); });
    is_waiting_ = true;
    session_.turn();
    is_waiting_ = false;
    session_.lane().cancel(timer);
  }
  return failure(ErrorCode::closed, "interrupted");
}

Result<Bytes> Program::read() {
  SYNOD_TRY(
      wait_until([this] { return !data_.is_open || data_.received.size() >= program_piece_size; }));
  if (data_.is_open) {
    data_.stream->resume_reading();
  }
  SYNOD_TRY(data_.received.empty() ? finish() : Status());
  return std::exchange(data_.received, {});
}

Status Program::write_all(const PieceSource& source) {
  for (;;) {
    SYNOD_TRY_ASSIGN(Bytes piece, source());
    if (piece.empty()) {
      return finish();
    }
    if (data_.is_open) {
      data_.stream->write(std::move(piece));
    }
    SYNOD_TRY(
        wait_until([this] { return exit_ || !data_.is_open || data_.stream->buffered() == 0; }));
    if (!data_.is_open || exit_) {
      SYNOD_TRY(finish());
      return failure(ErrorCode::io, "it has not read all of its input");
    }
  }
}

Status Program::finish() {
  if (options_.pipe == Pipe::input && data_.is_open) {
    data_.stream->shutdown_write();
  }
  SYNOD_TRY(wait_until([this] { return exit_.has_value(); }));
  const ports::ExitStatus exit = exit_.value_or(ports::ExitStatus());
  if (exit.code == 0) {
    return {};
  }
  // What it has started may keep the pipe open.
  const Instant until = session_.lane().now() + Duration::seconds(1);
  SYNOD_TRY(wait_until([&] { return !errors_.is_open || session_.lane().now() > until; }));
  return failure(ErrorCode::io, ports::to_string(exit));
}

Status run_synod(Session& session, std::vector<std::string> arguments, Program::Options options,
                 const PieceSource& input) {
  ports::ProcessSpec spec;
  arguments.insert(arguments.begin(), own_path());
  spec.argv = std::move(arguments);
  spec.env = own_environment();
  SYNOD_TRY_ASSIGN(const auto program,
                   Program::start(session, std::move(spec), std::move(options)));
  return program->write_all(input);
}

}  // namespace synod::cli
