// Every key of the Compose specification: its form, and what Synod does about it. The loader, the
// list of ignored and rejected keys and the manual's table are all made from this one table.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace synod::compose {

// After normalize(): booleans are "true" or "false", and all numbers are decimal integers.
enum class Form {
  section,  // a map of known keys
  named,    // a map of any names; "PATH.*" describes the members
  items,    // a list; "PATH.*" describes the items
  pairs,    // a map of scalars and nulls, also written as a list of NAME=VALUE
  texts,    // a list of scalars, also written as one
  command,  // a list of words, also written as one text
  text,
  path,  // made absolute
  boolean,
  integer,
  decimal,   // in thousandths
  duration,  // in milliseconds
  size,      // in bytes
  mode,      // of a file
  opaque,    // not looked into
};

enum class Support { honored, ignored, rejected };

struct Key {
  std::string_view path;  // "services.*.ports.*.target"
  Form form = Form::opaque;
  Support support = Support::honored;
  std::string_view note = {};  // for the manual; of a rejected key, for the error too
};

std::span<const Key> all_keys();
// nullptr if there is none.
const Key* find_key(std::string_view path);
// The names that a section may have.
std::vector<std::string> keys_below(const std::string& path);

}  // namespace synod::compose
