// What must hold of http2_fields.h for any fields. The property test and the fuzzer both check it.
#pragma once

#include "network/proxy/http2_fields.h"
#include "platform/http/proxy_properties_for_tests.h"

namespace synod::proxy {

// An HTTP/1 server reads exactly one request, with the method, path, host and body that the proxy
// saw. False: the fields were rejected.
inline bool check_http2_request(const http::Headers& fields, ByteView body) {
  namespace properties = http::proxy_properties;
  const auto head = request_of_fields(fields, body.empty());
  if (!head) {
    return false;
  }
  const auto proxied = http::proxied_request(*head, {.address = properties::client_address});
  if (!proxied) {
    return false;
  }
  const http::Framing framing = proxied->framing;
  if (framing.kind == http::Framing::Kind::length && framing.length != body.size()) {
    return false;  // as the Exchange does
  }
  const Bytes sent_head = http::upstream_head(*proxied, true);
  const Bytes sent =
      sent_head + http::framed(framing.kind, body) + Bytes(http::body_end(framing.kind));
  const auto seen = properties::parse_request(sent, sent.size());
  if (!seen) {
    return false;  // too long, or a field that this parser is stricter about
  }
  SYNOD_CHECK(seen->size == sent.size() && seen->body == body);
  properties::check_head(sent_head, seen->request.headers);
  SYNOD_CHECK(seen->request.method == fields.get(":method"));
  SYNOD_CHECK(seen->request.target == proxied->target);
  SYNOD_CHECK(properties::count_of(seen->request.headers, "Host") == 1);
  SYNOD_CHECK(seen->request.headers.get("X-Forwarded-For") == properties::client_address);
  return true;
}

}  // namespace synod::proxy
