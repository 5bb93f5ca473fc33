// A four-letter word, asked of a coordinator.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "coordination/zkclient/four_letter.h"
#include "platform/base/instant.h"
#include "platform/base/result.h"
#include "platform/ports/address.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"
#include "platform/ports/stream.h"
#include "server/session/session.h"

namespace synod::cli {

// One that waits for its answer while other things happen. Destroying it drops the connection.
class WordQuestion {
 public:
  WordQuestion(Session& session, const ports::HostPort& server, std::string word, Duration timeout);

  // Nothing: none came yet. A process that is stopped takes connections and says nothing.
  const std::optional<Result<std::string>>& answer() const { return answer_; }

  WordQuestion(const WordQuestion&) = delete;
  WordQuestion& operator=(const WordQuestion&) = delete;

 private:
  std::optional<Result<std::string>> answer_;
  zkclient::FourLetterWord word_;
};

// The whole answer. Errors: refused, timed_out, and what else a connection may say.
Result<std::string> ask_word(Session& session, const ports::HostPort& server,
                             const std::string& word, Duration timeout);

using zkclient::lines_of_mntr;

}  // namespace synod::cli
