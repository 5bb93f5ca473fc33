// A document with something changed in it, for tests of whoever reads such documents.
#pragma once

#include <utility>

#include "platform/base/prng.h"
#include "platform/json/value.h"

namespace synod::json {

// What stands in for a value: every kind, and what lies at the borders of each.
inline Value any_value(Prng& prng) {
  switch (prng.below(14)) {
    case 0: return nullptr;
    case 1: return prng.chance(1, 2);
    case 2: return 0;
    case 3: return static_cast<std::int64_t>(prng.next());
    case 4: return UINT64_MAX;
    case 5: return -1;
    case 6: return 1e308;
    case 7: return 0.0004;
    case 8: return "";
    case 9: return std::string(prng.below(300), 'x');
    case 10: return "../\xc3\xa9 \\\"\n";
    case 11: return Value::array().push(any_value(prng));
    case 12: return Value::object({{"id", any_value(prng)}});
    default: return prng.chance(1, 2) ? Value::array() : Value::object();
  }
}

// One value of the document, at any depth, is another one, is gone or stands there twice.
inline Value mutated(const Value& value, Prng& prng) {
  const std::size_t size = value.items().size() + value.members().size();
  if (size == 0 || prng.chance(1, 6)) {
    return any_value(prng);
  }
  const std::size_t chosen = prng.below(size);
  const std::uint64_t how = prng.below(8);  // 0: gone, 1: twice
  Value changed = value.is_array() ? Value::array() : Value::object();
  for (std::size_t i = 0; i < size; ++i) {
    const Value& old = value.is_array() ? value.items()[i] : value.members()[i].second;
    for (std::size_t n = i != chosen ? 1 : how == 0 ? 0 : how == 1 ? 2 : 1; n > 0; --n) {
      Value now = i == chosen && how > 1 ? mutated(old, prng) : old;
      if (value.is_array()) {
        changed.push(std::move(now));
      } else {
        changed.append_member(value.members()[i].first, std::move(now));
      }
    }
  }
  return changed;
}

}  // namespace synod::json
