#include "cli/duties/program.h"

#include <fmt/format.h>

#include <utility>

#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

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
  std::unique_ptr<Program> made(new Program(session, std::move(options)));
  // restic 0.14 removes its lock only if it is interrupted, and its ssh may need the terminal.
  SYNOD_TRY_ASSIGN(made->piped_, agent::PipedProgram::start(
                                     session.lane(), session.machine().processes(), std::move(spec),
                                     made->options_.pipe, agent::PipedProgram::Group::callers));
  return made;
}

agent::PipedProgram::Done Program::take_outcome() {
  outcome_.reset();
  return [this](Result<Bytes> outcome) {
    outcome_ = std::move(outcome);
    wake();
  };
}

// Other calls turn the Lane too, and must not be ended.
void Program::wake() {
  if (std::exchange(is_waiting_, false)) {
    session_.machine().stop();
  }
}

Error Program::failure(ErrorCode code, const std::string& how) const {
  const std::string cause = cause_in(piped_->errors());
  const Error error{code, cause.empty() ? how : code == ErrorCode::io ? cause : how + ": " + cause};
  return options_.name.empty() ? error : with_context(options_.name, error);
}

Result<Bytes> Program::await_outcome() {
  while (!session_.interrupted()) {
    if (options_.meanwhile) {
      options_.meanwhile();
    }
    if (session_.interrupted()) {
      break;
    }
    if (outcome_) {
      return *outcome_ ? *std::move(outcome_) : failure(ErrorCode::io, outcome_->error().message);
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
  piped_->read(take_outcome());
  return await_outcome();
}

Status Program::write_all(const PieceSource& source) {
  do {
    SYNOD_TRY_ASSIGN(Bytes piece, source());
    const bool is_end = piece.empty();
    piped_->write(std::move(piece), take_outcome());
    SYNOD_TRY(await_outcome());
    if (is_end) {
      return {};
    }
  } while (!piped_->has_exited());
  return failure(ErrorCode::io, "it has not read all of its input");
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
