#include "orchestration/jvm/subscription.h"

#include "orchestration/mesos/recordio.h"

namespace synod::jvm {
namespace {

constexpr char protobuf[] = "application/x-protobuf";
constexpr char stream_id[] = "Mesos-Stream-Id";
// Of the text of a refusal, which becomes a sentence for the program's log.
constexpr std::size_t why_size_max = 4096;

}  // namespace

struct Subscription::Decoder {
  mesos::RecordDecoder records;
};

Subscription::Subscription(ports::Lane& lane, ports::Network& network, SubscriptionOptions options,
                           std::function<void(ByteView)> on_event,
                           std::function<void(const Ending&)> on_ended)
    : lane_(lane),
      options_(std::move(options)),
      on_event_(std::move(on_event)),
      on_ended_(std::move(on_ended)),
      client_(lane, network, {.tls = options_.tls}) {}

http::Request Subscription::request(Bytes call) const {
  http::Request made;
  made.method = "POST";
  made.target = options_.path;
  made.headers = {{"Content-Type", protobuf}, {"Accept", protobuf}};
  if (!options_.authorization.empty()) {
    made.headers.set("Authorization", options_.authorization);
  }
  if (!stream_id_.empty()) {
    made.headers.set(stream_id, stream_id_);
  }
  made.body = std::move(call);
  return made;
}

void Subscription::subscribe(const ports::HostPort& to, Bytes call) {
  cut();
  server_ = to;
  decoder_ = std::make_shared<Decoder>();
  http::CallOptions options;
  options.timeout = Duration::seconds(5);
  options.silence_max = options_.silence_max;
  http::StreamConsumer consumer;
  consumer.on_head = scope_.wrap([this](const http::Response& head) { on_head(head); });
  consumer.on_body = scope_.wrap([this](ByteView piece) { on_body(piece); });
  consumer.on_end = scope_.wrap([this](const Status& status) {
    end(refusal_ ? *refusal_
                 : Ending{0, status.ok() ? "the server ended the stream" : status.error().message,
                          std::nullopt});
  });
  stream_ = client_.stream(to, request(std::move(call)), options, std::move(consumer));
}

void Subscription::on_head(const http::Response& head) {
  if (head.status == 200) {
    stream_id_ = head.headers.get(stream_id);
    return;
  }
  refusal_ = Ending{head.status, "", std::nullopt};
  if (head.status == 307) {
    if (const auto url = http::parse_url(std::string(head.headers.get("Location"))); url.ok()) {
      refusal_->leader = url->endpoint;
    }
  }
}

void Subscription::on_body(ByteView piece) {
  if (refusal_) {
    refusal_->why += piece.substr(0, why_size_max - std::min(why_size_max, refusal_->why.size()));
    return;
  }
  const auto decoder = decoder_;
  std::vector<Bytes> records;
  const Status fed = decoder->records.feed(piece, records);
  for (const Bytes& record : records) {
    on_event_(record);
    if (decoder != decoder_) {
      return;  // the event has ended this subscription
    }
  }
  if (!fed.ok()) {
    end(Ending{0, fed.error().message, std::nullopt});
  }
}

void Subscription::end(Ending ending) {
  const std::deque<Waiting> left = reset();
  on_ended_(ending);
  tell(left);
}

void Subscription::cut() { tell(reset()); }

std::deque<Subscription::Waiting> Subscription::reset() {
  if (posting_ != nullptr) {
    waiting_.front().is_sent = true;
  }
  retire(std::move(stream_));
  retire(std::move(posting_));
  scope_.reset();
  decoder_.reset();
  refusal_.reset();
  stream_id_.clear();
  return std::exchange(waiting_, {});
}

void Subscription::tell(const std::deque<Waiting>& left) {
  for (const Waiting& waiting : left) {
    waiting.posted(waiting.is_sent ? Outcome::unknown : Outcome::unsent, "Master disconnected");
  }
}

void Subscription::post(Bytes call, Posted posted) {
  if (decoder_ == nullptr) {
    posted(Outcome::unsent, "Master disconnected");
    return;
  }
  waiting_.push_back({std::move(call), std::move(posted), false});
  post_next();
}

void Subscription::post_next() {
  if (posting_ == nullptr && !waiting_.empty()) {
    posting_ = client_.request(
        server_, request(waiting_.front().call), {},
        scope_.wrap([this](const Result<http::Response>& answer) { answered(answer); }));
  }
}

void Subscription::answered(const Result<http::Response>& answer) {
  // These say that the subscription is over, whatever the call was; others refuse the call alone.
  const int status = answer.ok() ? answer->status : 0;
  if (status == 0 || status == 307 || status == 403 || status == 503) {
    end(Ending{0,
               answer.ok() ? std::to_string(status) + " " + answer->body : answer.error().message,
               std::nullopt});
    return;
  }
  retire(std::move(posting_));
  const Waiting done = std::move(waiting_.front());
  waiting_.pop_front();
  post_next();
  done.posted(status / 100 == 2 ? Outcome::taken : Outcome::refused, answer->body);
}

void Subscription::retire(std::unique_ptr<http::Call> call) {
  if (call != nullptr) {
    lane_.after(Duration(), [call = std::move(call)] {});
  }
}

}  // namespace synod::jvm
