// JSON documents as values.
//
// Objects keep the order in which members were added, repeats included; of equal names the last
// counts. Integers are exact up to 64 bits, signed or not.
//
// Source   RFC 8259; a byte order mark before the text is skipped.
// Errors   parse: malformed with the place; too_large beyond the limits. Strings must be UTF-8.
//          Reading a value as what it is not gives the fallback, never an error: the shape of a
//          document is checked with kind() and find().
// Threads  plain values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "platform/base/bytes.h"
#include "platform/base/input_limits.h"
#include "platform/base/result.h"

namespace synod::json {

class Value {
 public:
  enum class Kind { null, boolean, integer, unsigned_integer, real, string, array, object };
  using Array = std::vector<Value>;
  using Member = std::pair<std::string, Value>;
  using Object = std::vector<Member>;

  Value() = default;  // null
  Value(std::nullptr_t) {}
  Value(bool value) : value_(value) {}
  Value(int value) : value_(static_cast<std::int64_t>(value)) {}
  Value(std::int64_t value) : value_(value) {}
  Value(std::uint64_t value);
  Value(std::uint32_t value) : value_(static_cast<std::int64_t>(value)) {}
  Value(double value) : value_(value) {}
  // Not inline: they would be most of the code that builds a document, and of its compile time.
  Value(const char* value);
  Value(std::string value);
  Value(std::string_view value);
  Value(Array value);
  Value(const Value& other);
  Value(Value&& other) noexcept;
  Value& operator=(const Value& other);
  Value& operator=(Value&& other) noexcept;
  ~Value();

  static Value array() { return Value(Array{}); }
  static Value object();
  static Value object(std::initializer_list<Member> members);

  // unsigned_integer only for values above INT64_MAX.
  Kind kind() const { return static_cast<Kind>(value_.index()); }
  bool is_null() const { return kind() == Kind::null; }
  bool is_string() const { return kind() == Kind::string; }
  bool is_array() const { return kind() == Kind::array; }
  bool is_object() const { return kind() == Kind::object; }
  bool is_number() const;

  bool as_bool(bool otherwise = false) const;
  // Of a real: only if it is whole and in range.
  std::int64_t as_int(std::int64_t otherwise = 0) const;
  std::uint64_t as_unsigned(std::uint64_t otherwise = 0) const;
  double as_double(double otherwise = 0) const;
  // "" if not a string. Borrowed.
  std::string_view as_string() const;

  // Elements and members; empty if it is not an array or object.
  const Array& items() const;
  const Object& members() const;

  // The member, or nullptr. A member that is null counts as absent.
  const Value* find(std::string_view name) const;
  // The member, or null. Chains: document["leader"]["pid"].as_int().
  const Value& operator[](std::string_view name) const;
  // The value at "a.b.0.c": members and array indexes; nullptr if there is none.
  const Value* at_path(std::string_view path) const;

  // Adds or replaces a member; null becomes an object first. Returns *this.
  // Precondition: an object or null.
  Value& set(std::string_view name, Value value);
  // Adds without looking for a member of that name. Precondition: an object.
  Value& append_member(std::string name, Value value);
  // Appends; null becomes an array first. Precondition: an array or null.
  Value& push(Value value);

  friend bool operator==(const Value& a, const Value& b);

 private:
  friend class TreeBuilder;

  explicit Value(Object value) : value_(std::move(value)) {}

  std::variant<std::monostate, bool, std::int64_t, std::uint64_t, double, std::string, Array,
               Object>
      value_;
};

struct Limits {
  std::size_t depth_max = limits::document_depth.value;
  std::size_t size_bytes_max = limits::document_size.value;
  // One costs some hundred bytes, and "[0,0,0" two a piece.
  std::size_t values_max = limits::document_values.value;
};

Result<Value> parse(std::string_view text, const Limits& limits = {});
// Compact, on one line, ASCII only.
std::string to_string(const Value& value);
// Indented by two spaces, for people.
std::string to_pretty_string(const Value& value);

}  // namespace synod::json
