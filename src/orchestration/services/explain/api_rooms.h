// What the leading master says of room for apps that wait, asked when somebody wants to know why.
//
// Source   docs/formats/cluster-view.md, /synod/v1/explain.
// Threads  Confined to its Lane.
// Memory   The last answers; questions under way. Destroying it abandons them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "orchestration/services/explain/views_why.h"
#include "platform/access/seal.h"
#include "platform/http/client.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services {

class Rooms {
 public:
  Rooms(ports::Lane& lane, ports::Network& network, const ports::Tls& tls)
      : lane_(lane), client_(lane, network, {.tls = tls}) {}

  void vouch_by(access::Voucher vouch) { vouch_ = std::move(vouch); }

  // Calls back once what the master at `master` (host:port) says of all needs is known, if it says
  // it within a moment: at once where that is known already, else on a later turn.
  void look(const std::string& master, const std::set<Need>& needs, std::function<void()> done);
  // In the last answers.
  const std::map<Need, RoomFor>& known() const { return known_; }

 private:
  struct Question {
    std::unique_ptr<http::Call> call;
    std::vector<std::function<void()>> waiting;
  };

  void ask(const ports::HostPort& master, const Need& need, std::function<void()> done);
  void answered(const Need& need, const Result<http::Response>& response);

  ports::Lane& lane_;
  http::Client client_;
  access::Voucher vouch_;
  std::map<Need, RoomFor> known_;
  std::map<Need, Instant> at_;
  std::map<Need, Question> questions_;
  ports::Scope scope_;
};

// Of an answer of /synod/v1/explain; nullopt if it is none.
std::optional<RoomFor> read_room(const std::string& text);

}  // namespace synod::services
