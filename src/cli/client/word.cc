#include "cli/client/word.h"

#include <utility>

#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

constexpr std::size_t answer_size_bytes_max = 8 << 20;
constexpr Duration poll_interval = Duration::millis(2);

}  // namespace

WordQuestion::WordQuestion(Session& session, const ports::HostPort& server, std::string word,
                           Duration timeout)
    : session_(session),
      tls_(session.tls_towards(server)),
      word_(std::move(word)),
      timeout_(timeout) {
  session.machine().network().resolve(lane(), server, scope_.wrap([this](auto&& found) {
    if (found.ok()) {
      dial(found->front());
    } else {
      answer_ = Result<std::string>(found.error());
    }
  }));
}

void WordQuestion::dial(const ports::Address& to) {
  dial_ = session_.machine().network().dial(lane(), to, {timeout_, tls_},
                                            scope_.wrap([this](auto&& made) {
                                              if (!made.ok()) {
                                                answer_ = Result<std::string>(made.error());
                                                return;
                                              }
                                              stream_ = std::move(made).value();
                                              stream_->attach(lane(), *this);
                                              stream_->write(word_);
                                            }));
}

void WordQuestion::on_bytes(ByteView bytes) {
  if (text_.size() + bytes.size() <= answer_size_bytes_max) {
    text_ += bytes;
  }
}

void WordQuestion::on_closed(const Error& reason) {
  answer_ = text_.empty() ? Result<std::string>(reason) : Result<std::string>(std::string(text_));
}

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

std::map<std::string, std::string> lines_of_mntr(const std::string& answer) {
  std::map<std::string, std::string> lines;
  for (const std::string_view line : text::split(answer, '\n')) {
    if (const std::size_t tab = line.find('\t'); tab != std::string::npos) {
      lines[std::string(line.substr(0, tab))] = line.substr(tab + 1);
    }
  }
  return lines;
}

}  // namespace synod::cli
