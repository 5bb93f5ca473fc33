// Who calls whom, at a scheduler. Machines report to any of them; those that follow add it up and
// report to the one that leads, which keeps it and tells the core how trials are answered.
//
// Threads  Confined to its Lane.
// Memory   As names::calls::Traffic. A new leader begins with nothing.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "network/names/ads/load_reports.h"
#include "network/names/calls/reporter.h"
#include "network/names/calls/traffic.h"
#include "network/names/directory.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/marathon/forward.h"
#include "platform/http/router.h"
#include "platform/ports/turns.h"

namespace synod::services {

class CallCounts final : public names::calls::Sink {
 public:
  struct Sources {
    std::function<std::string()> leader;  // host:port; "": none leads
    std::function<bool()> are_rights_on;
    std::function<void(const core::Event&)> submit;
    std::function<void(const std::string& app, std::uint64_t count)> on_requests = {};
  };

  CallCounts(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
             const core::Core& core, const names::Directory& directory, Sources sources);
  ~CallCounts() override;

  void serve(http::Router& router);
  void vouch_by(const access::Voucher& vouch);
  // This scheduler does, from now on.
  void lead();

  void add(const names::calls::Key& key, const names::calls::Numbers& numbers) override;

 private:
  void list(const http::Request& request, http::Responder responder);
  void list_here(const http::Request& request, http::Responder responder);
  void take(const http::Request& request, http::Responder responder);
  bool counts_for_trial(const names::calls::Key& key, const core::Core::Entry& entry) const;

  ports::Lane& lane_;
  const core::Core& core_;
  const names::Directory& directory_;
  const Sources sources_;
  names::calls::Reporter reporter_;
  names::ads::LoadReports load_reports_;
  Forward forward_;
  std::unique_ptr<names::calls::Traffic> traffic_;  // while it leads
  ports::Turns turns_;
  bool is_full_ = false;
  std::vector<core::Answered::Of> answered_;  // not told to the core yet
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::services
