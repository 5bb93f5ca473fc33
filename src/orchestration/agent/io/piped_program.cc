#include "orchestration/agent/io/piped_program.h"

#include <algorithm>
#include <utility>

#include "platform/base/text/strings.h"

namespace synod::agent {
namespace {

constexpr std::size_t error_text_size_max = 1000;
constexpr std::size_t callers_errors_size = 8192;  // of their beginning, and of their end

}  // namespace

Result<std::unique_ptr<PipedProgram>> PipedProgram::start(ports::Lane& lane,
                                                          ports::Processes& processes,
                                                          ports::ProcessSpec spec,
                                                          Direction direction, Group group) {
  using Kind = ports::Descriptor::Kind;
  const int number = direction == Direction::reads_output ? 1 : 0;
  spec.descriptors = {{number, number == 1 ? Kind::pipe_out : Kind::pipe_in, ""},
                      {2, Kind::pipe_out, ""}};
  spec.new_session = group == Group::own;
  std::unique_ptr<PipedProgram> program(new PipedProgram(lane, processes, direction, group));
  SYNOD_TRY_ASSIGN(program->child_, processes.spawn(lane, spec));
  for (const auto& [pipe, descriptor] :
       {std::pair{&program->data_, number}, std::pair{&program->errors_, 2}}) {
    pipe->owner = program.get();
    pipe->stream = program->child_->take_pipe(descriptor);
    pipe->stream->attach(lane, *pipe);
  }
  program->watch_ = processes.watch(lane, program->child_->id(),
                                    std::bind_front(&PipedProgram::on_exit, program.get()));
  return program;
}

PipedProgram::~PipedProgram() {
  if (child_ != nullptr && !exit_) {
    static_cast<void>(group_ == Group::own
                          ? processes_.signal_group(child_->id(), ports::signal_kill)
                          : processes_.signal(child_->id(), signal_interrupt));
  }
}

void PipedProgram::on_exit(const ports::ExitStatus& status) {
  exit_ = status;
  settle();
  if (group_ == Group::callers) {  // what it has started may keep the pipe open
    lane_.after(Duration::seconds(status.code == 0 ? 0 : 1),
                scope_.wrap([this] { errors_.on_closed({}); }));
  }
}

void PipedProgram::Pipe::on_bytes(ByteView bytes) {
  received += bytes;
  if (this == &owner->errors_) {
    const std::size_t end = owner->group_ == Group::own ? 0 : callers_errors_size;
    const std::size_t beginning = std::max(end, error_text_size_max);
    if (received.size() > beginning + end) {
      received.erase(beginning, received.size() - beginning - end);
    }
  } else if (received.size() >= piece_size_bytes) {
    stream->pause_reading();
    owner->settle();
  }
}

void PipedProgram::Pipe::on_closed(const Error& /*reason*/) {
  is_open = false;
  owner->settle();
}

void PipedProgram::read(Done done) {
  done_ = std::move(done);
  settle();
}

void PipedProgram::write(Bytes piece, Done done) {
  done_ = std::move(done);
  input_ended_ = input_ended_ || piece.empty();
  if (data_.is_open && input_ended_) {
    data_.stream->shutdown_write();
  } else if (data_.is_open) {
    data_.stream->write(std::move(piece));
  }
  settle();
}

std::optional<Result<Bytes>> PipedProgram::outcome() {
  const bool reads = direction_ == Direction::reads_output;
  if (reads && data_.received.size() >= piece_size_bytes) {
    if (data_.is_open) {
      data_.stream->resume_reading();
    }
    return std::exchange(data_.received, {});
  }
  if (exit_ && !errors_.is_open && !(reads && data_.is_open)) {
    if (exit_->code == 0) {
      return std::exchange(data_.received, {});
    }
    const std::string said(text::trim(errors_.received));
    return Error{ErrorCode::io, said.empty() ? ports::to_string(*exit_) : said};
  }
  if (!reads && !input_ended_ && data_.is_open && data_.stream->buffered() == 0) {
    return Bytes();
  }
  return std::nullopt;
}

void PipedProgram::settle() {
  auto result = is_busy() ? outcome() : std::nullopt;
  if (result) {
    // On a later turn, because the callback may destroy this object.
    lane_.post(scope_.wrap([done = std::exchange(done_, nullptr),
                            value = *std::move(result)]() mutable { done(std::move(value)); }));
  }
}

}  // namespace synod::agent
