#include "orchestration/mesos/last_line.h"

#include <fmt/format.h>

#include <algorithm>

#include "platform/json/utf8.h"

namespace synod::mesos {
namespace {

constexpr std::size_t characters_max = 200;

// Without what moves the cursor or colours the text (ESC [ ... letter).
std::string readable(ByteView line) {
  std::string text;
  std::size_t characters = 0;
  for (std::size_t at = 0; at < line.size();) {
    const std::size_t begin = at;
    const auto point = json::decode_utf8(line, at);
    if (point == 0x1b && at < line.size() && line[at] == '[') {
      at = line.find_first_of("ABCDEFGHJKSTfhlmnsu", at + 1);
      at = at == ByteView::npos ? line.size() : at + 1;
      continue;
    }
    if (!point || (*point < 0x20 && *point != '\t') || (*point >= 0x7f && *point < 0xa0)) {
      continue;
    }
    if (++characters > characters_max) {
      return text + "...";
    }
    text += *point == '\t' ? " " : std::string(line.substr(begin, at - begin));
  }
  const std::size_t first = text.find_first_not_of(' ');
  return first == std::string::npos ? ""
                                    : text.substr(first, text.find_last_not_of(' ') + 1 - first);
}

void set_label(const char* key, const std::string& value, ::mesos::v1::TaskStatus* status) {
  ::mesos::v1::Label& label = *status->mutable_labels()->add_labels();
  label.set_key(key);
  label.set_value(value);
}

std::string label_of(const ::mesos::v1::TaskStatus& status, std::string_view key) {
  for (const ::mesos::v1::Label& label : status.labels().labels()) {
    if (label.key() == key) {
      return label.value();
    }
  }
  return "";
}

}  // namespace

std::vector<std::string> last_lines_in(ByteView text, std::size_t most) {
  std::vector<std::string> lines;
  while (!text.empty() && lines.size() < most) {
    // Programs that draw progress end their lines by a carriage return alone.
    const std::size_t before = text.find_last_of("\r\n");
    std::string line = readable(before == ByteView::npos ? text : text.substr(before + 1));
    if (!line.empty()) {
      lines.push_back(std::move(line));
    }
    text = text.substr(0, before == ByteView::npos ? 0 : before);
  }
  std::reverse(lines.begin(), lines.end());
  return lines;
}

std::string last_line_in(ByteView text) {
  const std::vector<std::string> lines = last_lines_in(text, 1);
  return lines.empty() ? "" : lines.front();
}

void set_last_lines(const std::vector<std::string>& lines, ::mesos::v1::TaskStatus* status) {
  if (lines.empty()) {
    return;
  }
  set_label(last_line_label, lines.back(), status);
  if (lines.size() > 1) {
    std::string all = fmt::to_string(fmt::join(lines, "\n"));
    set_label(last_lines_label, all, status);
  }
}

std::string last_line_of(const ::mesos::v1::TaskStatus& status) {
  return label_of(status, last_line_label);
}

std::string last_lines_of(const ::mesos::v1::TaskStatus& status) {
  std::string lines = label_of(status, last_lines_label);
  return lines.empty() ? last_line_of(status) : lines;
}

}  // namespace synod::mesos
