// A program that a command runs in its own process group, with its input or output as a stream.
//
// Threads  The main thread only: calls block.
// Memory   One piece. Destroying it interrupts the program.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "cli/data/tar_stream.h"
#include "orchestration/agent/io/piped_program.h"
#include "server/session/session.h"

namespace synod::cli {

class Program {
 public:
  using Pipe = agent::PipedProgram::Direction;
  struct Options {
    Pipe pipe = Pipe::writes_input;
    Duration limit = {};                   // zero: none
    std::string name = {};                 // begins its errors
    std::function<void()> meanwhile = {};  // called often while it is waited for
  };

  static Result<std::unique_ptr<Program>> start(Session& session, ports::ProcessSpec spec,
                                                Options options);

  // The next piece of its output; an empty one once it has succeeded.
  Result<Bytes> read();
  // Until the source returns an empty piece. Then waits for its end.
  Status write_all(const PieceSource& source);

 private:
  Program(Session& session, Options options) : session_(session), options_(std::move(options)) {}
  agent::PipedProgram::Done take_outcome();
  Result<Bytes> await_outcome();
  void wake();
  Error failure(ErrorCode code, const std::string& how) const;

  Session& session_;
  const Options options_;
  const Instant started_ = session_.lane().now();
  std::unique_ptr<agent::PipedProgram> piped_;
  std::optional<Result<Bytes>> outcome_;  // of the current piece
  bool is_waiting_ = false;
};

// Runs this binary to its end.
Status run_synod(Session& session, std::vector<std::string> arguments, Program::Options options,
                 const PieceSource& input = source_of({}));
// The first and the last lines of a standard error, without Go's stack traces.
std::string cause_in(std::string_view errors);

}  // namespace synod::cli
