// DNS messages as far as a server of one small zone needs them: questions in, answers out.
//
// Source   RFC 1035 (messages), 2782 (SRV), 2308 (what is not there), 3596 (AAAA), 6891 (EDNS).
// Purity   Functions of their arguments; any bytes may come in.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "platform/base/bytes.h"

namespace synod::names::dns {

enum class Type : std::uint16_t {
  a = 1,
  ns = 2,
  soa = 6,
  ptr = 12,
  aaaa = 28,
  srv = 33,
  opt = 41,
  any = 255,
};

enum class Code : std::uint8_t {
  ok = 0,
  malformed = 1,
  failed = 2,
  no_name = 3,
  not_implemented = 4,
  refused = 5,
  bad_version = 16,  // of EDNS
};

// Without EDNS nobody reads more by UDP, and nothing is longer by TCP.
inline constexpr std::size_t plain_size_max = 512;
inline constexpr std::size_t stream_size_max = 65'535;

struct Question {
  std::uint16_t id = 0;
  std::string name;  // in small letters, without a dot at the end: "web.shop.synod"
  Type type = Type::a;
  std::size_t size_max = plain_size_max;  // that the asker reads by UDP
  bool has_edns = false;
  bool wants_recursion = false;
  Code fault = Code::ok;  // else it can only be answered so
  Bytes section;          // as it was asked, which the answer repeats
};

// nullopt: no question, and nothing to answer to.
std::optional<Question> read_question(ByteView message);

struct Record {
  std::string name;
  Type type = Type::a;
  std::string text = {};  // of A and AAAA the address, of SRV and PTR the target
  std::uint16_t weight = 1;
  std::uint16_t port = 0;

  friend bool operator==(const Record&, const Record&) = default;
};

struct Answer {
  Code code = Code::ok;
  std::string zone = {};  // that is ours, and names the authority where there are no records
  std::vector<Record> records = {};
  std::vector<Record> additional = {};  // left out where there is no room
  bool offers_recursion = false;
};

// Of at most `size_max` bytes. What does not fit: with `cut` only its beginning is told, as if that
// were all; else the answer says that it is not whole, so that the asker comes by TCP.
Bytes write_answer(const Question& question, const Answer& answer, std::size_t size_max,
                   bool cut = false);

// Four or sixteen bytes; "" for any other text.
Bytes address_bytes(const std::string& text);

}  // namespace synod::names::dns
