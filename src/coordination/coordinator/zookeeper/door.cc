#include "coordination/coordinator/zookeeper/door.h"

#include <utility>

#include "coordination/coordinator/zookeeper/connection.h"
#include "coordination/coordinator/zookeeper/four_letter.h"
#include "coordination/coordinator/zookeeper/work.h"

namespace synod::coordinator {
namespace {

// What idle connections have given back and others will need soon.
constexpr std::size_t spare_work_max = 64;

}  // namespace

ZooKeeperDoor::ZooKeeperDoor(Edge& edge) : edge_(edge) {}

ZooKeeperDoor::~ZooKeeperDoor() = default;

void ZooKeeperDoor::accept(std::unique_ptr<ports::Stream> stream) {
  edge_.accept(std::move(stream),
               [this](Edge::ConnectionId id, std::unique_ptr<ports::Stream> taken) {
                 return std::make_unique<EdgeConnection>(*this, id, std::move(taken));
               });
}

std::unique_ptr<EdgeWork> ZooKeeperDoor::lend_work() {
  if (spare_work_.empty()) {
    return std::make_unique<EdgeWork>(edge_.options().frame_size_bytes_max);
  }
  std::unique_ptr<EdgeWork> work = std::move(spare_work_.back());
  spare_work_.pop_back();
  return work;
}

void ZooKeeperDoor::take_back(std::unique_ptr<EdgeWork> work) {
  if (spare_work_.size() < spare_work_max) {
    work->renew();
    spare_work_.push_back(std::move(work));
  }
}

std::optional<std::string> ZooKeeperDoor::four_letter_word(std::string_view word) {
  if (!is_four_letter_word(word)) {
    return std::nullopt;
  }
  FactsWanted wanted;
  if (four_letter_allowed(word, edge_.options())) {
    wanted.clients = word == "stat" || word == "cons";
    wanted.watches = word == "wchc" || word == "wchp";
    wanted.ephemerals = word == "dump";
    wanted.namespaces = word == "mntr";
    if (word == "srst") {
      edge_.reset_stats();
    } else if (word == "crst") {
      edge_.reset_connection_stats();
    }
  }
  return answer_four_letter(word, edge_.facts(wanted), edge_.options());
}

void ZooKeeperDoor::warn_of_wrong_protocol(const ports::Address& from, std::string_view what) {
  const Instant now = edge_.lane().now();
  if (protocol_warned_at_ && now - *protocol_warned_at_ < Duration::seconds(60)) {
    ++protocol_warnings_suppressed_;
    return;
  }
  protocol_warned_at_ = now;
  const std::uint64_t suppressed = std::exchange(protocol_warnings_suppressed_, 0);
  edge_.lane().log().warning(
      "edge", "closed the connection from {}: it sent {} to the ZooKeeper client port{}",
      ports::to_string(from), what,
      suppressed == 0 ? "" : fmt::format(" ({} similar messages suppressed)", suppressed));
}

}  // namespace synod::coordinator
