#include "sim/resources/door.h"

#include <deque>
#include <optional>
#include <utility>

#include "coordination/zkwire/frame.h"
#include "sim/coordination/history.h"

namespace synod::sim::resources {
namespace {

using zkwire::Code;
using zkwire::OpCode;

constexpr std::size_t frame_max = 16 << 20;

// Services that are full or throttle refuse a whole request; a quota or an ACL one node.
bool refuses_whole(Code code) { return code == Code::system_error || code == Code::throttled_op; }

bool grows(const zkwire::MultiPart& part, const Refusal& refusal) {
  const bool writes = part.type != OpCode::check && part.type != OpCode::remove;
  return writes &&
         std::visit([](const auto& r) { return r.path; }, part.request).starts_with(refusal.below);
}

// The answer to a request that is refused; nullopt: it passes.
std::optional<Bytes> refuse(const Refusal& refusal, ByteView request, std::int64_t zxid) {
  const auto header = zkwire::decode_request_header(request);
  if (refusal.code == Code::ok || !header || !zkwire::is_known_request(header->type)) {
    return std::nullopt;
  }
  const auto op = static_cast<OpCode>(header->type);
  const auto decoded = zkwire::decode_request_body(op, request);
  if (!decoded || !coordination::is_write(op) || op == OpCode::remove ||
      op == OpCode::close_session) {
    return std::nullopt;
  }
  zkwire::ReplyHeader answer{header->xid, zxid, static_cast<std::int32_t>(refusal.code)};
  const auto* multi = std::get_if<zkwire::MultiRequest>(&*decoded);
  if (multi == nullptr) {
    const bool hit = coordination::path_of(*decoded).starts_with(refusal.below);
    return hit ? std::optional(zkwire::encode_reply(answer, {})) : std::nullopt;
  }
  zkwire::MultiReply reply;
  bool failed = false;
  for (const zkwire::MultiPart& part : multi->parts) {
    zkwire::MultiResult result;
    result.code = failed ? Code::runtime_inconsistency : Code::ok;
    if (!failed && grows(part, refusal)) {
      failed = true;
      result.code = refusal.code;
    }
    reply.results.push_back(std::move(result));
  }
  if (!failed) {
    return std::nullopt;
  }
  answer.err = refuses_whole(refusal.code) ? answer.err : 0;
  return zkwire::encode_reply(answer, reply);
}

// One of the two streams of a passage.
class DoorEnd final : public ports::StreamHandler {
 public:
  DoorEnd(std::function<void(ByteView)> frame, std::function<void()> over)
      : frame_(std::move(frame)), over_(std::move(over)), reader_(frame_max) {}

  void attach(ports::Lane& lane, std::unique_ptr<ports::Stream> stream) {
    stream_ = std::move(stream);
    stream_->attach(lane, *this);
  }
  void write(ByteView body) {
    if (!closing_) {
      stream_->write(zkwire::frame(body));
    }
  }
  // What was written arrives before.
  void close() {
    if (!std::exchange(closing_, true)) {
      stream_->close();
    }
  }
  bool closed() const { return closed_; }

 private:
  void on_bytes(ByteView bytes) override {
    reader_.feed(bytes);
    while (const auto body = reader_.next()) {
      frame_(*body);
    }
  }
  void on_eof() override { over_(); }
  void on_closed(const Error&) override {
    closing_ = true;
    closed_ = true;
    over_();
  }

  std::function<void(ByteView)> frame_;
  std::function<void()> over_;
  zkwire::FrameReader reader_;
  std::unique_ptr<ports::Stream> stream_;
  bool closing_ = false;
  bool closed_ = false;
};

}  // namespace

// `over` is called on a turn of its own, which may destroy the passage.
class Door::Passage {
 public:
  Passage(Door& door, std::unique_ptr<ports::Stream> client, std::function<void()> over)
      : door_(door),
        waiting_client_(std::move(client)),
        over_(std::move(over)),
        client_([this](ByteView body) { from_client(body); }, [this] { end(); }),
        server_([this](ByteView body) { from_server(body); }, [this] { end(); }) {
    SimLane& lane = door.process_.main_lane();
    dial_ = door.process_.network().dial(
        lane, door.coordinator_, {},
        scope_.wrap([this, &lane](Result<std::unique_ptr<ports::Stream>> server) {
          if (!server) {
            over_later();
            return;
          }
          server_.attach(lane, std::move(server).value());
          client_.attach(lane, std::move(waiting_client_));
        }));
  }

 private:
  void over_later() {
    door_.process_.main_lane().after(Duration(), scope_.wrap([over = over_] { over(); }));
  }

  void end() {
    client_.close();
    server_.close();
    if (client_.closed() && server_.closed()) {
      over_later();
    }
  }

  void from_client(ByteView body) {
    if (!std::exchange(client_greeted_, true)) {
      server_.write(body);
      return;
    }
    std::optional<Bytes> refused = refuse(door_.refusal_, body, zxid_);
    if (!refused) {
      server_.write(body);
    }
    waiting_.push_back(std::move(refused));
    answer_refused();
  }

  void from_server(ByteView body) {
    client_.write(body);
    if (!std::exchange(server_greeted_, true)) {
      return;
    }
    const auto header = zkwire::decode_reply_header(body);
    if (!header || header->xid == zkwire::xid_notification || waiting_.empty()) {
      return;
    }
    zxid_ = std::max(zxid_, header->zxid);
    waiting_.pop_front();
    answer_refused();
  }

  // Those that no answer of the coordinator stands before.
  void answer_refused() {
    while (!waiting_.empty() && waiting_.front()) {
      client_.write(*waiting_.front());
      waiting_.pop_front();
    }
  }

  Door& door_;
  std::unique_ptr<ports::Stream> waiting_client_;
  std::function<void()> over_;
  bool client_greeted_ = false;
  bool server_greeted_ = false;
  std::int64_t zxid_ = 0;
  // Requests in their order: the answer of one that was refused, nullopt for one that passed.
  std::deque<std::optional<Bytes>> waiting_;
  DoorEnd client_;
  DoorEnd server_;
  std::unique_ptr<ports::Dial> dial_;
  ports::Scope scope_;
};

Door::Door(SimProcess& process, ports::Address coordinator, const Refusal& refusal)
    : process_(process), coordinator_(std::move(coordinator)), refusal_(refusal) {
  auto listener = process.network().listen(
      process.main_lane(), {coordinator_.host, port}, {}, [this](std::unique_ptr<ports::Stream> s) {
        const std::uint64_t number = passage_next_++;
        passages_[number] = std::make_unique<Passage>(
            *this, std::move(s), scope_.wrap([this, number] { passages_.erase(number); }));
      });
  listener_ = std::move(listener).value();
}

Door::~Door() = default;

}  // namespace synod::sim::resources
