// What the core is told of quotas: those of the masters' registry, and what frameworks use of them.
// That only the leading master knows. It is asked once a second while a quota limits something that
// frameworks can use; while none answers, its last word counts.
//
// Threads  Confined to its Lane.
// Memory   Borrows the client of the coordination service.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "orchestration/services/records/quota_keeper.h"
#include "platform/access/seal.h"
#include "platform/http/client.h"
#include "platform/ports/scope.h"

namespace synod::services {

struct QuotaFeedOptions {
  std::string registry;  // the path of the masters' records
  ports::Tls tls;
  access::Voucher vouch;
  std::function<std::optional<ports::HostPort>()> master;  // who leads
  std::function<void(const core::Event&)> tell;            // whenever something has changed
};

class QuotaFeed {
 public:
  QuotaFeed(ports::Lane& lane, ports::Network& network, zkclient::Client& client,
            QuotaFeedOptions options);

  void start();

 private:
  void ask_master();
  void hear(const Result<http::Response>& answer);
  void tell();

  ports::Lane& lane_;
  const QuotaFeedOptions options_;
  http::Client http_;
  QuotaKeeper keeper_;
  core::SetQuotas known_;
  bool asks_ = false;  // a question is under way, or the pause behind one
  std::unique_ptr<http::Call> call_;
  ports::Scope scope_;
};

}  // namespace synod::services
