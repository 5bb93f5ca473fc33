// Admits clients without a certificate, where tasks may connect (config/workloads.h).
//
// A node's data plane begins with the line "task PROTOCOL TOKEN", and the connection is that
// task's from then on (messages/task_peer.h). Any other client is a ZooKeeper client that must
// present a token after its session has begun. Anybody can try that, so its rate is limited.
//
// Source   docs/decisions/client-apis.md.
// Threads  Confined to the Lane of its Edge.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include "coordination/coordinator/edge/edge.h"
#include "platform/ports/scope.h"
#include "platform/ports/stream.h"

namespace synod::coordinator {

struct RightsLogin;

class TaskAdmission {
 public:
  enum class Protocol : std::uint8_t { zookeeper, etcd };
  // The stream must be attached to the Edge's Lane.
  using Admitted = std::function<void(Protocol, std::unique_ptr<ports::Stream>)>;

  TaskAdmission(Edge& edge, Admitted admitted);
  ~TaskAdmission();
  TaskAdmission(const TaskAdmission&) = delete;
  TaskAdmission& operator=(const TaskAdmission&) = delete;

  void accept(std::unique_ptr<ports::Stream> stream);

 private:
  class Arrival;

  void decide(std::uint64_t number);
  bool is_cluster_state_open();
  std::optional<Protocol> identify(std::string_view line, Arrival& arrival);
  bool is_valid(const RightsLogin& login);
  bool takes_anonymous();
  void warn(const ports::Address& from, std::string_view why);

  Edge& edge_;
  const Admitted admitted_;
  std::map<std::uint64_t, std::unique_ptr<Arrival>> waiting_;
  Holdings etcd_connections_;
  std::uint64_t last_number_ = 0;
  Instant second_began_;
  std::uint32_t anonymous_in_second_ = 0;
  std::optional<Instant> warned_at_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // connections may outlive it
  ports::Scope scope_;
};

}  // namespace synod::coordinator
