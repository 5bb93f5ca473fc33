// Conversations with leaders, in testdata/observer: bytes that ZooKeeper sent, and what they make
// an observer do.
#include "coordination/zkdata/observer.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <charconv>
#include <memory>
#include <sstream>
#include <string>

#include "coordination/zkdata/snapshot_writer.h"
#include "test/script/script.h"

namespace synod::zkdata {
namespace {

Bytes from_hex(std::string_view text) {
  Bytes bytes;
  for (std::size_t i = 0; i + 1 < text.size(); i += 2) {
    unsigned value = 0;
    std::from_chars(text.data() + i, text.data() + i + 2, value, 16);
    bytes.push_back(static_cast<char>(value));
  }
  return bytes;
}

std::string zxid(Zxid value) { return snapshot_name(value).substr(sizeof("snapshot")); }

struct Say {
  std::string operator()(const Send& e) const { return "send " + to_hex(e.bytes); }
  std::string operator()(const TreeBegins& e) const { return "tree begins " + zxid(e.zxid); }
  std::string operator()(const TreeBytes& e) const { return "tree " + to_hex(e.bytes); }
  std::string operator()(const TreeEnd&) const { return "tree ends"; }
  std::string operator()(const HeldTooMuch&) const { return "held too much"; }
  std::string operator()(const Transaction& e) const {
    return "transaction " + zxid(e.zxid) + " " + to_hex(e.bytes);
  }
  std::string operator()(const Joined& e) const {
    return "joined " + std::to_string(e.config.size()) + " bytes of config";
  }
  std::string operator()(const Pinged& e) const { return "pinged " + zxid(e.proposed); }
};

class Conversation final : public script::Handler {
 public:
  std::string run(const script::Command& command) override {
    if (command.verb() == "connect") {
      observer_.emplace(command.number("id", 0),
                        Zxid(std::stoll(command.text("held", "0"), nullptr, 0)));
      return "send " + to_hex(observer_->greeting()) + "\n";
    }
    std::vector<ObserverEffect> effects;
    const Status status = observer_->step(from_hex(command.word(0)), effects);
    std::string said;
    for (const ObserverEffect& effect : effects) {
      said += std::visit(Say(), effect) + "\n";
    }
    return said + (status ? "" : "error: " + status.error().message + "\n");
  }

 private:
  std::optional<Observer> observer_;
};

TEST(ObserverScripts, joins_and_refuses) {
  for (const char* name : {"joins", "refuses"}) {
    script::run_script(std::string(SYNOD_SOURCE_DIR) + "/testdata/observer/" + name + ".txt",
                       [] { return std::make_unique<Conversation>(); });
  }
}

// --- the parser of packets

struct Whole {
  std::vector<Arrival> arrivals;  // pieces of a tree in one
  std::string error;
};

Whole read_in_pieces(ByteView bytes, const std::vector<std::size_t>& cuts) {
  Whole whole;
  PacketReader reader;
  std::size_t next = 0;
  while (!bytes.empty()) {
    const std::size_t size =
        next < cuts.size() ? std::min(cuts[next++] % 97 + 1, bytes.size()) : bytes.size();
    reader.feed(bytes.substr(0, size));
    bytes.remove_prefix(size);
    for (;;) {
      Result<std::optional<Arrival>> arrived = reader.next();
      if (!arrived) {
        whole.error = arrived.error().message;
        return whole;
      }
      if (!arrived->has_value()) {
        break;
      }
      auto* tree = std::get_if<TreeBytes>(&**arrived);
      if (tree != nullptr && !whole.arrivals.empty() &&
          std::holds_alternative<TreeBytes>(whole.arrivals.back())) {
        std::get<TreeBytes>(whole.arrivals.back()).bytes += tree->bytes;
      } else {
        whole.arrivals.push_back(std::move(**arrived));
      }
    }
  }
  return whole;
}

Bytes tree_as_sent(const std::vector<std::pair<std::string, std::string>>& nodes) {
  Bytes bytes;
  SnapshotWriter out([&bytes](ByteView piece) {
    bytes += piece;
    return Status();
  });
  const zkwire::AclList hers = {{zkwire::perm::read, {"digest", "ann:x"}}};
  out.sessions({{5, 1000}, {6, 2000}});
  out.access_lists({{1, &hers}});
  RC_ASSERT(out.node("/", "", -1, {}).has_value());
  for (const auto& [path, data] : nodes) {
    RC_ASSERT(out.node("/n" + path, data, 1, {}).has_value());
  }
  RC_ASSERT(out.finish(Zxid(), std::nullopt).has_value());
  constexpr std::size_t header = 16;
  constexpr std::size_t sums = 13 + 8 + 13;  // behind the end of the tree
  return bytes.substr(header, bytes.size() - header - sums);
}

TEST(PacketReader, however_the_bytes_are_cut_the_same_arrives) {
  const bool held = rc::check([] {
    const auto nodes = *rc::gen::arbitrary<std::vector<std::pair<std::string, std::string>>>();
    const auto data = *rc::gen::arbitrary<std::vector<std::string>>();
    const auto cuts = *rc::gen::arbitrary<std::vector<std::size_t>>();
    std::vector<Arrival> said = {Packet{PacketType::snap, Zxid(9), std::nullopt}};
    const Bytes tree = tree_as_sent(nodes);
    Bytes bytes = encode(std::get<Packet>(said.front())) + tree + Bytes("\0\0\0\12BenWasHere", 14);
    said.emplace_back(TreeBytes{tree.substr(0, tree.size() - 5)});  // without its end
    said.emplace_back(TreeEnd{});
    for (const std::string& each : data) {
      const Packet packet{PacketType::inform, Zxid(7), each};
      said.emplace_back(packet);
      bytes += encode(packet);
    }
    const Whole whole = read_in_pieces(bytes, cuts);
    RC_ASSERT(whole.error == "");
    RC_ASSERT(whole.arrivals == said);
  });
  EXPECT_TRUE(held);
}

TEST(PacketReader, any_bytes_come_to_an_end) {
  const bool held = rc::check([] {
    auto bytes = *rc::gen::arbitrary<std::string>();
    if (*rc::gen::arbitrary<bool>()) {
      bytes = encode({PacketType::snap, Zxid(9), std::nullopt}) + bytes;
    }
    const Whole at_once = read_in_pieces(bytes, {});
    const Whole singly = read_in_pieces(bytes, std::vector<std::size_t>(bytes.size(), 0));
    RC_ASSERT(at_once.error == singly.error);
    RC_ASSERT(at_once.arrivals == singly.arrivals);
  });
  EXPECT_TRUE(held);
}

}  // namespace
}  // namespace synod::zkdata
