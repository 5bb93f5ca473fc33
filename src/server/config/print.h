// What commands print, formatted by fmt.
//
// fmt::print throws if the write fails, which ends the program: a reader that has left, as `head`
// does, is enough. These leave the error in the stream, where std::fflush reports it.
#pragma once

#include <fmt/format.h>

#include <cstdio>
#include <string>
#include <string_view>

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
