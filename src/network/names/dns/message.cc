#include "network/names/dns/message.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>

#include "platform/base/text/strings.h"

namespace synod::names::dns {
namespace {

constexpr std::size_t header_size = 12;
constexpr std::size_t name_size_max = 255;
constexpr std::size_t label_size_max = 63;
constexpr std::uint16_t class_in = 1;
constexpr std::uint16_t class_any = 255;
// What we take by UDP ourselves: questions are short.
constexpr std::uint16_t our_size_max = 4096;
constexpr std::size_t opt_size = 11;
// Offsets that a compressed name can point to.
constexpr std::size_t pointer_max = 0x3fff;

// Big-endian, as all of DNS.
class Reader {
 public:
  explicit Reader(ByteView message) : message_(message) {}

  std::uint8_t u8() {
    if (at_ >= message_.size()) {
      ok_ = false;
      return 0;
    }
    return static_cast<std::uint8_t>(message_[at_++]);
  }
  std::uint16_t u16() {
    const std::uint16_t high = u8();
    return static_cast<std::uint16_t>(high << 8 | u8());
  }
  void skip(std::size_t size) {
    ok_ = ok_ && size <= message_.size() - at_;
    at_ = ok_ ? at_ + size : message_.size();
  }
  // A name that is written out, as a question's must be.
  std::string name() {
    std::string name;
    while (ok_) {
      const std::uint8_t size = u8();
      if (size == 0) {
        break;
      }
      if (size > label_size_max || name.size() + size > name_size_max) {
        ok_ = false;
        break;
      }
      name += name.empty() ? "" : ".";
      for (std::uint8_t i = 0; i < size; ++i) {
        name += plain(static_cast<char>(u8()));
      }
    }
    return name;
  }
  void skip_name() {
    while (ok_) {
      const std::uint8_t size = u8();
      if (size > label_size_max) {
        skip(1);  // the rest lies elsewhere
        break;
      }
      if (size == 0) {
        break;
      }
      skip(size);
    }
  }
  bool ok() const { return ok_; }
  std::size_t at() const { return at_; }

 private:
  // What no name of ours has reads as "?", a dot within a label, too.
  static char plain(char c) {
    c = text::to_lower(c);
    const bool usual = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
    return usual ? c : '?';
  }

  ByteView message_;
  std::size_t at_ = 0;
  bool ok_ = true;
};

// Of the records behind the question one matters: what the asker can read.
void read_edns(Reader& in, std::size_t records, Question* question) {
  for (std::size_t i = 0; i < records && in.ok(); ++i) {
    in.skip_name();
    const auto type = static_cast<Type>(in.u16());
    const std::uint16_t size_max = in.u16();  // elsewhere the class
    in.skip(1);
    const std::uint8_t version = in.u8();
    in.skip(2);
    in.skip(in.u16());
    if (type == Type::opt && in.ok()) {
      question->has_edns = true;
      question->size_max = std::max<std::size_t>(size_max, plain_size_max);
      question->fault = version == 0 ? question->fault : Code::bad_version;
    }
  }
  if (!in.ok()) {
    question->fault = Code::malformed;
  }
}

class Writer {
 public:
  void u8(std::uint8_t v) { bytes_.push_back(static_cast<char>(v)); }
  void u16(std::size_t v) {
    u8(static_cast<std::uint8_t>(v >> 8));
    u8(static_cast<std::uint8_t>(v));
  }
  void u32(std::uint32_t v) {
    u16(v >> 16);
    u16(v & 0xffff);
  }
  void raw(ByteView bytes) { bytes_.append(bytes); }

  // Ends that were written before are pointed to.
  void name(std::string_view rest) {
    while (!rest.empty()) {
      if (const auto known = offsets_.find(rest); known != offsets_.end()) {
        u16(0xc000 | known->second);
        return;
      }
      if (bytes_.size() <= pointer_max) {
        offsets_.emplace(rest, bytes_.size());
      }
      const std::string_view label = rest.substr(0, rest.find('.'));
      u8(static_cast<std::uint8_t>(std::min(label.size(), label_size_max)));
      raw(label.substr(0, label_size_max));
      rest.remove_prefix(std::min(label.size() + 1, rest.size()));
    }
    u8(0);
  }
  // RFC 2782 wants it whole. Others may point to it.
  void whole_name(std::string_view name) {
    for (std::string_view rest = name; !rest.empty();) {
      if (bytes_.size() <= pointer_max) {
        offsets_.emplace(rest, bytes_.size());
      }
      const std::string_view label = rest.substr(0, rest.find('.'));
      u8(static_cast<std::uint8_t>(std::min(label.size(), label_size_max)));
      raw(label.substr(0, label_size_max));
      rest.remove_prefix(std::min(label.size() + 1, rest.size()));
    }
    u8(0);
  }
  // The length that stands before what is written by `write`.
  template <typename Write>
  void sized(const Write& write) {
    const std::size_t at = bytes_.size();
    u16(0);
    write();
    set_u16(at, bytes_.size() - at - 2);
  }
  void set_u16(std::size_t at, std::size_t v) {
    bytes_[at] = static_cast<char>(v >> 8);
    bytes_[at + 1] = static_cast<char>(v);
  }

  std::size_t size() const { return bytes_.size(); }
  // Takes the last ones back.
  void shorten(std::size_t size) {
    bytes_.resize(size);
    std::erase_if(offsets_, [size](const auto& one) { return one.second >= size; });
  }
  Bytes take() { return std::move(bytes_); }

 private:
  Bytes bytes_;
  std::map<std::string, std::size_t, std::less<>> offsets_;
};

// Who answers for the zone, and that nothing of what is not there may be remembered.
void write_authority(Writer& out, const std::string& zone) {
  out.name(zone);
  out.u16(static_cast<std::uint16_t>(Type::soa));
  out.u16(class_in);
  out.u32(0);
  out.sized([&] {
    out.name("names." + zone);
    out.name("hostmaster." + zone);
    for (const std::uint32_t value : {1U, 60U, 60U, 60U, 0U}) {
      out.u32(value);
    }
  });
}

void write_record(Writer& out, const Record& record) {
  if (record.type == Type::soa) {
    return write_authority(out, record.name);
  }
  out.name(record.name);
  out.u16(static_cast<std::uint16_t>(record.type));
  out.u16(class_in);
  out.u32(0);  // nobody may remember it
  out.sized([&] {
    if (record.type == Type::srv) {
      out.u16(1);
      out.u16(record.weight);
      out.u16(record.port);
      out.whole_name(record.text);
    } else if (record.type == Type::ptr) {
      out.name(record.text);
    } else {
      out.raw(address_bytes(record.text));
    }
  });
}

// How many were written before there was no room.
std::size_t write_some(Writer& out, const std::vector<Record>& records, std::size_t size_max) {
  std::size_t written = 0;
  for (const Record& record : records) {
    const std::size_t before = out.size();
    write_record(out, record);
    if (out.size() > size_max) {
      out.shorten(before);
      break;
    }
    ++written;
  }
  return written;
}

std::optional<Bytes> ip4_bytes(std::string_view text) {
  Bytes bytes;
  while (bytes.size() < 4) {
    unsigned number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || number > 255) {
      return std::nullopt;
    }
    bytes.push_back(static_cast<char>(number));
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    if (bytes.size() < 4 && !text.starts_with('.')) {
      return std::nullopt;
    }
    text.remove_prefix(bytes.size() < 4 ? 1 : 0);
  }
  return text.empty() ? std::optional(bytes) : std::nullopt;
}

// Groups of four digits, one run of zeros left out.
std::optional<Bytes> ip6_bytes(std::string_view text) {
  Bytes head;
  Bytes tail;
  bool has_gap = false;
  if (text.starts_with("::")) {
    has_gap = true;
    text.remove_prefix(2);
  }
  while (!text.empty()) {
    unsigned number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, 16);
    if (error != std::errc() || number > 0xffff) {
      return std::nullopt;
    }
    Bytes& part = has_gap ? tail : head;
    part.push_back(static_cast<char>(number >> 8));
    part.push_back(static_cast<char>(number));
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    if (text.starts_with("::") && !has_gap) {
      has_gap = true;
      text.remove_prefix(2);
    } else if (text.starts_with(':') && text.size() > 1) {
      text.remove_prefix(1);
    } else if (!text.empty()) {
      return std::nullopt;
    }
  }
  const std::size_t size = head.size() + tail.size();
  if (size > 16 || (size < 16) != has_gap) {
    return std::nullopt;
  }
  return head + Bytes(16 - size, '\0') + tail;
}

}  // namespace

Bytes address_bytes(const std::string& text) {
  const auto bytes = !text.contains(':') ? ip4_bytes(text) : ip6_bytes(text);
  return bytes.value_or("");
}

std::optional<Question> read_question(ByteView message) {
  Reader in(message);
  Question question;
  question.id = in.u16();
  const std::uint8_t flags = in.u8();
  in.skip(1);
  std::array<std::uint16_t, 4> counts{};
  for (std::uint16_t& count : counts) {
    count = in.u16();
  }
  if (!in.ok() || (flags & 0x80) != 0) {
    return std::nullopt;
  }
  question.wants_recursion = (flags & 1) != 0;
  if ((flags & 0x78) != 0) {
    question.fault = Code::not_implemented;
    return question;
  }
  question.name = in.name();
  question.type = static_cast<Type>(in.u16());
  const std::uint16_t of_class = in.u16();
  if (!in.ok() || counts[0] != 1) {
    question.fault = Code::malformed;
    return question;
  }
  question.section = message.substr(header_size, in.at() - header_size);
  if (of_class != class_in && of_class != class_any) {
    question.fault = Code::refused;
  }
  read_edns(in, std::size_t{counts[1]} + counts[2] + counts[3], &question);
  return question;
}

Bytes write_answer(const Question& question, const Answer& answer, std::size_t size_max, bool cut) {
  const Code code = question.fault != Code::ok ? question.fault : answer.code;
  const bool is_ours = question.fault == Code::ok && code != Code::refused && code != Code::failed;
  const std::size_t room = size_max - (question.has_edns ? opt_size : 0);
  Writer out;
  out.u16(question.id);
  out.u16(0);  // set below, as the numbers of records are
  out.u16(question.section.empty() ? 0 : 1);
  for (int i = 0; i < 3; ++i) {
    out.u16(0);
  }
  out.raw(question.section);
  std::size_t records = 0;
  std::size_t authority = 0;
  std::size_t additional = 0;
  bool is_whole = true;
  if (is_ours) {
    records = write_some(out, answer.records, room);
    is_whole = records == answer.records.size();
    if (answer.records.empty()) {
      write_authority(out, answer.zone);
      authority = 1;
    } else if (is_whole) {
      additional = write_some(out, answer.additional, room);
    }
  }
  if (question.has_edns) {
    out.u8(0);
    out.u16(static_cast<std::uint16_t>(Type::opt));
    out.u16(our_size_max);
    out.u8(static_cast<std::uint8_t>(static_cast<unsigned>(code) >> 4));
    out.u8(0);
    out.u16(0);
    out.u16(0);
    ++additional;
  }
  constexpr std::size_t is_answer = 0x8000;
  constexpr std::size_t is_authority = 0x0400;
  constexpr std::size_t is_truncated = 0x0200;
  constexpr std::size_t recursion_desired = 0x0100;
  constexpr std::size_t recursion_available = 0x0080;
  out.set_u16(2, is_answer | (answer.offers_recursion ? recursion_available : 0) |
                     (is_ours ? is_authority : 0) | (is_whole || cut ? 0 : is_truncated) |
                     (question.wants_recursion ? recursion_desired : 0) |
                     (static_cast<std::size_t>(code) & 15));
  out.set_u16(6, records);
  out.set_u16(8, authority);
  out.set_u16(10, additional);
  return out.take();
}

}  // namespace synod::names::dns
