// An agent reports the service ports that it cannot open to every scheduler, so that `synod
// explain` can show them. It repeats a report while there are any; nothing is sent where all is
// well.
//
// Format   docs/formats/names.md, "Service ports that are not open".
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "platform/http/client.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::names {

inline constexpr char port_reports_path[] = "/synod/v1/port_failures";
inline constexpr Duration port_report_interval = Duration::seconds(10);
inline constexpr std::size_t port_failures_max = 100;  // in one report

inline constexpr char tunnel_is_silent[] = "silent";
inline constexpr char tunnel_loses_large_packets[] = "mtu";

// An address of an app at which its callers do not reach it.
struct PortFailure {
  std::string app;
  ports::Address at;
  std::string reason;
  std::string overlay_peer = {};  // the machine that the overlay does not reach, if that is why
  bool is_by_firewall = false;
  std::string tunnel = {};  // what is wrong with that to `overlay_peer`; then there is no app
  bool is_denial = false;   // the port is open, but not to this caller; `app` may be a namespace

  friend bool operator==(const PortFailure&, const PortFailure&) = default;
};

class PortReports {
 public:
  using Failures = std::function<std::vector<PortFailure>(std::size_t count_max)>;

  PortReports(ports::Lane& lane, ports::Network& network, const ports::Tls& tls, Failures failures,
              std::string machine);
  ~PortReports() { lane_.cancel(timer_); }

  void send_to(std::vector<ports::HostPort> schedulers);

 private:
  void look();

  ports::Lane& lane_;
  http::Client client_;
  const Failures failures_;
  const std::string machine_;
  const std::string reporter_;  // several agents may share a machine
  std::vector<ports::HostPort> schedulers_;
  std::vector<PortFailure> sent_;
  Instant repeat_at_;
  std::vector<std::unique_ptr<http::Call>> calls_;
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::names
