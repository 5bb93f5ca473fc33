#include "platform/machine/console.h"

#include <poll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include "platform/machine/lane.h"
#include "platform/machine/posix/terminal.h"

namespace synod::machine {

Console::Console(ports::Lane& lane) : lane_(lane) {}

Console::~Console() {
  watch_.close();
  if (before_) {
    ::tcsetattr(STDIN_FILENO, TCSADRAIN, &*before_);
  }
}

bool Console::is_terminal(int descriptor) { return ::isatty(descriptor) == 1; }

ports::TerminalSize Console::size() {
  for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (is_terminal(descriptor)) {
      return terminal_size(descriptor);
    }
  }
  return {};
}

void Console::set_raw() {
  termios modes{};
  if (before_ || ::tcgetattr(STDIN_FILENO, &modes) != 0) {
    return;
  }
  before_ = modes;
  ::cfmakeraw(&modes);
  ::tcsetattr(STDIN_FILENO, TCSADRAIN, &modes);
}

void Console::read(std::function<void(ByteView)> piece, std::function<void()> end) {
  piece_ = std::move(piece);
  end_ = std::move(end);
  is_file_ = !watch_.open(static_cast<ThreadLane&>(lane_), STDIN_FILENO, true);
  if (is_file_) {
    lane_.after(Duration(), scope_.wrap([this] { read_file(); }));
  }
}

void Console::pause() {
  paused_ = true;
  if (watch_.is_open()) {
    watch_.want(false, false);
  }
}

void Console::resume() {
  if (!std::exchange(paused_, false)) {
    return;
  }
  if (watch_.is_open()) {
    watch_.want(true, false);
  } else if (is_file_ && end_) {
    lane_.after(Duration(), scope_.wrap([this] { read_file(); }));
  }
}

// A piece a turn; the next one comes by on_ready or read_file.
void Console::on_ready(bool, bool) {
  std::array<char, 32 << 10> piece;
  const ssize_t got = ::read(STDIN_FILENO, piece.data(), piece.size());
  if (got > 0) {
    piece_(ByteView(piece.data(), static_cast<std::size_t>(got)));
  } else if (got == 0 || (errno != EINTR && errno != EAGAIN)) {
    watch_.close();
    std::exchange(end_, nullptr)();
  }
}

void Console::read_file() {
  if (paused_ || !end_) {
    return;
  }
  on_ready(true, false);
  if (!paused_ && end_) {
    lane_.after(Duration(), scope_.wrap([this] { read_file(); }));
  }
}

bool Console::write(int descriptor, ByteView bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::write(descriptor, bytes.data(), bytes.size());
    if (sent > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    } else if (errno == EAGAIN) {
      pollfd state{descriptor, POLLOUT, 0};
      ::poll(&state, 1, -1);
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

}  // namespace synod::machine
