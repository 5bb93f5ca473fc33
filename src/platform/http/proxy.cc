#include "platform/http/proxy.h"

#include <algorithm>

#include "platform/base/text/strings.h"
#include "platform/http/target.h"

namespace synod::http {
namespace {

Error bad_message(const char* why) { return {ErrorCode::malformed, why}; }

bool consists_of(std::string_view text, std::string_view allowed) {
  return text.find_first_not_of(allowed) == std::string_view::npos;
}

// host[:port], and nothing that a URL parser would take for a user or a path.
bool is_authority(std::string_view text) {
  const bool is_literal = text.starts_with('[');
  const std::size_t end = is_literal ? text.find(']') : std::min(text.find(':'), text.size());
  if (end == std::string_view::npos || end == 0) {
    return false;
  }
  const std::string_view port = text.substr(is_literal ? end + 1 : end);
  const bool is_host =
      is_literal
          ? consists_of(text.substr(1, end - 1), "0123456789abcdefABCDEF:.")
          : consists_of(text.substr(0, end),
                        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._") &&
                !text.contains("..");
  return is_host && (port.empty() || (port[0] == ':' && consists_of(port.substr(1), "0123456789")));
}

// Fills in host and target. The host of an absolute target replaces the field.
Status read_destination(const Request& head, bool is_transparent, ProxiedRequest* request) {
  const auto hosts = std::count_if(head.headers.begin(), head.headers.end(), [](const auto& field) {
    return equals_ignoring_case(field.first, "Host");
  });
  if (hosts > 1 || (hosts == 0 && !request->is_old_version)) {
    return bad_message("A request must have exactly one Host field.");
  }
  request->host = head.headers.get("Host");
  if (is_transparent) {
    request->target = head.target;
    if (hosts == 0 || head.method == "CONNECT" || head.headers.has("Upgrade")) {
      return bad_message("The request has no host, or asks for another protocol.");
    }
    return {};
  }
  std::string target = head.target;
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (equals_ignoring_case(std::string_view(target).substr(0, scheme.size()), scheme)) {
      const std::size_t path = std::min(target.find_first_of("/?", scheme.size()), target.size());
      request->host = target.substr(scheme.size(), path - scheme.size());
      target.erase(0, path);
      target.insert(0, target.starts_with('/') ? "" : "/");
    }
  }
  if (!is_authority(request->host) && !(request->host.empty() && request->is_old_version)) {
    return bad_message("The host of the request is not valid.");
  }
  auto normalized = normalized_target(target);
  if (!normalized || head.method == "CONNECT") {
    return bad_message("The path of the request is not valid, or is ambiguous.");
  }
  request->target = std::move(*normalized);
  return {};
}

// Fields from which servers take the client's address, scheme, host or path. Many of them do not
// tell an underscore from a dash.
bool is_forwarding_field(std::string_view name) {
  const auto starts_with = [name](std::string_view lower) {
    return name.size() >= lower.size() &&
           std::equal(lower.begin(), lower.end(), name.begin(), [](char wanted, char c) {
             return wanted == (c == '_' ? '-' : text::to_lower(c));
           });
  };
  constexpr std::string_view others[] = {"forwarded",    "x-real-ip",      "x-client-ip",
                                         "client-ip",    "true-client-ip", "x-original-url",
                                         "x-rewrite-url"};
  return starts_with("x-forwarded-") ||
         std::any_of(std::begin(others), std::end(others), [&](std::string_view one) {
           return name.size() == one.size() && starts_with(one);
         });
}

void copy_request_fields(const Request& head, const Downstream& from, ProxiedRequest* request) {
  Headers& headers = request->headers;
  const HopByHop hop_by_hop(head.headers);
  std::string earlier;  // addresses; a proxy may add a line of its own below the client's
  for (const auto& [name, value] : head.headers) {
    const bool is_believed = from.is_transparent || (from.is_trusted_proxy && !name.contains('_'));
    if (hop_by_hop.contains(name) || equals_ignoring_case(name, "Host") ||
        equals_ignoring_case(name, "Expect") || (!is_believed && is_forwarding_field(name))) {
      continue;
    }
    if (from.is_transparent || !equals_ignoring_case(name, "X-Forwarded-For")) {
      headers.add(name, value);
    } else if (!value.empty()) {
      earlier += value + ", ";
    }
  }
  if (from.is_transparent) {
    return;
  }
  headers.add("X-Forwarded-For", earlier + from.address);
  if (!from.is_trusted_proxy || !headers.has("X-Forwarded-Proto")) {
    headers.add("X-Forwarded-Proto", from.by_tls ? "https" : "http");
  }
  if (!from.is_trusted_proxy || !headers.has("X-Forwarded-Host")) {
    headers.add("X-Forwarded-Host", request->host);
  }
  if (!from.is_trusted_proxy) {
    headers.add("X-Real-IP", from.address);
  }
  request->is_https =
      from.by_tls || (from.is_trusted_proxy && has_token(headers, "X-Forwarded-Proto", "https") &&
                      !has_token(headers, "X-Forwarded-Proto", "http"));
}

// Room for a usual head and a short body.
constexpr std::size_t head_capacity = 1024;

// Without framing, and without the empty line.
Bytes response_lines(const Response& head) {
  Bytes out;
  out.reserve(head_capacity);
  out.append("HTTP/1.1 ").append(std::to_string(head.status)).append(" ");
  out.append(reason_of(head.status)).append("\r\n");
  const HopByHop hop_by_hop(head.headers);
  for (const auto& [name, value] : head.headers) {
    if (!hop_by_hop.contains(name)) {
      append_field(&out, name, value);
    }
  }
  return out;
}

// No other protocol is let through: its requests would bypass the routes.
bool names_websocket(const Headers& headers) {
  return equals_ignoring_case(headers.get("Upgrade"), "websocket");
}
constexpr char websocket_fields[] = "Connection: Upgrade\r\nUpgrade: websocket\r\n";

}  // namespace

Result<ProxiedRequest> proxied_request(const Request& head, const Downstream& from) {
  ProxiedRequest request;
  request.method = head.method;
  request.is_old_version = from.is_old_version;
  const auto framing = framing_of(head.headers, from.is_old_version);
  if (!framing) {
    return bad_message("The length of the request is ambiguous.");
  }
  request.framing = *framing;
  SYNOD_TRY(read_destination(head, from.is_transparent, &request));
  copy_request_fields(head, from, &request);
  request.wants_websocket = !request.has_body() && !from.is_old_version &&
                            names_websocket(head.headers) &&
                            has_token(head.headers, "Connection", "upgrade");
  request.expects_continue =
      !from.is_old_version && has_token(head.headers, "Expect", "100-continue");
  request.accepts_trailers = has_token(head.headers, "TE", "trailers");
  return request;
}

Bytes upstream_head(const ProxiedRequest& request, bool keeps_alive) {
  Bytes head;
  head.reserve(head_capacity);
  head.append(request.method).append(" ").append(request.target).append(" HTTP/1.1\r\n");
  append_field(&head, "Host", request.host);
  for (const auto& [name, value] : request.headers) {
    append_field(&head, name, value);
  }
  head += framing_field(request.framing);
  head += request.wants_websocket ? websocket_fields : keeps_alive ? "" : "Connection: close\r\n";
  head += "\r\n";
  return head;
}

Headers proxied_trailers(const Headers& trailers) {
  Headers kept;
  for (const auto& [name, value] : trailers) {
    if (!is_connection_field(name) && !is_forwarding_field(name) &&
        !equals_ignoring_case(name, "Host")) {
      kept.add(name, value);
    }
  }
  return kept;
}

Bytes interim_head(const Response& head) { return response_lines(head) + "\r\n"; }

Result<ProxiedResponse> proxied_response(const ProxiedRequest& request, const Response& head,
                                         bool keeps_alive) {
  const bool switches = head.status == 101;
  if (switches ? !request.wants_websocket || !names_websocket(head.headers) : head.status < 200) {
    return bad_message("a status that does not answer the request");
  }
  auto framing = framing_of(head.headers, false);
  if (!framing) {
    return bad_message("a response whose length is ambiguous");
  }
  // The length in a response to HEAD, or in a 304, describes the body that is not sent.
  const bool has_body = request.method != "HEAD" && !is_bodiless(head.status);
  if (switches || head.status == 204) {
    *framing = {};
  } else if (framing->kind != Framing::Kind::length) {
    *framing = {has_body && !request.is_old_version ? Framing::Kind::chunked : Framing::Kind::none};
  }
  ProxiedResponse response;
  response.body = has_body ? framing->kind : Framing::Kind::none;
  response.keeps_alive =
      keeps_alive && !switches && (!has_body || framing->kind != Framing::Kind::none);
  response.head = response_lines(head);
  response.head += framing_field(*framing);
  response.head += switches                 ? websocket_fields
                   : !response.keeps_alive  ? "Connection: close\r\n"
                   : request.is_old_version ? "Connection: keep-alive\r\n"
                                            : "";
  response.head += "\r\n";
  return response;
}

}  // namespace synod::http
