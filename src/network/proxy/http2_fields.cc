#include "network/proxy/http2_fields.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>

namespace synod::proxy {
namespace {

bool is_http_token(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("-!#$%&'*+.^_`|~").contains(c);
  });
}

bool is_control_byte(char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }

bool is_request_line_word(std::string_view text) {
  return !text.empty() && std::none_of(text.begin(), text.end(),
                                       [](char c) { return c == ' ' || is_control_byte(c); });
}

bool is_valid_field(std::string_view name, std::string_view value) {
  return is_http_token(name) && !http::equals_ignoring_case(name, "transfer-encoding") &&
         std::none_of(value.begin(), value.end(),
                      [](char c) { return c != '\t' && is_control_byte(c); });
}

Error malformed_fields() { return {ErrorCode::malformed, "The header fields are malformed."}; }

void add_content_length(const http::Framing& framing, http::Headers* fields) {
  if (framing.kind == http::Framing::Kind::length) {
    fields->add("content-length", std::to_string(framing.length));
  }
}

}  // namespace

Result<http::Request> request_of_fields(const http::Headers& fields, bool is_last) {
  http::Request request;
  request.method = fields.get(":method");
  request.target = fields.get(":path");
  const std::string_view host = fields.get(fields.has(":authority") ? ":authority" : "host");
  if (!is_http_token(request.method) || !is_request_line_word(request.target) ||
      !request.target.starts_with('/') || !is_request_line_word(host)) {
    return malformed_fields();
  }
  request.headers.add("Host", std::string(host));
  std::string cookies;  // clients split them, and HTTP/1 allows one field only
  for (const auto& [name, value] : fields) {
    if (name.starts_with(':') || (name == "host" && http::equals_ignoring_case(value, host))) {
      continue;
    }
    if (!is_valid_field(name, value)) {
      return malformed_fields();
    }
    if (name == "cookie") {
      cookies.append(cookies.empty() ? "" : "; ").append(value);
    } else {
      request.headers.add(name, value);
    }
  }
  if (!cookies.empty()) {
    request.headers.add("cookie", std::move(cookies));
  }
  if (!is_last && !request.headers.has("content-length")) {
    request.headers.add("Transfer-Encoding", "chunked");
  }
  return request;
}

Result<http::Response> response_of_fields(const http::Headers& fields) {
  http::Response response;
  const std::string status(fields.get(":status"));
  const char* const end = status.data() + status.size();
  if (status.size() != 3 || std::from_chars(status.data(), end, response.status).ptr != end ||
      response.status < 100 || response.status == 101) {
    return malformed_fields();
  }
  for (const auto& [name, value] : fields) {
    if (name == ":status") {
      continue;
    }
    if (!is_valid_field(name, value)) {
      return malformed_fields();
    }
    response.headers.add(name, value);
  }
  return response;
}

bool are_valid_trailers(const http::Headers& fields) {
  return std::all_of(fields.begin(), fields.end(),
                     [](const auto& field) { return is_valid_field(field.first, field.second); });
}

http::Headers fields_of_request(const http::ProxiedRequest& request) {
  http::Headers fields;
  fields.add(":method", request.method);
  fields.add(":scheme", "http");
  fields.add(":path", request.target);
  if (!request.host.empty()) {
    fields.add(":authority", request.host);
  }
  for (const auto& [name, value] : request.headers) {
    fields.add(name, value);
  }
  add_content_length(request.framing, &fields);
  if (request.accepts_trailers) {
    fields.add("te", "trailers");
  }
  return fields;
}

http::Headers fields_of_response(const http::Response& head) {
  http::Headers fields;
  fields.add(":status", std::to_string(head.status));
  const http::HopByHop hop_by_hop(head.headers);
  for (const auto& [name, value] : head.headers) {
    if (!hop_by_hop.contains(name)) {
      fields.add(name, value);
    }
  }
  if (head.status >= 200 && head.status != 204) {
    add_content_length(http::framing_of(head.headers, false).value_or(http::Framing()), &fields);
  }
  return fields;
}

}  // namespace synod::proxy
