// A program whose output is read, or whose input is written, piece by piece and no faster than the
// other side goes.
//
// Threads  Confined to its Lane. Callbacks come on later turns, one call at a time.
// Memory   One piece. Destroying it kills the program and what that has started.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "platform/base/bytes.h"
#include "platform/ports/lane.h"
#include "platform/ports/processes.h"
#include "platform/ports/scope.h"

namespace synod::agent {

class PipedProgram {
 public:
  enum class Direction : std::uint8_t { reads_output, writes_input };
  // In the caller's process group, it has the caller's terminal and ends with that group.
  // Destroying it then only interrupts the program, so that it can clean up.
  enum class Group : std::uint8_t { own, callers };
  // An error holds the program's standard error.
  using Done = std::function<void(Result<Bytes>)>;

  static constexpr std::size_t piece_size_bytes = 2 << 20;

  static Result<std::unique_ptr<PipedProgram>> start(ports::Lane& lane, ports::Processes& processes,
                                                     ports::ProcessSpec spec, Direction direction,
                                                     Group group = Group::own);
  ~PipedProgram();
  PipedProgram(const PipedProgram&) = delete;
  PipedProgram& operator=(const PipedProgram&) = delete;

  // As Ctrl-C does, so that it can clean up.
  void interrupt() { static_cast<void>(processes_.signal_group(child_->id(), signal_interrupt)); }
  // Also what it has started and left running.
  void kill() { static_cast<void>(processes_.signal_group(child_->id(), ports::signal_kill)); }
  bool is_busy() const { return done_ != nullptr; }
  bool has_exited() const { return exit_.has_value(); }
  ByteView errors() const { return errors_.received; }
  // The next piece; an empty one once the program has succeeded. Precondition: !is_busy().
  void read(Done done);
  // An empty piece ends the input, and is answered once the program has ended.
  void write(Bytes piece, Done done);

 private:
  static constexpr int signal_interrupt = 2;

  struct Pipe final : ports::StreamHandler {
    void on_bytes(ByteView bytes) override;
    void on_eof() override { stream->close(); }
    void on_drained() override { owner->settle(); }
    void on_closed(const Error& reason) override;

    PipedProgram* owner = nullptr;
    std::unique_ptr<ports::Stream> stream;
    Bytes received;
    bool is_open = true;
  };

  PipedProgram(ports::Lane& lane, ports::Processes& processes, Direction direction, Group group)
      : lane_(lane), processes_(processes), direction_(direction), group_(group) {}
  void on_exit(const ports::ExitStatus& status);
  void settle();
  std::optional<Result<Bytes>> outcome();

  ports::Lane& lane_;
  ports::Processes& processes_;
  const Direction direction_;
  const Group group_;
  std::unique_ptr<ports::Child> child_;
  std::unique_ptr<ports::ProcessWatch> watch_;
  Pipe data_;
  Pipe errors_;
  std::optional<ports::ExitStatus> exit_;
  bool input_ended_ = false;
  Done done_;
  ports::Scope scope_;
};

}  // namespace synod::agent
