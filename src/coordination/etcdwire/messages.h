// The messages about keys and watches. The others are a few fields each, and are read and written
// where they are served.
//
// Source  etcd 3.7, api/etcdserverpb/rpc.proto and api/mvccpb/kv.proto: their field numbers.
// Errors  Total.
#pragma once

#include "coordination/etcdwire/protobuf.h"
#include "coordination/keyspace/users.h"
#include "platform/base/result.h"

namespace synod::etcdwire {

// What this server says it is. Clients decide by it what they may ask, and parse only numbers.
inline constexpr const char* server_version = "3.7.4";
inline constexpr const char* cluster_version = "3.7.0";

struct Header {
  std::uint64_t cluster = 0;
  std::uint64_t member = 0;
  keyspace::Revision revision = 0;
  std::uint64_t term = 0;
};

// A response with its first field.
Writer respond(const Header& header);

// Of a RangeRequest, PutRequest, DeleteRangeRequest or TxnRequest.
Result<keyspace::Op, keyspace::Failure> decode_op(keyspace::OpResult::Kind kind,
                                                  const Message& request);
// The response to it. The header's revision is the result's.
Bytes encode_result(Header header, const keyspace::OpResult& result);

// Of all records in it, as fields.
std::size_t records_size(const keyspace::OpResult& result);

// A KeyValue, as a field of `out`.
void write_record(Writer& out, std::uint32_t field, const keyspace::Record& record,
                  bool keys_only = false);

// The same by itself.
Bytes encode_record(const keyspace::Record& record);
std::size_t record_size(const keyspace::Record& record, bool keys_only = false);

// A Permission; decoded as its grant to the role. nullopt: absent or invalid.
Bytes encode_permission(const keyspace::KeyRange& keys, keyspace::Access access);
std::optional<keyspace::AuthChange> decode_permission(const std::string& role,
                                                      const std::optional<Message>& permission);

struct WatchCreate {
  keyspace::KeyRange keys;
  keyspace::Revision start = 0;  // 0: from now
  std::int64_t id = 0;           // 0: the server chooses
  bool wants_progress = false;
  bool wants_previous = false;
  bool wants_fragments = false;
  bool skips_puts = false;
  bool skips_deletions = false;
};
WatchCreate decode_watch_create(const Message& request);
// One of the events of a WatchResponse.
void write_event(Writer& out, const keyspace::Event& event, bool with_previous);
// What that writes.
std::size_t event_size(const keyspace::Event& event, bool with_previous);

}  // namespace synod::etcdwire
