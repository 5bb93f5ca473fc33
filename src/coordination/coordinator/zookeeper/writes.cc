// What a connection does for a write beside handing it on (session_writes.h): the command it
// becomes, its place in the order of answers, its reply.
#include <algorithm>

#include "coordination/coordinator/zookeeper/audit.h"
#include "coordination/coordinator/zookeeper/connection.h"
#include "coordination/coordinator/zookeeper/slow_request.h"
#include "platform/base/check.h"

namespace synod::coordinator {

void EdgeConnection::push_write(const zkwire::RequestHeader& header, zkwire::OpCode op,
                                znode::CommandRequest request, std::vector<Holdings::Hold> growth) {
  SessionWrites::Write write;
  write.sequence = next_sequence_;
  write.op = op;
  write.command = znode::encode_command(
      {session_, generation_, next_sequence_, identities_, std::move(request)});
  write.reads = take_gathered();
  next_sequence_ = next_sequence_.next();
  const std::size_t size_bytes = write.command.size();
  Pending pending;
  pending.kind = Pending::Kind::write;
  pending.header = header;
  pending.number = write.sequence.value();
  pending.since = heard_;
  pending.growth = std::move(growth);
  push(std::move(pending), size_bytes);
  work_->writes.add(std::move(write), heard_);
  submit_more();
}

// The reads that are to be answered before the next write is applied.
SharedEarlyReads EdgeConnection::take_gathered() {
  EarlyReads& reads = work_->gathered;
  if (reads.first + reads.reads.size() <= work_->last_early_answered + 1) {
    reads.reads.clear();
  }
  return reads.reads.empty() ? nullptr
                             : std::make_shared<const EarlyReads>(std::exchange(reads, {}));
}

void EdgeConnection::submit_more() {
  if (phase_ == Phase::opening && !work_->opening.request_sent) {
    send_session_request();
  } else if (phase_ == Phase::open && work_ != nullptr) {
    work_->writes.submit(edge().write_turns(), writer());
  }
}

void EdgeConnection::take_turn() {
  if (phase_ == Phase::open) {
    work_->writes.take_turn(edge().write_turns(), writer());
    end_work();
  }
}

void EdgeConnection::decided(const Applied& item) {
  if (phase_ != Phase::open || item.generation != generation_ || !has_unanswered_writes()) {
    return;
  }
  SessionWrites& writes = work_->writes;
  const SessionWrites::Decision decision = writes.decide(item, edge().write_turns(), writer());
  if (decision.broken != nullptr) {
    close(decision.broken);
  } else if (decision.of_first) {
    Pending& entry = work_->pending[work_->first_open()];
    if (entry.kind == Pending::Kind::early) {
      close("a read queued before a write would return far more data than when it was received");
      return;
    }
    SYNOD_CHECK(entry.kind == Pending::Kind::write &&
                entry.number == writes.first().sequence.value());
    answer_write(entry, item.outcome);
    writes.pop_first(edge().write_turns());
    edge().make_ready(id_);
  }
}

// Its reply leaves when it is at the head.
void EdgeConnection::answer_write(Pending& entry, const znode::Outcome& outcome) {
  const SessionWrites::Write& write = work_->writes.first();
  last_zxid_ = outcome.zxid.value();
  entry.kind = Pending::Kind::ready;
  entry.growth.clear();
  zkwire::append_reply(
      entry.payload,
      {entry.header.xid, outcome.zxid.value(), static_cast<std::int32_t>(outcome.code)},
      outcome.reply);
  entry.close_after = write.op == zkwire::OpCode::close_session;
  if (edge().options().audit) {
    for (const std::string& line : audit_lines(write.op, write.command, outcome)) {
      edge().lane().log().info("audit", "{}", line);
    }
  }
  edge().stats().write.add(edge().turn() - entry.since);
  if (edge().is_slow(entry.since)) {
    edge().say_slow(entry.since, slow_write_text(write.command));
  }
}

void EdgeConnection::path_renewed() {
  if (work_ == nullptr) {
    return;
  }
  work_->opening.request_sent = false;
  work_->writes.forget_behind(Sequence(), edge().write_turns());
  submit_more();
  std::uint64_t sent = 0;
  for (const Pending& p : work_->pending) {
    if ((p.kind == Pending::Kind::sync || p.kind == Pending::Kind::barred) && p.number != sent) {
      sent = p.number;
      send_sync(sent);
    }
  }
}

void EdgeConnection::sweep_writes(Instant now) {
  if (work_ != nullptr && work_->writes.lost_patience(now, edge().write_turns())) {
    submit_more();
  }
}

}  // namespace synod::coordinator
