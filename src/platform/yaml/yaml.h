// YAML as people write it, read into JSON values.
//
// Readers of YAML disagree about some plain words: `no` is false in version 1.1 and text in 1.2,
// 0777 is 511 or 777. Where the answer would matter the word is refused, with its place and what to
// write instead. Below `env`, `labels` and `args`, which hold text alone, it is text as written.
//
// Source   YAML 1.2.2, core schema; `<<` of 1.1 merges. libyaml reads the syntax.
// Errors   malformed, with line and column: what no JSON can say (keys that are lists, NaN, tags of
//          programs), repeated keys, and aliases that would unfold to more than a few megabytes.
// Threads  plain functions.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::cli {

// Its documents, without empty ones. Precondition: `text` is UTF-8.
Result<std::vector<json::Value>> parse_yaml(std::string_view text);

// The line, from 1, of what `steps` (member names and list indexes) lead to in one of these
// documents; if they lead nowhere, of the last step that exists. 0 if the text cannot be read. Most
// JSON is YAML too.
std::size_t yaml_line_of(std::string_view text, std::size_t document,
                         std::span<const std::string> steps);

// One document in block style, which every reader of YAML takes for the same value.
std::string to_yaml(const json::Value& value);

}  // namespace synod::cli
