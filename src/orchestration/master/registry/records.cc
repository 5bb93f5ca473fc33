#include "orchestration/master/registry/records.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/master/protocol/scheduler_calls.h"
#include "orchestration/master/registry/policy_records.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/registry.pb.h"
#include "orchestration/mesos/splice.h"
#include "orchestration/mesos/v1.h"
#include "platform/base/checksum.h"

namespace synod::master {

namespace {

namespace wire = mesos::registry;

// To know about how large a node is.
constexpr std::size_t happening_size_usual = 128;

wire::Agent agent_from(ByteView bytes) {
  wire::Agent agent;
  const auto read = mesos::decode_protobuf(bytes, agent);
  SYNOD_CHECK(read);  // our own bytes
  return agent;
}

// Empty if it has no attribute `name`.
std::string name_of(const wire::Agent& agent) {
  ::mesos::v1::AgentInfo info;
  if (info.ParsePartialFromString(agent.info())) {
    for (const auto& attribute : info.attributes()) {
      if (attribute.name() == "name" && attribute.has_text()) {
        return attribute.text().value();
      }
    }
  }
  return "";
}

core::AgentRecord record_of(const wire::Agent& agent) {
  return {{agent.id()},
          agent.hostname(),
          agent.ip(),
          agent.port(),
          agent.info(),
          agent.has_user_credential() ? std::optional(agent.user_credential()) : std::nullopt,
          name_of(agent),
          agent.release()};
}

core::LostAgentRecord lost_record_of(const wire::Agent& agent) {
  const std::string own = name_of(agent);
  const std::string name = own.empty() ? agent.hostname() : own;
  return {{agent.id()}, {agent.since_ms()}, name,           agent.hostname(),
          agent.ip(),   agent.port(),       agent.release()};
}

core::Drain drain_of(const wire::Agent::Drain& drain) {
  core::Drain out;
  out.ends_tasks = drain.ends_tasks();
  if (drain.has_grace_max_ms()) {
    out.grace_max = Duration::millis(static_cast<std::int64_t>(drain.grace_max_ms()));
  }
  out.mark_gone = drain.mark_gone();
  out.since = {drain.since_ms()};
  return out;
}

void fill(const core::Drain& drain, wire::Agent::Drain& out) {
  out.Clear();
  out.set_ends_tasks(drain.ends_tasks);
  if (drain.grace_max) {
    out.set_grace_max_ms(static_cast<std::uint64_t>(drain.grace_max->millis()));
  }
  out.set_mark_gone(drain.mark_gone);
  out.set_since_ms(drain.since.millis);
}

void fill(const core::AgentRecord& record, wire::Agent& agent) {
  agent.set_state(wire::Agent::ADMITTED);
  agent.clear_since_ms();
  agent.set_hostname(record.hostname);
  agent.set_ip(record.ip);
  agent.set_port(record.port);
  agent.set_info(record.bytes);
  record.release.empty() ? agent.clear_release() : agent.set_release(record.release);
  if (record.user_credential) {
    agent.set_user_credential(*record.user_credential);
  }
}

bool lies_below(const std::string& path, std::string_view parent) {
  return path.size() > parent.size() && path.compare(0, parent.size(), parent) == 0 &&
         path[parent.size()] == '/';
}

}  // namespace

// Agents as they are written: a bucket is written whole each time that one of its agents changes,
// so the others must cost no more than a copy.
struct Records::Agents {
  struct Bucket {
    std::map<std::string, Bytes> agents;  // by id: the order in which they are written
    std::size_t size = 0;                 // of all
  };

  void put(const std::string& path, const wire::Agent& agent) {
    Bucket& bucket = buckets[path];
    Bytes& bytes = bucket.agents[agent.id()];
    bucket.size -= bytes.size();
    bytes = mesos::encode_protobuf(agent);
    bucket.size += bytes.size();
  }
  void remove(const std::string& path, const std::string& id) {
    Bucket& bucket = buckets[path];
    const auto found = bucket.agents.find(id);
    if (found != bucket.agents.end()) {
      bucket.size -= found->second.size();
      bucket.agents.erase(found);
    }
  }

  std::map<std::string, Bucket> buckets;  // by path
};

std::string bucket_path(const core::AgentId& agent) {
  return fmt::format("{}/{:02x}", agents_path, hash64(agent.value) % agent_buckets);
}

std::string framework_path(const core::FrameworkId& framework) {
  return std::string(frameworks_path) + '/' + framework.value;
}

Bytes encode(const ChangeRecord& record) {
  wire::LastChange out;
  out.set_master_id(record.master_id);
  out.set_number(record.number);
  return mesos::encode_protobuf(out);
}

Result<ChangeRecord> read_change(ByteView bytes) {
  wire::LastChange read;
  SYNOD_TRY(mesos::decode_protobuf(bytes, read));
  return ChangeRecord{read.master_id(), read.number()};
}

Records::Records() : agents_(std::make_unique<Agents>()) {}
Records::~Records() = default;

Status Records::load(const std::string& path, ByteView bytes) {
  existing_.insert(path);
  if (lies_below(path, agents_path)) {
    wire::AgentBucket bucket;
    SYNOD_TRY(mesos::decode_protobuf(bytes, bucket));
    for (const auto& agent : bucket.agents()) {
      agents_->put(path, agent);
    }
  } else if (lies_below(path, frameworks_path)) {
    wire::Framework framework;
    SYNOD_TRY(mesos::decode_protobuf(bytes, framework));
    frameworks_[path] = {{framework.id()},
                         static_cast<core::FrameworkRecord::State>(framework.state()),
                         {framework.since_ms()},
                         framework_info_of(framework.info())};
  } else if (path == weights_path) {
    wire::Weights weights;
    SYNOD_TRY(mesos::decode_protobuf(bytes, weights));
    for (const auto& weight : weights.weights()) {
      weights_.push_back({weight.role(), weight.milli()});
    }
  } else if (path == quotas_path) {
    SYNOD_TRY_ASSIGN(quotas_, read_quotas(bytes));
  } else if (path == maintenance_path) {
    SYNOD_TRY_ASSIGN(maintenance_, read_maintenance(bytes));
  } else if (path == events_path) {
    wire::Events events;
    SYNOD_TRY(mesos::decode_protobuf(bytes, events));
    for (const auto& event : events.events()) {
      happenings_.push_back({{event.at_ms()}, event.kind(), event.text()});
    }
  } else if (path == reign_path) {
    wire::Reign reign;
    SYNOD_TRY(mesos::decode_protobuf(bytes, reign));
    reign_ = ReignRecord{reign.master_id(),
                         reign.address(),
                         MasterEpoch(reign.epoch()),
                         {reign.elected_at_ms()},
                         Duration::millis(reign.session_timeout_ms())};
  }
  return {};
}

core::RegistrySnapshot Records::snapshot() const {
  core::RegistrySnapshot out;
  for (const auto& bucket : agents_->buckets) {
    for (const auto& [id, bytes] : bucket.second.agents) {
      const wire::Agent agent = agent_from(bytes);
      if (agent.has_drain()) {
        out.drains[{id}] = drain_of(agent.drain());
      }
      if (!agent.has_user_credential() || !agent.user_credential().empty()) {
        out.unverified_agents[{id}] = agent.user_credential();
      }
      switch (agent.state()) {
        case wire::Agent::ADMITTED: out.admitted.push_back(record_of(agent)); break;
        case wire::Agent::UNREACHABLE: out.unreachable.push_back(lost_record_of(agent)); break;
        case wire::Agent::GONE: out.gone.push_back(lost_record_of(agent)); break;
        case wire::Agent::UNKNOWN: break;
      }
    }
  }
  for (const auto& framework : frameworks_) {
    out.frameworks.push_back(framework.second);
  }
  out.weights = weights_;
  out.quotas = quotas_;
  out.maintenance = maintenance_;
  return out;
}

// Of an agent that has been removed meanwhile there is nothing to say.
void Records::apply(const core::PutDrain& change, std::set<std::string>& dirty) {
  const std::string path = bucket_path(change.agent);
  const auto& known = agents_->buckets[path].agents;
  const auto found = known.find(change.agent.value);
  if (found == known.end()) {
    return;
  }
  wire::Agent agent = agent_from(found->second);
  if (change.drain) {
    fill(*change.drain, *agent.mutable_drain());
  } else {
    agent.clear_drain();
  }
  agents_->put(path, agent);
  dirty.insert(path);
}

void Records::apply(const core::PutQuotas& change, std::set<std::string>& dirty) {
  quotas_ = change.quotas;
  dirty.insert(quotas_path);
}

void Records::apply(const core::PutMaintenance& change, std::set<std::string>& dirty) {
  maintenance_ = change.maintenance;
  dirty.insert(maintenance_path);
}

void Records::apply(const core::ToRegistry& change, std::set<std::string>& dirty) {
  // Fields that this release does not know stay in the record.
  auto edit = [this, &dirty](const core::AgentId& id, const auto& how) {
    const std::string path = bucket_path(id);
    dirty.insert(path);
    const auto& known = agents_->buckets[path].agents;
    const auto found = known.find(id.value);
    wire::Agent agent = found == known.end() ? wire::Agent() : agent_from(found->second);
    agent.set_id(id.value);
    how(agent);
    agents_->put(path, agent);
  };
  auto admit = [&edit](const core::AgentRecord& record) {
    edit(record.id, [&record](wire::Agent& agent) { fill(record, agent); });
  };
  auto lose = [&edit](const core::AgentId& id, wire::Agent::State state, WallTime since) {
    edit(id, [&](wire::Agent& agent) {
      agent.set_state(state);
      agent.set_since_ms(since.millis);
    });
  };
  struct Apply {
    Records& records;
    std::set<std::string>& dirty;
    decltype(admit)& admit_agent;
    decltype(lose)& lose_agent;

    void operator()(const core::AdmitAgent& body) const { admit_agent(body.agent); }
    void operator()(const core::MarkReachable& body) const { admit_agent(body.agent); }
    void operator()(const core::MarkUnreachable& body) const {
      lose_agent(body.agent, wire::Agent::UNREACHABLE, body.since);
    }
    void operator()(const core::MarkGone& body) const {
      lose_agent(body.agent, wire::Agent::GONE, body.since);
    }
    void operator()(const core::RemoveAgent& body) const {
      const std::string path = bucket_path(body.agent);
      records.agents_->remove(path, body.agent.value);
      dirty.insert(path);
    }
    void operator()(const core::PutDrain& body) const { records.apply(body, dirty); }
    void operator()(const core::PutFramework& body) const {
      const std::string path = framework_path(body.framework.id);
      records.frameworks_[path] = body.framework;
      dirty.insert(path);
    }
    void operator()(const core::RemoveFramework& body) const {
      const std::string path = framework_path(body.framework);
      records.frameworks_.erase(path);
      dirty.insert(path);
    }
    void operator()(const core::ConfirmLeadership&) const {}
    void operator()(const core::PutWeights& body) const {
      records.weights_ = body.weights;
      dirty.insert(weights_path);
    }
    void operator()(const core::PutQuotas& body) const { records.apply(body, dirty); }
    void operator()(const core::PutMaintenance& body) const { records.apply(body, dirty); }
  };
  std::visit(Apply{*this, dirty, admit, lose}, change.body);
}

void Records::apply(const Happening& happening, std::set<std::string>& dirty) {
  happenings_.push_back(happening);
  while (happenings_.size() > happenings_max) {
    happenings_.pop_front();
  }
  dirty.insert(events_path);
}

void Records::apply(const ReignRecord& reign, std::set<std::string>& dirty) {
  reign_ = reign;
  dirty.insert(reign_path);
}

Records::Place Records::place_after(const core::ToRegistry& change) const {
  constexpr std::size_t numbers_size = 64;  // tags, lengths, states and times of one record
  struct Look {
    const Records& records;

    Place with_agent(const core::AgentRecord& agent) const {
      Place out{bucket_path(agent.id), agent.id.value.size() + agent.hostname.size() +
                                           agent.ip.size() + agent.bytes.size() +
                                           agent.user_credential.value_or("").size() +
                                           agent.release.size() + numbers_size};
      const auto bucket = records.agents_->buckets.find(out.path);
      if (bucket != records.agents_->buckets.end()) {
        const auto known = bucket->second.agents.find(agent.id.value);
        out.size +=
            bucket->second.size - (known == bucket->second.agents.end() ? 0 : known->second.size());
      }
      return out;
    }
    Place unchanged(std::string path) const {
      const std::size_t size = records.size_of(path);
      return {std::move(path), size};
    }

    Place operator()(const core::AdmitAgent& body) const { return with_agent(body.agent); }
    Place operator()(const core::MarkReachable& body) const { return with_agent(body.agent); }
    Place operator()(const core::MarkUnreachable& body) const {
      return unchanged(bucket_path(body.agent));
    }
    Place operator()(const core::MarkGone& body) const {
      return unchanged(bucket_path(body.agent));
    }
    Place operator()(const core::RemoveAgent& body) const {
      return unchanged(bucket_path(body.agent));
    }
    Place operator()(const core::PutDrain& body) const {
      return unchanged(bucket_path(body.agent));
    }
    Place operator()(const core::PutFramework& body) const {
      return {framework_path(body.framework.id),
              body.framework.id.value.size() + body.framework.info.bytes.size() + numbers_size};
    }
    Place operator()(const core::RemoveFramework&) const { return {}; }
    Place operator()(const core::PutWeights& body) const {
      Place out{weights_path, 0};
      for (const core::WeightRecord& weight : body.weights) {
        out.size += weight.role.size() + numbers_size;
      }
      return out;
    }
    Place operator()(const core::PutQuotas& body) const {
      return {quotas_path, quotas_to_bytes(body.quotas).size()};
    }
    Place operator()(const core::PutMaintenance& body) const {
      return {maintenance_path, maintenance_to_bytes(body.maintenance).size()};
    }
    Place operator()(const core::ConfirmLeadership&) const { return {}; }
  };
  return std::visit(Look{*this}, change.body);
}

std::optional<Bytes> Records::node(const std::string& path) const {
  if (lies_below(path, agents_path)) {
    Bytes out;
    const auto bucket = agents_->buckets.find(path);
    if (bucket != agents_->buckets.end()) {
      constexpr std::size_t tag_and_size = 4;
      out.reserve(bucket->second.size + bucket->second.agents.size() * tag_and_size);
      for (const auto& [id, bytes] : bucket->second.agents) {
        mesos::append_field(out, wire::AgentBucket::kAgentsFieldNumber, bytes);
      }
    }
    return out;
  }
  if (lies_below(path, frameworks_path)) {
    const auto framework = frameworks_.find(path);
    if (framework == frameworks_.end()) {
      return std::nullopt;
    }
    wire::Framework out;
    out.set_id(framework->second.id.value);
    out.set_state(static_cast<wire::Framework::State>(framework->second.state));
    out.set_since_ms(framework->second.since.millis);
    const auto read = mesos::decode_protobuf(framework->second.info.bytes, *out.mutable_info());
    SYNOD_CHECK(read);  // our own bytes
    return mesos::encode_protobuf(out);
  }
  if (path == weights_path) {
    wire::Weights out;
    for (const auto& weight : weights_) {
      auto* added = out.add_weights();
      added->set_role(weight.role);
      added->set_milli(weight.weight);
    }
    return mesos::encode_protobuf(out);
  }
  if (path == quotas_path) {
    return quotas_to_bytes(quotas_);
  }
  if (path == maintenance_path) {
    return maintenance_to_bytes(maintenance_);
  }
  if (path == reign_path) {
    if (!reign_) {
      return std::nullopt;
    }
    wire::Reign out;
    out.set_master_id(reign_->master_id);
    out.set_address(reign_->address);
    out.set_epoch(reign_->epoch.value());
    out.set_elected_at_ms(reign_->elected_at.millis);
    out.set_session_timeout_ms(reign_->session_timeout.millis());
    return mesos::encode_protobuf(out);
  }
  wire::Events out;
  for (const Happening& happening : happenings_) {
    auto* added = out.add_events();
    added->set_at_ms(happening.at.millis);
    added->set_kind(happening.kind);
    added->set_text(happening.text);
  }
  return mesos::encode_protobuf(out);
}

std::size_t Records::size_of(const std::string& path) const {
  if (path == events_path) {
    return happenings_.size() * happening_size_usual;
  }
  const auto bucket = agents_->buckets.find(path);
  if (bucket == agents_->buckets.end()) {
    return node(path).value_or(Bytes()).size();
  }
  return bucket->second.size;
}

void Records::written(const std::set<std::string>& paths) {
  for (const std::string& path : paths) {
    if (lies_below(path, frameworks_path) && !frameworks_.contains(path)) {
      existing_.erase(path);
    } else {
      existing_.insert(path);
    }
  }
}

}  // namespace synod::master
