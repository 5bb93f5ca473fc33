// Writing JSON piece by piece.
//
// The text is ASCII: everything else is escaped as \uXXXX (surrogate pairs above the basic plane),
// because some clients count characters where they should count bytes; what is not UTF-8 becomes
// U+FFFD. Compact text holds no newline, so that it can be a RecordIO record.
//
// Source   RFC 8259; for Numbers::mesos Mesos 1.11, stout/json.hpp and jsonify.hpp.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace synod::json {

// How doubles are written. Both have the shortest digits that read back the same, and a point or an
// exponent, so that they stay doubles.
enum class Numbers : std::uint8_t {
  mesos,  // as Mesos: "100000.0", "1.5e30", "Infinity"
  plain,  // whichever form is shorter: "1e+05"; null where JSON has no such number
};

enum class Layout : std::uint8_t { compact, indented };

// Writes one document, commas and colons included. Calls must nest properly: inside an object each
// value is preceded by key().
class Writer {
 public:
  explicit Writer(Numbers numbers = Numbers::mesos, Layout layout = Layout::compact)
      : numbers_(numbers), layout_(layout) {}

  Writer& begin_object() { return begin('{'); }
  Writer& end_object() { return end('}'); }
  Writer& begin_array() { return begin('['); }
  Writer& end_array() { return end(']'); }
  Writer& key(std::string_view name);

  Writer& string(std::string_view text);
  Writer& boolean(bool value) { return raw(value ? "true" : "false"); }
  Writer& integer(std::int64_t value);
  Writer& unsigned_integer(std::uint64_t value);
  Writer& number(double value);
  Writer& null() { return raw("null"); }
  // One value that is JSON already.
  Writer& raw(std::string_view json);

  // key and value in one.
  Writer& field(std::string_view name, std::string_view text) { return key(name).string(text); }
  Writer& field(std::string_view name, const char* text) { return key(name).string(text); }
  Writer& field(std::string_view name, bool value) { return key(name).boolean(value); }
  Writer& field(std::string_view name, std::int64_t value) { return key(name).integer(value); }
  Writer& field(std::string_view name, int value) { return key(name).integer(value); }
  Writer& field(std::string_view name, std::uint32_t value) {
    return key(name).unsigned_integer(value);
  }
  Writer& field(std::string_view name, std::uint64_t value) {
    return key(name).unsigned_integer(value);
  }
  Writer& field(std::string_view name, double value) { return key(name).number(value); }

  std::size_t size() const { return text_.size(); }
  std::string take() { return std::move(text_); }

 private:
  Writer& begin(char bracket);
  Writer& end(char bracket);
  void separate();
  void begin_line();

  std::string text_;
  Numbers numbers_;
  Layout layout_;
  bool comma_ = false;      // a value stands before this place at the same level
  bool after_key_ = false;  // kept when indented only
  std::uint32_t depth_ = 0;
};

// One string as a JSON literal with its quotes.
std::string quote(std::string_view text);

}  // namespace synod::json
