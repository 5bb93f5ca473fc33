#include "server/config/escaped_output.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "platform/machine/console.h"

namespace synod::cli {
namespace {

// In UTF-8 the C1 controls are this byte and one from 0x80 to 0x9f.
constexpr char c1_lead_byte = '\xc2';

// U+202A to U+202E and U+2066 to U+2069 reorder the rest of a line. Returns the one that `text`
// and then `last` end with, or 0.
unsigned reordering_control(std::string_view text, unsigned char last) {
  const unsigned block = text.ends_with("\xe2\x80")   ? 0x2000
                         : text.ends_with("\xe2\x81") ? 0x2040
                                                      : 0;
  const unsigned code = block + last - 0x80;
  const bool reorders = (code >= 0x202a && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
  return reorders && last >= 0x80 && last <= 0xbf ? code : 0;
}

std::string escape_except(std::string_view text, std::string_view kept) {
  // Every log line comes here, and most are printable up to their end.
  const auto* first = text.begin();
  for (const auto* end = text.end(); first != end && *first >= ' ' && *first <= '~';) {
    ++first;
  }
  std::string escaped(text.begin(), first);
  for (const char c : text.substr(escaped.size())) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_c1 = byte >= 0x80 && byte <= 0x9f && escaped.ends_with(c1_lead_byte);
    if (is_c1) {
      escaped.pop_back();
    }
    if (const unsigned code = reordering_control(escaped, byte); code != 0) {
      escaped.replace(escaped.size() - 2, 2, fmt::format("\\u{:04x}", code));
    } else if (is_c1 || ((byte < 0x20 || byte == 0x7f) && !kept.contains(c))) {
      escaped += fmt::format("\\u{:04x}", byte);
    } else {
      escaped += c;
    }
  }
  return escaped;
}

struct EscapedStream {
  int descriptor = -1;
  std::string held = {};  // the start of what may become a control in the next write
};

ssize_t write_escaped(void* cookie, const char* bytes, std::size_t size) {
  auto& stream = *static_cast<EscapedStream*>(cookie);
  std::string text = std::exchange(stream.held, {}).append(bytes, size);
  for (const std::string_view start : {"\xc2", "\xe2", "\xe2\x80", "\xe2\x81"}) {
    if (stream.held.empty() && text.ends_with(start)) {
      stream.held = start;
      text.resize(text.size() - start.size());
    }
  }
  const bool written = machine::Console::write(stream.descriptor, escape_controls(text));
  return written ? static_cast<ssize_t>(size) : 0;
}

void replace_stream(std::FILE*& file, EscapedStream* stream, int buffering) {
  cookie_io_functions_t functions{};
  functions.write = write_escaped;
  if (std::FILE* escaped = ::fopencookie(stream, "w", functions)) {
    static_cast<void>(std::setvbuf(escaped, nullptr, buffering, BUFSIZ));
    file = escaped;
  }
}

}  // namespace

std::string escape_controls(std::string_view text) { return escape_except(text, "\n\t"); }

std::string escape_to_one_line(std::string_view text) { return escape_except(text, ""); }

std::string escape_json_strings(std::string_view json) {
  std::string escaped;
  escaped.reserve(json.size());
  for (std::size_t i = 0; i < json.size(); ++i) {
    const std::size_t backslash = std::min(json.find('\\', i), json.size() - 1);
    escaped += json.substr(i, backslash + 1 - i);
    i = backslash + 1;
    if (i == json.size()) {
      break;
    }
    const std::string_view escape = json.substr(i);
    if (std::string_view("bfnrt").contains(escape.front()) || escape.starts_with("u000") ||
        escape.starts_with("u001")) {
      escaped += '\\';
    }
    escaped += escape.front();
  }
  return escaped;
}

void escape_standard_streams() {
  static EscapedStream output{STDOUT_FILENO};
  static EscapedStream errors{STDERR_FILENO};
  replace_stream(stdout, &output, machine::Console::is_terminal(STDOUT_FILENO) ? _IOLBF : _IOFBF);
  replace_stream(stderr, &errors, _IONBF);
}

bool print_verbatim(std::FILE* to, std::string_view bytes) {
  if (to != stdout && to != stderr) {
    return std::fwrite(bytes.data(), 1, bytes.size(), to) == bytes.size();
  }
  return std::fflush(to) == 0 &&
         machine::Console::write(to == stderr ? STDERR_FILENO : STDOUT_FILENO, bytes);
}

}  // namespace synod::cli
