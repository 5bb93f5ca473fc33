#include "coordination/coordinator/etcd/key_edge.h"

#include <algorithm>

#include "platform/ports/entropy.h"

namespace synod::coordinator::etcd {
namespace {

using keyspace::Failure;

constexpr std::size_t window_writes_max = 1024;
constexpr std::size_t window_bytes_max = 1 << 20;  // one write may pass it
constexpr std::size_t barriers_max = 65536;
constexpr Duration request_timeout = Duration::seconds(7);  // etcd's
constexpr Duration retry_after = Duration::seconds(1);
// A gap is reported once for each write behind it.
constexpr Duration gap_quiet = Duration::millis(20);
constexpr Duration leader_grace = Duration::seconds(3);

keyspace::Outcome failed(Failure failure) {
  keyspace::Outcome outcome;
  outcome.failure = failure;
  return outcome;
}

SessionId new_writer(ports::Lane& lane) {
  return SessionId(static_cast<std::int64_t>(lane.entropy().next() | 1));
}

}  // namespace

KeyEdge::KeyEdge(KeyEdgePorts ports)
    : ports_(std::move(ports)), writer_(new_writer(lane())), served_at_(lane().now()) {}

etcdwire::Header KeyEdge::header(keyspace::Revision revision) const {
  etcdwire::Header made = header_;
  made.revision = revision;
  return made;
}

void KeyEdge::propose_setting(const std::string& name, const std::string& value) const {
  znode::Command command;
  command.request = znode::UpdateSettings{{{name, value}}};
  static_cast<void>(ports_.engine.try_send(
      Submit{.edge = ports_.inbox, .command = znode::encode_command(command)}));
}

void KeyEdge::change_members(zkwire::ReconfigRequest request, Judged done) {
  znode::Command command;
  command.session = new_writer(lane());
  command.request = znode::Reconfigure{std::move(request)};
  changes_[command.session] = {std::move(done), lane().now() + request_timeout};
  tell_engine(Submit{
      .edge = ports_.inbox, .session = command.session, .command = znode::encode_command(command)});
}

void KeyEdge::end_change(SessionId id, std::optional<zkwire::Code> verdict) {
  if (const auto ended = changes_.extract(id)) {
    ended.mapped().done(verdict);
  }
}

// --- the inbox

void KeyEdge::pump() {
  std::vector<InboxItem> items;
  {
    Shared& shared = ports_.shared;
    const ports::ReadHold hold(shared.gate, ports_.place);
    items.swap(shared.inboxes[ports_.inbox].items);
    const keyspace::Store* keys = shared.state.keys();
    header_ = {shared.view.cluster.value(), shared.view.self.value(),
               keys == nullptr ? 1 : keys->history().revision(),
               static_cast<std::uint64_t>(shared.state.last_zxid().value()) >> 32};
  }
  for (const InboxItem& item : items) {
    process(item);
  }
  submit();
}

void KeyEdge::process(const InboxItem& item) {
  if (const auto* applied = std::get_if<KeysApplied>(&item)) {
    if (applied->writer == writer_) {
      decide(applied->sequence.value(), *applied->outcome);
    }
  } else if (const auto* synced = std::get_if<Synced>(&item)) {
    if (synced->ok) {
      has_caught_up_ = true;
      end_round(synced->ticket, Failure::none);
    } else if (const auto round = rounds_.find(synced->ticket); round != rounds_.end()) {
      round->second.ask_again = lane().now();
    }
  } else if (const auto* ignored = std::get_if<Applied>(&item)) {
    if (ignored->session == writer_) {  // a NoOp took its place: engine/keys.cc
      replace_writer(Failure::older_member);
    }
    end_change(ignored->session, ignored->outcome.code);
  } else if (std::holds_alternative<PathRenewed>(item) ||
             std::holds_alternative<StateReplaced>(item)) {
    if (planted() == PlantedKeyBug::write_resent_as_new) {
      renumber();
    }
    resubmit();
    for (auto& [ticket, round] : rounds_) {
      ask(ticket, round);
    }
  }
}

void KeyEdge::tick() {
  const Instant now = lane().now();
  const auto [serving, leader] = read_shared(
      [](const Shared& shared) { return std::pair(shared.view.serving, shared.view.leader); });
  served_at_ = serving ? now : served_at_;
  lost_leader_ = now - served_at_ > leader_grace;
  if (leader != NodeId() && leader != std::exchange(leader_, leader)) {
    ++leaders_seen_;
  }
  expire_writes(now);
  const auto is_late = [now](const auto& change) { return change.second.deadline <= now; };
  for (auto late = std::ranges::find_if(changes_, is_late); late != changes_.end();
       late = std::ranges::find_if(changes_, is_late)) {
    end_change(late->first, std::nullopt);
  }
  if (!window_.empty() && now >= resubmit_at_) {
    resubmit();
  }
  while (!rounds_.empty() && rounds_.begin()->second.deadline <= now) {
    end_round(rounds_.begin()->first, Failure::timed_out);
  }
  for (auto& [ticket, round] : rounds_) {
    if (round.ask_again <= now) {
      ask(ticket, round);
    }
  }
}

// --- writes

void KeyEdge::write(const keyspace::Command& command, Written done, std::string_view task) {
  Write write{keyspace::encode(command), std::move(done), lane().now() + request_timeout};
  if (waiting_.empty() && has_room()) {
    enter_window(std::move(write));
  } else if (waiting_.has_room(task, write.command.size())) {
    waiting_.push(task, std::move(write));
  } else {
    return write.done(failed(Failure::too_many_requests));
  }
  submit();
}

Bytes KeyEdge::numbered(std::uint64_t sequence, Bytes command) const {
  return znode::encode_command(
      {writer_, Generation(), Sequence(sequence), {}, znode::KeyCommand{std::move(command)}});
}

bool KeyEdge::has_room() const {
  return window_.size() < window_writes_max && window_bytes_ < window_bytes_max;
}

void KeyEdge::enter_window(Write write) {
  if (window_.empty()) {
    resubmit_at_ = lane().now() + retry_after;
  }
  write.command = numbered(first_ + window_.size(), std::move(write.command));
  window_bytes_ += write.command.size();
  window_.push_back(std::move(write));
}

void KeyEdge::submit() {
  while (!waiting_.empty() && has_room()) {
    enter_window(waiting_.pop());
  }
  while (submitted_ < window_.size() &&
         ports_.engine.try_send(Submit{.edge = ports_.inbox,
                                       .session = writer_,
                                       .sequence = Sequence(first_ + submitted_),
                                       .command = window_[submitted_].command})) {
    ++submitted_;
  }
}

void KeyEdge::resubmit() {
  resubmitted_ = lane().now();
  resubmit_at_ = resubmitted_ + retry_after;
  submitted_ = 0;
  submit();
}

void KeyEdge::decide(std::uint64_t sequence, const keyspace::Outcome& outcome) {
  using Order = keyspace::Outcome::Order;
  if (sequence < first_ || sequence >= first_ + window_.size()) {
    return;
  }
  if (outcome.order == Order::gap) {
    if (outcome.wanted < first_) {  // the store has forgotten this writer
      replace_writer(Failure::timed_out);
    } else if (lane().now() - resubmitted_ >= gap_quiet) {
      resubmit();
    } else {
      resubmit_at_ = std::min(resubmit_at_, resubmitted_ + gap_quiet);
    }
    return;
  }
  // Outcomes come in order. Those that did not come lie inside a snapshot from another server.
  while (first_ < sequence) {
    finish_first(failed(Failure::timed_out));
  }
  outcome.order == Order::applied ? finish_first(outcome)
                                  : finish_first(failed(Failure::timed_out));
  resubmit_at_ = lane().now() + retry_after;
}

void KeyEdge::finish_first(const keyspace::Outcome& outcome) {
  Write finished = std::move(window_.front());
  window_.pop_front();
  window_bytes_ -= finished.command.size();
  ++first_;
  submitted_ -= submitted_ > 0 ? 1 : 0;
  if (finished.done) {
    writes_failed_ += outcome.failure == Failure::timed_out ? 1 : 0;
    finished.done(outcome);
  }
}

void KeyEdge::replace_writer(Failure why) {
  std::deque<Write> given_up = std::exchange(window_, {});
  writer_ = new_writer(lane());
  first_ = 1;
  window_bytes_ = submitted_ = 0;
  for (Write& one : given_up) {
    if (one.done) {
      ++writes_failed_;
      one.done(failed(why));
    }
  }
}

// The planted bug only.
void KeyEdge::renumber() {
  writer_ = new_writer(lane());
  first_ = 1;
  for (std::size_t i = 0; i < window_.size(); ++i) {
    znode::Command old = znode::decode_command(window_[i].command).value();
    window_[i].command = numbered(first_ + i, std::get<znode::KeyCommand>(old.request).bytes);
  }
}

// A numbered write keeps its number, but not its content: it must not take effect minutes after
// its caller has given up.
void KeyEdge::expire_writes(Instant now) {
  std::vector<Written> late;
  for (std::size_t i = 0; i < window_.size(); ++i) {
    if (window_[i].done && window_[i].deadline <= now) {
      late.push_back(std::exchange(window_[i].done, {}));
      window_bytes_ -= window_[i].command.size();
      window_[i].command = numbered(first_ + i, keyspace::encode({}));
      window_bytes_ += window_[i].command.size();
    }
  }
  waiting_.drop_while([&](Write& write) {
    if (write.deadline <= now) {
      late.push_back(std::move(write.done));
    }
    return write.deadline <= now;
  });
  writes_failed_ += late.size();
  for (Written& done : late) {
    done(failed(Failure::timed_out));
  }
}

// --- barriers

void KeyEdge::barrier(Passed done) {
  if (barriers_ >= barriers_max) {
    return done(Failure::too_many_requests);
  }
  ++barriers_;
  gathered_.push_back(std::move(done));
  if (gathered_.size() == 1) {
    lane().post(scope_.wrap([this] { begin_round(); }));
  }
}

void KeyEdge::barrier(std::string_view task, Passed done) {
  if (task.empty()) {
    return barrier(std::move(done));
  }
  if (barriers_of_tasks_.of(task) >= barriers_max - barriers_) {
    return done(Failure::too_many_requests);
  }
  barrier(
      [hold = barriers_of_tasks_.add(task, 1), done = std::move(done)](Failure failure) mutable {
        hold.reset();
        done(failure);
      });
}

void KeyEdge::begin_round() {
  Round& round = rounds_[++last_ticket_];
  round.waiters.swap(gathered_);
  round.deadline = lane().now() + request_timeout;
  ask(last_ticket_, round);
}

void KeyEdge::ask(std::uint64_t ticket, Round& round) {
  const bool sent = ports_.engine.try_send(SyncRequest{ports_.inbox, ticket});
  round.ask_again = lane().now() + (sent ? retry_after : Duration());
}

void KeyEdge::end_round(std::uint64_t ticket, Failure failure) {
  if (const auto ended = rounds_.extract(ticket)) {
    barriers_ -= ended.mapped().waiters.size();
    for (Passed& done : ended.mapped().waiters) {
      done(failure);
    }
  }
}

}  // namespace synod::coordinator::etcd
