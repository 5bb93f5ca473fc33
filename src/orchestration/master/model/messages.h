// What the two halves of a master's face say to each other. The ApiServer speaks HTTP with the
// world; the Controller holds the core, the registry and the election. Each is confined to its
// Lane.
//
// Order   What one half sends arrives in the order sent: a framework's SUBSCRIBE before its calls,
//         an event before the close of its stream.
// Memory  Messages are moved.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "orchestration/allocator/explain.h"
#include "orchestration/master/core/core.h"
#include "orchestration/master/core/effects.h"
#include "orchestration/master/core/events.h"
#include "orchestration/master/model/identity.h"
#include "orchestration/master/model/statistics.h"
#include "platform/access/pass.h"
#include "platform/access/rights.h"
#include "platform/base/one_of.h"
#include "platform/base/strong_id.h"
#include "platform/ports/address.h"
#include "platform/ports/steps.h"

namespace synod::master {

// An HTTP request that waits for its answer.
using Exchange = StrongId<struct ExchangeTag, std::uint64_t>;

// ---- ApiServer to Controller

// SUBSCRIBE of a framework or an agent: the stream is open; what follows is said on it.
struct Opened {
  std::variant<core::Subscribe, core::AgentSubscribe> event;
  access::Pass caller = {};  // who may resume a framework is known only where the core is
};
struct Closed {
  core::Stream stream;
  bool revoked = false;  // as in core::StreamClosed
};
// Any other call of a framework. No event: it is checked, answered and has no effect.
struct FrameworkCall {
  Exchange exchange;
  core::FrameworkId framework;
  core::Stream stream;  // 0: it named none, or one that is not open
  std::optional<core::EventBody> event;
  std::optional<std::string> principal = std::nullopt;  // as shown: it must be the framework's
};
// Any other call of an agent.
struct AgentCall {
  Exchange exchange;
  core::Stream stream;
  std::optional<core::Leadership> leadership;
  std::optional<core::EventBody> event;
};
// A request of the operator: an event of the core, answered once it is done.
struct OperatorCall {
  Exchange exchange;
  core::EventBody event;
};
struct Explain {
  Exchange exchange;
  core::FrameworkId framework;  // "": any framework
  std::string role;
  allocator::Shape shape;
};
struct WantPicture {};
// An operator has subscribed to events: ChangesBegin answers with the same number, and Changes
// follow. 0: the last subscriber has left.
struct FollowChanges {
  std::uint64_t subscriber = 0;
};

// The things that happened, for the page.
struct Happening {
  WallTime at;
  std::string kind;
  std::string text;
};
// What the ApiServer saw of the coordination servers.
struct Noticed {
  Happening happening;
};

SYNOD_ONE_OF(ToController, Opened, Closed, FrameworkCall, AgentCall, OperatorCall, Explain,
             WantPicture, Noticed, FollowChanges);

// ---- Controller to ApiServer

struct Answer {
  Exchange exchange;
  int status = 202;
  std::string body;
  std::string code = {};         // of an error, for the field Synod-Error-Code
  bool changes_picture = false;  // whoever reads after this must not get an earlier picture
};
// Effects toward frameworks and agents, in order.
struct Say {
  core::Effects effects;
};
// A framework has subscribed again or changed: what its calls are authorized against from now on.
struct FrameworkStands {
  core::Stream stream;
  core::FrameworkInfo info;
  std::set<std::string> roles;
};
struct LeaderStatus {
  enum class Role : std::uint8_t {
    following,   // another leads, or nobody
    recovering,  // elected; the registry is being read
    leading,
  };
  Role role = Role::following;
  std::optional<Identity> leader;
  core::Leadership leadership;  // while recovering or leading
  std::string trouble;          // why nobody leads, if the coordination service says it
};
// Until then this master surely leads. Later, the ApiServer keeps silent.
struct Fresh {
  Instant until;
};

// Who leads the schedulers of apps.
struct AppsLeaderStatus {
  std::optional<ports::HostPort> leader;
};

// A candidate of the masters' or the app schedulers' election.
struct Server {
  enum class Role : std::uint8_t { master, scheduler };

  Role role = Role::master;
  std::string address;
  bool is_leader = false;
};

// How this reign began. A span without a value has not ended yet.
struct Failover {
  std::string from;   // address of the leader before
  bool died = false;  // else silent until its session ran out
  WallTime at;
  std::optional<Duration> elected;
  std::optional<Duration> agents_back;
  std::optional<Duration> first_offer;
  std::size_t back = 0;
  std::size_t agents = 0;  // admitted when it began
};
// The coordination service refuses what the registry must write.
struct RegistryTrouble {
  WallTime since;
  std::string why;
};
// What documents are rendered from.
struct Picture {
  WallTime made_at;
  core::Leadership leadership;
  WallTime elected_at;
  std::shared_ptr<const core::View> view;  // shared: the core goes on while it is rendered
  core::Core::Summary summary;
  std::vector<Identity> masters;
  std::vector<Server> schedulers = {};
  std::vector<Server> seen_servers = {};  // since this master started, present or not
  std::vector<Happening> happenings;      // oldest first
  std::optional<Failover> failover;
  std::optional<RegistryTrouble> registry_trouble;
  ports::Steps steps;                                           // of the Controller's Lane
  std::map<core::AgentId, std::string> unverified_agents = {};  // as in core::RegistrySnapshot
  Statistics statistics = {};
  bool is_part = false;  // of what there is: as somebody sees it who may not see all
};
struct NewPicture {
  std::shared_ptr<const Picture> picture;  // shared by all that render it
};

struct ChangesBegin {
  std::uint64_t subscriber = 0;
  std::shared_ptr<const core::View> view;  // the state before all Changes that follow
};
struct Changes {
  std::vector<core::Change> changes;
};

// Who may do what; nullptr: it is being read for the first time.
struct RightsKnown {
  std::shared_ptr<const access::Book> book;  // shared with the Keeper; never changed
};

using ToApiServer = std::variant<Answer, Say, LeaderStatus, Fresh, AppsLeaderStatus, NewPicture,
                                 RightsKnown, FrameworkStands, ChangesBegin, Changes>;

}  // namespace synod::master
