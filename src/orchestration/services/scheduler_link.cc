#include "orchestration/services/scheduler_link.h"

#include <algorithm>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/master_extras.h"
#include "orchestration/mesos/member_order.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/scheduler.pb.h"
#include "orchestration/mesosclient/errors.h"
#include "orchestration/services/calls.h"
#include "platform/http/members.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::services {
namespace {

namespace v1 = ::mesos::v1;
using v1::scheduler::Call;
using v1::scheduler::Event;

constexpr Duration pause_first = Duration::millis(50);
constexpr Duration pause_max = Duration::millis(500);
// Five missed heartbeats of fifteen seconds.
constexpr Duration silence_max = Duration::seconds(75);
// Of a call that gives many offers back: some hundreds, which a master takes in one step.
constexpr std::size_t declined_size_max = 32 << 10;
// Events that wait; more are left to the connection.
constexpr std::size_t heard_max = 10'000;
constexpr std::size_t taken_at_once_max = 16;  // events
constexpr char scheduler_path[] = "/api/v1/scheduler";

}  // namespace

std::string former_framework(const std::string& summary, const std::string& name) {
  const auto json = json::parse(summary);
  std::string found;
  std::int64_t most = -1;
  for (const json::Value& framework : json ? (*json)["frameworks"].items() : json::Value::Array()) {
    const std::int64_t tasks = framework["TASK_RUNNING"].as_int();
    if (framework["name"].as_string() == name && !framework["connected"].as_bool() &&
        tasks > most) {
      found = std::string(framework["id"].as_string());
      most = tasks;
    }
  }
  return found;
}

SchedulerLink::SchedulerLink(ports::Lane& lane, ports::Network& network, LinkOptions options,
                             LinkCallbacks callbacks)
    : lane_(lane),
      client_(lane, network, {.tls = options.tls}),
      options_(std::move(options)),
      callbacks_(std::move(callbacks)),
      subscription_(
          lane, network,
          {scheduler_path,
           [this](http::Headers& headers) {
             http::sign(&headers, options_.vouch, access::of_the_cluster());
           },
           options_.tls, silence_max},
          [this](ByteView record) { on_event(record); },
          [this](const mesosclient::Ending& ending) { on_ended(ending); }),
      backoff_(pause_first, pause_max),
      turns_(lane) {}

SchedulerLink::~SchedulerLink() { lane_.cancel(retry_timer_); }

void SchedulerLink::set_master(std::optional<ports::HostPort> master) {
  if (master == master_ && subscription_.is_open()) {
    return;
  }
  if (master_ && master != master_) {
    former_ = master_;
  }
  master_ = std::move(master);
  redirected_.reset();
  backoff_.reset();
  lose();
  lane_.cancel(retry_timer_);
  if (master_) {
    subscribe();
  }
}

void SchedulerLink::set_silent(bool is_silent) {
  constexpr Duration held_for_max = Duration::seconds(30);
  if (std::exchange(is_silent_, is_silent) == is_silent) {
    return;
  }
  lane_.cancel(retry_timer_);
  if (!subscribed()) {
    lose();
    subscribe();
  } else if (is_silent) {
    retry_timer_ = lane_.after(held_for_max, scope_.wrap([this] { lose(); }));
  } else {
    for (auto& [call, options] : std::exchange(held_, {})) {
      post(std::move(call), std::move(options));
    }
  }
}

void SchedulerLink::set_role(const std::string& role) {
  if (role == role_) {
    return;
  }
  role_ = role;
  if (subscription_.is_open()) {
    lose();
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
  for (const auto& [agent, room] : rooms_) {
    v1::Label* label = info->mutable_labels()->add_labels();
    label->set_key(mesos::room_label);
    label->set_value(agent + " " + to_string(room));
  }
  for (const std::string& agent : cordon_exceptions_) {
    v1::Label* label = info->mutable_labels()->add_labels();
    label->set_key(mesos::cordon_exception_label);
    label->set_value(agent);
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
  if (!master_ || is_storing_id_ || is_silent_) {
    return;
  }
  if (framework_id_.empty() && !has_looked_) {
    look_for_former();
    return;
  }
  Call call;
  call.set_type(Call::SUBSCRIBE);
  describe(call.mutable_subscribe());
  are_labels_told_ = true;
  if (!framework_id_.empty()) {
    call.mutable_framework_id()->set_value(framework_id_);
  }
  subscription_.subscribe(leader(), mesos::encode_protobuf(call));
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
  const int status = answer ? answer->status : 503;
  framework_id_ = status == 200 ? former_framework(answer->body, options_.framework_name) : "";
  looking_.reset();
  if (status >= 500) {
    redirected_.reset();
    return retry();
  }
  if (status / 100 == 3) {  // the subscription is redirected too, and the next attempt asks again
    has_looked_ = true;
    subscribe();
    has_looked_ = false;
    return;
  }
  if (!framework_id_.empty()) {
    lane_.log().warning("services", "no stored framework id; the master knows the framework as {}",
                        framework_id_);
    return subscribe();
  }
  // An id that the master chose would be lost with its answer, and the next attempt would register
  // a second framework.
  framework_id_ = to_string(lane_.entropy().uuid()) + "-0000";
  is_storing_id_ = true;
  callbacks_.named(framework_id_, scope_.wrap([this] {
    is_storing_id_ = false;
    lane_.cancel(retry_timer_);
    subscribe();
  }));
}

void SchedulerLink::on_event(ByteView record) {
  has_heard_ = true;
  heard_.emplace_back(record);
  if (heard_.size() > heard_max && !std::exchange(paused_, true)) {
    subscription_.pause();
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
        subscription_.resume();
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
  if (const Status read = mesos::decode_protobuf(record, event); !read) {
    lane_.log().warning("services", "an event that cannot be read: {}", read.error().message);
    return;
  }
  const Instant now = lane_.now();
  switch (event.type()) {
    case Event::SUBSCRIBED:
      framework_id_ = event.subscribed().framework_id().value();
      backoff_.reset();
      lane_.log().info("services", "subscribed as {}", framework_id_);
      callbacks_.named(framework_id_, [] {});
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
    case Event::MESSAGE:
      if (callbacks_.member_answer &&
          event.message().executor_id().value() == mesos::members_executor) {
        callbacks_.member_answer(event.message().agent_id().value(), event.message().data());
      }
      return;
    case Event::ERROR: {
      const std::string why = event.error().message();
      lane_.log().warning("services", "the master reports an error: {}", why);
      if (mesosclient::error_kind(why) == mesosclient::ErrorKind::failed_over) {
        callbacks_.deposed(why);
      } else if (mesosclient::error_kind(why) == mesosclient::ErrorKind::removed) {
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

void SchedulerLink::on_ended(const mesosclient::Ending& ending) {
  lane_.log().info("services", "not subscribed: {}", to_string(ending));
  lose();
  // A master that has not heard yet that it leads names the one before, which is dead or, worse,
  // silent: an attempt there would take until its timeout. And a redirection holds for one attempt,
  // made at once. Whoever sends us on in turn is asked again after a pause that grows.
  if (ending.leader && ending.leader != former_ && !redirected_) {
    redirected_ = ending.leader;
    subscribe();
  } else {
    redirected_.reset();
    retry();
  }
}

// Forgets the subscription; the core hears of it once.
void SchedulerLink::lose() {
  held_.clear();
  subscription_.cut();
  folders_.clear();
  refused_folders_.clear();
  wanted_folders_.reset();
  joining_ = false;
  is_suppressed_ = false;
  heard_.clear();
  paused_ = false;
  looking_.reset();
  if (std::exchange(has_heard_, false)) {
    callbacks_.hear(core::Disconnected{lane_.now()});
  }
}

void SchedulerLink::retry() {
  lane_.cancel(retry_timer_);
  retry_timer_ =
      lane_.after(backoff_.next(lane_.entropy().next()), scope_.wrap([this] { subscribe(); }));
}

void SchedulerLink::order_member(const std::string& agent_id, const std::string& data) {
  if (subscribed()) {
    v1::scheduler::Call call;
    call.set_type(v1::scheduler::Call::MESSAGE);
    call.mutable_framework_id()->set_value(framework_id_);
    call.mutable_message()->mutable_agent_id()->set_value(agent_id);
    call.mutable_message()->mutable_executor_id()->set_value(mesos::members_executor);
    call.mutable_message()->set_data(data);
    declined_for_.reset();
    post(mesos::encode_protobuf(call));
  }
}

void SchedulerLink::perform(const core::Effect& effect) {
  if (!subscribed()) {
    return;
  }
  tell_labels();
  if (const auto* revive = std::get_if<core::Revive>(&effect)) {
    is_suppressed_ = false;
    wanted_folders_ = revive->folders;
    wanted_folders_->erase(role_);
    revive_roles();
    return;
  }
  if (std::holds_alternative<core::Suppress>(effect)) {
    wanted_folders_.reset();
    is_suppressed_ = true;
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
    post(std::move(*call), {.concurrent = true});
    return;
  }
  const auto* decline = std::get_if<core::Decline>(&effect);
  if (Bytes* last = subscription_.last_unsent(); decline != nullptr && last != nullptr &&
                                                 !is_silent_ && declined_for_ == decline->refuse &&
                                                 last->size() < declined_size_max) {
    *last += *call;  // messages that follow one another are read as one, lists joined
    return;
  }
  declined_for_ = decline == nullptr ? std::nullopt : std::optional(decline->refuse);
  post(std::move(*call));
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
  post(mesos::encode_protobuf(call));
  if (!missing.empty() && !joining_) {
    join_role(missing);
  }
}

void SchedulerLink::keep_rooms(core::Rooms rooms) {
  are_labels_told_ &= rooms == rooms_;
  rooms_ = std::move(rooms);
  tell_labels();
}

void SchedulerLink::set_cordon_exceptions(std::set<std::string> agents) {
  are_labels_told_ &= agents == cordon_exceptions_;
  cordon_exceptions_ = std::move(agents);
  tell_labels();
}

void SchedulerLink::tell_labels() {
  if (are_labels_told_ || !subscribed()) {
    return;
  }
  are_labels_told_ = true;
  ++label_changes_;
  Call call;
  call.set_type(Call::UPDATE_FRAMEWORK);
  call.mutable_framework_id()->set_value(framework_id_);
  describe(call.mutable_update_framework());
  if (is_suppressed_) {
    call.mutable_update_framework()->add_suppressed_roles(role_);
  }
  declined_for_.reset();
  post(mesos::encode_protobuf(call));
  if (wanted_folders_ && !wanted_folders_->empty()) {
    revive_roles();  // the update has replaced what was suppressed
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
  const auto posted = [this, folder, changes = label_changes_](mesosclient::Outcome outcome,
                                                               const std::string& why) {
    if (outcome == mesosclient::Outcome::refused) {
      lane_.log().warning("services", "the quota guarantee of /{} does not apply to its apps: {}",
                          folder, why);
      refused_folders_.insert(folder);
    } else if (outcome == mesosclient::Outcome::taken) {
      folders_.insert(folder);
    } else {
      return;
    }
    joining_ = false;
    // The two updates may have crossed.
    if (changes != label_changes_ || !rooms_.empty() || !cordon_exceptions_.empty()) {
      are_labels_told_ = false;
      tell_labels();
    }
    // The update has replaced what was suppressed.
    wanted_folders_ ? revive_roles() : perform(core::Suppress{});
  };
  joining_ = true;
  subscription_.post(mesos::encode_protobuf(call), posted,
                     {.concurrent = true, .may_be_forbidden = true});
}

void SchedulerLink::post(Bytes call, mesosclient::PostOptions options) {
  if (is_silent_) {
    held_.emplace_back(std::move(call), std::move(options));
    return;
  }
  const auto posted = [this](mesosclient::Outcome outcome, const std::string& why) {
    if (outcome == mesosclient::Outcome::refused) {
      lane_.log().warning("services", "the master rejected a call: {}", why);
    }
  };
  subscription_.post(std::move(call), posted, std::move(options));
}

}  // namespace synod::services
