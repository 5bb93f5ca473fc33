// What clients send to etcd's port, the keyspace's commands and snapshot records, and etcd's
// snapshot files. The first byte chooses.
#include "coordination/etcdwire/gateway.h"
#include "coordination/etcdwire/messages.h"
#include "coordination/etcdwire/methods.h"
#include "coordination/etcdwire/snapshot_file.h"
#include "coordination/keyspace/snapshot.h"
#include "fuzz/fuzz.h"

namespace synod::fuzz {
namespace {

constexpr const char* sample_txn =
    R"({"compare":[{"key":"YQ==","rangeEnd":"AA==","target":"MOD","result":1,"mod_revision":"1"}],)"
    R"("success":[{"requestPut":{"key":"Yg==","value":"eA==","lease":7,"prevKv":true}},)"
    R"({"request_txn":{"success":[{"request_delete_range":{"key":"YQ==","prev_kv":true}}]}},)"
    R"({"request_range":{"key":"YQ==","range_end":"eg==","limit":1,"sort_order":"DESCEND"}}]})";

keyspace::Store sample_store() {
  keyspace::Store store;
  store.apply(0, 0, keyspace::encode({{}, 0, keyspace::GrantLease{7, 10}}), false);
  for (const char* key : {"a", "b", "a"}) {
    store.apply(0, 0, keyspace::encode({{}, 0, keyspace::Op{keyspace::Put{key, "value", 7}}}),
                false);
  }
  store.apply(0, 0, keyspace::encode({{}, 0, keyspace::Compact{3}}), false);
  return store;
}

Bytes records_of(const keyspace::Store& store) {
  ByteWriter out;
  keyspace::SnapshotWalk(store).give(out, 0, SIZE_MAX);
  return out.take();
}

std::unique_ptr<keyspace::Store> load_records(ByteView bytes) {
  keyspace::SnapshotLoader loader;
  for (ByteReader in(bytes); !in.at_end();) {
    const ByteView record = in.sized();
    if (record.empty() || !loader.feed(record.substr(1))) {
      return nullptr;
    }
  }
  return loader.finish();
}

void check_round_trip(const keyspace::Store* store) {
  if (store != nullptr) {
    const auto again = load_records(records_of(*store));
    SYNOD_CHECK(again != nullptr && again->digest() == store->digest());
  }
}

void apply_command(ByteView command) {
  keyspace::Store store = sample_store();
  const Bytes response = etcdwire::encode_result({}, store.apply(1, 1, command, true).result);
  SYNOD_CHECK(etcdwire::Message::parse(response).has_value());
  etcdwire::to_json("TxnResponse", response);
  store.trim(INT64_MAX, SIZE_MAX);
  check_round_trip(&store);
}

void take_protobuf(ByteView bytes) {
  const auto message = etcdwire::Message::parse(bytes);
  if (!message.has_value()) {
    return;
  }
  etcdwire::decode_watch_create(*message);
  using Kind = keyspace::OpResult::Kind;
  for (const Kind kind : {Kind::range, Kind::put, Kind::remove, Kind::txn}) {
    if (auto op = etcdwire::decode_op(kind, *message); op) {
      const Bytes command = keyspace::encode({{}, 0, std::move(op).value()});
      SYNOD_CHECK(encode(keyspace::decode(command).value()) == command);
      apply_command(command);
    }
  }
}

void take_json(ByteView text) {
  for (const etcdwire::Method& method : etcdwire::all_methods()) {
    if (!method.request.empty()) {
      etcdwire::to_json(method.response, "");
      for (const Bytes& message : etcdwire::from_json(method.request, text).value_or({})) {
        SYNOD_CHECK(etcdwire::Message::parse(message).has_value());
      }
    }
  }
}

void one(ByteView input) {
  const ByteView rest = input.substr(input.empty() ? 0 : 1);
  switch (input.empty() ? 0 : static_cast<unsigned char>(input[0]) % 5) {
    case 0: return take_protobuf(rest);
    case 1: return take_json(rest);
    case 2: return apply_command(rest);
    case 3: return check_round_trip(load_records(rest).get());
    default: check_round_trip(etcdwire::read_snapshot(rest, "key").value_or(nullptr).get());
  }
}

std::vector<Bytes> seeds() {
  const Bytes txn = etcdwire::from_json("TxnRequest", sample_txn)->front();
  const auto op =
      etcdwire::decode_op(keyspace::OpResult::Kind::txn, *etcdwire::Message::parse(txn));
  const keyspace::Store store = sample_store();
  etcdwire::SnapshotWriter writer({4, {store.history().newest("a")}, {{7, 10}}, {}});
  const Bytes database = writer.next(SIZE_MAX);  // without its checksum
  SYNOD_CHECK(
      etcdwire::read_snapshot(database + writer.next(1), "").value()->history().newest("a"));
  return {'\0' + txn, Bytes("\1") + sample_txn, '\2' + keyspace::encode({{}, 0, *op}),
          '\3' + records_of(store), '\4' + database};
}

SYNOD_FUZZ_TARGET(etcd_wire, one, seeds);

}  // namespace
}  // namespace synod::fuzz
