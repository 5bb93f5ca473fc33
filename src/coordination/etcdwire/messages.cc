#include "coordination/etcdwire/messages.h"

namespace synod::etcdwire {
namespace {

using keyspace::Failure;
using keyspace::Op;
using Kind = keyspace::OpResult::Kind;

bool is_enum(std::int64_t value, std::int64_t last) { return value >= 0 && value <= last; }

Result<Op, Failure> decode_range(const Message& m) {
  if (!is_enum(m.number(5), 2) || !is_enum(m.number(6), 4)) {
    return std::unexpected(Failure::invalid_sort);
  }
  return Op{keyspace::Range{.keys = {m.bytes(1), m.bytes(2)},
                            .limit = m.number(3),
                            .revision = m.number(4),
                            .order = static_cast<keyspace::SortOrder>(m.number(5)),
                            .target = static_cast<keyspace::SortTarget>(m.number(6)),
                            .serializable = m.flag(7),
                            .keys_only = m.flag(8),
                            .count_only = m.flag(9),
                            .modified_min = m.number(10),
                            .modified_max = m.number(11),
                            .created_min = m.number(12),
                            .created_max = m.number(13)}};
}

Failure decode_compare(const Message& m, std::vector<keyspace::Compare>& compares) {
  const std::int64_t target = m.number(2);
  if (!is_enum(m.number(1), 3) || !is_enum(target, 4)) {
    return Failure::malformed;
  }
  // The operand of target N is field 4 + N.
  compares.push_back({static_cast<keyspace::Compare::Relation>(m.number(1)),
                      static_cast<keyspace::Compare::Target>(target),
                      {m.bytes(3), m.bytes(64)},
                      m.number(4 + static_cast<std::uint32_t>(target)),
                      m.bytes(7)});
  return Failure::none;
}

Result<Op, Failure> decode_at(int depth, Kind kind, const Message& m);

// A RequestOp: its fields are in the order of Kind.
Failure decode_child(int depth, const Message& m, std::vector<Op>& branch) {
  for (const Kind kind : {Kind::range, Kind::put, Kind::remove, Kind::txn}) {
    if (const auto request = m.message(static_cast<std::uint32_t>(kind) + 1)) {
      SYNOD_TRY_ASSIGN(Op op, decode_at(depth, kind, *request));
      branch.push_back(std::move(op));
      return Failure::none;
    }
  }
  return Failure::key_not_found;  // etcd's answer to an empty one
}

Result<Op, Failure> decode_txn(int depth, const Message& m) {
  keyspace::Txn txn;
  Failure failure = depth > keyspace::txn_depth_max ? Failure::too_many_ops : Failure::none;
  m.each([&](const Field& field) {
    if (failure != Failure::none || field.type != Field::Type::sized || field.number > 3) {
      return;
    }
    const std::optional<Message> part = Message::parse(field.bytes);
    failure = !part.has_value() ? Failure::malformed
              : field.number == 1
                  ? decode_compare(*part, txn.compares)
                  : decode_child(depth, *part, field.number == 2 ? txn.success : txn.failure);
  });
  if (failure != Failure::none) {
    return std::unexpected(failure);
  }
  return Op{std::move(txn)};
}

Result<Op, Failure> decode_at(int depth, Kind kind, const Message& m) {
  switch (kind) {
    case Kind::range: return decode_range(m);
    case Kind::put:
      return Op{
          keyspace::Put{m.bytes(1), m.bytes(2), m.number(3), m.flag(4), m.flag(5), m.flag(6)}};
    case Kind::remove: return Op{keyspace::Remove{{m.bytes(1), m.bytes(2)}, m.flag(3)}};
    case Kind::txn: break;
  }
  return decode_txn(depth + 1, m);
}

std::size_t sized_field_size(std::size_t size) { return 1 + varint_size(size) + size; }

void write_record_fields(Writer& out, const keyspace::Record& record, bool keys_only) {
  out.bytes(1, record.key)
      .number(2, record.created)
      .number(3, record.modified)
      .number(4, record.version)
      .bytes(5, keys_only ? ByteView() : ByteView(record.value))
      .number(6, record.lease);
}

}  // namespace

Writer respond(const Header& header) {
  Writer fields;
  fields.number(1, static_cast<std::int64_t>(header.cluster))
      .number(2, static_cast<std::int64_t>(header.member))
      .number(3, header.revision)
      .number(4, static_cast<std::int64_t>(header.term));
  Writer out;
  out.sized(1, fields.take());
  return out;
}

Result<Op, Failure> decode_op(Kind kind, const Message& request) {
  return decode_at(0, kind, request);
}

void write_record(Writer& out, std::uint32_t field, const keyspace::Record& record,
                  bool keys_only) {
  write_record_fields(out.begin_sized(field, record_size(record, keys_only)), record, keys_only);
}

Bytes encode_record(const keyspace::Record& record) {
  Writer out;
  write_record_fields(out, record, false);
  return out.take();
}

std::size_t record_size(const keyspace::Record& record, bool keys_only) {
  std::size_t size = record.key.empty() ? 0 : sized_field_size(record.key.size());
  size += keys_only || record.value.empty() ? 0 : sized_field_size(record.value.size());
  for (const std::int64_t n : {record.created, record.modified, record.version, record.lease}) {
    size += n == 0 ? 0 : 1 + varint_size(static_cast<std::uint64_t>(n));
  }
  return size;
}

Bytes encode_permission(const keyspace::KeyRange& keys, keyspace::Access access) {
  return Writer().number(1, static_cast<int>(access)).bytes(2, keys.key).bytes(3, keys.end).take();
}

std::optional<keyspace::AuthChange> decode_permission(const std::string& role,
                                                      const std::optional<Message>& permission) {
  if (!permission.has_value() || !is_enum(permission->number(1), 2)) {
    return std::nullopt;
  }
  return keyspace::AuthChange{.kind = keyspace::AuthChange::Kind::grant_permission,
                              .role = role,
                              .keys = {permission->bytes(2), permission->bytes(3)},
                              .access = static_cast<keyspace::Access>(permission->number(1))};
}

std::size_t records_size(const keyspace::OpResult& result) {
  std::size_t size = 0;
  for (const keyspace::RecordPtr& record : result.records) {
    size += sized_field_size(record_size(*record, result.keys_only));
  }
  for (const keyspace::OpResult& child : result.children) {
    size += records_size(child);
  }
  return size;
}

Bytes encode_result(Header header, const keyspace::OpResult& result) {
  header.revision = result.revision;
  Writer out = respond(header);
  if (result.kind == Kind::txn) {
    out.flag(2, result.succeeded);
    for (const keyspace::OpResult& child : result.children) {
      const Bytes inner = encode_result({}, child);
      out.begin_sized(3, sized_field_size(inner.size()))
          .sized(static_cast<std::uint32_t>(child.kind) + 1, inner);
    }
    return out.take();
  }
  out.reserve(records_size(result) + 16);
  if (result.kind == Kind::remove) {
    out.number(2, result.count);
  }
  for (const keyspace::RecordPtr& record : result.records) {
    write_record(out, result.kind == Kind::remove ? 3 : 2, *record, result.keys_only);
  }
  if (result.kind == Kind::range) {
    out.flag(3, result.more).number(4, result.count);
  }
  return out.take();
}

WatchCreate decode_watch_create(const Message& request) {
  WatchCreate create{.keys = {request.bytes(1), request.bytes(2)},
                     .start = request.number(3),
                     .id = request.number(7),
                     .wants_progress = request.flag(4),
                     .wants_previous = request.flag(6),
                     .wants_fragments = request.flag(8)};
  if (create.keys.key.empty()) {
    create.keys.key = Bytes(1, '\0');
  }
  const auto filter = [&create](std::uint64_t type) {
    create.skips_puts |= type == 0;
    create.skips_deletions |= type == 1;
  };
  request.each([&](const Field& field) {
    if (field.number == 5 && field.type == Field::Type::varint) {
      filter(field.value);
    } else if (field.number == 5 && field.type == Field::Type::sized) {  // packed
      std::uint64_t type = 0;
      for (ByteView rest = field.bytes; take_varint(rest, type);) {
        filter(type);
      }
    }
  });
  return create;
}

namespace {

std::size_t event_fields_size(const keyspace::Event& event, bool with_previous) {
  const bool has_previous = with_previous && event.previous != nullptr;
  return (event.record->is_deletion() ? 2 : 0) +
         sized_field_size(record_size(*event.record, false)) +
         (has_previous ? sized_field_size(record_size(*event.previous, false)) : 0);
}

}  // namespace

std::size_t event_size(const keyspace::Event& event, bool with_previous) {
  return sized_field_size(event_fields_size(event, with_previous));
}

void write_event(Writer& out, const keyspace::Event& event, bool with_previous) {
  const bool has_previous = with_previous && event.previous != nullptr;
  out.begin_sized(11, event_fields_size(event, with_previous)).flag(1, event.record->is_deletion());
  write_record(out, 2, *event.record);
  if (has_previous) {
    write_record(out, 3, *event.previous);
  }
}

}  // namespace synod::etcdwire
