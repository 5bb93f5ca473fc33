#include "orchestration/master/api/operator_streams.h"

#include "orchestration/master/protocol/outgoing.h"
#include "orchestration/master/views/operator_answers.h"
#include "orchestration/master/views/visible.h"
#include "orchestration/mesos/recordio.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/master.pb.h"

namespace synod::master {

namespace {

constexpr Duration news_interval = Duration::millis(200);

}  // namespace

OperatorStreams::OperatorStreams(ports::Lane& lane, Look look)
    : lane_(lane), look_(std::move(look)) {}

OperatorStreams::~OperatorStreams() = default;

void OperatorStreams::add(const access::Pass& pass, mesos::Encoding encoding,
                          http::Responder responder) {
  const std::uint64_t number = ++made_;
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
  if (!looking_) {
    looking_ = true;
    look_later();
  }
}

void OperatorStreams::look_later() {
  look_(scope_.wrap([this](const std::shared_ptr<const Picture>& picture) {
    if (streams_.empty()) {
      looking_ = false;
      return;
    }
    tell(picture);
    lane_.after(news_interval, scope_.wrap([this] { look_later(); }));
  }));
}

void OperatorStreams::tell(const std::shared_ptr<const Picture>& picture) {
  for (auto& [number, stream] : streams_) {
    if (picture != nullptr) {
      tell(*stream, as_seen(stream->pass.at(lane_.wall().millis), picture));
    }
  }
}

void OperatorStreams::tell(Stream& stream, const std::shared_ptr<const Picture>& picture) {
  const auto say = [&stream](const mesos::v1::master::Event& event) {
    stream.out->write_record(mesos::encode_record(mesos::encode(stream.encoding, event)));
  };
  const Instant now = lane_.now();
  mesos::v1::master::Event heartbeat;
  heartbeat.set_type(mesos::v1::master::Event::HEARTBEAT);
  if (stream.known == nullptr) {
    say(first_event(*picture->view));
    say(heartbeat);
    stream.heard = now;
  } else {
    for (const auto& event : events_between(*stream.known->view, *picture->view)) {
      say(event);
    }
  }
  if (now - stream.heard >= Duration::seconds(heartbeat_seconds)) {
    say(heartbeat);
    stream.heard = now;
  }
  stream.known = picture;
}

}  // namespace synod::master
