// Tells the webhook that this master reaches no quorum. No master leads then, so each one does it.
//
// Invariant  It needs nothing of the coordinators: the webhook's setting is kept in a file. So is
//            its alert, which a later process resolves.
// Source     docs/conditions.md.
// Threads    Confined to the Lane of the master's HTTP server.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "orchestration/controllers/health/receiver.h"
#include "orchestration/master/model/extension.h"
#include "orchestration/master/model/options.h"
#include "orchestration/master/views/coordinators.h"

namespace synod::health {

// Empty while any coordinator serves.
std::string quorum_trouble(const std::vector<master::CoordinatorView>& servers);

struct KeptFile {
  std::string text;  // as the last process left it
  std::function<Status(const std::string&)> write;
};

class QuorumAlarm {
 public:
  // Borrows the coordinators.
  QuorumAlarm(const master::ExtensionHost& host, ports::Network& network,
              const master::Options& options, master::Coordinators& coordinators, KeptFile kept);

 private:
  void tick();
  void take_setting(const Result<Bytes>& stored);
  void notify(const std::string& trouble);
  void keep();

  const master::ExtensionHost host_;
  const std::string name_;  // of this master
  master::Coordinators& coordinators_;
  KeptFile kept_;
  WebhookRecord record_;       // with this master's own alert
  int reads_ = 0;              // under way
  bool was_answered_ = false;  // since the last tick
  conditions::Debouncer debouncer_;
  Receiver receiver_;
  ports::Scope scope_;
};

}  // namespace synod::health
