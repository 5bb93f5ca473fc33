// Finds the machines to which the tunnel carries nothing, or no full-size packets. It sends each a
// small and a large datagram, and answers theirs.
//
// Format   docs/formats/dataplane.md.
// Threads  Confined to its Lane.
// Cost     A few datagrams a second, whatever the size of the cluster.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "network/dataplane/tunnel_plan.h"
#include "network/names/port_reports.h"
#include "platform/ports/datagrams.h"

namespace synod::dataplane {

class TunnelProbe {
 public:
  // `plan` outlives it, and changes.
  TunnelProbe(ports::Lane& lane, ports::DatagramNetwork& datagrams, const TunnelPlan& plan,
              std::string machine);
  ~TunnelProbe() { lane_.cancel(timer_); }
  TunnelProbe(const TunnelProbe&) = delete;
  TunnelProbe& operator=(const TunnelProbe&) = delete;

  std::vector<names::PortFailure> failures(std::size_t count_max) const;

 private:
  struct Unanswered {
    int small = 0;
    int large = 0;
  };

  bool is_probed(const std::string& machine) const;
  void tick();
  void on_datagram(const ports::Address& from, ByteView message);
  std::string name_of(const std::string& machine) const;

  ports::Lane& lane_;
  ports::DatagramNetwork& datagrams_;
  const TunnelPlan& plan_;
  const std::string machine_;
  std::unique_ptr<ports::Datagrams> socket_;
  std::map<std::string, Unanswered> unanswered_;  // in a row
  std::vector<std::string> due_;
  ports::TimerId timer_;
};

}  // namespace synod::dataplane
