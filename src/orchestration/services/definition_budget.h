// Keeps one namespace's apps and jobs from filling the coordinators. They may take as much again as
// its quota of znodes, which is a share of the same store.
//
// Source   docs/quotas.md, "Definitions of apps and jobs".
// Threads  Confined to the leading app scheduler's Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "orchestration/services/core/core.h"
#include "orchestration/services/jobs/core.h"
#include "orchestration/services/records/history.h"
#include "platform/access/pass.h"
#include "platform/access/seal.h"
#include "platform/http/client.h"
#include "platform/json/value.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services {

class DefinitionBudget {
 public:
  // Who knows the quotas; nullopt: nobody, or they do not matter now.
  using Master = std::function<std::optional<ports::HostPort>()>;

  DefinitionBudget(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
                   const core::Core& apps, const History& history, const jobs::Core& jobs)
      : lane_(lane),
        client_(lane, network, {.tls = tls}),
        apps_(apps),
        history_(history),
        jobs_(jobs) {}

  void start(Master master, access::Voucher vouch);

  // Why it does not fit; empty if it does. Then it counts at once, before it is stored.
  std::string admit(const access::Pass& pass, const core::App& app);
  std::string admit(const access::Pass& pass, const jobs::Job& job);
  std::string admit_groups(const access::Pass& pass, const core::GroupChanges& groups);
  // Whether there is a budget for this caller at that path.
  bool binds(const access::Pass& pass, const std::string& place) const;

 private:
  struct Charge {
    std::uint64_t bytes = 0;
    std::optional<Instant> admitted_at;  // nullopt: measured on what is stored
  };
  struct Account {
    std::map<std::string, Charge> charges;  // by "/shop/web", "shop.report" or "/shop/group/"
    std::uint64_t bytes = 0;
    Instant recount_at;
  };

  void ask();
  std::int64_t quota_of(const std::string& top) const;  // -1: none
  std::string charge(const access::Pass& pass, const std::string& place, const std::string& id,
                     const std::function<std::uint64_t()>& measure);
  void recount(const std::string& top, Account& account) const;

  ports::Lane& lane_;
  http::Client client_;
  const core::Core& apps_;
  const History& history_;
  const jobs::Core& jobs_;
  Master master_;
  access::Voucher vouch_;
  json::Value quotas_;  // by namespace, as the master reports them
  std::map<std::string, Account> accounts_;
  std::unique_ptr<http::Call> call_;
  ports::Scope scope_;
};

}  // namespace synod::services
