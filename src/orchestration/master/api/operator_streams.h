// Operators who follow what happens (SUBSCRIBE at /api/v1): each gets the state, and then every
// change that the core logs after it.
//
// Threads  Confined to the ApiServer's Lane.
// Memory   Owns the streams.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "orchestration/master/model/messages.h"
#include "orchestration/mesos/encoding.h"
#include "platform/access/pass.h"
#include "platform/http/server.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace mesos::v1::master {
class Event;
}

namespace synod::master {

class OperatorStreams {
 public:
  // `follow` sends to the Controller; false if that has no room.
  OperatorStreams(ports::Lane& lane, std::function<bool(FollowChanges)> follow);
  ~OperatorStreams();
  OperatorStreams(const OperatorStreams&) = delete;
  OperatorStreams& operator=(const OperatorStreams&) = delete;

  void add(const access::Pass& pass, mesos::Encoding encoding, http::Responder responder);
  void begin(const ChangesBegin& message);
  void tell(const Changes& message);
  // This master does not lead any more, or who may see what is different now.
  void cut_all() { streams_.clear(); }
  std::size_t size() const { return streams_.size(); }

 private:
  struct Stream {
    access::Pass pass;
    mesos::Encoding encoding = mesos::Encoding::json;
    std::unique_ptr<http::ResponseStream> out;
    bool has_begun = false;
  };

  static void write(Stream& stream, const ::mesos::v1::master::Event& event);
  void heartbeat(std::uint64_t number);

  ports::Lane& lane_;
  std::function<bool(FollowChanges)> follow_;
  std::map<std::uint64_t, std::unique_ptr<Stream>> streams_;
  std::uint64_t made_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::master
