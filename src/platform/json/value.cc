#include "platform/json/value.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "platform/base/check.h"
#include "platform/json/writer.h"

namespace synod::json {
namespace {

const Value null_value;

void append(Writer& out, const Value& value) {
  switch (value.kind()) {
    case Value::Kind::null: out.null(); return;
    case Value::Kind::boolean: out.boolean(value.as_bool()); return;
    case Value::Kind::integer: out.integer(value.as_int()); return;
    case Value::Kind::unsigned_integer: out.unsigned_integer(value.as_unsigned()); return;
    case Value::Kind::real: out.number(value.as_double()); return;
    case Value::Kind::string: out.string(value.as_string()); return;
    case Value::Kind::array:
      out.begin_array();
      for (const Value& item : value.items()) {
        append(out, item);
      }
      out.end_array();
      return;
    case Value::Kind::object:
      out.begin_object();
      for (const auto& [name, member] : value.members()) {
        append(out.key(name), member);
      }
      out.end_object();
      return;
  }
}

std::string written(const Value& value, Layout layout) {
  Writer out(Numbers::plain, layout);
  append(out, value);
  return out.take();
}

}  // namespace

Value::Value(const char* value) : value_(std::string(value)) {}
Value::Value(std::string value) : value_(std::move(value)) {}
Value::Value(std::string_view value) : value_(std::string(value)) {}
Value::Value(Array value) : value_(std::move(value)) {}
Value::Value(const Value& other) = default;
Value::Value(Value&& other) noexcept = default;
Value& Value::operator=(const Value& other) = default;
Value& Value::operator=(Value&& other) noexcept = default;
Value::~Value() = default;

Value::Value(std::uint64_t value) {
  if (value <= static_cast<std::uint64_t>(INT64_MAX)) {
    value_ = static_cast<std::int64_t>(value);
  } else {
    value_ = value;
  }
}

Value Value::object() { return Value(Object{}); }

Value Value::object(std::initializer_list<Member> members) { return Value(Object(members)); }

bool Value::is_number() const {
  return kind() == Kind::integer || kind() == Kind::unsigned_integer || kind() == Kind::real;
}

bool Value::as_bool(bool otherwise) const {
  const bool* value = std::get_if<bool>(&value_);
  return value == nullptr ? otherwise : *value;
}

std::int64_t Value::as_int(std::int64_t otherwise) const {
  if (const auto* value = std::get_if<std::int64_t>(&value_)) {
    return *value;
  }
  const auto* real = std::get_if<double>(&value_);
  // 2^63 is exact as a double; the greatest double below it fits.
  if (real != nullptr && *real >= -0x1p63 && *real < 0x1p63 && std::trunc(*real) == *real) {
    return static_cast<std::int64_t>(*real);
  }
  return otherwise;
}

std::uint64_t Value::as_unsigned(std::uint64_t otherwise) const {
  if (const auto* value = std::get_if<std::uint64_t>(&value_)) {
    return *value;
  }
  const std::int64_t small = as_int(-1);
  return small < 0 ? otherwise : static_cast<std::uint64_t>(small);
}

double Value::as_double(double otherwise) const {
  if (const auto* value = std::get_if<double>(&value_)) {
    return *value;
  }
  if (const auto* value = std::get_if<std::int64_t>(&value_)) {
    return static_cast<double>(*value);
  }
  const auto* value = std::get_if<std::uint64_t>(&value_);
  return value == nullptr ? otherwise : static_cast<double>(*value);
}

std::string_view Value::as_string() const {
  const auto* value = std::get_if<std::string>(&value_);
  return value == nullptr ? std::string_view() : std::string_view(*value);
}

const Value::Array& Value::items() const {
  static const Array empty;
  const auto* value = std::get_if<Array>(&value_);
  return value == nullptr ? empty : *value;
}

const Value::Object& Value::members() const {
  static const Object empty;
  const auto* value = std::get_if<Object>(&value_);
  return value == nullptr ? empty : *value;
}

const Value* Value::find(std::string_view name) const {
  const Object& all = members();
  for (auto at = all.rbegin(); at != all.rend(); ++at) {  // of repeated names the last counts
    if (at->first == name) {
      return at->second.is_null() ? nullptr : &at->second;
    }
  }
  return nullptr;
}

const Value& Value::operator[](std::string_view name) const {
  const Value* found = find(name);
  return found == nullptr ? null_value : *found;
}

const Value* Value::at_path(std::string_view path) const {
  const Value* at = this;
  while (at != nullptr && !path.empty()) {
    const std::size_t dot = std::min(path.find('.'), path.size());
    const std::string_view step = path.substr(0, dot);
    path.remove_prefix(std::min(dot + 1, path.size()));
    if (!at->is_array()) {
      at = at->find(step);
      continue;
    }
    std::size_t index = 0;
    const auto parsed = std::from_chars(step.data(), step.data() + step.size(), index);
    const bool good = parsed.ec == std::errc() && parsed.ptr == step.data() + step.size();
    at = good && index < at->items().size() ? &at->items()[index] : nullptr;
  }
  return at;
}

Value& Value::set(std::string_view name, Value value) {
  if (is_null()) {
    value_ = Object{};
  }
  SYNOD_CHECK(is_object());
  for (Member& member : std::get<Object>(value_)) {
    if (member.first == name) {
      member.second = std::move(value);
      return *this;
    }
  }
  return append_member(std::string(name), std::move(value));
}

Value& Value::append_member(std::string name, Value value) {
  SYNOD_CHECK(is_object());
  std::get<Object>(value_).emplace_back(std::move(name), std::move(value));
  return *this;
}

Value& Value::push(Value value) {
  if (is_null()) {
    value_ = Array{};
  }
  SYNOD_CHECK(is_array());
  std::get<Array>(value_).push_back(std::move(value));
  return *this;
}

bool operator==(const Value& a, const Value& b) { return a.value_ == b.value_; }

std::string to_string(const Value& value) { return written(value, Layout::compact); }
std::string to_pretty_string(const Value& value) { return written(value, Layout::indented); }

}  // namespace synod::json
