// Finds the machines whose containers the overlay does not reach. It dials their end of the
// overlay: a refusal is an answer too.
//
// Threads  Confined to its Lane.
// Cost     A few dials a second, whatever the size of the cluster, and a pass over the table for
//          each round of all machines.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "network/dataplane/overlay.h"
#include "network/names/port_reports.h"

namespace synod::dataplane {

class OverlayProbe {
 public:
  OverlayProbe(ports::Lane& lane, ports::Network& network, const names::core::Table& table,
               const Overlay& overlay);
  ~OverlayProbe() { lane_.cancel(timer_); }
  OverlayProbe(const OverlayProbe&) = delete;
  OverlayProbe& operator=(const OverlayProbe&) = delete;

  // One for each silent machine and app that has a container there.
  std::vector<names::PortFailure> failures(std::size_t count_max) const;

 private:
  struct Peer {
    std::map<std::string, std::string> containers;  // by app, the address of one
    int misses = 0;                                 // in a row
  };

  void tick();
  void begin_round();
  void on_probed(const std::string& machine, bool has_answered);

  ports::Lane& lane_;
  ports::Network& network_;
  const names::core::Table& table_;
  const Overlay& overlay_;
  std::map<std::string, Peer> peers_;  // that have containers, by address
  std::vector<std::string> due_;
  std::vector<std::unique_ptr<ports::Dial>> dials_;
  ports::TimerId timer_;
};

}  // namespace synod::dataplane
