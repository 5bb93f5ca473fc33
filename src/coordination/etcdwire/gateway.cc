#include "coordination/etcdwire/gateway.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

#include "coordination/etcdwire/protobuf.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/strings.h"
#include "platform/json/value.h"
#include "platform/json/writer.h"

namespace synod::etcdwire {
namespace {

using TypeText = std::pair<std::string_view, std::string_view>;

// Fields as NAME:TYPE, numbered from 1 unless NAME=NUMBER says otherwise; `*` marks a repeated one.
// Messages of the same shape share an entry.
constexpr TypeText message_texts[] = {
    {"Empty", ""},
    {"Header", "cluster_id:uint member_id:uint revision:int raft_term:uint"},
    {"Headed", "header:Header"},
    {"KeyValue",
     "key:bytes create_revision:int mod_revision:int version:int value:bytes lease:int"},
    {"RangeRequest",
     "key:bytes range_end:bytes limit:int revision:int sort_order:SortOrder sort_target:SortTarget "
     "serializable:bool keys_only:bool count_only:bool min_mod_revision:int max_mod_revision:int "
     "min_create_revision:int max_create_revision:int"},
    {"RangeResponse", "header:Header kvs:*KeyValue more:bool count:int"},
    {"PutRequest",
     "key:bytes value:bytes lease:int prev_kv:bool ignore_value:bool ignore_lease:bool"},
    {"PutResponse", "header:Header prev_kv:KeyValue"},
    {"DeleteRequest", "key:bytes range_end:bytes prev_kv:bool"},
    {"DeleteResponse", "header:Header deleted:int prev_kvs:*KeyValue"},
    {"Compare",
     "result:Relation target:CompareTarget key:bytes version:int create_revision:int "
     "mod_revision:int value:bytes lease:int range_end=64:bytes"},
    {"RequestOp",
     "request_range:RangeRequest request_put:PutRequest request_delete_range:DeleteRequest "
     "request_txn:TxnRequest"},
    {"ResponseOp",
     "response_range:RangeResponse response_put:PutResponse response_delete_range:DeleteResponse "
     "response_txn:TxnResponse"},
    {"TxnRequest", "compare:*Compare success:*RequestOp failure:*RequestOp"},
    {"TxnResponse", "header:Header succeeded:bool responses:*ResponseOp"},
    {"CompactRequest", "revision:int physical:bool"},
    {"WatchRequest",
     "create_request:WatchCreate cancel_request:WatchCancel progress_request:Empty"},
    {"WatchCreate",
     "key:bytes range_end:bytes start_revision:int progress_notify:bool filters:*Filter "
     "prev_kv:bool watch_id:int fragment:bool"},
    {"WatchCancel", "watch_id:int"},
    {"WatchResponse",
     "header:Header watch_id:int created:bool canceled:bool compact_revision:int "
     "cancel_reason:string fragment:bool events=11:*Event"},
    {"Event", "type:EventType kv:KeyValue prev_kv:KeyValue"},
    {"GrantRequest", "TTL:int ID:int"},
    {"LeaseRequest", "ID:int keys:bool"},
    {"LeaseResponse", "header:Header ID:int TTL:int grantedTTL:int keys:*bytes"},
    {"LeasesResponse", "header:Header leases:*LeaseRequest"},
    {"MembersRequest", "linearizable:bool"},
    {"MembersResponse", "header:Header members:*Member"},
    {"MemberAddRequest", "peerURLs:*string isLearner:bool"},
    {"MemberAddResponse", "header:Header member:Member members:*Member"},
    {"MemberRequest", "ID:uint peerURLs:*string"},
    {"Member", "ID:uint name:string peerURLs:*string clientURLs:*string isLearner:bool"},
    {"StatusResponse",
     "header:Header version:string dbSize:int leader:uint raftIndex:uint raftTerm:uint "
     "raftAppliedIndex:uint errors:*string dbSizeInUse:int isLearner:bool storageVersion:string "
     "dbSizeQuota:int"},
    {"AlarmRequest", "action:AlarmAction memberID:uint alarm:AlarmType"},
    {"AlarmResponse", "header:Header alarms:*Alarm"},
    {"Alarm", "memberID:uint alarm:AlarmType"},
    {"HashResponse", "header:Header hash:uint32 compact_revision:int hash_revision:int"},
    {"SnapshotResponse", "header:Header remaining_bytes:uint blob:bytes version:string"},
    {"MoveLeaderRequest", "targetID:uint"},
    {"AuthStatus", "header:Header enabled:bool authRevision:uint"},
    {"Login", "name:string password:string hashedPassword:string"},
    {"Token", "header:Header token:string"},
    {"UserAdd", "name:string password:string options:UserOptions hashedPassword:string"},
    {"UserOptions", "no_password:bool"},
    {"Named", "name:string"},
    {"Roles", "header:Header roles:*string"},
    {"Users", "header:Header users:*string"},
    {"GrantRole", "user:string role:string"},
    {"RevokeRole", "name:string role:string"},
    {"RoleRequest", "role:string key:bytes range_end:bytes"},
    {"Permission", "permType:Access key:bytes range_end:bytes"},
    {"Permissions", "header:Header perm:*Permission"},
    {"GrantPermission", "name:string perm:Permission"},
    {"Campaign", "name:bytes lease:int value:bytes"},
    {"LockResponse", "header:Header key:bytes"},
    {"Unlock", "key:bytes"},
    {"LeaderKey", "name:bytes key:bytes rev:int lease:int"},
    {"Elected", "header:Header leader:LeaderKey"},
    {"Proclaim", "leader:LeaderKey value:bytes"},
    {"LeaderResponse", "header:Header kv:KeyValue"},
};

constexpr TypeText enum_texts[] = {
    {"SortOrder", "NONE ASCEND DESCEND"},
    {"SortTarget", "KEY VERSION CREATE MOD VALUE"},
    {"Relation", "EQUAL GREATER LESS NOT_EQUAL"},
    {"CompareTarget", "VERSION CREATE MOD VALUE LEASE"},
    {"Filter", "NOPUT NODELETE"},
    {"EventType", "PUT DELETE"},
    {"AlarmAction", "GET ACTIVATE DEACTIVATE"},
    {"AlarmType", "NONE NOSPACE CORRUPT"},
    {"Access", "READ WRITE READWRITE"},
};

struct FieldType {
  std::string_view name;
  std::uint32_t number = 0;
  std::string_view type;
  bool repeats = false;
  std::vector<std::string_view> values;  // of an enumeration
};
using MessageTypes = std::map<std::string_view, std::vector<FieldType>>;

FieldType parse_field_type(std::string_view word, std::uint32_t number) {
  const std::string_view head = word.substr(0, word.find(':'));
  FieldType field{head.substr(0, head.find('=')), number, word.substr(head.size() + 1), false, {}};
  if (field.name.size() < head.size()) {
    std::from_chars(head.data() + field.name.size() + 1, head.data() + head.size(), field.number);
  }
  field.repeats = field.type.starts_with('*');
  field.type.remove_prefix(field.repeats ? 1 : 0);
  for (const auto& [name, values] : enum_texts) {
    if (name == field.type) {
      field.values = text::fields(values);
    }
  }
  return field;
}

const MessageTypes& message_types() {
  static const MessageTypes all = [] {
    MessageTypes types;
    for (const auto& [name, words] : message_texts) {
      std::vector<FieldType>& fields = types[name];
      for (const std::string_view word : text::fields(words)) {
        fields.push_back(parse_field_type(word, static_cast<std::uint32_t>(fields.size() + 1)));
      }
    }
    return types;
  }();
  return all;
}

// Whether `given` is the name, or the name in camel case.
bool is_spelling_of(std::string_view name, std::string_view given) {
  std::string camel;
  for (std::size_t i = 0; i < name.size(); ++i) {
    camel += name[i] == '_' ? text::to_upper(name[++i]) : name[i];
  }
  return given == name || given == camel;
}

std::optional<std::uint64_t> integer_of(const FieldType& field, const json::Value& value) {
  const auto named = std::find(field.values.begin(), field.values.end(), value.as_string());
  if (named != field.values.end()) {
    return named - field.values.begin();
  }
  if (value.is_number() && (value.as_int(0) == value.as_int(1))) {
    return value.as_int();
  }
  const std::string digits = value.is_string() ? std::string(value.as_string()) : to_string(value);
  const auto read = [&digits](auto number) -> std::optional<std::uint64_t> {
    const char* const end = digits.data() + digits.size();
    const auto [rest, error] = std::from_chars(digits.data(), end, number);
    return error == std::errc() && rest == end ? std::optional<std::uint64_t>(number)
                                               : std::nullopt;
  };
  return field.type == "uint" ? read(std::uint64_t{}) : read(std::int64_t{});
}

// Go's decoder skips line breaks, which the base64 command inserts into long values.
std::optional<Bytes> from_wrapped_base64(std::string_view given) {
  std::string joined(given);
  std::erase_if(joined, [](char c) { return c == '\n' || c == '\r'; });
  return text::from_base64(joined);
}

// Up to the end of the first object; everything if it has none.
std::string_view first_object(std::string_view body) {
  std::size_t depth = 0;
  bool is_in_string = false;
  for (std::size_t i = 0; i < body.size(); ++i) {
    if (is_in_string) {
      is_in_string = body[i] != '"';
      i += body[i] == '\\' ? 1 : 0;
    } else if (body[i] == '"') {
      is_in_string = true;
    } else if (body[i] == '{') {
      ++depth;
    } else if (body[i] == '}' && depth-- <= 1) {
      return body.substr(0, i + 1);
    }
  }
  return body;
}

Result<Bytes> read_json_message(std::string_view type, const json::Value& object);

Status read_json_value(const FieldType& field, const json::Value& value, Writer& out) {
  if (message_types().contains(field.type)) {
    SYNOD_TRY_ASSIGN(const Bytes inner, read_json_message(field.type, value));
    out.sized(field.number, inner);
    return {};
  }
  if (field.type == "bytes" || field.type == "string") {
    const std::optional<Bytes> bytes =
        field.type == "bytes" ? from_wrapped_base64(value.as_string()) : Bytes(value.as_string());
    if (value.is_string() && bytes.has_value()) {
      out.sized(field.number, *bytes);
      return {};
    }
  } else if (field.type == "bool") {
    if (value.kind() == json::Value::Kind::boolean) {
      out.flag(field.number, value.as_bool());
      return {};
    }
  } else if (const std::optional<std::uint64_t> number = integer_of(field, value)) {
    out.varint(field.number, *number);
    return {};
  }
  return Error{ErrorCode::invalid_argument, "invalid value for " + std::string(field.name) +
                                                (field.type == "bytes" ? ": expected base64" : "")};
}

Result<Bytes> read_json_message(std::string_view type, const json::Value& object) {
  if (!object.is_object()) {
    return Error{ErrorCode::invalid_argument, "expected a JSON object for " + std::string(type)};
  }
  Writer out;
  for (const auto& [name, value] : object.members()) {
    for (const FieldType& field : message_types().at(type)) {
      if (value.is_null() || !is_spelling_of(field.name, name)) {
        continue;
      }
      if (!field.repeats) {
        SYNOD_TRY(read_json_value(field, value, out));
        continue;
      }
      if (!value.is_array()) {
        return Error{ErrorCode::invalid_argument, "expected an array for " + name};
      }
      for (const json::Value& item : value.items()) {
        SYNOD_TRY(read_json_value(field, item, out));
      }
    }
  }
  return out.take();
}

void write_json_message(std::string_view type, ByteView bytes, json::Writer& out);

void write_json_value(const FieldType& field, const Field& value, json::Writer& out) {
  if (field.type == "bytes") {
    out.string(text::to_base64(value.bytes));
  } else if (field.type == "string") {
    out.string(value.bytes);
  } else if (field.type == "int") {
    out.string(std::to_string(static_cast<std::int64_t>(value.value)));
  } else if (field.type == "uint") {
    out.string(std::to_string(value.value));
  } else if (field.type == "bool") {
    out.boolean(value.value != 0);
  } else if (message_types().contains(field.type)) {
    write_json_message(field.type, value.bytes, out);
  } else if (value.value < field.values.size()) {
    out.string(field.values[value.value]);
  } else {
    out.unsigned_integer(value.value);
  }
}

void write_json_message(std::string_view type, ByteView bytes, json::Writer& out) {
  const Message message = Message::parse(bytes).value_or(Message());
  out.begin_object();
  for (const FieldType& field : message_types().at(type)) {
    bool any = false;
    message.each([&](const Field& value) {
      if (value.number != field.number || (any && !field.repeats)) {
        return;
      }
      if (!std::exchange(any, true)) {
        field.repeats ? out.key(field.name).begin_array() : out.key(field.name);
      }
      write_json_value(field, value, out);
    });
    if (any && field.repeats) {
      out.end_array();
    }
  }
  out.end_object();
}

}  // namespace

Result<std::vector<Bytes>> from_json(std::string_view type, std::string_view body) {
  json::Limits limits;
  limits.size_bytes_max = body.size() + 2;  // the server has limited it
  Result<json::Value> whole = json::parse(text::trim(body).empty() ? "{}" : body, limits);
  std::vector<Bytes> messages;
  if (whole) {
    SYNOD_TRY_ASSIGN(messages.emplace_back(), read_json_message(type, *whole));
    return messages;
  }
  for (std::string_view rest = text::trim(body); !rest.empty();) {
    const std::string_view object = first_object(rest);
    rest = text::trim(rest.substr(object.size()));
    const Result<json::Value> one = json::parse(object, limits);
    if (!one) {
      return Error{ErrorCode::invalid_argument, whole.error().message};
    }
    SYNOD_TRY_ASSIGN(messages.emplace_back(), read_json_message(type, *one));
  }
  return messages;
}

std::string to_json(std::string_view type, ByteView message) {
  json::Writer out;
  write_json_message(type, message, out);
  return out.take();
}

}  // namespace synod::etcdwire
