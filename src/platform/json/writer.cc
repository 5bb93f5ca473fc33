#include "platform/json/writer.h"

#include <charconv>
#include <cmath>

#include "platform/json/utf8.h"

namespace synod::json {
namespace {

void append_escape(std::string& out, std::uint32_t unit) {
  static constexpr char digits[] = "0123456789abcdef";
  out += "\\u";
  for (int shift = 12; shift >= 0; shift -= 4) {
    out.push_back(digits[(unit >> shift) & 0xf]);
  }
}

bool is_plain(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte >= 0x20 && byte < 0x7f && c != '"' && c != '\\';
}

void append_special(std::string& out, char c) {
  switch (c) {
    case '"': out += "\\\""; return;
    case '\\': out += "\\\\"; return;
    case '\b': out += "\\b"; return;
    case '\f': out += "\\f"; return;
    case '\n': out += "\\n"; return;
    case '\r': out += "\\r"; return;
    case '\t': out += "\\t"; return;
    default: append_escape(out, static_cast<unsigned char>(c));
  }
}

void append_string(std::string& out, std::string_view text) {
  out.push_back('"');
  std::size_t at = 0;
  while (at < text.size()) {
    const std::size_t start = at;
    while (at < text.size() && is_plain(text[at])) {
      ++at;
    }
    out.append(text.data() + start, at - start);
    if (at == text.size()) {
      break;
    }
    if (static_cast<unsigned char>(text[at]) < 0x80) {
      append_special(out, text[at++]);
      continue;
    }
    const std::uint32_t point = decode_utf8(text, at).value_or(0xfffd);
    if (point >= 0x10000) {
      append_escape(out, 0xd800 + ((point - 0x10000) >> 10));
      append_escape(out, 0xdc00 + ((point - 0x10000) & 0x3ff));
    } else {
      append_escape(out, point);
    }
  }
  out.push_back('"');
}

template <typename Int>
void append_integer(std::string& out, Int value) {
  char text[24];
  out.append(text, std::to_chars(text, text + sizeof text, value).ptr);
}

// The significant digits with the point after the first `point` of them.
void append_digits(std::string& out, std::string_view digits, int point) {
  const int count = static_cast<int>(digits.size());
  if (count <= point && point <= 21) {
    out += digits;
    out.append(static_cast<std::size_t>(point - count), '0');
    out += ".0";
  } else if (point > 0 && point <= 21) {
    out += digits.substr(0, static_cast<std::size_t>(point));
    out += '.';
    out += digits.substr(static_cast<std::size_t>(point));
  } else if (point > -6 && point <= 0) {
    out += "0.";
    out.append(static_cast<std::size_t>(-point), '0');
    out += digits;
  } else {
    out += digits.front();
    if (count > 1) {
      out += '.';
      out += digits.substr(1);
    }
    out += 'e';
    append_integer(out, point - 1);
  }
}

void append_as_mesos(std::string& out, double value) {
  if (std::isnan(value)) {
    out += "NaN";
    return;
  }
  if (std::signbit(value)) {
    out += '-';
  }
  if (std::isinf(value)) {
    out += "Infinity";
    return;
  }
  // "d.ddde+xx": the digits without their point, then where it belongs.
  char text[64];
  const char* end =
      std::to_chars(text, text + sizeof text, std::abs(value), std::chars_format::scientific).ptr;
  const std::string_view all(text, static_cast<std::size_t>(end - text));
  const std::size_t e = all.find('e');
  int exponent = 0;
  std::from_chars(text + e + (text[e + 1] == '+' ? 2 : 1), end, exponent);
  std::size_t count = 1;
  if (e > 2) {
    text[1] = text[0];
    count = e - 1;
  }
  append_digits(out, std::string_view(text + (e > 2 ? 1 : 0), count), exponent + 1);
}

void append_plain(std::string& out, double value) {
  if (!std::isfinite(value)) {
    out += "null";
    return;
  }
  char text[64];
  const char* end = std::to_chars(text, text + sizeof text, value).ptr;
  const std::string_view digits(text, static_cast<std::size_t>(end - text));
  out += digits;
  if (digits.find_first_of(".e") == std::string_view::npos) {
    out += ".0";
  }
}

}  // namespace

void Writer::begin_line() {
  if (after_key_ || depth_ == 0) {
    after_key_ = false;
    return;
  }
  text_.push_back('\n');
  text_.append(std::size_t{2} * depth_, ' ');
}

void Writer::separate() {
  if (comma_) {
    text_.push_back(',');
  }
  if (layout_ == Layout::indented) {
    begin_line();
  }
  comma_ = true;
}

Writer& Writer::begin(char bracket) {
  separate();
  text_.push_back(bracket);
  ++depth_;
  comma_ = false;
  return *this;
}

Writer& Writer::end(char bracket) {
  --depth_;
  if (layout_ == Layout::indented && comma_) {
    text_.push_back('\n');
    text_.append(std::size_t{2} * depth_, ' ');
  }
  text_.push_back(bracket);
  comma_ = true;
  return *this;
}

Writer& Writer::key(std::string_view name) {
  separate();
  append_string(text_, name);
  text_.push_back(':');
  if (layout_ == Layout::indented) {
    text_.push_back(' ');
    after_key_ = true;
  }
  comma_ = false;
  return *this;
}

Writer& Writer::string(std::string_view text) {
  separate();
  append_string(text_, text);
  return *this;
}

Writer& Writer::integer(std::int64_t value) {
  separate();
  append_integer(text_, value);
  return *this;
}

Writer& Writer::unsigned_integer(std::uint64_t value) {
  separate();
  append_integer(text_, value);
  return *this;
}

Writer& Writer::number(double value) {
  separate();
  (numbers_ == Numbers::mesos ? append_as_mesos : append_plain)(text_, value);
  return *this;
}

Writer& Writer::raw(std::string_view json) {
  separate();
  text_ += json;
  return *this;
}

std::string quote(std::string_view text) {
  std::string out;
  append_string(out, text);
  return out;
}

}  // namespace synod::json
