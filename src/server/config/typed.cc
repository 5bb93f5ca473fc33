#include "server/config/typed.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <string_view>

#include "server/config/catalog.h"

namespace synod::cli {
namespace {

// Of those that look for a cluster.
constexpr std::string_view finders[] = {
    "run",   "ps",    "logs",  "kill",    "status",  "explain", "zk",      "down",     "apply",
    "plan",  "scale", "stop",  "start",   "restart", "attach",  "history", "rollback", "drain",
    "exec",  "top",   "files", "job",     "login",   "logout",  "whoami",  "rights",   "user",
    "token", "names", "nodes", "promote", "inspect", "compose"};

std::string canonical_command(const std::string& name) {
  const CommandInfo* command = find_command(name);
  return command == nullptr ? name : first_name(command->names);
}

struct Typed {
  std::string name = "synod";
  std::string command;
  std::string flags;
};

Typed& typed() {
  static Typed one;
  return one;
}

bool within_word(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '/' || c == '-' || c == '_';
}

// As one word of a shell: "zk://h/mesos?tls=..." would be a pattern.
std::string as_word(const std::string& text) {
  const bool plain = std::all_of(text.begin(), text.end(), [](char c) {
    return within_word(c) || std::string_view(".:=,@%+").contains(c);
  });
  if (plain) {
    return text;
  }
  std::string word = "'";
  for (const char c : text) {
    word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  }
  return word + "'";
}

}  // namespace

void set_typed_name(const std::string& name) {
  if (!name.empty()) {
    typed().name = name;
  }
}

void set_typed_command(const std::string& name) { typed().command = name; }

std::string typed_command(const std::string& command) {
  return canonical_command(typed().command) == command ? typed().command : command;
}

void set_typed_flags(const std::string& flags, const std::string& more) {
  typed().flags = flags.empty() ? "" : as_word(flags);
  typed().flags += more.empty() ? "" : " " + as_word(more);
}

std::string as_typed(const std::string& text) {
  const std::string word = "synod ";
  std::string out;
  std::size_t at = 0;
  while (true) {
    const std::size_t found = text.find(word, at);
    if (found == std::string::npos) {
      return out + text.substr(at);
    }
    out += text.substr(at, found - at);
    at = found + word.size();
    if (found > 0 && (within_word(text[found - 1]) || text[found - 1] == '.')) {
      out += word;
      continue;
    }
    const std::size_t end =
        std::find_if_not(text.begin() + static_cast<std::ptrdiff_t>(at), text.end(), within_word) -
        text.begin();
    const std::string subcommand = text.substr(at, end - at);
    out += typed().name + " " + subcommand;
    if (!typed().flags.empty() && std::ranges::contains(finders, canonical_command(subcommand))) {
      out += " " + typed().flags;
    }
    at = end;
  }
}

std::string short_path(const std::string& path) {
  std::error_code error;
  const std::string here = std::filesystem::current_path(error).string();
  if (error || here == "/") {
    return path;
  }
  return path.starts_with(here + "/") ? "." + path.substr(here.size()) : path;
}

}  // namespace synod::cli
