// The terminal and the standard streams of a program that a person runs.
//
// Standard input is read as it comes, and never by its O_NONBLOCK flag: that would be set for the
// shell, and for whoever else has the same terminal, too.
//
// Threads  Confined to its Lane. One a process.
#pragma once

#include <termios.h>

#include <functional>
#include <memory>
#include <optional>

#include "platform/base/bytes.h"
#include "platform/machine/watch.h"
#include "platform/ports/lane.h"
#include "platform/ports/processes.h"
#include "platform/ports/scope.h"

namespace synod::machine {

class Console final : private WatchOwner {
 public:
  explicit Console(ports::Lane& lane);
  ~Console() override;  // the terminal is as it was
  Console(const Console&) = delete;
  Console& operator=(const Console&) = delete;

  static bool is_terminal(int descriptor);
  // Of the first standard stream that is a terminal.
  static ports::TerminalSize size();
  // Every key is input as it is, Ctrl-C too, and nothing is echoed. Nothing if standard input is no
  // terminal.
  void set_raw();

  // Hands on standard input, then says that it has ended.
  void read(std::function<void(ByteView)> piece, std::function<void()> end);
  void pause();
  void resume();

  // All of it, waiting for a slow reader. False if nobody reads any more.
  static bool write(int descriptor, ByteView bytes);

 private:
  void on_ready(bool readable, bool writable) override;
  void read_file();

  ports::Lane& lane_;
  Watch watch_{*this};
  std::function<void(ByteView)> piece_;
  std::function<void()> end_;
  bool is_file_ = false;  // always ready, so that nothing can wait for it
  bool paused_ = false;
  std::optional<termios> before_;
  ports::Scope scope_;
};

}  // namespace synod::machine
