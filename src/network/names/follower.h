// Keeps a Directory in step with that of a server.
//
// What was known stays while nobody answers, and until a whole table that is newer has come: a
// server that does not know what runs answers 503, and the next one is asked.
//
// Threads  Confined to its Lane.
// Memory   The table that is coming, beside the one that there is.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "network/names/directory.h"
#include "platform/access/seal.h"
#include "platform/base/backoff.h"
#include "platform/http/client.h"
#include "platform/json/value.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::names {

class Follower {
 public:
  Follower(ports::Lane& lane, ports::Network& network, const ports::Tls& tls, Directory& directory);
  ~Follower();

  void vouch_by(access::Voucher vouch) { vouch_ = std::move(vouch); }
  // One after the other is asked until one answers; none: what is known stays. Who is followed
  // already, and is among them, is followed on.
  void follow(std::vector<ports::HostPort> servers);
  // From now on these alone. What is known stays until they have come.
  void follow_only(NameSet names);
  // Whom it follows at the moment; "": nobody answers.
  std::string server() const;
  // The table is that server's, and follows its changes.
  bool is_current() const { return is_answered_ && is_complete_; }
  std::optional<ports::HostPort> server_address() const {
    return is_answered_ ? std::optional(asked_) : std::nullopt;
  }

 private:
  struct Coming;  // a whole table

  void ask();
  void ask_later();
  // False: a row that the server left out is not the one that we have.
  bool take_rows(const json::Value& rows);
  void ask_for_other_names();
  void on_body(ByteView piece);
  // False: the stream is not as it should be.
  bool on_event(const std::string& name, const std::string& data);

  ports::Lane& lane_;
  http::Client client_;
  Directory& directory_;
  access::Voucher vouch_;
  std::vector<ports::HostPort> servers_;
  std::size_t next_ = 0;
  ports::HostPort asked_;
  std::unique_ptr<http::Call> call_;
  std::optional<NameSet> only_;
  std::optional<NameSet> asked_only_;  // by call_
  bool is_answered_ = false;
  bool is_complete_ = false;
  bool may_resume_ = true;
  std::string line_;   // that has not ended yet
  std::string event_;  // its name and data so far
  std::string data_;
  std::unique_ptr<Coming> coming_;
  Backoff backoff_;
  ports::TimerId retry_;
  ports::Scope scope_;
};

}  // namespace synod::names
