#include "cli/client/json_summary.h"

#include <fmt/format.h>

#include <cstdio>
#include <utility>

#include "platform/base/text/strings.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

struct JsonSummary {
  std::FILE* output = nullptr;  // what stdout was
  std::string text;
  json::Value fields = json::Value::object();
};

JsonSummary& json_summary() {
  static JsonSummary summary;
  return summary;
}

}  // namespace

void summarize_as(const std::string& output) {
  if (output != "json" || json_summary().output != nullptr) {
    return;
  }
  cookie_io_functions_t functions{};
  functions.write = [](void*, const char* bytes, std::size_t size) {
    json_summary().text.append(bytes, size);
    static_cast<void>(std::fwrite(bytes, 1, size, stderr));
    return static_cast<ssize_t>(size);
  };
  if (std::FILE* captured = ::fopencookie(nullptr, "w", functions)) {
    static_cast<void>(std::setvbuf(captured, nullptr, _IONBF, 0));
    json_summary().output = std::exchange(stdout, captured);
  }
}

void add_to_summary(const std::string& name, json::Value value) {
  json_summary().fields.set(name, std::move(value));
}

int print_summary(int exit_code) {
  JsonSummary& summary = json_summary();
  if (summary.output != nullptr) {
    json::Value messages = json::Value::array();
    for (const std::string_view line : text::fields(summary.text, "\n")) {
      messages.push(std::string(text::trim(line)));
    }
    stdio::println(
        summary.output, "{}",
        json::to_string(summary.fields.set("exit_code", exit_code).set("messages", messages)));
  }
  return exit_code;
}

}  // namespace synod::cli
