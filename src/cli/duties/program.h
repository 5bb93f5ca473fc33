// A program that a command runs in its own process group, with its input or output as a stream.
//
// Threads  The main thread only: calls block.
// Memory   One piece. Destroying it interrupts the program.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "cli/data/tar_stream.h"
#include "server/session/session.h"

namespace synod::cli {

class Program {
 public:
  enum class Pipe : std::uint8_t { none, input, output };
  struct Options {
    Pipe pipe = Pipe::none;
    Duration limit = {};                   // zero: none
    std::string name = {};                 // begins its errors
    std::function<void()> meanwhile = {};  // called often while it is waited for
  };

  static Result<std::unique_ptr<Program>> start(Session& session, ports::ProcessSpec spec,
                                                Options options);
  ~Program();
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  // The next piece of its output; an empty one once it has succeeded.
  Result<Bytes> read();
  // Until the source returns an empty piece. Then as finish().
  Status write_all(const PieceSource& source);

 private:
  struct End final : ports::StreamHandler {
    void on_bytes(ByteView bytes) override;
    void on_eof() override { stream->close(); }
    void on_drained() override { owner->wake(); }
    void on_closed(const Error& reason) override;

    Program* owner = nullptr;
    std::unique_ptr<ports::Stream> stream;
    Bytes received;
    bool is_open = false;
  };

  Program(Session& session, Options options) : session_(session), options_(std::move(options)) {}
  // Ends its input, and waits for its end.
  Status finish();
  Status wait_until(const std::function<bool()>& holds);
  void wake();
  Error failure(ErrorCode code, const std::string& how) const;

  Session& session_;
  const Options options_;
  const Instant started_ = session_.lane().now();
  std::unique_ptr<ports::Child> child_;
  std::unique_ptr<ports::ProcessWatch> watch_;
  End data_;
  End errors_;
  std::optional<ports::ExitStatus> exit_;
  bool is_waiting_ = false;
};

// Runs this binary to its end.
Status run_synod(Session& session, std::vector<std::string> arguments, Program::Options options,
                 const PieceSource& input = source_of({}));
// The first and the last lines of a standard error, without Go's stack traces.
std::string cause_in(std::string_view errors);

}  // namespace synod::cli
