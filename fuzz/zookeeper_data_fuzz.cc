// What an Apache ZooKeeper says to an observer and leaves in files: any bytes end in a tree or in
// an error, and a tree that was made can be written and read again.
#include "coordination/zkdata/data_tree.h"
#include "coordination/zkdata/log_writer.h"
#include "coordination/zkdata/observer.h"
#include "coordination/zkdata/packed.h"
#include "coordination/zkdata/snapshot_writer.h"
#include "fuzz/fuzz.h"

namespace synod::fuzz {
namespace {

using namespace zkdata;

constexpr std::size_t unpacked_size_max = 1 << 20;

Bytes written(const DataTree& tree) {
  Bytes file;
  SnapshotWriter out([&file](ByteView piece) {
    file += piece;
    return Status();
  });
  SYNOD_CHECK(tree.write(out));
  SYNOD_CHECK(out.finish(tree.through(), tree.digest()));
  return file;
}

// What can be written can be loaded, and is the same.
void go_round(const DataTree& tree) {
  const Bytes file = written(tree);
  DataTree again;
  SYNOD_CHECK(again.load(file, tree.through()));
  SYNOD_CHECK(again.nodes() == tree.nodes() && again.sessions() == tree.sessions());
  static_cast<void>(again.state().has_value());
}

// Whatever the cuts, the same is heard.
void listen(ByteView input) {
  std::vector<ObserverEffect> at_once;
  std::vector<ObserverEffect> singly;
  Observer first(1, Zxid());
  Observer second(1, Zxid());
  const bool heard = first.step(input, at_once).has_value();
  bool heard_singly = true;
  for (std::size_t i = 0; i < input.size() && heard_singly; ++i) {
    heard_singly = second.step(input.substr(i, 1), singly).has_value();
  }
  SYNOD_CHECK(heard == heard_singly);
  const auto transactions = [](const std::vector<ObserverEffect>& effects) {
    std::vector<Transaction> all;
    for (const ObserverEffect& effect : effects) {
      if (const auto* transaction = std::get_if<Transaction>(&effect)) {
        all.push_back(*transaction);
      }
    }
    return all;
  };
  SYNOD_CHECK(transactions(at_once) == transactions(singly));
}

void one(ByteView input) {
  if (input.empty()) {
    return;
  }
  const auto which = static_cast<std::uint8_t>(input.front());
  input.remove_prefix(1);
  DataTree tree;
  if (which % 4 == 0) {
    listen(input);
  } else if (which % 4 == 1) {
    if (tree.load(input, Zxid(1))) {
      go_round(tree);
    }
  } else if (which % 4 == 2) {
    // With the right checksum, else few would pass.
    tree.begin();
    Bytes log = log_header();
    append_entry(input, log);
    if (tree.replay(log)) {
      go_round(tree);
    }
  } else {
    static_cast<void>(gunzip(input, unpacked_size_max));
    static_cast<void>(unsnap(input, unpacked_size_max));
  }
}

std::vector<Bytes> seeds() {
  DataTree tree;
  tree.begin();
  const Bytes packet = encode({PacketType::inform, Zxid(2), Bytes("x")});
  // create /a by session 5, as zxid 2.
  constexpr char create[] =
      "\0\0\0\0\0\0\0\5\0\0\0\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\7\0\0\0\1"
      "\0\0\0\2/a\0\0\0\1x\0\0\0\1\0\0\0\x1f\0\0\0\5world\0\0\0\6anyone\0\0\0\0\1";
  constexpr char snappy[] = "\x82SNAPPY\0\0\0\0\1\0\0\0\1\0\0\0\3\1\0x";
  return {Bytes(1, 0) + packet + encode({PacketType::snap, Zxid(1), std::nullopt}),
          Bytes(1, 1) + written(tree), Bytes(1, 2) + Bytes(create, sizeof(create) - 1),
          Bytes(1, 3) + Bytes(snappy, sizeof(snappy) - 1)};
}

SYNOD_FUZZ_TARGET(zookeeper_data, one, seeds);

}  // namespace
}  // namespace synod::fuzz
