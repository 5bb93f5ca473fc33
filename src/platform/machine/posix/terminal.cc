#include "platform/machine/posix/terminal.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <termios.h>

namespace synod::machine {

Result<Terminal> open_terminal(const ports::TerminalSize& size) {
  Terminal made;
  made.ours = Descriptor(::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC));
  if (!made.ours.is_open() || ::unlockpt(made.ours.get()) != 0) {
    return last_error("make a terminal");
  }
  // Not by its name, which another mount of devpts may give to another terminal.
  made.theirs = Descriptor(::ioctl(made.ours.get(), TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC));
  if (!made.theirs.is_open()) {
    return last_error("open a terminal");
  }
  termios modes{};
  if (::tcgetattr(made.theirs.get(), &modes) == 0) {
    modes.c_iflag |= IUTF8;  // erasing takes a whole character
    ::tcsetattr(made.theirs.get(), TCSANOW, &modes);
  }
  SYNOD_TRY(set_terminal_size(made.ours.get(), size));
  return made;
}

Status set_terminal_size(int descriptor, const ports::TerminalSize& size) {
  winsize window{};
  window.ws_row = size.rows;
  window.ws_col = size.columns;
  return ::ioctl(descriptor, TIOCSWINSZ, &window) == 0 ? Status()
                                                       : Status(last_error("size of the terminal"));
}

ports::TerminalSize terminal_size(int descriptor) {
  winsize window{};
  if (::ioctl(descriptor, TIOCGWINSZ, &window) != 0) {
    return {};
  }
  return {window.ws_row, window.ws_col};
}

}  // namespace synod::machine
