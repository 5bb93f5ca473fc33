#include "orchestration/master/api/operator_streams.h"

#include "orchestration/master/protocol/outgoing.h"
#include "orchestration/master/views/operator_answers.h"
#include "orchestration/master/views/visible.h"
#include "orchestration/mesos/recordio.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/master.pb.h"

namespace synod::master {

OperatorStreams::OperatorStreams(ports::Lane& lane, std::function<bool(FollowChanges)> follow)
    : lane_(lane), follow_(std::move(follow)) {}

OperatorStreams::~OperatorStreams() = default;

void OperatorStreams::add(const access::Pass& pass, mesos::Encoding encoding,
                          http::Responder responder) {
  const std::uint64_t number = ++made_;
  if (!follow_({number})) {
    responder.respond(http::text_response(503, "The master is overloaded"));
    return;
  }
  http::Response head;
  head.headers.set("Content-Type", mesos::media_type(encoding));
  auto stream = std::make_unique<Stream>();
  stream->pass = pass;
  stream->encoding = encoding;
  stream->out = responder.stream(std::move(head));
  stream->out->on_closed(scope_.wrap([this, number] {
    lane_.after(Duration(), scope_.wrap([this, number] { streams_.erase(number); }));
  }));
  streams_[number] = std::move(stream);
}

void OperatorStreams::write(Stream& stream, const mesos::v1::master::Event& event) {
  stream.out->write_record(mesos::encode_record(mesos::encode(stream.encoding, event)));
}

void OperatorStreams::begin(const ChangesBegin& message) {
  if (const auto it = streams_.find(message.subscriber); it != streams_.end()) {
    Stream& stream = *it->second;
    stream.has_begun = true;
    write(stream, first_event(*as_seen(stream.pass.at(lane_.wall().millis), message.view)));
    heartbeat(message.subscriber);
  }
}

void OperatorStreams::heartbeat(std::uint64_t number) {
  if (const auto it = streams_.find(number); it != streams_.end()) {
    mesos::v1::master::Event event;
    event.set_type(mesos::v1::master::Event::HEARTBEAT);
    write(*it->second, event);
    lane_.after(Duration::seconds(heartbeat_seconds),
                scope_.wrap([this, number] { heartbeat(number); }));
  }
}

void OperatorStreams::tell(const Changes& message) {
  if (streams_.empty()) {
    follow_({});
  }
  for (auto& [number, stream] : streams_) {
    if (!stream->has_begun) {
      continue;  // its state will have them
    }
    const access::Pass pass = stream->pass.at(lane_.wall().millis);
    for (const core::Change& change : message.changes) {
      if (const auto event = operator_event({change.kind, as_seen(pass, change.view)})) {
        write(*stream, *event);
      }
    }
  }
}

}  // namespace synod::master
