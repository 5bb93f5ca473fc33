// The connection of one client that speaks ZooKeeper's protocol. Private to its door.
//
// Phases  fresh (nothing yet: a four-letter word or a ConnectRequest comes), opening (the session's
//         creation or attach is in the log's hands), open, closing.
//
// The requests stand in one FIFO. An entry is ready (its reply is known), a write or a sync (its
// outcome is awaited), early (a read that runs when it reaches the head, or where the log has got
// to: early_reads.h), deferred (the same, but writes behind it wait) or barred (the same, and a
// barrier must be passed first: linearizable reads). run() is the only driver: it moves the head
// on, then takes the next frame while the bounds allow. Writes leave for the engine in windows and
// turns (shares.h); writes.cc has that part.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "coordination/coordinator/edge/client.h"
#include "coordination/coordinator/edge/edge.h"
#include "coordination/coordinator/zookeeper/door.h"
#include "coordination/coordinator/zookeeper/work.h"

namespace synod::coordinator {

struct TaskView;

class EdgeConnection final : public Client {
 public:
  using Id = Edge::ConnectionId;

  EdgeConnection(ZooKeeperDoor& door, Id id, std::unique_ptr<ports::Stream> stream);

  // --- ports::StreamHandler
  void on_bytes(ByteView bytes) override;
  void on_eof() override;
  void on_drained() override;
  void on_closed(const Error& reason) override;

  // --- Client
  void start() override;
  void run() override;
  void go_on() override;
  void flush() override;
  void flush_events() override;
  void submit_more() override;
  void take_turn() override;
  void sweep(Instant now, bool serving_lost) override;
  void opened(const znode::Outcome& outcome) override;
  void decided(const Applied& item) override;
  void answered(ReadsAnswered& item) override;
  void synced(const Synced& item) override;
  void changed(const znode::SessionEffect& effect) override;
  void deliver(const znode::Trigger& trigger, const Bytes& frame) override;
  void path_renewed() override;
  void close(const char* why) override;
  void cut(const char* why) override;

  bool closing() const override { return phase_ == Phase::closing; }
  bool is_open() const override { return phase_ == Phase::open; }
  bool reads_only() const override { return is_open() && generation_ == Generation(); }
  bool paused() const override { return paused_; }
  bool at_work() const override { return work_ != nullptr; }
  bool has_unanswered_writes() const override { return work_ != nullptr && !work_->writes.empty(); }
  SessionId session() const override { return session_; }
  Generation generation() const override { return generation_; }
  const ports::Address& address() const override { return stream_->peer().address; }
  std::uint64_t nonce() const override { return work_ == nullptr ? 0 : work_->opening.nonce; }
  std::size_t outstanding() const override { return work_ == nullptr ? 0 : work_->pending.size(); }
  std::size_t unread_bytes() const override { return stream_->buffered() + out_.size(); }
  ClientFacts facts(Instant now, WallTime wall) const override;
  void reset_facts() override;

 private:
  enum class Phase : std::uint8_t { fresh, opening, open, closing };

  using Pending = EdgeWork::Pending;
  using Restore = EdgeWork::Restore;

  Edge& edge() const { return door_.edge(); }
  void begin_work();
  void end_work();  // if all is done
  void leave_shares();
  void run_requests();
  void push(Pending pending, std::size_t held_bytes);
  // What stands behind it in the stream waits for its answer, writes too.
  void push_blocking(Pending pending, std::size_t held_bytes);
  Pending pop();
  SharedEarlyReads take_gathered();
  SessionWrites::Writer writer() const { return {id_, session_, generation_}; }
  void answer_write(Pending& entry, const znode::Outcome& outcome);
  void answer_sync(const Pending& done);

  // --- handshake
  bool answer_four_letter_word();
  void connect(ByteView frame);
  void open_session(const zkwire::ConnectRequest& request);
  void answer_opened();
  void send_session_request();
  void sweep_opening(Instant now);
  void refuse();

  // --- requests
  void refuse_change(const zkwire::RequestHeader& header);
  void leave();
  void take_frame(ByteView frame);
  void take_request(const zkwire::RequestHeader& header, ByteView body);
  void take_write(const zkwire::RequestHeader& header, ByteView body);
  bool is_limited() const;
  TaskView limits_in(const znode::State& state) const;
  bool exceeds_task_limits(const zkwire::Request& request);
  bool may_read(zkwire::OpCode op, ByteView body) const;
  bool exceeds_watches(zkwire::OpCode op, const zkwire::Request& request);
  bool may_hear_of(const znode::Trigger& trigger) const;
  bool fits_quotas(const GrowthByTop& growth, const znode::Tree& tree,
                   std::vector<Holdings::Hold>* holds) const;
  void take_client_write(const zkwire::RequestHeader& header, znode::ClientWrite write,
                         std::size_t size_bytes);
  void take_auth(const zkwire::RequestHeader& header, ByteView body);
  void take_sasl(const zkwire::RequestHeader& header, ByteView body);
  void take_kerberos(const zkwire::RequestHeader& header, Bytes token);
  void answer_kerberos(const zkwire::RequestHeader& header, Result<ports::KerberosStep> step);
  void refuse_login(const zkwire::RequestHeader& header, const std::string& why);
  bool add_identities(std::vector<zkwire::Id> ids);
  void log_in_as_task();
  void drop_revoked_identities();
  void take_sync(const zkwire::RequestHeader& header, ByteView body);
  void push_write(const zkwire::RequestHeader& header, zkwire::OpCode op,
                  znode::CommandRequest request, std::vector<Holdings::Hold> growth = {});
  void push_ready(const zkwire::RequestHeader& header, std::int64_t zxid, zkwire::Code code,
                  const zkwire::Reply& reply, bool close_after);
  void advance();
  void defer_read(const zkwire::RequestHeader& header, ByteView body);
  void run_early();
  void settle_early(Pending& read, Bytes answer);
  void run_read(const zkwire::RequestHeader& header, ByteView body);
  void restore_some();
  void reply_now(std::int32_t xid, std::int64_t zxid, zkwire::Code code,
                 const zkwire::Reply& reply);
  bool run_plain_read(const zkwire::RequestHeader& header, ByteView body);
  void take_barred(const zkwire::RequestHeader& header, ByteView body);
  void send_sync(std::uint64_t ticket);
  bool must_wait() const;
  void put(ByteView frame);
  void write_out();
  void put_event(ByteView frame);
  void mark_dirty();
  void touch();
  void sent_reply(Instant since);
  bool takes_output(Instant now);
  void sweep_writes(Instant now);

  ZooKeeperDoor& door_;
  const Id id_;
  std::unique_ptr<ports::Stream> stream_;
  std::unique_ptr<EdgeWork> work_;  // nullptr: nothing is under way
  Bytes out_;
  std::vector<zkwire::Id> identities_;
  SessionId session_;
  Generation generation_;
  Sequence next_sequence_{1};
  std::int32_t timeout_ms_ = 0;
  Phase phase_ = Phase::fresh;
  bool paused_ = false;
  bool dirty_ = false;  // stands in the edge's list of those with replies
  bool told_ = false;   // stands in the edge's queue of those with events

  std::uint64_t written_bytes_ = 0;  // to the stream
  std::uint64_t taken_bytes_ = 0;    // of these, when the last sweep looked
  Instant taken_at_;  // the client took something of what it is sent, or had all of it

  // for the four-letter words
  Instant established_;
  Instant heard_;
  std::uint64_t received_ = 0;
  std::uint64_t sent_ = 0;
  std::int32_t last_xid_ = -1;
  std::int32_t last_op_ = 0;  // 0: none yet
  std::int64_t last_zxid_ = 0;
  ClientLatency latency_;
  std::uint64_t touched_ = 0;  // Edge::touch_number
};

}  // namespace synod::coordinator
