#include "sim/operations/checker.h"

#include <fmt/format.h>

#include "coordination/coordinator/engine/engine.h"
#include "orchestration/controllers/volumes/operation_json.h"
#include "sim/program/parts.h"

namespace synod::sim::stored_operations {
namespace {

namespace volume_ops = services::volume_ops;

// A master's probe of the coordinators is never older.
constexpr Duration probe_age_max = Duration::seconds(5);

bool touches_data(const volume_ops::Operation& operation) {
  return operation.step == volume_ops::Step::copying ||
         operation.step == volume_ops::Step::committing;
}

}  // namespace

std::string leading_candidate(Cluster& cluster, const char* epoch) {
  const std::string text = cluster.read(epoch);
  const std::size_t at = text.find('/');
  return at == std::string::npos ? "" : text.substr(at, text.find('\n', at) - at);
}

void Checker::find(const std::string& what) {
  if (findings_.empty()) {
    findings_.push_back(fmt::format("operations: {}, at {} ms", what, world_.now().millis()));
  }
}

const znode::Node* Checker::changed(const std::string& path) {
  const znode::Node* node = cluster_.find(path);
  return node != nullptr && std::exchange(zxids_[path], node->mzxid) != node->mzxid ? node
                                                                                    : nullptr;
}

void Checker::look() {
  const coordinator::Node* newest = cluster_.newest();
  if (newest == nullptr) {
    return;
  }
  check_voters(*newest);
  if (const Zxid last = newest->shared().state.last_zxid(); std::exchange(seen_, last) == last) {
    return;
  }
  if (const znode::Node* node = changed("/mesos.rights/nodes")) {
    changes_.of_nodes = true;
    take(nodes::decode_nodes(std::string(node->data())).value_or({}).records);
    const std::string& writer = writers_[std::string(node->data())];
    if (!writer.empty() && cluster_.find(writer) == nullptr &&
        node->mzxid > cluster_.find("/mesos")->pzxid()) {
      find("C4: a deposed master has written the node records");
    }
  }
  if (const znode::Node* node = changed("/mesos.services/@volumes")) {
    changes_.of_volumes = true;
    volumes_ = volume_ops::decode_records(Bytes(node->data())).value_or({});
  }
  if (const znode::Node* node = changed("/mesos.rights/locks")) {
    grants_ = operations::decode_grants(Bytes(node->data())).value_or({});
    if (const std::string wrong = operations::check(grants_); !wrong.empty()) {
      find("C6: " + wrong);
    }
  }
  check_exclusion();
}

// A drain that becomes a removal is past its first step before it has a lock.
void Checker::take(nodes::Records records) {
  std::erase_if(being_removed_, [&](const auto& one) { return !records.operations.contains(one); });
  for (const auto& [agent, now] : records.operations) {
    const auto before = nodes_.operations.find(agent);
    if (before != nodes_.operations.end() && before->second.removes &&
        now.step > before->second.step) {
      being_removed_.insert(agent);
    }
  }
  nodes_ = std::move(records);
}

void Checker::check_exclusion() {
  for (const auto& [id, operation] : volumes_.operations) {
    for (const volume_ops::Part& part : operation.parts) {
      if (touches_data(operation) &&
          (being_removed_.contains(part.to_agent) || being_removed_.contains(part.from_agent))) {
        find("C1: a node is being removed during a transfer of the volume of " + operation.app);
      }
    }
  }
}

void Checker::check_voters(const coordinator::Node& newest) {
  std::set<std::uint32_t> wanted;
  for (const Cluster::Node& node : cluster_.nodes()) {
    wanted.insert(node.is_removed ? 0 : node.number);
    if (node.machine->powered()) {
      lived_[node.started] = world_.now();
    }
  }
  std::set<std::uint32_t> now;
  for (const paxos::Member& member : newest.engine()->core()->membership().members()) {
    if (!member.observer) {
      now.insert(member.node.value());
    }
  }
  const bool lost_living = std::ranges::any_of(
      voters_, [&](std::uint32_t id) { return !now.contains(id) && lived_[id] == world_.now(); });
  for (const std::uint32_t id : now) {
    if (!wanted.contains(id)) {
      find(fmt::format("C5: voter {} is told to stop", id));
    } else if (lost_living && world_.now() - lived_[id] > probe_age_max) {
      find(fmt::format("C5: a living voter is removed while voter {} is down", id));
    }
  }
  voter_changes_ += !voters_.empty() && now != voters_ ? 1 : 0;
  voters_ = std::move(now);
}

void Checker::check_cores() {
  for (const char* role : {"master", "services", "agent"}) {
    for (const SimProcess* process : cluster_.processes(role)) {
      if (const std::string wrong = check_core_of(*process); !wrong.empty()) {
        find(fmt::format("C6: {} on {}: {}", role, process->machine().name(), wrong));
      }
    }
  }
  if (const coordinator::Node* newest = cluster_.newest()) {
    if (const auto wrong = newest->engine()->core()->check()) {
      find("C6: " + *wrong);
    }
  }
}

bool Checker::on_sent(std::uint64_t connection, ByteView piece) {
  constexpr std::size_t record_size_max = 4000;
  Bytes& bytes = sent_[connection];
  bytes.erase(0, bytes.size() - std::min(bytes.size(), record_size_max));
  bytes += piece;
  const std::size_t at = bytes.find(R"({"format":1,"managed")");
  int depth = 0;
  for (std::size_t i = at; i < bytes.size(); ++i) {
    depth += bytes[i] == '{' ? 1 : bytes[i] == '}' ? -1 : 0;
    if (depth == 0) {
      writers_[bytes.substr(at, i + 1 - at)] = leading_candidate(cluster_, master_epoch);
      bytes.clear();
      return true;
    }
  }
  return false;
}

void Checker::on_start(const std::string& instance) {
  look();
  for (const auto& [id, operation] : volumes_.operations) {
    for (const volume_ops::Part& part : operation.parts) {
      if (touches_data(operation) && operation.stops &&
          instance == fmt::format("{}.{}", operation.app, part.instance)) {
        find(fmt::format("C2: {} starts during its volume {}", instance, name_of(operation.kind)));
      }
    }
  }
}

void Checker::on_commit(const std::string& upload) {
  look();
  const bool is_stored = std::ranges::any_of(volumes_.operations, [&upload](const auto& one) {
    return one.second.step >= volume_ops::Step::committing &&
           (std::ranges::contains(one.second.parts, upload, &volume_ops::Part::upload) ||
            std::ranges::contains(one.second.parts, upload, &volume_ops::Part::copy));
  });
  if (!is_stored) {
    find("C3: an upload is committed before that step is stored");
  }
}

}  // namespace synod::sim::stored_operations
