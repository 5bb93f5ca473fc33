#include "orchestration/services/scheduler_link.h"

#include <algorithm>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/recordio.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/scheduler.pb.h"
#include "orchestration/services/calls.h"
#include "platform/http/members.h"
#include "platform/json/value.h"

namespace synod::services {
namespace {

namespace v1 = ::mesos::v1;
using v1::scheduler::Call;
using v1::scheduler::Event;

constexpr Duration pause_first = Duration::millis(50);
constexpr Duration pause_max = Duration::millis(500);
// Five missed heartbeats of fifteen seconds.
constexpr Duration silence_max = Duration::seconds(75);
constexpr std::size_t acknowledging_max = 8;
// Of a call that gives many offers back: some hundreds, which a master takes in one step.
constexpr std::size_t declined_size_max = 32 << 10;
// Events that wait; more are left to the connection.
constexpr std::size_t heard_max = 10'000;
constexpr std::size_t taken_at_once_max = 16;  // pieces
constexpr char scheduler_path[] = "/api/v1/scheduler";

}  // namespace

std::string former_framework(const std::string& summary, const std::string& name) {
  const auto json = json::parse(summary);
  std::string found;
  std::int64_t most = -1;
  for (const json::Value& framework :
       json.ok() ? (*json)["frameworks"].items() : json::Value::Array()) {
    const std::int64_t tasks = framework["TASK_RUNNING"].as_int();
    if (framework["name"].as_string() == name && !framework["connected"].as_bool() &&
        tasks > most) {
      found = std::string(framework["id"].as_string());
      most = tasks;
    }
  }
  return found;
}

struct SchedulerLink::Decoder {
  mesos::RecordDecoder records;
};

SchedulerLink::SchedulerLink(ports::Lane& lane, ports::Network& network, LinkOptions options,
                             LinkCallbacks callbacks)
    : lane_(lane),
      client_(lane, network, {.tls = options.tls}),
      options_(std::move(options)),
      callbacks_(std::move(callbacks)),
      decoder_(std::make_unique<Decoder>()),
      pause_(pause_first),
      turns_(lane) {}

SchedulerLink::~SchedulerLink() { lane_.cancel(retry_timer_); }

void SchedulerLink::set_master(std::optional<ports::HostPort> master) {
  if (master == master_ && stream_ != nullptr) {
    return;
  }
  if (master_ && master != master_) {
    former_ = master_;
  }
  master_ = std::move(master);
  redirected_.reset();
  pause_ = pause_first;
  lose("the leading master changed");
  lane_.cancel(retry_timer_);
  if (master_) {
    subscribe();
  }
}

void SchedulerLink::set_role(const std::string& role) {
  if (role == role_) {
    return;
  }
  role_ = role;
  if (stream_ != nullptr) {
    lose("the role changed");
    retry();
  }
}

template <typename Message>
void SchedulerLink::describe(Message* message) const {
  v1::FrameworkInfo* info = message->mutable_framework_info();
  info->set_user(options_.user);
  info->set_name(options_.framework_name);
  info->set_failover_timeout(static_cast<double>(options_.failover_timeout.seconds()));
  info->set_checkpoint(true);
  if (role_ == "*" && folders_.empty()) {
    info->set_role(role_);
  } else {
    // By `*` the masters know who launches the apps, and what runs there from before.
    info->add_capabilities()->set_type(v1::FrameworkInfo::Capability::MULTI_ROLE);
    info->add_roles("*");
  }
  if (role_ != "*") {
    info->add_roles(role_);
    message->add_suppressed_roles("*");
  }
  for (const std::string& folder : folders_) {
    info->add_roles(folder);
    message->add_suppressed_roles(folder);
  }
  info->set_hostname(options_.hostname);
  if (!options_.web_url.empty()) {
    info->set_webui_url(options_.web_url);
  }
  if (!framework_id_.empty()) {
    info->mutable_id()->set_value(framework_id_);
  }
}

void SchedulerLink::subscribe() {
  if (!master_) {
    return;
  }
  if (framework_id_.empty() && !has_looked_) {
    look_for_former();
    return;
  }
  Call call;
  call.set_type(Call::SUBSCRIBE);
  describe(call.mutable_subscribe());
  if (!framework_id_.empty()) {
    call.mutable_framework_id()->set_value(framework_id_);
  }
  http::Request request;
  request.method = "POST";
  request.target = scheduler_path;
  request.headers = {{"Content-Type", mesos::protobuf_type}, {"Accept", mesos::protobuf_type}};
  request.body = mesos::encode_protobuf(call);
  http::sign(&request.headers, options_.vouch, access::of_the_cluster());
  decoder_ = std::make_unique<Decoder>();
  http::CallOptions options;
  options.timeout = Duration::seconds(5);
  options.silence_max = silence_max;
  http::StreamConsumer consumer;
  consumer.on_head = scope_.wrap([this](const http::Response& head) { on_head(head); });
  consumer.on_body = scope_.wrap([this](ByteView piece) { on_body(piece); });
  consumer.on_end = scope_.wrap([this](const Status& end) { on_end(end); });
  stream_ = client_.stream(leader(), std::move(request), options, std::move(consumer));
}

// The records are lost, or there never were any. Under a new id nobody would find, or end, what the
// schedulers before have launched.
void SchedulerLink::look_for_former() {
  http::Request request;
  request.target = "/state-summary";
  http::sign(&request.headers, options_.vouch, access::of_the_cluster());
  http::CallOptions options;
  options.timeout = Duration::seconds(5);
  looking_ = client_.request(
      redirected_ ? *redirected_ : *master_, std::move(request), options,
      scope_.wrap([this](const Result<http::Response>& answer) { looked(answer); }));
}

void SchedulerLink::looked(const Result<http::Response>& answer) {
  const bool told = answer.ok() && answer->status == 200;
  framework_id_ = told ? former_framework(answer->body, options_.framework_name) : "";
  looking_.reset();
  if (!framework_id_.empty()) {
    lane_.log().warning("services", "no stored framework id; the master knows the framework as {}",
                        framework_id_);
  }
  has_looked_ = true;
  subscribe();
  has_looked_ = told;  // else the next attempt asks again
}

void SchedulerLink::on_head(const http::Response& head) {
  if (head.status == 200) {
    stream_id_ = head.headers.get("Mesos-Stream-Id");
    return;
  }
  if (head.status == 307) {
    // A master that has not heard yet that it leads names the one before, which is dead or, worse,
    // silent: an attempt there would take until its timeout.
    const auto url = http::parse_url(std::string(head.headers.get("Location")));
    if (url.ok() && url->endpoint != former_) {
      follow_ = url->endpoint;
    }
  }
  lane_.log().info("services", "master answers the subscription with {}", head.status);
}

void SchedulerLink::on_body(ByteView piece) {
  if (stream_id_.empty()) {
    return;  // the text of a refusal
  }
  std::vector<Bytes> records;
  const Status fed = decoder_->records.feed(piece, records);
  std::move(records.begin(), records.end(), std::back_inserter(heard_));
  if (!fed.ok()) {
    lane_.log().warning("services", "the master's stream is damaged: {}", fed.error().message);
    lose("damaged stream");
    retry();
    return;
  }
  if (heard_.size() > heard_max && !paused_) {
    paused_ = true;
    stream_->pause();
  }
  take_heard();
}

// What one step reads may be a thousand pieces with an event each: users are answered between them.
// The first ones are taken at once, since the end of the stream may follow and drop what waits.
void SchedulerLink::take_heard() {
  if (std::exchange(taking_, true)) {
    return;
  }
  if (taken_at_once_++ == 0) {
    lane_.after(Duration(), scope_.wrap([this] { taken_at_once_ = 0; }));
  }
  if (taken_at_once_ <= taken_at_once_max) {
    take_in_turns();
  } else {
    lane_.after(Duration(), scope_.wrap([this] { take_in_turns(); }));
  }
}

void SchedulerLink::take_in_turns() {
  turns_.run([this] {
    if (heard_.empty()) {  // or the subscription is over
      taking_ = false;
      if (std::exchange(paused_, false)) {
        stream_->resume();
      }
      return false;
    }
    const Bytes record = std::move(heard_.front());
    heard_.pop_front();
    on_record(record);
    return true;
  });
}

void SchedulerLink::on_record(ByteView record) {
  Event event;
  if (const Status read = mesos::decode_protobuf(record, event); !read.ok()) {
    lane_.log().warning("services", "an event that cannot be read: {}", read.error().message);
    return;
  }
  const Instant now = lane_.now();
  switch (event.type()) {
    case Event::SUBSCRIBED:
      framework_id_ = event.subscribed().framework_id().value();
      pause_ = pause_first;
      lane_.log().info("services", "subscribed as {}", framework_id_);
      callbacks_.named(framework_id_);
      callbacks_.hear(core::Subscribed{now});
      return;
    case Event::OFFERS: {
      core::Offers offers{now, {}};
      for (const v1::Offer& offer : event.offers().offers()) {
        hosts_[offer.agent_id().value()] = offer.hostname();
        offers.offers.push_back(offer_from(offer));
        const std::string& role = offer.allocation_info().role();
        const bool is_own = role.empty() || role == "*" || role == role_;
        offers.offers.back().may_reserve = is_own && role_ != "*";
        offers.offers.back().folder = is_own ? "" : role;
      }
      offers.at_ms = lane_.wall().millis;
      callbacks_.hear(std::move(offers));
      return;
    }
    case Event::RESCIND:
      callbacks_.hear(core::Rescind{now, event.rescind().offer_id().value()});
      return;
    case Event::UPDATE: callbacks_.hear(update_from(event.update().status(), now)); return;
    case Event::ERROR: {
      const std::string why = event.error().message();
      lane_.log().warning("services", "the master reports an error: {}", why);
      if (why.find("failed over") != std::string::npos) {
        callbacks_.deposed(why);
      } else if (why.find("removed") != std::string::npos) {
        framework_id_.clear();  // our framework is no more; its tasks are gone with it
      }
      return;
    }
    case Event::FAILURE:
      // Of an executor the updates of its tasks say what matters.
      if (!event.failure().has_executor_id() && event.failure().has_agent_id()) {
        callbacks_.hear(core::AgentLost{now, event.failure().agent_id().value()});
      }
      return;
    default: return;
  }
}

void SchedulerLink::on_end(const Status& end) {
  const std::string why = end.ok() ? "the master ended the stream" : end.error().message;
  lane_.log().info("services", "not subscribed: {}", why);
  lose(why);
  // A redirection holds for one attempt, made at once: the leader it names may be a dead one, or
  // send us on in turn. Whoever does is asked again after a pause that grows.
  const bool followed = redirected_.has_value();
  redirected_ = std::exchange(follow_, std::nullopt);
  if (redirected_ && !followed) {
    subscribe();
  } else {
    redirected_.reset();
    retry();
  }
}

// Forgets the subscription; the core hears of it once.
void SchedulerLink::lose(const std::string& why) {
  (void)why;
  const bool was = subscribed();
  stream_id_.clear();
  queue_.clear();
  folders_.clear();
  refused_folders_.clear();
  wanted_folders_.reset();
  joining_.reset();
  posting_.reset();
  heard_.clear();
  paused_ = false;
  acknowledgements_.clear();
  acknowledging_.clear();
  stream_.reset();
  looking_.reset();
  if (was) {
    callbacks_.hear(core::Disconnected{lane_.now()});
  }
}

void SchedulerLink::retry() {
  lane_.cancel(retry_timer_);
  retry_timer_ = lane_.after(pause_, scope_.wrap([this] { subscribe(); }));
  pause_ = std::min(pause_ * 2, pause_max);
}

void SchedulerLink::perform(const core::Effect& effect) {
  if (!subscribed()) {
    return;
  }
  if (const auto* revive = std::get_if<core::Revive>(&effect)) {
    wanted_folders_ = revive->folders;
    wanted_folders_->erase(role_);
    revive_roles();
    return;
  }
  if (std::holds_alternative<core::Suppress>(effect)) {
    wanted_folders_.reset();
  }
  std::string host;
  if (const auto* accept = std::get_if<core::Accept>(&effect)) {
    host = hosts_[accept->agent_id];
  }
  auto call = call_of(effect, framework_id_, host);
  if (!call) {
    return;
  }
  if (std::holds_alternative<core::Acknowledge>(effect)) {
    acknowledgements_.push_back(std::move(*call));
    acknowledge_next();
  } else {
    const auto* decline = std::get_if<core::Decline>(&effect);
    if (decline != nullptr && !queue_.empty() && declined_for_ == decline->refuse &&
        queue_.back().size() < declined_size_max) {
      queue_.back() += *call;  // messages that follow one another are read as one, lists joined
      return;
    }
    declined_for_ = decline == nullptr ? std::nullopt : std::optional(decline->refuse);
    queue_.push_back(std::move(*call));
    post_next();
  }
}

// Roles that it does not name stay suppressed. One that the framework does not have would void the
// whole call.
void SchedulerLink::revive_roles() {
  Call call;
  call.set_type(Call::REVIVE);
  call.mutable_framework_id()->set_value(framework_id_);
  if (role_ != "*" || !folders_.empty()) {
    call.mutable_revive()->add_roles(role_);
  }
  std::string missing;
  for (const std::string& folder : *wanted_folders_) {
    if (folders_.contains(folder)) {
      call.mutable_revive()->add_roles(folder);
    } else if (!refused_folders_.contains(folder)) {
      missing = folder;
    }
  }
  declined_for_.reset();
  queue_.push_back(mesos::encode_protobuf(call));
  post_next();
  if (!missing.empty() && joining_ == nullptr) {
    join_role(missing);
  }
}

// One at a time, and not by the subscription: where --acls refuse a role, all else goes on.
void SchedulerLink::join_role(const std::string& folder) {
  Call call;
  call.set_type(Call::UPDATE_FRAMEWORK);
  call.mutable_framework_id()->set_value(framework_id_);
  folders_.insert(folder);
  describe(call.mutable_update_framework());
  folders_.erase(folder);
  const auto answered = [this, folder](const Result<http::Response>& result) {
    const std::unique_ptr<http::Call> over = std::move(joining_);
    if (result.ok() && (result->status == 400 || result->status == 403)) {
      lane_.log().warning("services", "the guaranteed quota of /{} cannot be used by its apps: {}",
                          folder, result->body);
      refused_folders_.insert(folder);
    } else if (is_taken(result)) {
      folders_.insert(folder);
    } else {
      return;
    }
    // The update has replaced what was suppressed.
    wanted_folders_ ? revive_roles() : perform(core::Suppress{});
  };
  joining_ = client_.request(leader(), request_of(mesos::encode_protobuf(call)), {},
                             scope_.wrap(answered));
}

http::Request SchedulerLink::request_of(Bytes call) const {
  http::Request request;
  request.method = "POST";
  request.target = scheduler_path;
  request.headers = {{"Content-Type", mesos::protobuf_type}, {"Mesos-Stream-Id", stream_id_}};
  request.body = std::move(call);
  http::sign(&request.headers, options_.vouch, access::of_the_cluster());
  return request;
}

void SchedulerLink::post_next() {
  if (posting_ != nullptr || queue_.empty()) {
    return;
  }
  http::Request request = request_of(std::move(queue_.front()));
  queue_.pop_front();
  posting_ = client_.request(leader(), std::move(request), {},
                             scope_.wrap([this](const Result<http::Response>& result) {
                               posting_.reset();
                               if (is_taken(result)) {
                                 post_next();
                               }
                             }));
}

void SchedulerLink::acknowledge_next() {
  while (acknowledging_.size() < acknowledging_max && !acknowledgements_.empty()) {
    http::Request request = request_of(std::move(acknowledgements_.front()));
    acknowledgements_.pop_front();
    const std::uint64_t number = ++acknowledged_;
    acknowledging_[number] =
        client_.request(leader(), std::move(request), {},
                        scope_.wrap([this, number](const Result<http::Response>& result) {
                          const auto call = acknowledging_.extract(number);
                          if (is_taken(result)) {
                            acknowledge_next();
                          }
                        }));
  }
}

bool SchedulerLink::is_taken(const Result<http::Response>& result) {
  if (result.ok() && result->status / 100 == 2) {
    return true;
  }
  const std::string why =
      result.ok() ? std::to_string(result->status) + " " + result->body : result.error().message;
  lane_.log().warning("services", "the master rejected a call: {}", why);
  if (result.ok() && result->status == 400) {
    return true;
  }
  lose(why);
  retry();
  return false;
}

}  // namespace synod::services
