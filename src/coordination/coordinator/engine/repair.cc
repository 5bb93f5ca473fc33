#include "coordination/coordinator/engine/repair.h"

#include <fmt/format.h>

#include "coordination/coordinator/messages/log_records.h"

namespace synod::coordinator {
namespace {

// Tickets of reads for others; those of replay, applier and transfers lie elsewhere.
constexpr std::uint64_t repair_ticket_base = std::uint64_t{1} << 61;
constexpr std::size_t give_size_bytes = 1 << 20;
constexpr Duration ask_interval = Duration::millis(200);

}  // namespace

// ---- our own log

void Repair::need(RepairNeeds needs) {
  needs_ = std::move(needs);
  if (asks_ && needs_->helped) {
    rounds_ = 0;
    ask(true);
  }
}

void Repair::begin() {
  asks_ = true;
  ask_later();
}

void Repair::end() {
  asks_ = false;
  needs_.reset();
  reads_.clear();
}

std::string Repair::missing() const {
  return needs_->first == needs_->through
             ? fmt::format("slot {}", needs_->first.value())
             : fmt::format("slots {}-{}", needs_->first.value(), needs_->through.value());
}

std::pair<ClusterId, Incarnation> Repair::identity() const {
  const bool known = needs_.has_value() && needs_->identity.has_value();
  return known ? std::pair(needs_->identity->cluster, needs_->identity->incarnation)
               : std::pair(ClusterId(), Incarnation());
}

void Repair::ask_later() {
  if (std::exchange(armed_, true)) {
    return;
  }
  lane_.after(ask_interval, scope_.wrap([this] {
    armed_ = false;
    if (asks_) {
      ask(false);
      ask_later();
    }
  }));
}

// The same peer again, if it helped; else the next one that is there.
void Repair::ask(bool same) {
  if (owner_.receiving()) {
    return;
  }
  if (!same || !owner_.is_peer(asked_)) {
    const NodeId next = owner_.next_peer(asked_);
    if (next == NodeId()) {
      return;
    }
    const bool all_were_asked = next <= asked_;
    if (all_were_asked && ++rounds_ % 25 == 2) {
      lane_.log().error("engine", "{} cannot be read here, and no reachable peer has them",
                        missing());
    }
    asked_ = next;
  }
  owner_.send(asked_, peer::RepairAsk{needs_->first, needs_->through, needs_->snapshot});
}

void Repair::hear(const peer::RepairGive& m) {
  if (!asks_) {
    return;
  }
  RepairSlots slots;
  slots.before_chain = m.before.value();
  slots.chosen = m.chosen;
  slots.log_first = m.log_first;
  slots.snapshot = m.snapshot;
  Slot slot = m.first;
  for (const paxos::Entry& entry : m.entries) {
    slots.slots.push_back(storage::SlotValue{slot, {}, 0, encode_entry(entry)});
    slot = slot.next();
  }
  owner_.journal(std::move(slots));
}

// ---- others'

void Repair::hear(NodeId from, const peer::RepairAsk& m) {
  const std::uint64_t ticket = repair_ticket_base | ++last_ticket_;
  reads_[ticket] = from;
  owner_.journal(ReadLog{ticket, m.first, m.through, give_size_bytes});
}

bool Repair::give(const LogRead& read, Slot chosen) {
  auto it = reads_.find(read.ticket);
  if (it == reads_.end()) {
    return false;
  }
  const NodeId to = it->second;
  reads_.erase(it);
  peer::RepairGive give;
  give.chosen = chosen;
  give.log_first = read.log_first;
  give.snapshot = read.snapshot;
  if (!read.error.has_value() && !read.slots.empty()) {
    give.first = read.slots.front().slot;
    give.before = paxos::Chain(read.before_chain);
    for (const storage::SlotValue& slot : read.slots) {
      Result<paxos::RecoveredEntry> entry = to_paxos(slot);
      if (!entry) {
        break;
      }
      give.entries.push_back(std::move(entry).value().entry);
    }
  }
  owner_.send(to, std::move(give));
  return true;
}

}  // namespace synod::coordinator
