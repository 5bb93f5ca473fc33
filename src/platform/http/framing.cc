#include "platform/http/framing.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "platform/base/text/strings.h"

namespace synod::http {
namespace {

// Visits the members of all fields of that name, empty ones included. Every request passes here.
template <typename Visit>
void each_member(const Headers& headers, std::string_view name, Visit visit) {
  for (const auto& [field, value] : headers) {
    if (field.size() != name.size() || !equals_ignoring_case(field, name)) {
      continue;
    }
    for (std::size_t at = 0; at <= value.size();) {
      const std::size_t comma = std::min(value.find(',', at), value.size());
      visit(text::trim(std::string_view(value).substr(at, comma - at), " \t"));
      at = comma + 1;
    }
  }
}

}  // namespace

bool is_connection_field(std::string_view name) {
  // CGI and its descendants read the last two as the fields with a dash.
  constexpr std::string_view names[] = {
      "connection", "content-length",    "keep-alive", "proxy-connection", "te",
      "trailer",    "transfer-encoding", "upgrade",    "content_length",   "transfer_encoding"};
  return std::any_of(std::begin(names), std::end(names), [name](std::string_view one) {
    return name.size() == one.size() && equals_ignoring_case(name, one);
  });
}

HopByHop::HopByHop(const Headers& headers) {
  each_member(headers, "Connection", [this](std::string_view member) {
    if (!is_connection_field(member)) {
      named_.insert(text::to_lower(member));
    }
  });
}

bool HopByHop::contains(std::string_view name) const {
  return is_connection_field(name) || (!named_.empty() && named_.contains(text::to_lower(name)));
}

Headers end_to_end(const Headers& headers) {
  const HopByHop hop_by_hop(headers);
  Headers kept;
  for (const auto& [name, value] : headers) {
    if (!hop_by_hop.contains(name)) {
      kept.add(name, value);
    }
  }
  return kept;
}

bool has_token(const Headers& headers, std::string_view name, std::string_view token) {
  bool found = false;
  each_member(headers, name,
              [&](std::string_view one) { found = found || equals_ignoring_case(one, token); });
  return found;
}

std::optional<Framing> framing_of(const Headers& headers, bool is_old_version) {
  Framing framing;
  bool is_valid = true;
  each_member(headers, "Transfer-Encoding", [&](std::string_view coding) {
    is_valid = is_valid && framing.kind == Framing::Kind::none && !is_old_version &&
               equals_ignoring_case(coding, "chunked");
    framing.kind = Framing::Kind::chunked;
  });
  each_member(headers, "Content-Length", [&](std::string_view text) {
    std::uint64_t length = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), length);
    const bool agrees = framing.kind == Framing::Kind::none ||
                        (framing.kind == Framing::Kind::length && length == framing.length);
    // Many servers keep a length in a signed number.
    is_valid = is_valid && agrees && error == std::errc() && end == text.data() + text.size() &&
               length <= INT64_MAX;
    framing = {Framing::Kind::length, length};
  });
  return is_valid ? std::optional(framing) : std::nullopt;
}

std::string framing_field(const Framing& framing) {
  switch (framing.kind) {
    case Framing::Kind::length: return fmt::format("Content-Length: {}\r\n", framing.length);
    case Framing::Kind::chunked: return "Transfer-Encoding: chunked\r\n";
    case Framing::Kind::none: break;
  }
  return "";
}

Bytes framed(Framing::Kind kind, ByteView piece) {
  Bytes out;
  append_framed(&out, kind, piece);
  return out;
}

void append_framed(Bytes* out, Framing::Kind kind, ByteView piece) {
  // An empty chunk would end the body.
  if (kind == Framing::Kind::chunked && !piece.empty()) {
    out->append(fmt::format("{:x}\r\n", piece.size())).append(piece).append("\r\n");
  } else {
    out->append(piece);
  }
}

void append_body_end(Bytes* out, Framing::Kind kind, const Headers& trailers) {
  if (kind != Framing::Kind::chunked) {
    return;
  }
  out->append("0\r\n");
  for (const auto& [name, value] : trailers) {
    append_field(out, name, value);
  }
  out->append("\r\n");
}

void append_field(Bytes* out, std::string_view name, std::string_view value) {
  out->append(name).append(": ").append(value).append("\r\n");
}

// A request line ends with its version, except in HTTP/0.9, which has only GET.
bool could_pass_as_request(ByteView body) {
  for (std::size_t at = body.find('/', 4); at != ByteView::npos; at = body.find('/', at + 1)) {
    if ((body[at - 1] == 'P' || body[at - 1] == 'p') &&
        equals_ignoring_case(body.substr(at - 4, 4), "HTTP")) {
      return true;
    }
  }
  return body.contains("GET") && body.contains('\n');
}

ByteView body_end(Framing::Kind kind) { return kind == Framing::Kind::chunked ? "0\r\n\r\n" : ""; }

bool is_bodiless(int status) { return status / 100 == 1 || status == 204 || status == 304; }

}  // namespace synod::http
