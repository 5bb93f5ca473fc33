// What a reverse proxy sends on, given the head that it has parsed. Hop-by-hop fields are removed
// first; Host, the forwarding fields and all framing (framing.h) are generated afterwards, so that
// the sender cannot remove or repeat them.
//
// Source   RFC 9110, sections 7.2, 7.6 and 7.8; RFC 9112, section 3.2.
// Threads  plain functions.
#pragma once

#include <string>

#include "platform/base/result.h"
#include "platform/http/framing.h"
#include "platform/http/message.h"

namespace synod::http {

// The connection on which a request came.
struct Downstream {
  std::string address;
  bool by_tls = false;
  bool is_trusted_proxy = false;  // its forwarding fields are believed
  bool is_old_version = false;    // HTTP/1.0
  // The client believes that it talks to the server itself: nothing is routed by the request, so
  // its target and forwarding fields stay as they are. Any upgrade is an error.
  bool is_transparent = false;
};

struct ProxiedRequest {
  std::string method;
  std::string target;  // normalized (target.h): what is routed is what is sent
  std::string host;    // may be empty in HTTP/1.0
  Headers headers;     // without Host and framing
  Framing framing;
  bool is_old_version = false;
  bool is_https = false;  // for the client, which may be behind a trusted proxy
  bool wants_websocket = false;
  bool expects_continue = false;
  bool accepts_trailers = false;

  bool has_body() const { return framing.kind == Framing::Kind::chunked || framing.length != 0; }
};

// The error says why it is a bad request.
Result<ProxiedRequest> proxied_request(const Request& head, const Downstream& from);
// The head for the upstream server.
Bytes upstream_head(const ProxiedRequest& request, bool keeps_alive);
// Without the fields that a server which merges them into the head must not get from a client.
Headers proxied_trailers(const Headers& trailers);

struct ProxiedResponse {
  Bytes head;
  Framing::Kind body = Framing::Kind::none;  // how its pieces are sent
  bool keeps_alive = false;                  // the client's connection outlives it
};

// `keeps_alive`: whether the client's connection should. An error: a bad gateway.
Result<ProxiedResponse> proxied_response(const ProxiedRequest& request, const Response& head,
                                         bool keeps_alive);

// A 1xx other than 101.
Bytes interim_head(const Response& head);

}  // namespace synod::http
