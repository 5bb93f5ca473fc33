// Reading text: Boost's parser reports the pieces, which become a tree of ours.
#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <charconv>

#include "platform/json/value.h"

namespace synod::json {

// Puts each value where it belongs at once. An open container does not move: its parent takes
// nothing more until it is closed.
class TreeBuilder {
 public:
  // Demanded by the parser; the true bounds are those of Limits.
  static constexpr std::size_t max_object_size = static_cast<std::size_t>(-1);
  static constexpr std::size_t max_array_size = static_cast<std::size_t>(-1);
  static constexpr std::size_t max_key_size = static_cast<std::size_t>(-1);
  static constexpr std::size_t max_string_size = static_cast<std::size_t>(-1);
  using Fault = boost::system::error_code;
  using Text = boost::json::string_view;

  explicit TreeBuilder(std::size_t values_max) : values_left_(values_max) {}

  bool on_document_begin(Fault&) { return true; }
  bool on_document_end(Fault&) { return true; }
  bool on_object_begin(Fault& fault) { return open(Value::Object(), fault); }
  bool on_object_end(std::size_t, Fault&) { return close(); }
  bool on_array_begin(Fault& fault) { return open(Value::Array(), fault); }
  bool on_array_end(std::size_t, Fault&) { return close(); }
  bool on_key_part(Text part, std::size_t, Fault&) { return gather(part); }
  bool on_key(Text part, std::size_t, Fault&) {
    auto& members = std::get<Value::Object>(open_.back()->value_);
    members.emplace_back(whole(part), Value());
    return true;
  }
  bool on_string_part(Text part, std::size_t, Fault&) { return gather(part); }
  bool on_string(Text part, std::size_t, Fault& fault) {
    return put(fault, std::in_place_type<std::string>, whole(part));
  }
  bool on_number_part(Text part, Fault&) { return gather(part); }
  bool on_int64(std::int64_t value, Text, Fault& fault) {
    text_.clear();
    return put(fault, std::in_place_type<std::int64_t>, value);
  }
  // Reported only for what no signed integer holds.
  bool on_uint64(std::uint64_t value, Text, Fault& fault) {
    text_.clear();
    return put(fault, std::in_place_type<std::uint64_t>, value);
  }
  // Boost's own conversion may be off in the last place: read again, exactly.
  bool on_double(double value, Text part, Fault& fault) {
    const std::string digits = whole(part);
    (void)std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return put(fault, std::in_place_type<double>, value);
  }
  bool on_bool(bool value, Fault& fault) { return put(fault, std::in_place_type<bool>, value); }
  bool on_null(Fault& fault) { return put(fault, std::in_place_type<std::monostate>); }
  bool on_comment_part(Text, Fault&) { return true; }
  bool on_comment(Text, Fault&) { return true; }

  bool has_too_many() const { return has_too_many_; }
  Value take() { return std::move(root_); }

 private:
  bool gather(Text part) {
    text_.append(part.data(), part.size());
    return true;
  }

  std::string whole(Text last_part) {
    if (text_.empty()) {
      return std::string(last_part.data(), last_part.size());
    }
    gather(last_part);
    return std::exchange(text_, {});
  }

  // Where the next value belongs; nullptr when there were too many.
  Value* next(Fault& fault) {
    if (values_left_ == 0) {
      has_too_many_ = true;
      fault = boost::json::error::array_too_large;
      return nullptr;
    }
    --values_left_;
    if (open_.empty()) {
      return &root_;
    }
    auto& parent = open_.back()->value_;
    if (auto* items = std::get_if<Value::Array>(&parent)) {
      return &items->emplace_back();
    }
    return &std::get<Value::Object>(parent).back().second;
  }

  template <typename T, typename... Arguments>
  bool put(Fault& fault, std::in_place_type_t<T>, Arguments&&... arguments) {
    Value* value = next(fault);
    if (value != nullptr) {
      value->value_.emplace<T>(std::forward<Arguments>(arguments)...);
    }
    return value != nullptr;
  }

  template <typename Container>
  bool open(Container container, Fault& fault) {
    Value* value = next(fault);
    if (value != nullptr) {
      value->value_ = std::move(container);
      open_.push_back(value);
    }
    return value != nullptr;
  }

  bool close() {
    open_.pop_back();
    return true;
  }

  Value root_;
  std::vector<Value*> open_;
  std::string text_;  // the parts so far of a key, string or number
  std::size_t values_left_;
  bool has_too_many_ = false;
};

namespace {

constexpr std::string_view utf8_mark = "\xef\xbb\xbf";

// "byte 17", and for a text of several lines where an editor shows it.
std::string place(std::string_view text, std::size_t at) {
  const std::string_view before = text.substr(0, at);
  const auto lines = std::count(before.begin(), before.end(), '\n');
  std::string out = "byte " + std::to_string(at);
  if (text.contains('\n')) {
    // npos + 1 is 0: the first line begins there.
    out += " (line " + std::to_string(lines + 1) + ", column " +
           std::to_string(at - (before.rfind('\n') + 1) + 1) + ")";
  }
  return out;
}

std::string reason(std::string_view text, std::size_t at, const boost::system::error_code& fault) {
  if (fault != boost::json::error::syntax || at >= text.size()) {
    return fault.message();
  }
  const auto byte = static_cast<unsigned char>(text[at]);
  if (byte >= 0x80) {
    return "not UTF-8";
  }
  return byte < 0x20 || byte == 0x7f ? "unexpected control character"
                                     : std::string("unexpected '") + text[at] + "'";
}

Error malformed(const std::string& what) { return Error{ErrorCode::malformed, "JSON" + what}; }

}  // namespace

Result<Value> parse(std::string_view text, const Limits& limits) {
  const auto too_large = [](const limits::Limit& limit, std::size_t allowed) {
    return Error{ErrorCode::too_large, limits::past(limit, allowed)};
  };
  if (text.size() > limits.size_bytes_max) {
    return too_large(limits::document_size, limits.size_bytes_max);
  }
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) {
    return malformed(": the text is UTF-16, it must be UTF-8");
  }
  const std::size_t start = text.starts_with(utf8_mark) ? utf8_mark.size() : 0;
  boost::json::parse_options options;
  options.max_depth = limits.depth_max;
  boost::json::basic_parser<TreeBuilder> parser(options, limits.values_max);
  boost::system::error_code fault;
  const std::size_t at =
      start + parser.write_some(false, text.data() + start, text.size() - start, fault);
  if (parser.handler().has_too_many()) {
    return too_large(limits::document_values, limits.values_max);
  }
  if (fault == boost::json::error::too_deep) {
    return too_large(limits::document_depth, limits.depth_max);
  }
  if (fault) {
    return malformed(" at " + place(text, at) + ": " + reason(text, at, fault));
  }
  if (at < text.size()) {
    return malformed(" at " + place(text, at) + ": unexpected data after the end");
  }
  return parser.handler().take();
}

}  // namespace synod::json
