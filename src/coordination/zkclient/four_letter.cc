#include "coordination/zkclient/four_letter.h"

#include "coordination/zkwire/kept_mntr.h"
#include "platform/base/text/strings.h"
#include "platform/ports/sockets/tcp_controls.h"

namespace synod::zkclient {

FourLetterWord::FourLetterWord(ports::Lane& lane, ports::Network& network,
                               const ports::HostPort& server, ports::DialOptions options,
                               std::string word, Answered answered)
    : lane_(lane),
      network_(network),
      server_(server),
      options_(std::move(options)),
      word_(std::move(word)),
      answered_(std::move(answered)) {
  connect();
}

void FourLetterWord::ask_again(std::string word, Answered answered) {
  word_ = std::move(word);
  answered_ = std::move(answered);
  keeps_ = keeps_ && word_ == "mntr";
  if (std::exchange(is_idle_, false) && keeps_ && !ports::has_outdated_certificates(*stream_)) {
    text_.clear();
    stream_->write(Bytes(zkwire::kept_mntr_word));
  } else {
    connect();
  }
}

void FourLetterWord::answer(Result<std::string> result) {
  keeps_ = result && result->ends_with(zkwire::kept_mntr_offer);
  if (answered_) {
    std::exchange(answered_, nullptr)(std::move(result));
  }
}

void FourLetterWord::connect() {
  scope_.reset();
  dial_.reset();
  stream_.reset();
  text_.clear();
  network_.resolve(lane_, server_, scope_.wrap([this](const auto& found) {
    found ? dial(found->front()) : answer(found.error());
  }));
}

void FourLetterWord::dial(const ports::Address& to) {
  dial_ = network_.dial(lane_, to, options_,
                        scope_.wrap([this](Result<std::unique_ptr<ports::Stream>> made) {
                          if (!made) {
                            return answer(made.error());
                          }
                          stream_ = std::move(made).value();
                          stream_->attach(lane_, *this);
                          stream_->write(keeps_ ? Bytes(zkwire::kept_mntr_word) : word_);
                        }));
}

void FourLetterWord::on_bytes(ByteView bytes) {
  constexpr std::size_t answer_size_max = 8 << 20;
  if (text_.size() + bytes.size() <= answer_size_max) {
    text_ += bytes;
  }
  if (keeps_ && text_.ends_with(zkwire::kept_mntr_end)) {
    text_.pop_back();
    is_idle_ = true;
    answer(std::exchange(text_, {}));
  }
}

void FourLetterWord::on_closed(const Error& reason) {
  is_idle_ = false;
  if (!answered_) {
    return;
  }
  // The connection was stale, or the server is now of an earlier release.
  if (std::exchange(keeps_, false)) {
    lane_.after(Duration(), scope_.wrap([this] { connect(); }));
    return;
  }
  answer(text_.empty() ? Result<std::string>(reason) : Result<std::string>(std::string(text_)));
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

}  // namespace synod::zkclient
