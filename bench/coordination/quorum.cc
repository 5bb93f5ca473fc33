#include "bench/coordination/quorum.h"

#include <utility>

#include "bench/coordination/wire.h"

namespace synod::bench {
namespace {

enum class PeerMessage : char { forward, accept, accepted, chosen };

void tell(std::string& out, PeerMessage kind, std::uint32_t turn, std::string_view writes = {}) {
  FrameWriter frame(out);
  frame.byte(static_cast<char>(kind));
  frame.i32(static_cast<std::int32_t>(turn));
  frame.sized(writes);
}

}  // namespace

std::size_t Quorum::add_peer(std::string* out) {
  peers_.push_back({out});
  return peers_.size() - 1;
}

std::uint32_t Quorum::write(std::string_view frame) {
  proposed_ += frame;
  return turn_ + 1;
}

void Quorum::hear(std::size_t peer, std::string_view frame) {
  FieldReader body(frame);
  const auto kind = static_cast<PeerMessage>(body.byte());
  const auto turn = static_cast<std::uint32_t>(body.i32());
  switch (kind) {
    case PeerMessage::forward:
      proposed_ += body.sized();
      peers_[peer].forwarded = turn;
      break;
    case PeerMessage::accept:
      accepted_ += body.sized();
      accepted_turn_ = turn;
      break;
    case PeerMessage::accepted: choose_through(turn); break;
    case PeerMessage::chosen: chosen_ = turn; break;
  }
}

void Quorum::choose_through(std::uint32_t turn) {
  for (; !open_.empty() && open_.front().turn <= turn; open_.pop_front()) {
    const Batch& batch = open_.front();
    chosen_ = batch.turn;
    for (std::size_t i = 0; i < batch.forwarded.size(); ++i) {
      if (std::exchange(peers_[i].told, batch.forwarded[i]) != batch.forwarded[i]) {
        tell(*peers_[i].out, PeerMessage::chosen, batch.forwarded[i]);
      }
    }
  }
}

std::string Quorum::propose() {
  std::string writes = std::exchange(proposed_, {});
  if (!writes.empty()) {
    Batch batch{++turn_, {}};
    for (const Peer& peer : peers_) {
      tell(*peer.out, leads_ ? PeerMessage::accept : PeerMessage::forward, turn_, writes);
      batch.forwarded.push_back(peer.forwarded);
    }
    if (leads_) {
      open_.push_back(std::move(batch));
    }
  }
  return leads_ ? writes : std::exchange(accepted_, {});
}

void Quorum::flushed() {
  if (!leads_) {
    tell(*peers_.front().out, PeerMessage::accepted, accepted_turn_);
  }
}

}  // namespace synod::bench
