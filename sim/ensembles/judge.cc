#include "sim/ensembles/judge.h"

#include <fmt/format.h>

#include "coordination/coordinator/node.h"
#include "orchestration/controllers/ensembles/ensemble_json.h"

namespace synod::sim::ensembles {
namespace {

const paxos::Core* core_in(const SimProcess& process) {
  const auto* node = process.program<coordinator::Node>();
  return node == nullptr || node->engine() == nullptr ? nullptr : node->engine()->core();
}

// By its directory, "/work/members/zk-1767225601000-1/zoo.cfg".
std::uint32_t server_number(const SimProcess& process) {
  const std::string& path = process.argv.back();
  return static_cast<std::uint32_t>(std::stoul(path.substr(path.rfind('-') + 1)));
}

}  // namespace

bool Judge::look() {
  const std::vector<SimProcess*> servers = processes_(member_process);
  for (const SimProcess* server : servers) {
    lived_[server_number(*server)] = world_.now();
  }
  const bool has_new_voters = read_voters(servers);
  if (!read_record(processes_("coordinator")) && !has_new_voters) {
    return false;
  }
  for (const auto& member : record_ ? record_->retired : decltype(record_->retired)()) {
    if (voters_.contains(member.id)) {
      find(fmt::format("Q3: the data of voter {} is being deleted", member.id));
    }
  }
  return true;
}

bool Judge::read_voters(const std::vector<SimProcess*>& servers) {
  const paxos::Core* newest = nullptr;
  for (const SimProcess* server : servers) {
    if (const paxos::Core* core = core_in(*server);
        core != nullptr && core->chosen().value() > voters_slot_) {
      voters_slot_ = core->chosen().value();
      newest = core;
    }
  }
  if (newest == nullptr) {
    return false;
  }
  std::set<std::uint32_t> now;
  for (const paxos::Member& member : newest->membership().members()) {
    const std::uint32_t id = member.node.value();
    if (member.observer) {
      continue;
    }
    now.insert(id);
    if (!voters_.empty() && !voters_.contains(id) && !has_lived_since(id, proposed_at_)) {
      find(fmt::format("Q2: server {} got a vote while it was down", id));
    }
  }
  const bool differs = now != voters_;
  changes_ += differs && !voters_.empty() ? 1 : 0;
  voters_ = std::move(now);
  return differs;
}

bool Judge::read_record(const std::vector<SimProcess*>& servers) {
  const znode::Node* newest = nullptr;
  for (const SimProcess* server : servers) {
    const znode::Node* node =
        core_in(*server) == nullptr
            ? nullptr
            : server->program<coordinator::Node>()->shared().state.tree().find(
                  "/mesos.services/@ensemble.zk");
    if (node != nullptr && node->mzxid > record_zxid_) {
      record_zxid_ = node->mzxid;
      newest = node;
    }
  }
  const auto now = services::ensemble_from_record(newest == nullptr ? "" : Bytes(newest->data()));
  if (!now) {
    return false;
  }
  if (record_ && now->restarting != 0 && now->restarting != record_->restarting) {
    ++restarts_;
    for (const std::uint32_t id : voters_) {
      if (id != now->restarting && !has_lived_since(id, record_at_)) {
        find(fmt::format("Q1: member {} is restarted while voter {} is down", now->restarting, id));
      }
    }
  }
  // The request follows a look that begins once this is stored.
  if (now->proposed && (!record_ || now->proposed != record_->proposed)) {
    proposed_at_ = world_.now();
  }
  ++steps_;
  record_ = *now;
  record_at_ = world_.now();
  return true;
}

// Both moments are known to within one look.
bool Judge::has_lived_since(std::uint32_t id, Instant since) const {
  const auto lived = lived_.find(id);
  return lived != lived_.end() && lived->second + look_interval * 2 >= since;
}

void Judge::on_terminated(const SimProcess& member) {
  look();
  const std::uint32_t id = server_number(member);
  if (record_ && voters_.contains(id) && record_->restarting != id) {
    find(fmt::format("Q4: voter {} is stopped by its agent", id));
  }
}

void Judge::find(const std::string& what) {
  if (findings_.empty()) {
    findings_.push_back(fmt::format("quorum: {}, at {} ms", what, world_.now().millis()));
  }
}

std::string Judge::summary() const {
  return fmt::format("{} steps, {} restarts, {} changes of voters", steps_, restarts_, changes_);
}

}  // namespace synod::sim::ensembles
