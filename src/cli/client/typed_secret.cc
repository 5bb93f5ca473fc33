#include "cli/client/typed_secret.h"

#include <termios.h>
#include <unistd.h>

#include <cstdio>

#include "platform/machine/console.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

// Of what is looked at: longer lines hold no secret.
constexpr std::size_t typed_size_max = 4096;

// What is typed is not shown, until this goes.
class Unseen {
 public:
  Unseen() : is_terminal_(::tcgetattr(STDIN_FILENO, &before_) == 0) {
    if (is_terminal_) {
      termios quiet = before_;
      quiet.c_lflag &= ~static_cast<tcflag_t>(ECHO);
      ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &quiet);
    }
  }
  ~Unseen() {
    if (is_terminal_) {
      ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &before_);
      std::fputc('\n', stderr);
    }
  }
  Unseen(const Unseen&) = delete;
  Unseen& operator=(const Unseen&) = delete;

  bool is_terminal() const { return is_terminal_; }

 private:
  termios before_ = {};
  bool is_terminal_;
};

}  // namespace

Result<std::string> typed_secret(Session& session, const std::string& what) {
  std::string unread;
  return typed_secret(session, what, &unread);
}

Result<std::string> typed_secret(Session& session, const std::string& what, std::string* unread) {
  if (const std::size_t end = unread->find('\n'); end != std::string::npos) {
    std::string line = unread->substr(0, end);
    unread->erase(0, end + 1);
    return line;
  }
  const Unseen unseen;
  if (unseen.is_terminal()) {
    stdio::print(stderr, "{} (input is hidden): ", what);
  }
  machine::Console console(session.lane());
  std::string text = *unread;
  bool ended = false;
  const auto stop = [&] {
    ended = true;
    session.machine().stop();
  };
  console.read(
      [&](ByteView piece) {
        text += piece;
        if (text.contains('\n') || text.size() > typed_size_max) {
          stop();
        }
      },
      stop);
  while (!ended) {
    if (!session.turn()) {
      return Error{ErrorCode::closed, "interrupted"};
    }
  }
  const std::size_t end = text.find('\n');
  *unread = end == std::string::npos ? "" : text.substr(end + 1);
  return text.substr(0, end);
}

}  // namespace synod::cli
