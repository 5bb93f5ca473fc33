#include "orchestration/mesosclient/subscription.h"

#include "orchestration/mesos/recordio.h"
#include "platform/base/backoff.h"

namespace synod::mesosclient {
namespace {

constexpr char protobuf[] = "application/x-protobuf";
constexpr char stream_id_field[] = "Mesos-Stream-Id";
// Of the text of a refusal, which becomes a sentence for the program's log.
constexpr std::size_t why_size_max = 4096;
constexpr Duration subscribe_timeout_limit = Duration::seconds(40);

}  // namespace

Authorize authorized_by(std::string authorization) {
  return [authorization = std::move(authorization)](http::Headers& headers) {
    if (!authorization.empty()) {
      headers.set("Authorization", authorization);
    }
  };
}

std::string to_string(const Ending& ending) {
  return ending.status == 0
             ? ending.why
             : std::to_string(ending.status) + (ending.why.empty() ? "" : ": ") + ending.why;
}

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
  if (options_.authorize) {
    options_.authorize(made.headers);
  }
  if (!stream_id_.empty()) {
    made.headers.set(stream_id_field, stream_id_);
  }
  made.body = std::move(call);
  return made;
}

void Subscription::subscribe(const ports::HostPort& to, Bytes call) {
  cut();
  unanswered_ = to == server_ ? unanswered_ : 0;
  has_head_ = false;
  server_ = to;
  decoder_ = std::make_shared<Decoder>();
  http::CallOptions options;
  options.timeout = grown_timeout(options_.subscribe_timeout, unanswered_, subscribe_timeout_limit);
  options.silence_max = options_.silence_max;
  http::StreamConsumer consumer;
  consumer.on_head = scope_.wrap([this](const http::Response& head) { on_head(head); });
  consumer.on_body = scope_.wrap([this](ByteView piece) { on_body(piece); });
  consumer.on_end = scope_.wrap([this](const Status& status) {
    if (!has_head_ && !status && status.error().code == ErrorCode::timed_out) {
      ++unanswered_;
    }
    end(refusal_.value_or(
        Ending{0, status ? "the server closed the stream" : status.error().message, std::nullopt}));
  });
  stream_ = client_.stream(to, request(std::move(call)), options, std::move(consumer));
}

void Subscription::on_head(const http::Response& head) {
  has_head_ = true;
  unanswered_ = 0;
  if (head.status == 200) {
    stream_id_ = head.headers.get(stream_id_field);
    return;
  }
  refusal_ = Ending{head.status, "", std::nullopt};
  if (head.status == 307) {
    if (const auto url = http::parse_url(std::string(head.headers.get("Location"))); url) {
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
  if (!fed) {
    end(Ending{0, fed.error().message, std::nullopt});
  }
}

void Subscription::pause() {
  if (is_open()) {
    stream_->pause();
  }
}

void Subscription::resume() {
  if (is_open()) {
    stream_->resume();
  }
}

void Subscription::end(const Ending& ending) {
  const Unanswered left = reset();
  on_ended_(ending);
  tell(left);
}

void Subscription::cut() { tell(reset()); }

Subscription::Unanswered Subscription::reset() {
  Unanswered left;
  for (auto& [number, pending] : std::exchange(in_flight_, {})) {
    retire(std::move(pending.request));
    left.emplace_back(std::move(pending.posted), Outcome::unknown);
  }
  const auto drop = [&left](std::deque<Pending>& queue) {
    for (Pending& pending : std::exchange(queue, {})) {
      left.emplace_back(std::move(pending.posted), Outcome::unsent);
    }
  };
  drop(ordered_);
  drop(concurrent_);
  for (auto& [key, queue] : std::exchange(behind_, {})) {
    drop(queue);
  }
  is_ordered_in_flight_ = false;
  retire(std::move(stream_));
  scope_.reset();
  decoder_.reset();
  refusal_.reset();
  stream_id_.clear();
  return left;
}

void Subscription::tell(const Unanswered& left) {
  for (const auto& [posted, outcome] : left) {
    posted(outcome, "Master disconnected");
  }
}

void Subscription::post(Bytes call, Posted posted, PostOptions options) {
  if (!is_open()) {
    posted(Outcome::unsent, "Master disconnected");
    return;
  }
  std::deque<Pending>* queue = options.concurrent ? &concurrent_ : &ordered_;
  if (options.concurrent && !options.key.empty()) {
    const auto [waiting, is_first] = behind_.try_emplace(options.key);
    queue = is_first ? queue : &waiting->second;
  }
  queue->push_back({std::move(call), std::move(posted), std::move(options), nullptr});
  post_next();
}

void Subscription::post_next() {
  if (!is_ordered_in_flight_ && !ordered_.empty()) {
    is_ordered_in_flight_ = true;
    send_first(ordered_);
  }
  const std::size_t in_flight_max = concurrent_calls_max + (is_ordered_in_flight_ ? 1 : 0);
  while (in_flight_.size() < in_flight_max && !concurrent_.empty()) {
    send_first(concurrent_);
  }
}

void Subscription::send_first(std::deque<Pending>& queue) {
  const std::uint64_t number = ++sent_;
  Pending& pending = in_flight_[number] = std::move(queue.front());
  queue.pop_front();
  pending.request =
      client_.request(server_, request(std::move(pending.call)), {},
                      scope_.wrap([this, number](const Result<http::Response>& answer) {
                        answered(number, answer);
                      }));
}

void Subscription::answered(std::uint64_t number, const Result<http::Response>& answer) {
  if (!answer) {
    end(Ending{0, "a call failed: " + answer.error().message, std::nullopt});
    return;
  }
  const int status = answer->status;
  if (status == 307 || status == 401 || status == 409 || status >= 500 ||
      (status == 403 && !in_flight_.at(number).options.may_be_forbidden)) {
    end(Ending{0, "a call returned " + to_string(Ending{status, answer->body, std::nullopt}),
               std::nullopt});
    return;
  }
  Pending done = std::move(in_flight_.extract(number).mapped());
  retire(std::move(done.request));
  if (!done.options.concurrent) {
    is_ordered_in_flight_ = false;
  } else if (const auto next = behind_.find(done.options.key); next != behind_.end()) {
    if (next->second.empty()) {
      behind_.erase(next);
    } else {
      concurrent_.push_back(std::move(next->second.front()));
      next->second.pop_front();
    }
  }
  post_next();
  done.posted(status / 100 == 2 ? Outcome::taken : Outcome::refused, answer->body);
}

void Subscription::retire(std::unique_ptr<http::Call> call) {
  if (call != nullptr) {
    lane_.after(Duration(), [call = std::move(call)] {});
  }
}

}  // namespace synod::mesosclient
