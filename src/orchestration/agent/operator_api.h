// The agent's part of Mesos' v1 operator API: POST /api/v1.
//
// What is only read is answered to anybody whom --acls let, as on the agent's pages. What runs or
// ends something is for programs of this machine, and for the master that we are registered with:
// it names our stream with it, which nobody else knows.
//
// Source   Mesos 1.11, docs/operator-http-api.md; slave/http.cpp (checks and their answers).
// Threads  Confined to the main Lane; files are read on the journal Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/agent/core/core.h"
#include "orchestration/agent/fence.h"
#include "orchestration/mesos/encoding.h"
#include "platform/access/access.h"
#include "platform/access/at_task.h"
#include "platform/http/router.h"
#include "platform/http/server.h"
#include "platform/json/value.h"
#include "platform/ports/disk.h"
#include "platform/ports/processes.h"
#include "platform/ports/scope.h"

namespace mesos::v1 {
class ContainerID;
}
namespace mesos::v1::agent {
class Call;
class Response;
}  // namespace mesos::v1::agent

namespace synod::agent {

class Node;
class OutputTail;
class Session;
class SessionInput;

class OperatorApi {
 public:
  // `rules`: of the agent's server. `metrics` are the numbers of /metrics/snapshot.
  OperatorApi(Node& node, const access::Rules& rules, std::function<json::Value()> metrics);
  ~OperatorApi();
  OperatorApi(const OperatorApi&) = delete;
  OperatorApi& operator=(const OperatorApi&) = delete;

  // What the Server asks before it reads a body: input for a process has no end.
  // For the audit log.
  static http::Action describe(const http::Request& request);
  static bool comes_in_pieces(const http::Request& head);

  // A master asks for somebody whom it has judged.
  bool is_from_master(const http::Request& request) const;
  // For which task alone it has judged; nullopt: for all that runs here.
  std::optional<access::AtTask> held_to(const http::Request& request) const;
  bool is_at(const access::AtTask& at, const std::string& container) const;
  // Whether the path of a file, as Mesos has them, lies in that executor's sandboxes.
  bool is_file_at(const access::AtTask& at, const std::string& path) const;
  void handle(http::Request request, http::Responder responder);
  // The agent has recovered: what sessions of an earlier life left running ends.
  void start();
  // A container's process and all that it left behind have ended.
  void container_gone(const core::ContainerGone& gone);

 private:
  using Call = ::mesos::v1::agent::Call;
  using Response = ::mesos::v1::agent::Response;
  struct Caller;  // how an answer is to be given
  struct Root;    // a task's own container, as far as operators talk with it

  // operator_api.cc
  void dispatch(const Call& call, const http::Request& request, Caller caller);
  // Why the caller may not; nullopt: it may.
  std::optional<std::string> judge(const http::Request& request, access::Right right) const;

  // operator_at_task.cc
  // Why a call that is held to one task may not be made, with a status of HTTP; nullopt: it may.
  std::optional<std::pair<int, std::string>> why_beyond(const access::AtTask& at,
                                                        const Call& call) const;

  // operator_reads.cc
  bool read(const Fence& fence, const Call& call, Response& response) const;
  void add_state(const Fence& fence, const Call& call, Response& response) const;
  void add_containers(const Fence& fence, bool nested, Response& response) const;

  void prune_images(const Call& call, Caller caller);

  // operator_files.cc
  void answer_later(Caller caller, std::function<Result<Response>()> make);
  void list_files(const Fence& fence, const Call& call, Caller caller);
  void read_file(const Fence& fence, const Call& call, Caller caller);

  // operator_containers.cc
  void launch_session(const Call& call, Caller caller);
  void launch_with_image(const Call& call, Caller caller, const std::string& name_space);
  void launch_beside(const Call& call, Caller caller);
  void spawn_session(const Call& call, Caller caller,
                     const std::map<std::string, std::string>& environment);
  Result<ports::ProcessSpec> plan_of(const Call& call, const Caller& caller,
                                     const std::map<std::string, std::string>& environment) const;
  void attach_output(const Call& call, Caller caller);
  void attach_input(const http::Request& request, http::Responder responder);
  void wait(const ::mesos::v1::ContainerID& id, bool nested, Caller caller);
  void kill(const ::mesos::v1::ContainerID& id, int signal, Caller caller);
  void remove(const ::mesos::v1::ContainerID& id, Caller caller);
  const core::Executor* executor_of(const std::string& container) const;
  std::int64_t process_of(const core::Executor& executor) const;
  void forget_old_sessions();

  Node& node_;
  const access::Rules& rules_;
  std::function<json::Value()> metrics_;
  std::map<std::string, std::unique_ptr<Session>> sessions_;  // by "PARENT.ID"
  std::vector<std::string> order_;                            // of them, oldest first
  std::map<std::string, Root> roots_;                         // by container
  std::map<std::uint64_t, std::unique_ptr<SessionInput>> inputs_;
  std::uint64_t talks_made_ = 0;  // numbers of inputs and tails
  ports::Scope scope_;
};

}  // namespace synod::agent
