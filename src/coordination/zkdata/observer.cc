#include "coordination/zkdata/observer.h"

#include <utility>

#include "coordination/zkwire/jute.h"

namespace synod::zkdata {
namespace {

constexpr std::int32_t protocol_version = 0x10000;
constexpr std::int32_t no_epoch = -1;

Bytes number(std::int32_t value) {
  zkwire::JuteWriter out;
  out.i32(value);
  return out.take();
}

}  // namespace

// Without an epoch: an ensemble that elects would go above it.
Bytes Observer::greeting() const {
  zkwire::JuteWriter who;
  who.i64(id_);
  who.i32(protocol_version);
  who.i64(0);  // version of the configuration that we know
  return encode({PacketType::observer_info, Zxid(), who.take()});
}

Status Observer::step(ByteView received, std::vector<ObserverEffect>& effects) {
  reader_.feed(received);
  for (;;) {
    SYNOD_TRY_ASSIGN(std::optional<Arrival> arrived, reader_.next());
    if (!arrived.has_value()) {
      return {};
    }
    if (auto* packet = std::get_if<Packet>(&*arrived)) {
      SYNOD_TRY(hear(std::move(*packet), effects));
    } else if (auto* tree = std::get_if<TreeBytes>(&*arrived)) {
      effects.emplace_back(std::move(*tree));
    } else {
      effects.emplace_back(TreeEnd{});
    }
  }
}

Status Observer::hear(Packet packet, std::vector<ObserverEffect>& effects) {
  switch (packet.type) {
    case PacketType::leader_info:
      if (zkwire::JuteReader(packet.data.value_or("")).i32() < protocol_version) {
        return Error{ErrorCode::unsupported, "a leader older than ZooKeeper 3.4"};
      }
      effects.emplace_back(Send{encode({PacketType::ack_epoch, held_, number(no_epoch)})});
      return {};
    case PacketType::diff: return {};
    case PacketType::snap: effects.emplace_back(TreeBegins{packet.zxid}); return {};
    case PacketType::trunc: effects.emplace_back(HeldTooMuch{}); return {};
    case PacketType::proposal:
      proposed_.push_back({packet.zxid, std::move(packet.data).value_or("")});
      return {};
    case PacketType::commit:
    case PacketType::commit_and_activate: return hear_commit(packet.zxid, effects);
    case PacketType::new_leader:
      config_ = std::move(packet.data).value_or("");
      acknowledged_ = true;
      effects.emplace_back(Send{encode({PacketType::ack, packet.zxid, std::nullopt})});
      return {};
    case PacketType::up_to_date: effects.emplace_back(Joined{config_}); return {};
    case PacketType::inform:
      effects.emplace_back(Transaction{packet.zxid, std::move(packet.data).value_or("")});
      return {};
    case PacketType::inform_and_activate: {
      Bytes data = std::move(packet.data).value_or("");
      data.erase(0, sizeof(std::int64_t));  // who might lead best
      effects.emplace_back(Transaction{packet.zxid, std::move(data)});
      return {};
    }
    case PacketType::ping:
      if (acknowledged_) {  // before that it would end the connection
        effects.emplace_back(Send{encode({PacketType::ping, packet.zxid, Bytes()})});
      }
      effects.emplace_back(Pinged{packet.zxid});
      return {};
    default:
      return Error{ErrorCode::unsupported,
                   "the leader sent a packet of type " +
                       std::to_string(static_cast<std::int32_t>(packet.type)) +
                       ", which is not valid for an observer"};
  }
}

Status Observer::hear_commit(Zxid zxid, std::vector<ObserverEffect>& effects) {
  if (proposed_.empty() || proposed_.front().zxid != zxid) {
    return Error{ErrorCode::malformed, "the leader commits what it has not proposed"};
  }
  effects.emplace_back(std::move(proposed_.front()));
  proposed_.pop_front();
  return {};
}

}  // namespace synod::zkdata
