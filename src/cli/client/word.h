// A four-letter word, asked of a coordinator.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "cli/client/session.h"
#include "platform/base/instant.h"
#include "platform/base/result.h"
#include "platform/ports/address.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"
#include "platform/ports/stream.h"

namespace synod::cli {

// One that waits for its answer while other things happen. Destroying it drops the connection.
class WordQuestion final : public ports::StreamHandler {
 public:
  WordQuestion(Session& session, const ports::HostPort& server, std::string word, Duration timeout);

  // Nothing: none came yet. A process that is stopped takes connections and says nothing.
  const std::optional<Result<std::string>>& answer() const { return answer_; }

  void on_bytes(ByteView bytes) override;
  void on_eof() override { stream_->close(); }
  void on_closed(const Error& reason) override;

 private:
  ports::Lane& lane() { return session_.lane(); }
  void dial(const ports::Address& to);

  Session& session_;
  const ports::Tls tls_;
  std::string word_;
  Duration timeout_;  // for the connection
  Bytes text_;
  std::optional<Result<std::string>> answer_;
  std::unique_ptr<ports::Dial> dial_;
  std::unique_ptr<ports::Stream> stream_;
  ports::Scope scope_;
};

// The whole answer. Errors: refused, timed_out, and what else a connection may say.
Result<std::string> ask_word(Session& session, const ports::HostPort& server,
                             const std::string& word, Duration timeout);

// mntr's lines: "zk_synod_slot_applied" -> "17".
std::map<std::string, std::string> lines_of_mntr(const std::string& answer);

}  // namespace synod::cli
