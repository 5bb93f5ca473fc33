#include "orchestration/services/agent_snapshots.h"

#include <algorithm>
#include <utility>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/master_extras.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/master.pb.h"
#include "orchestration/services/calls.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/translate/resources.h"
#include "platform/http/members.h"

namespace synod::services {
namespace {

using MasterCall = ::mesos::v1::master::Call;
using MasterResponse = ::mesos::v1::master::Response;
using ListedAgent = MasterResponse::GetAgents::Agent;

constexpr Duration snapshot_patience = Duration::millis(500);

// A larger cluster is asked about less often.
Duration recent_age_max(const forecast::Snapshot& snapshot) {
  return std::max(Duration::seconds(1),
                  Duration::millis(5) * static_cast<std::int64_t>(snapshot.nodes.size()));
}

// The master lists a reservation in both formats at once, which no input may have.
Result<resources::Resources> listed_resources(translate::ResourceMessages messages) {
  for (::mesos::v1::Resource& resource : messages) {
    if (resource.reservations_size() > 0) {
      resource.clear_role();
      resource.clear_reservation();
    }
  }
  return translate::resources_from(messages);
}

// As if all that is not allocated were offered to each of our roles.
placement::Node node_from(const ListedAgent& agent) {
  const auto total = listed_resources(agent.total_resources());
  const auto allocated = listed_resources(agent.allocated_resources());
  const ::mesos::v1::AgentInfo& info = agent.agent_info();
  ::mesos::v1::Offer offer;
  *offer.mutable_agent_id() = info.id();
  offer.set_hostname(info.hostname());
  *offer.mutable_attributes() = info.attributes();
  *offer.mutable_domain() = info.domain();
  if (total && allocated) {
    translate::append_resources(*total - allocated->unallocated(),
                                translate::Format::pre_refinement, *offer.mutable_resources());
  }
  placement::Node node = core::node_of(std::make_shared<core::Offer>(offer_from(offer)));
  for (const ::mesos::v1::Resource& resource : agent.total_resources()) {
    if (resource.role() != "*" && !resource.has_reservation() &&
        !node.reserved.contains(resource.role())) {
      offer.mutable_allocation_info()->set_role(resource.role());
      node.reserved[resource.role()] = offer_from(offer).reserved;
    }
  }
  node.may_reserve = true;
  node.is_emptied = agent.has_drain_info();
  node.availability = agent.deactivated() ? placement::Availability::drained
                      : agent.active()    ? placement::Availability::active
                                          : placement::Availability::disconnected;
  for (int i = 0; agent.active() && i < agent.unknown_fields().field_count(); ++i) {
    if (agent.unknown_fields().field(i).number() == mesos::accepts_no_tasks_field) {
      node.availability = placement::Availability::full;
    }
  }
  return node;
}

}  // namespace

void AgentSnapshots::get(forecast::Freshness freshness, Done done) {
  const bool is_recent = freshness == forecast::Freshness::recent;
  if (is_recent && last_ != nullptr && lane_.now() - last_->asked_at <= recent_age_max(*last_)) {
    done(last_);
    return;
  }
  const std::uint64_t waiter = ++waiters_made_;
  waiters_[waiter] = {is_recent ? asked_at_.value_or(lane_.now()) : lane_.now(), std::move(done)};
  if (is_recent) {
    lane_.after(snapshot_patience, scope_.wrap([this, waiter] { serve(waiter, nullptr); }));
  }
  if (!asked_at_) {
    fetch();
  }
}

void AgentSnapshots::fetch() {
  asked_at_ = lane_.now();
  ask_master(MasterCall::GET_MASTER, [this](const Answer& master) {
    region_ = master->get_master().master_info().domain().fault_domain().region().name();
    ask_master(MasterCall::GET_AGENTS, [this](const Answer& agents) { read_agents(agents); });
  });
}

void AgentSnapshots::ask_master(int call_type, const std::function<void(const Answer&)>& then) {
  const std::optional<ports::HostPort> master = master_();
  if (!master) {
    finish(nullptr);
    return;
  }
  MasterCall call;
  call.set_type(static_cast<MasterCall::Type>(call_type));
  http::Request request;
  request.method = "POST";
  request.target = "/api/v1";
  request.headers.set("content-type", mesos::protobuf_type);
  request.headers.set("accept", mesos::protobuf_type);
  request.body = mesos::encode_protobuf(call);
  http::sign(&request.headers, vouch_, access::of_the_cluster());
  http::CallOptions within;
  within.timeout = Duration::seconds(3);
  const auto hear = [this, then](const Result<http::Response>& response) {
    const auto answer = std::make_shared<MasterResponse>();
    const bool is_read =
        response && response->status == 200 && mesos::decode_protobuf(response->body, *answer);
    // On a later turn, since the next request replaces this one.
    lane_.after(Duration(), scope_.wrap([this, then, answer, is_read] {
      is_read ? then(answer) : finish(nullptr);
    }));
  };
  call_ = http_.request(*master, std::move(request), within, scope_.wrap(hear));
}

void AgentSnapshots::read_agents(const Answer& answer) {
  const auto snapshot = std::make_shared<forecast::Snapshot>();
  snapshot->asked_at = *asked_at_;
  turns_.run([this, answer, snapshot, next = 0]() mutable {
    lane_.working_on("a snapshot of the agents");
    if (next == answer->get_agents().agents_size()) {
      std::ranges::stable_sort(snapshot->nodes, {}, &placement::Node::name);
      // In a step of its own, since those who wait copy what runs on every agent.
      lane_.after(Duration(), scope_.wrap([this, snapshot] {
        lane_.working_on("the start of a forecast");
        finish(snapshot);
      }));
      return false;
    }
    const ListedAgent& agent = answer->get_agents().agents(next++);
    const std::string& region = agent.agent_info().domain().fault_domain().region().name();
    // Agents of other regions are never offered to us.
    if (region.empty() || region_.empty() || region == region_) {
      snapshot->nodes.push_back(node_from(agent));
      snapshot->registered_at[agent.agent_info().id().value()] =
          std::max(agent.registered_time().nanoseconds(), agent.reregistered_time().nanoseconds());
    }
    return true;
  });
}

void AgentSnapshots::finish(const forecast::SnapshotPtr& snapshot) {
  last_ = snapshot;
  asked_at_.reset();
  std::vector<std::uint64_t> served;
  for (const auto& [number, waiter] : waiters_) {
    if (snapshot == nullptr || waiter.not_before <= snapshot->asked_at) {
      served.push_back(number);
    }
  }
  for (const std::uint64_t waiter : served) {
    serve(waiter, snapshot);
  }
  if (!waiters_.empty() && !asked_at_) {
    fetch();
  }
}

void AgentSnapshots::serve(std::uint64_t waiter, const forecast::SnapshotPtr& snapshot) {
  if (const auto found = waiters_.extract(waiter); !found.empty()) {
    found.mapped().done(snapshot);
  }
}

}  // namespace synod::services
