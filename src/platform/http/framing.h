// Which header fields belong to one connection, and where a message body ends. Every parser,
// server, client and proxy of this program uses these rules.
//
// A proxy never copies framing: it drops the sender's and writes its own from what was parsed. So
// no field can make the two sides of a proxy disagree on where a message ends.
//
// Source   RFC 9110, section 7.6.1; RFC 9112, sections 6 and 7.1.
// Threads  plain functions.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "platform/base/bytes.h"
#include "platform/http/message.h"

namespace synod::http {

// Hop-by-hop and framing fields: whoever writes a message generates them.
bool is_connection_field(std::string_view name);
// Which fields of one message a proxy may not forward: connection fields, and those that its
// Connection names.
class HopByHop {
 public:
  explicit HopByHop(const Headers& headers);
  bool contains(std::string_view name) const;

 private:
  std::set<std::string> named_;
};
// All the others.
Headers end_to_end(const Headers& headers);
// Whether any field of that name lists the token.
bool has_token(const Headers& headers, std::string_view name, std::string_view token);

struct Framing {
  enum class Kind {
    none,  // no field says anything: a request has no body, a response ends with the connection
    length,
    chunked,
  };
  Kind kind = Kind::none;
  std::uint64_t length = 0;

  friend bool operator==(const Framing&, const Framing&) = default;
};

// What the fields declare. nullopt if two parsers could read them differently, or if they name a
// transfer coding other than chunked.
std::optional<Framing> framing_of(const Headers& headers, bool is_old_version);

// The field that declares it, with its line end; "" for Kind::none.
std::string framing_field(const Framing& framing);
// A piece of the body, and the end of the body, as they are sent.
Bytes framed(Framing::Kind kind, ByteView piece);
ByteView body_end(Framing::Kind kind);
// The same, appended. Only a chunked body can carry the trailers.
void append_framed(Bytes* out, Framing::Kind kind, ByteView piece);
void append_body_end(Bytes* out, Framing::Kind kind, const Headers& trailers);
void append_field(Bytes* out, std::string_view name, std::string_view value);

// Whether a server that leaves this body unread could take a part of it for a request.
bool could_pass_as_request(ByteView body);

// Statuses whose responses never have a body.
bool is_bodiless(int status);

}  // namespace synod::http
