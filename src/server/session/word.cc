#include "server/session/word.h"

#include <utility>

namespace synod::cli {
namespace {

constexpr Duration poll_interval = Duration::millis(2);

}  // namespace

WordQuestion::WordQuestion(Session& session, const ports::HostPort& server, std::string word,
                           Duration timeout)
    : word_(session.lane(), session.machine().network(), server,
            {timeout, session.tls_towards(server)}, std::move(word),
            [this](Result<std::string> answer) { answer_ = std::move(answer); }) {}

Result<std::string> ask_word(Session& session, const ports::HostPort& server,
                             const std::string& word, Duration timeout) {
  WordQuestion question(session, server, word, timeout);
  const Instant deadline = session.lane().now() + timeout;
  while (!question.answer().has_value()) {
    if (session.lane().now() >= deadline || !session.wait(poll_interval)) {
      return Error{ErrorCode::timed_out, "no answer from " + ports::to_string(server)};
    }
  }
  return *question.answer();
}

}  // namespace synod::cli
