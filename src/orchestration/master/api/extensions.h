// A master's extensions, and the orders that they have given to its core.
//
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/master/model/extension.h"
#include "orchestration/master/model/options.h"
#include "orchestration/master/views/notices.h"
#include "orchestration/master/views/reports.h"

namespace synod::master {

class Extensions {
 public:
  // Borrows the reports.
  void make(const Options& options, const AgentReports& reports, ExtensionHost host);

  std::vector<Notice> notices(const NoticeFacts& facts) const;
  std::vector<Problem> problems() const;
  // Up to a second old: every page asks.
  const std::vector<Extension::Warning>& warnings(Instant now);
  std::string metrics() const;

  void await(Exchange exchange, std::function<void(Answer)> done);
  // False if it is not for an extension.
  bool take(const Answer& answer);

 private:
  std::vector<std::shared_ptr<Extension>> all_;
  std::vector<Extension::Warning> warnings_;
  Instant warnings_until_;
  std::map<Exchange, std::function<void(Answer)>> awaited_;
};

}  // namespace synod::master
