// Operators who follow what happens (SUBSCRIBE at /api/v1): each has the picture that they know,
// and is told how the next one differs.
//
// Threads  Confined to the ApiServer's Lane.
// Memory   Owns the streams. Pictures share what did not change.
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

namespace synod::master {

class OperatorStreams {
 public:
  // `look` calls back with the newest picture.
  using Look = std::function<void(std::function<void(std::shared_ptr<const Picture>)>)>;

  OperatorStreams(ports::Lane& lane, Look look);
  ~OperatorStreams();
  OperatorStreams(const OperatorStreams&) = delete;
  OperatorStreams& operator=(const OperatorStreams&) = delete;

  void add(const access::Pass& pass, mesos::Encoding encoding, http::Responder responder);
  // This master does not lead any more, or who may see what is different now.
  void cut_all() { streams_.clear(); }
  std::size_t size() const { return streams_.size(); }

 private:
  struct Stream {
    access::Pass pass;
    mesos::Encoding encoding = mesos::Encoding::json;
    std::unique_ptr<http::ResponseStream> out;
    std::shared_ptr<const Picture> known;  // nullptr: nothing was said yet
    Instant heard;                         // when something was said last
  };

  void look_later();
  void tell(const std::shared_ptr<const Picture>& picture);
  void tell(Stream& stream, const std::shared_ptr<const Picture>& picture);

  ports::Lane& lane_;
  Look look_;
  std::map<std::uint64_t, std::unique_ptr<Stream>> streams_;
  std::uint64_t made_ = 0;
  bool looking_ = false;
  ports::Scope scope_;
};

}  // namespace synod::master
