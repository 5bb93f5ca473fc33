// How commands print. Control characters in other people's text stay away from the terminal.
#pragma once

#include <fmt/format.h>

#include <cstdio>
#include <string>
#include <string_view>

namespace synod::cli {

// Writes each control character (C0, DEL, C1, and those that reorder text) except newline and tab
// as \uXXXX. JSON keeps its meaning.
std::string escape_controls(std::string_view text);

// The same, and newline and tab too: for a value that must stay in its line.
std::string escape_to_one_line(std::string_view text);

// A JSON text whose strings spell out their control characters, newline and tab included.
std::string escape_json_strings(std::string_view json);

// From now on all that is printed to stdout and stderr passes through escape_controls().
void escape_standard_streams();

// Prints the content of a log, file or znode to stdout or stderr unchanged. False if it failed.
bool print_verbatim(std::FILE* to, std::string_view bytes);

}  // namespace synod::cli

// fmt::print throws if the write fails, which ends the program: a reader that has left, as `head`
// does, is enough. These leave the error in the stream, where std::fflush reports it.
namespace synod::stdio {

inline void write(std::FILE* to, fmt::string_view format, fmt::format_args arguments,
                  std::string_view end) {
  const std::string text = fmt::vformat(format, arguments).append(end);
  static_cast<void>(std::fwrite(text.data(), 1, text.size(), to));
}

template <typename... Arguments>
void print(std::FILE* to, fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  write(to, format, fmt::make_format_args(arguments...), "");
}

template <typename... Arguments>
void print(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  write(stdout, format, fmt::make_format_args(arguments...), "");
}

template <typename... Arguments>
void println(std::FILE* to, fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  write(to, format, fmt::make_format_args(arguments...), "\n");
}

template <typename... Arguments>
void println(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  write(stdout, format, fmt::make_format_args(arguments...), "\n");
}

}  // namespace synod::stdio
