// What one client types for a session: the body of an ATTACH_CONTAINER_INPUT, a record at a time.
//
// Source   Mesos 1.11, docs/operator-http-api.md (ATTACH_CONTAINER_INPUT).
// Threads  Confined to the main Lane.
#pragma once

#include <functional>
#include <string>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/recordio.h"
#include "platform/http/server.h"
#include "platform/ports/scope.h"

namespace mesos::v1 {
class ContainerID;
}
namespace mesos::v1::agent {
class ProcessIO;
}

namespace synod::agent {

class Session;

class SessionInput {
 public:
  // The session of an id; or why there is none, with a status of HTTP.
  struct Found {
    Session* session = nullptr;  // the caller's; outlives this
    int status = 0;
    std::string why;
  };
  using Find = std::function<Found(const ::mesos::v1::ContainerID&)>;

  // `done` is called once, on a later turn: it was answered, or its client has gone.
  SessionInput(http::Responder responder, mesos::Encoding encoding, Find find,
               std::function<void()> done);
  SessionInput(const SessionInput&) = delete;
  SessionInput& operator=(const SessionInput&) = delete;

 private:
  void take(ByteView piece);
  // False if it was answered.
  bool take_record(ByteView record);
  void take_io(const ::mesos::v1::agent::ProcessIO& io);
  bool answer(int status, const std::string& text);

  http::Responder responder_;
  http::RequestBody body_;
  const mesos::Encoding encoding_;
  Find find_;
  std::function<void()> done_;
  mesos::RecordDecoder records_;
  Session* session_ = nullptr;  // Found's
  ports::Scope scope_;
};

}  // namespace synod::agent
