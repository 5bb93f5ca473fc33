// The framework's side of the v1 scheduler API: a subscription, and calls in order.
//
// Hears the master's events as events of services::core and performs those of its effects that go
// to the master. Calls are posted one after the other, so that a DECLINE never overtakes an ACCEPT;
// but for acknowledgements, of which several are under way: there is one for each task that starts.
// A call whose outcome is unknown (the connection broke) ends the subscription: the next one
// reconciles.
//
// Source   Mesos v1 scheduler API.
// Threads  Confined to its Lane.
// Memory   Destroying it drops the connection; nothing is called afterwards.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "orchestration/mesosclient/subscription.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/core/suspensions/rooms.h"
#include "platform/access/seal.h"
#include "platform/base/backoff.h"
#include "platform/http/client.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"
#include "platform/ports/turns.h"

namespace synod::services {

struct LinkOptions {
  std::string framework_name = "synod-services";
  std::string user = "root";
  std::string hostname;
  std::string web_url;
  ports::Tls tls = {};
  access::Voucher vouch = nullptr;
  // While nobody leads the tasks run on; only after this long does the master end them.
  Duration failover_timeout = Duration::seconds(7 * 24 * 3600);
};

struct LinkCallbacks {
  std::function<void(const core::Event&)> hear;
  // The id under which the master knows us, or is about to.
  std::function<void(const std::string&, std::function<void()> stored)> named;
  // Another process subscribed under our id: we no longer lead.
  std::function<void(const std::string& why)> deposed;
  // An agent's answer about a member of an ensemble (mesos/member_order.h).
  std::function<void(const std::string& agent_id, const std::string& data)> member_answer;
};

class SchedulerLink {
 public:
  SchedulerLink(ports::Lane& lane, ports::Network& network, LinkOptions options,
                LinkCallbacks callbacks);
  ~SchedulerLink();

  // The leading master, as the detector sees it; none stops trying.
  void set_master(std::optional<ports::HostPort> master);
  // While leadership is not confirmed it does not subscribe, and its calls wait. A subscription
  // outlasts a short silence: on slow disks, each write of a record can cause one.
  void set_silent(bool is_silent);
  // Known from the records; empty for a new framework, or if they are lost: then the master is
  // asked for the one before, whose tasks run on. Before the first set_master().
  void set_framework_id(const std::string& id) { framework_id_ = id; }
  const std::string& framework_id() const { return framework_id_; }
  // Subscribes again if it is another one. Resources can be reserved for all but `*`.
  void set_role(const std::string& role);
  // The master hears of a change before any later call.
  void keep_rooms(core::Rooms rooms);
  void set_cordon_exceptions(std::set<std::string> agents);
  bool subscribed() const { return !subscription_.stream_id().empty(); }

  // Accept, Decline, Suppress, Revive, Kill, Acknowledge, Reconcile; others are ignored. Dropped
  // while not subscribed: the reconciliation after the next subscription makes up for it.
  void perform(const core::Effect& effect);
  void order_member(const std::string& agent_id, const std::string& data);

 private:
  // The framework and its suppressed roles, into a SUBSCRIBE or an UPDATE_FRAMEWORK.
  template <typename Message>
  void describe(Message* message) const;
  void subscribe();
  void look_for_former();
  void looked(const Result<http::Response>& answer);
  void on_event(ByteView record);
  void take_heard();
  void take_in_turns();
  void on_record(ByteView record);
  void on_ended(const mesosclient::Ending& ending);
  void lose();
  void retry();
  const ports::HostPort& leader() const { return redirected_ ? *redirected_ : *master_; }
  void revive_roles();
  void tell_labels();
  void join_role(const std::string& folder);
  void post(Bytes call, mesosclient::PostOptions options = {});

  ports::Lane& lane_;
  http::Client client_;
  LinkOptions options_;
  LinkCallbacks callbacks_;
  std::optional<ports::HostPort> master_;
  std::optional<ports::HostPort> former_;      // who led before master_
  std::optional<ports::HostPort> redirected_;  // whom the present attempt goes to
  std::string framework_id_;
  std::string role_ = "*";
  // Roles of folders with a guarantee, during this subscription: those that the framework has,
  // those that it was refused, and those in which offers are wanted.
  std::set<std::string> folders_;
  std::set<std::string> refused_folders_;
  std::optional<std::set<std::string>> wanted_folders_;  // nullopt: none are, in any role
  bool joining_ = false;
  bool is_suppressed_ = false;
  core::Rooms rooms_;
  std::set<std::string> cordon_exceptions_;
  bool are_labels_told_ = false;  // these two
  std::uint64_t label_changes_ = 0;
  bool has_heard_ = false;  // an event of this subscription
  mesosclient::Subscription subscription_;
  std::unique_ptr<http::Call> looking_;  // for our framework of before
  bool has_looked_ = false;
  bool is_storing_id_ = false;
  std::deque<Bytes> heard_;  // events that are still to be taken
  bool taking_ = false;
  std::size_t taken_at_once_ = 0;  // pieces, in this turn of the Lane
  bool paused_ = false;
  bool is_silent_ = false;
  std::vector<std::pair<Bytes, mesosclient::PostOptions>> held_;  // calls, while it is silent
  std::optional<Duration> declined_for_;      // by the last call in the queue, if that is a DECLINE
  std::map<std::string, std::string> hosts_;  // agent id -> hostname, for $HOST
  Backoff backoff_;
  ports::Turns turns_;
  ports::TimerId retry_timer_;
  ports::Scope scope_;
};

// The id of a framework of that name that nobody speaks for, in a master's /state-summary: of
// several the one with the most tasks. "" if there is none.
std::string former_framework(const std::string& summary, const std::string& name);

}  // namespace synod::services
