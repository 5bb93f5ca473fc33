// Asks a server a four-letter word, such as `mntr`.
//
// Threads  Confined to its Lane.
// Memory   Destroying it drops the connection; not from within its own callback.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::zkclient {

class FourLetterWord final : public ports::StreamHandler {
 public:
  using Answered = std::function<void(Result<std::string>)>;

  // `answered` is called at most once, on a later turn. A server that is frozen accepts the
  // connection and says nothing, so the caller needs a deadline of its own.
  FourLetterWord(ports::Lane& lane, ports::Network& network, const ports::HostPort& server,
                 ports::DialOptions options, std::string word, Answered answered);

  // Abandons what is under way; not from within the callback. Repeated `mntr` uses one connection
  // where the server offers that.
  void ask_again(std::string word, Answered answered);

  void on_bytes(ByteView bytes) override;
  void on_eof() override {
    is_idle_ = false;
    stream_->close();
  }
  void on_closed(const Error& reason) override;

 private:
  void connect();
  void dial(const ports::Address& to);
  void answer(Result<std::string> result);

  ports::Lane& lane_;
  ports::Network& network_;
  const ports::HostPort server_;
  ports::DialOptions options_;
  std::string word_;
  Answered answered_;
  Bytes text_;
  bool keeps_ = false;    // the server has offered it in its last answer
  bool is_idle_ = false;  // stream_ can take the next word
  std::unique_ptr<ports::Dial> dial_;
  std::unique_ptr<ports::Stream> stream_;
  ports::Scope scope_;
};

// "zk_synod_slot_applied" -> "17".
std::map<std::string, std::string> lines_of_mntr(const std::string& answer);

}  // namespace synod::zkclient
