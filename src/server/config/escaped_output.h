// Keeps control characters in other people's text away from the user's terminal.
#pragma once

#include <cstdio>
#include <string>
#include <string_view>

namespace synod::cli {

// Writes each control character (C0, DEL, C1) except newline and tab as \u00XX. JSON keeps its
// meaning.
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
