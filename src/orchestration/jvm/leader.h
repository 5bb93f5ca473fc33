// Who leads the masters, by what a program gives its driver as the master:
//
//   host:port                             always that one; a follower there names the leader
//   zk://user:password@host:port,.../path whoever the coordination service names
//   file:///path                          a file that holds one of these
//
// "mesos://" may stand before each, as Spark writes it.
//
// Threads  A LeaderWatch is confined to its Lane; the callback comes on later turns.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "coordination/election/detector.h"
#include "platform/base/bytes.h"
#include "platform/base/result.h"
#include "platform/ports/address.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::jvm {

using Master = std::variant<ports::HostPort, election::DetectorOptions>;

// Reads the file that it may name. invalid_argument says what is wrong with it.
Result<Master> parse_master(const std::string& text);

class LeaderWatch {
 public:
  // Another one leads. While there is none, the last one is worth asking.
  using Changed = std::function<void(const ports::HostPort&)>;

  LeaderWatch(ports::Lane& lane, ports::Network& network, const Master& master, Changed changed);

  // The one that was named does not answer: it may have been replaced meanwhile.
  void refresh();

 private:
  const Changed changed_;
  std::unique_ptr<election::Detector> detector_;
  ports::Scope scope_;
};

}  // namespace synod::jvm
