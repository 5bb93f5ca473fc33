#include "orchestration/containerizer/images/reference.h"

#include <algorithm>

#include "platform/base/input_limits.h"

namespace synod::containerizer {

namespace {

bool is_lower_or_digit(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); }

bool is_word(char c) { return is_lower_or_digit(c) || (c >= 'A' && c <= 'Z') || c == '_'; }

Error unfit(const std::string& text, const std::string& why) {
  return Error{ErrorCode::invalid_argument,
               "\"" + text + "\" is not a valid image reference: " + why};
}

// Lower-case words with single separators between them: one dot, one or two underscores, dashes.
bool is_component(std::string_view text) {
  if (text.empty() || !is_lower_or_digit(text.front()) || !is_lower_or_digit(text.back())) {
    return false;
  }
  for (std::size_t i = 0; i < text.size();) {
    std::size_t end = i;
    while (end < text.size() && !is_lower_or_digit(text[end])) {
      ++end;
    }
    const std::string_view separator = text.substr(i, end - i);
    if (!separator.empty() && separator != "." && separator != "_" && separator != "__" &&
        separator.find_first_not_of('-') != std::string_view::npos) {
      return false;
    }
    i = end + 1;
  }
  return true;
}

bool is_tag(std::string_view text) {
  return !text.empty() && text.size() <= 128 && is_word(text.front()) &&
         std::all_of(text.begin(), text.end(),
                     [](char c) { return is_word(c) || c == '.' || c == '-'; });
}

bool is_digest(std::string_view text) {
  constexpr std::string_view algorithm = "sha256:";
  return text.size() == algorithm.size() + 64 && text.starts_with(algorithm) &&
         text.substr(algorithm.size()).find_first_not_of("0123456789abcdef") ==
             std::string_view::npos;
}

bool is_host(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](char c) {
    return (is_word(c) && c != '_') || c == '.' || c == '-' || c == ':' || c == '[' || c == ']';
  });
}

bool is_loopback(const std::string& host) {
  return host == "localhost" || host.starts_with("localhost:") || host.starts_with("127.") ||
         host.starts_with("[::1]");
}

// The first component is a host if no repository could begin like that.
bool begins_with_host(std::string_view name, std::size_t slash) {
  const std::string_view first = name.substr(0, slash);
  return slash != std::string_view::npos &&
         (first.find_first_of(".:") != std::string_view::npos || first == "localhost");
}

Result<ImageReference> file_reference(const std::string& text) {
  ImageReference made;
  made.name = text;
  if (text.front() != '/') {
    made.sources = {text};
    made.file = text.substr(text.find(':') + 1);
  } else {
    // What it is not fails at once; the last has the clearest words for what is none.
    made.sources = {"oci:" + text, "oci-archive:" + text, "docker-archive:" + text};
    made.file = text;
  }
  // "/srv/layout:name": the name is no part of the path.
  made.file.resize(std::min(made.file.find(':'), made.file.size()));
  return made;
}

}  // namespace

Result<ImageReference> parse_reference(const std::string& text,
                                       const std::string& default_registry) {
  for (const char* prefix : {"/", "oci:/", "oci-archive:/", "docker-archive:/"}) {
    if (text.starts_with(prefix)) {
      return file_reference(text);
    }
  }
  constexpr std::string_view scheme = "docker://";
  std::string name = text.starts_with(scheme) ? text.substr(scheme.size()) : text;
  std::string version = ":latest";
  if (const std::size_t at = name.find('@'); at != std::string::npos) {
    if (!is_digest(std::string_view(name).substr(at + 1))) {
      return unfit(text, "a digest is sha256: and 64 hexadecimal digits");
    }
    version = name.substr(at);
    name.resize(at);
  }
  const std::size_t colon = name.rfind(':');
  if (colon != std::string::npos && name.find('/', colon) == std::string::npos) {
    if (!is_tag(std::string_view(name).substr(colon + 1))) {
      return unfit(text, "the tag may hold letters, digits, '_', '.' and '-', 128 at most");
    }
    version = version.front() == '@' ? version : name.substr(colon);
    name.resize(colon);
  }
  ImageReference made;
  const std::size_t slash = name.find('/');
  made.host = begins_with_host(name, slash) ? name.substr(0, slash) : default_registry;
  std::string path = begins_with_host(name, slash) ? name.substr(slash + 1) : name;
  if (!is_host(made.host)) {
    return unfit(text, "\"" + made.host + "\" is not a valid host");
  }
  if (path.size() > limits::image_name.value) {
    return Error{ErrorCode::invalid_argument, limits::past(limits::image_name)};
  }
  if (path.empty()) {
    return unfit(text, "it has no name");
  }
  for (std::size_t begin = 0; begin <= path.size();) {
    const std::size_t end = std::min(path.find('/', begin), path.size());
    if (!is_component(std::string_view(path).substr(begin, end - begin))) {
      return unfit(text,
                   "a name holds lower-case letters and digits, with '.', '_' and '-' between "
                   "them, separated by '/'");
    }
    begin = end + 1;
  }
  if (made.host == "docker.io" && !path.contains('/')) {
    path.insert(0, "library/");
  }
  made.name = made.host + "/" + path + version;
  made.repository = std::string(scheme) + made.host + "/" + path;
  made.sources = {made.repository + version};
  made.plain_http = is_loopback(made.host);
  return made;
}

}  // namespace synod::containerizer
