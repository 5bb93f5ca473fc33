// An answer as its asker reads it, and questions as programs write them. For tests and fuzzers.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "network/names/dns/message.h"

namespace synod::names::dns {

struct Told {
  std::uint16_t id = 0;
  Code code = Code::ok;
  bool is_truncated = false;
  std::vector<Record> records;
  std::vector<Record> authority;
  std::vector<Record> additional;
};

class AnswerReader {
 public:
  explicit AnswerReader(ByteView message) : message_(message) {}

  std::optional<Told> read() {
    Told told;
    told.id = u16();
    const unsigned flags = u16();
    told.code = static_cast<Code>(flags & 15);
    told.is_truncated = (flags & 0x200) != 0;
    const unsigned questions = u16();
    const unsigned counts[3] = {u16(), u16(), u16()};
    for (unsigned i = 0; i < questions; ++i) {
      name(at_);
      u16();
      u16();
    }
    std::vector<Record>* const parts[3] = {&told.records, &told.authority, &told.additional};
    for (int part = 0; part < 3; ++part) {
      for (unsigned i = 0; i < counts[part] && ok_; ++i) {
        parts[part]->push_back(record());
      }
    }
    return ok_ && (flags & 0x8000) != 0 && at_ == message_.size() ? std::optional(told)
                                                                  : std::nullopt;
  }

 private:
  std::uint16_t u16() {
    if (at_ + 2 > message_.size()) {
      ok_ = false;
      return 0;
    }
    at_ += 2;
    return static_cast<std::uint16_t>(static_cast<unsigned char>(message_[at_ - 2]) << 8 |
                                      static_cast<unsigned char>(message_[at_ - 1]));
  }

  // Moves `at` behind the name, wherever its end lies.
  std::string name(std::size_t& at) {
    std::string name;
    std::size_t here = at;
    bool jumped = false;
    for (int labels = 0; labels < 130; ++labels) {
      if (here >= message_.size()) {
        break;
      }
      const unsigned size = static_cast<unsigned char>(message_[here]);
      if (size >= 0xc0 && here + 1 < message_.size()) {
        at = jumped ? at : here + 2;
        jumped = true;
        const std::size_t to = (size & 0x3f) << 8 | static_cast<unsigned char>(message_[here + 1]);
        if (to >= here) {
          break;  // forward: no writer does that
        }
        here = to;
        continue;
      }
      ++here;
      if (size == 0) {
        at = jumped ? at : here;
        return name;
      }
      name += (name.empty() ? "" : ".") + std::string(message_.substr(here, size));
      here += size;
    }
    ok_ = false;
    return "";
  }

  Record record() {
    Record read;
    read.name = name(at_);
    read.type = static_cast<Type>(u16());
    u16();
    u16();
    u16();
    const std::size_t size = u16();
    const std::size_t end = at_ + size;
    if (end > message_.size()) {
      ok_ = false;
      return read;
    }
    if (read.type == Type::srv) {
      u16();
      read.weight = u16();
      read.port = u16();
      read.text = name(at_);
      ok_ = ok_ && at_ == end;
    } else if (read.type == Type::a && size == 4) {
      for (std::size_t i = 0; i < 4; ++i) {
        read.text +=
            (i == 0 ? "" : ".") + std::to_string(static_cast<unsigned char>(message_[at_ + i]));
      }
    } else {
      read.text = std::string(message_.substr(at_, size));
    }
    at_ = end;
    return read;
  }

  ByteView message_;
  std::size_t at_ = 0;
  bool ok_ = true;
};

inline std::optional<Told> read_answer(ByteView message) { return AnswerReader(message).read(); }

// `size_max` 0: without EDNS.
inline Bytes question_bytes(const std::string& name, Type type, std::size_t size_max = 0,
                            std::uint16_t id = 7) {
  Bytes bytes;
  const auto u16 = [&bytes](std::size_t v) {
    bytes.push_back(static_cast<char>(v >> 8));
    bytes.push_back(static_cast<char>(v));
  };
  for (const std::size_t word :
       {std::size_t{id}, std::size_t{0x100}, std::size_t{1}, std::size_t{0}, std::size_t{0},
        std::size_t{size_max == 0 ? 0U : 1U}}) {
    u16(word);
  }
  for (std::string_view rest = name; !rest.empty();) {
    const std::string_view label = rest.substr(0, rest.find('.'));
    bytes.push_back(static_cast<char>(label.size()));
    bytes.append(label);
    rest.remove_prefix(std::min(label.size() + 1, rest.size()));
  }
  bytes.push_back('\0');
  u16(static_cast<std::uint16_t>(type));
  u16(1);
  if (size_max != 0) {
    bytes.push_back('\0');
    u16(static_cast<std::uint16_t>(Type::opt));
    u16(size_max);
    bytes.append(6, '\0');
  }
  return bytes;
}

}  // namespace synod::names::dns
