// What must hold of proxy.h for any bytes. The property test and the fuzzer both check it.
#pragma once

#include <algorithm>
#include <optional>
#include <string>

#include "platform/base/check.h"
#include "platform/http/proxy.h"
#include "platform/http/reader.h"
#include "platform/http/target.h"

namespace synod::http::proxy_properties {

inline constexpr char client_address[] = "192.0.2.1";

struct Parsed {
  Request request;
  Response response;
  Bytes body;
  bool is_old_version = false;
  std::size_t size = 0;  // of the input that it took
};

// Feeds `piece` bytes at a time. False: rejected.
template <typename Reader>
bool feed_in_pieces(Reader& reader, ByteView input, std::size_t piece, std::size_t* taken) {
  for (std::size_t end = 0; end < input.size() && !reader.is_done();) {
    end = std::min(end + piece, input.size());
    for (bool moves = true; moves && *taken < end && !reader.is_done();) {
      const auto used = reader.feed(input.substr(*taken, end - *taken));
      if (!used) {
        return false;
      }
      *taken += *used;
      moves = *used != 0;
    }
  }
  return true;
}

inline std::optional<Parsed> parse_request(ByteView input, std::size_t piece) {
  RequestReader reader({64 << 10, SIZE_MAX, true});
  Parsed parsed;
  if (!feed_in_pieces(reader, input, piece, &parsed.size) || !reader.is_done()) {
    return std::nullopt;
  }
  parsed.request = reader.look_at_head();
  parsed.is_old_version = reader.is_old_version();
  parsed.body = reader.take_piece();
  return parsed;
}

// `ends`: the connection does after the input.
inline std::optional<Parsed> parse_response(ByteView input, std::size_t piece, bool to_head,
                                            bool ends) {
  Parsed parsed;
  ResponseReader reader(to_head ? ResponseReader::Expect::no_body : ResponseReader::Expect::body,
                        [&parsed](ByteView bytes) { parsed.body += bytes; });
  if (!feed_in_pieces(reader, input, piece, &parsed.size) ||
      (!reader.is_done() && (!ends || !reader.feed_end()))) {
    return std::nullopt;
  }
  parsed.response = reader.take_head();
  return parsed;
}

inline std::size_t count_of(const Headers& headers, std::string_view name) {
  return static_cast<std::size_t>(
      std::count_if(headers.begin(), headers.end(),
                    [name](const auto& field) { return equals_ignoring_case(field.first, name); }));
}

// No stray line end, and at most one field that frames the body.
inline void check_head(ByteView head, const Headers& headers) {
  for (std::size_t i = 0; i < head.size(); ++i) {
    SYNOD_CHECK(head[i] != '\0');
    SYNOD_CHECK((head[i] == '\n') == (i > 0 && head[i - 1] == '\r'));
  }
  SYNOD_CHECK(head.find("\r\n\r\n") == head.size() - 4);
  SYNOD_CHECK(count_of(headers, "Content-Length") + count_of(headers, "Transfer-Encoding") <= 1);
}

// The upstream server reads exactly one request, with the same body, the path that was routed, and
// the client's true address. False: the input was rejected.
inline bool check_request(ByteView input, std::size_t piece, bool is_trusted) {
  const auto got = parse_request(input, piece);
  if (!got) {
    return false;
  }
  const auto proxied =
      proxied_request(got->request, {client_address, false, is_trusted, got->is_old_version});
  if (!proxied) {
    return false;
  }
  const Bytes head = upstream_head(*proxied, true);
  const Framing::Kind kind = proxied->framing.kind;
  const Bytes sent = head + framed(kind, got->body) + Bytes(body_end(kind));
  const auto seen = parse_request(sent, sent.size());
  SYNOD_CHECK(seen && seen->size == sent.size() && seen->body == got->body);
  const Headers& fields = seen->request.headers;
  check_head(head, fields);
  SYNOD_CHECK(seen->request.method == got->request.method);
  SYNOD_CHECK(normalized_target(seen->request.target) == proxied->target);
  SYNOD_CHECK(seen->request.target == proxied->target);
  SYNOD_CHECK(count_of(fields, "Host") == 1 && fields.get("Host") == proxied->host);
  SYNOD_CHECK(count_of(fields, "X-Forwarded-For") == 1);
  SYNOD_CHECK(fields.get("X-Forwarded-For").ends_with(client_address));
  SYNOD_CHECK(is_trusted || (fields.get("X-Forwarded-For") == client_address &&
                             fields.get("X-Real-IP") == client_address &&
                             !fields.has("Forwarded") && !proxied->is_https));
  return true;
}

// The client reads exactly one response with the same body, and knows its end without waiting for a
// connection that stays open. False: the input was rejected.
inline bool check_response(ByteView input, std::size_t piece, const ProxiedRequest& request) {
  const bool to_head = request.method == "HEAD";
  const auto got = parse_response(input, piece, to_head, true);
  if (!got) {
    return false;
  }
  const auto proxied = proxied_response(request, got->response, true);
  if (!proxied) {
    return false;
  }
  const Bytes sent =
      proxied->head + framed(proxied->body, got->body) + Bytes(body_end(proxied->body));
  const auto seen = parse_response(sent, sent.size(), to_head, !proxied->keeps_alive);
  SYNOD_CHECK(seen && seen->size == sent.size() && seen->body == got->body);
  check_head(proxied->head, seen->response.headers);
  SYNOD_CHECK(seen->response.status == got->response.status);
  SYNOD_CHECK(!request.is_old_version || !seen->response.headers.has("Transfer-Encoding"));
  return true;
}

}  // namespace synod::http::proxy_properties
