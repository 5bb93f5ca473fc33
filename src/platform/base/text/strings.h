// ASCII case, trimming and splitting. No locale: bytes above 127 are left as they are.
//
// Memory  Views point into the argument, so do not pass a temporary string.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace synod::text {

inline constexpr std::string_view whitespace = " \t\r\n\f\v";

constexpr char to_lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; }
constexpr char to_upper(char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; }
std::string to_lower(std::string_view text);
std::string to_upper(std::string_view text);
bool equals_ignoring_case(std::string_view a, std::string_view b);

// Without any of `characters` at either end.
std::string_view trim(std::string_view text, std::string_view characters = whitespace);

// Keeps empty parts: "a,,b" has three, "" has one.
std::vector<std::string_view> split(std::string_view text, char separator);
// Like split, with each part trimmed.
std::vector<std::string_view> split_trimmed(std::string_view text, char separator);
// Splits at any of `separators` and drops empty parts: "/a//b" by "/" has two, "" has none.
std::vector<std::string_view> fields(std::string_view text,
                                     std::string_view separators = whitespace);

// For parts that must outlive the text.
std::vector<std::string> to_strings(const std::vector<std::string_view>& parts);

}  // namespace synod::text
