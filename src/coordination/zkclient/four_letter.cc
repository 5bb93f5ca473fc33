#include "coordination/zkclient/four_letter.h"

#include "platform/base/text/strings.h"

namespace synod::zkclient {

FourLetterWord::FourLetterWord(ports::Lane& lane, ports::Network& network,
                               const ports::HostPort& server, ports::DialOptions options,
                               std::string word, Answered answered)
    : lane_(lane),
      network_(network),
      options_(std::move(options)),
      word_(std::move(word)),
      answered_(std::move(answered)) {
  network.resolve(lane, server, scope_.wrap([this](const auto& found) {
    found.ok() ? dial(found->front()) : answered_(found.error());
  }));
}

void FourLetterWord::dial(const ports::Address& to) {
  dial_ = network_.dial(lane_, to, options_,
                        scope_.wrap([this](Result<std::unique_ptr<ports::Stream>> made) {
                          if (!made.ok()) {
                            return answered_(made.error());
                          }
                          stream_ = std::move(made).value();
                          stream_->attach(lane_, *this);
                          stream_->write(word_);
                        }));
}

void FourLetterWord::on_bytes(ByteView bytes) {
  constexpr std::size_t answer_size_max = 8 << 20;
  if (text_.size() + bytes.size() <= answer_size_max) {
    text_ += bytes;
  }
}

void FourLetterWord::on_closed(const Error& reason) {
  answered_(text_.empty() ? Result<std::string>(reason) : Result<std::string>(std::string(text_)));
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
