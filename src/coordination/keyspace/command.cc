#include "coordination/keyspace/command.h"

namespace synod::keyspace {
namespace {

std::uint8_t flag_bits(bool first, bool second = false, bool third = false) {
  return static_cast<std::uint8_t>((first ? 1 : 0) | (second ? 2 : 0) | (third ? 4 : 0));
}

struct RequestEncoder {
  ByteWriter& out;

  void keys(const KeyRange& range) const {
    out.sized(range.key);
    out.sized(range.end);
  }
  void ops(const std::vector<Op>& all) const {
    out.u32(static_cast<std::uint32_t>(all.size()));
    for (const Op& op : all) {
      (*this)(op);
    }
  }

  void operator()(const Range& r) const {
    keys(r.keys);
    out.u8(static_cast<std::uint8_t>(r.order));
    out.u8(static_cast<std::uint8_t>(r.target));
    out.u8(flag_bits(r.keys_only, r.count_only));
    for (const std::int64_t number :
         {r.limit, r.revision, r.modified_min, r.modified_max, r.created_min, r.created_max}) {
      out.i64(number);
    }
  }
  void operator()(const Put& r) const {
    out.sized(r.key);
    out.sized(r.value);
    out.i64(r.lease);
    out.u8(flag_bits(r.wants_previous, r.keeps_value, r.keeps_lease));
  }
  void operator()(const Remove& r) const {
    keys(r.keys);
    out.u8(flag_bits(r.wants_previous));
  }
  void operator()(const Txn& r) const {
    out.u32(static_cast<std::uint32_t>(r.compares.size()));
    for (const Compare& compare : r.compares) {
      out.u8(static_cast<std::uint8_t>(compare.relation));
      out.u8(static_cast<std::uint8_t>(compare.target));
      keys(compare.keys);
      out.i64(compare.number);
      out.sized(compare.value);
    }
    ops(r.success);
    ops(r.failure);
  }
  void operator()(const Op& r) const {
    out.u8(static_cast<std::uint8_t>(r.request.index()));
    std::visit(*this, r.request);
  }
  void operator()(const Abandoned&) const {}
  void operator()(const Compact& r) const { out.i64(r.revision); }
  void operator()(const GrantLease& r) const {
    out.i64(r.id);
    out.i64(r.ttl_seconds);
  }
  void operator()(const RenewLease& r) const { out.i64(r.id); }
  void operator()(const RevokeLease& r) const { out.i64(r.id); }
  void operator()(const ExpireLease& r) const {
    out.i64(r.id);
    out.u64(r.stamp);
  }
  void operator()(const SetAlarm& r) const { out.u8(flag_bits(r.no_space)); }
  void operator()(const AuthChange& r) const {
    out.u8(static_cast<std::uint8_t>(r.kind));
    out.sized(r.user);
    out.sized(r.role);
    out.sized(r.secret);
    keys(r.keys);
    out.u8(static_cast<std::uint8_t>(r.access));
  }
};

struct RequestDecoder {
  ByteReader& in;

  template <typename Enum>
  Enum one_of(Enum last) {
    const std::uint8_t value = in.u8();
    if (value > static_cast<std::uint8_t>(last)) {
      in.fail();
      return last;
    }
    return static_cast<Enum>(value);
  }
  Bytes bytes() { return Bytes(in.sized()); }
  KeyRange keys() { return {bytes(), bytes()}; }

  Range range() {
    Range r;
    r.keys = keys();
    r.order = one_of(SortOrder::descend);
    r.target = one_of(SortTarget::value);
    const std::uint8_t flags = in.u8();
    r.keys_only = (flags & 1) != 0;
    r.count_only = (flags & 2) != 0;
    for (std::int64_t* number : {&r.limit, &r.revision, &r.modified_min, &r.modified_max,
                                 &r.created_min, &r.created_max}) {
      *number = in.i64();
    }
    return r;
  }
  Put put() {
    Put r{bytes(), bytes(), in.i64()};
    const std::uint8_t flags = in.u8();
    r.wants_previous = (flags & 1) != 0;
    r.keeps_value = (flags & 2) != 0;
    r.keeps_lease = (flags & 4) != 0;
    return r;
  }
  Txn txn(int depth) {
    Txn r;
    if (depth > txn_depth_max) {
      in.fail();
    }
    for (std::uint32_t n = in.u32(); n > 0 && in.ok(); --n) {
      r.compares.push_back({one_of(Compare::Relation::not_equal), one_of(Compare::Target::lease),
                            keys(), in.i64(), bytes()});
    }
    for (std::vector<Op>* branch : {&r.success, &r.failure}) {
      for (std::uint32_t n = in.u32(); n > 0 && in.ok(); --n) {
        branch->push_back(op(depth));
      }
    }
    return r;
  }
  Op op(int depth) {
    switch (in.u8()) {
      case 0: return {range()};
      case 1: return {put()};
      case 2: return {Remove{keys(), in.u8() != 0}};
      case 3: return {txn(depth + 1)};
      default: in.fail(); return {};
    }
  }
  AuthChange auth_change() {
    return {one_of(AuthChange::Kind::revoke_permission),
            bytes(),
            bytes(),
            bytes(),
            keys(),
            one_of(Access::read_write)};
  }
};

}  // namespace

Bytes encode(const Command& command) {
  ByteWriter out;
  out.u8(flag_bits(command.caller.is_server));
  out.sized(command.caller.user);
  out.u64(command.caller.password_stamp);
  out.u64(command.quota_bytes);
  out.u8(static_cast<std::uint8_t>(command.request.index()));
  std::visit(RequestEncoder{out}, command.request);
  return out.take();
}

std::optional<Command> decode(ByteView bytes) {
  ByteReader in(bytes);
  RequestDecoder decoder{in};
  Command command;
  command.caller.is_server = in.u8() != 0;
  command.caller.user = in.sized();
  command.caller.password_stamp = in.u64();
  command.quota_bytes = in.u64();
  switch (in.u8()) {
    case 0: break;
    case 1: command.request = decoder.op(0); break;
    case 2: command.request = Compact{in.i64()}; break;
    case 3: command.request = GrantLease{in.i64(), in.i64()}; break;
    case 4: command.request = RenewLease{in.i64()}; break;
    case 5: command.request = RevokeLease{in.i64()}; break;
    case 6: command.request = ExpireLease{in.i64(), in.u64()}; break;
    case 7: command.request = SetAlarm{in.u8() != 0}; break;
    case 8: command.request = decoder.auth_change(); break;
    default: in.fail();
  }
  return in.done() ? std::optional(std::move(command)) : std::nullopt;
}

}  // namespace synod::keyspace
