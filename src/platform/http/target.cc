#include "platform/http/target.h"

#include <algorithm>

namespace synod::http {
namespace {

// Most are.
bool is_plain(std::string_view path) {
  return path.starts_with('/') && (path.size() == 1 || !path.ends_with('/')) &&
         !path.contains('%') && !path.contains("//") && !path.contains("/.");
}

// Without scheme and host, if it has them.
std::string_view without_host(std::string_view target) {
  const std::size_t scheme = target.find("://");
  if (scheme >= target.find('/')) {
    return target;
  }
  return target.substr(std::min(target.find_first_of("/?", scheme + 3), target.size()));
}

std::vector<std::string_view> segments_of(std::string_view path) {
  std::vector<std::string_view> segments;
  while (!path.empty()) {
    const std::size_t slash = std::min(path.find('/'), path.size());
    const std::string_view segment = path.substr(0, slash);
    path.remove_prefix(std::min(slash + 1, path.size()));
    if (segment == ".." && !segments.empty()) {
      segments.pop_back();
    } else if (!segment.empty() && segment != "." && segment != "..") {
      segments.push_back(segment);
    }
  }
  return segments;
}

// nullopt if an escape is malformed.
std::optional<std::string> with_unreserved_decoded(std::string_view path) {
  std::string result;
  for (std::size_t at = 0; at < path.size(); ++at) {
    if (path[at] != '%') {
      result += path[at];
      continue;
    }
    const std::string_view escape = path.substr(at, 3);
    const auto decoded = percent_decode(escape, Plus::literal);
    if (!decoded || decoded->front() == '\0') {
      return std::nullopt;
    }
    result += percent_encode(*decoded) == *decoded ? std::string_view(*decoded) : escape;
    at += 2;
  }
  return result;
}

// Servers differ in whether they split at an escaped slash or a backslash, and drop ";parameters".
bool hides_parent_segment(std::string_view segment) {
  const std::string decoded = percent_decode(segment, Plus::literal).value_or("");
  for (std::size_t at = 0; at < decoded.size();) {
    const std::size_t end = std::min(decoded.find_first_of("/\\", at), decoded.size());
    const std::string_view part = std::string_view(decoded).substr(at, end - at);
    if (part.substr(0, part.find(';')) == "..") {
      return true;
    }
    at = end + 1;
  }
  return false;
}

}  // namespace

std::optional<std::string> normalized_target(std::string_view target) {
  const auto lacks = [target](auto part) { return !target.contains(part); };
  if (target.starts_with('/') && lacks('%') && lacks('#') && lacks('\\') && lacks("/.")) {
    return std::string(target);  // as most are
  }
  const std::size_t question = std::min(target.find('?'), target.size());
  const auto path = with_unreserved_decoded(target.substr(0, question));
  if (!path || !path->starts_with('/') || target.contains('#')) {
    return std::nullopt;
  }
  std::string result;
  for (std::size_t at = 1; at <= path->size();) {
    const std::size_t end = std::min(path->find('/', at), path->size());
    const std::string_view segment = std::string_view(*path).substr(at, end - at);
    if (segment == ".." ? result.empty() : hides_parent_segment(segment)) {
      return std::nullopt;
    }
    if (segment == "..") {
      result.erase(result.rfind('/'));
    }
    if (segment != "." && segment != "..") {
      result.append("/").append(segment);
    } else if (end == path->size()) {
      result += '/';
    }
    at = end + 1;
  }
  return result.append(target.substr(question));
}

bool settle_target(Request& request) {
  const std::string target(without_host(request.target));
  const std::size_t question = std::min(target.find('?'), target.size());
  request.query =
      parse_query(std::string_view(target).substr(std::min(question + 1, target.size())));
  request.path = target.substr(0, question);
  if (is_plain(request.path)) {
    request.target = target;
    return true;
  }
  const auto decoded = percent_decode(request.path, Plus::literal);
  if (!decoded) {
    return false;
  }
  request.path.clear();
  request.target.clear();
  for (const std::string_view segment : segments_of(*decoded)) {
    request.path.append("/").append(segment);
    request.target.append("/").append(percent_encode(segment));
  }
  if (request.path.empty()) {
    request.path = request.target = "/";
  }
  request.target += target.substr(question);
  return true;
}

}  // namespace synod::http
