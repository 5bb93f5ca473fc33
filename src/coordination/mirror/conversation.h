// For tests: what a ZooKeeper said to observers, as src/coordination/zkdata keeps it.
#pragma once

#include <gtest/gtest.h>

#include <charconv>
#include <fstream>
#include <string>
#include <vector>

#include "coordination/zkdata/observer.h"
#include "platform/base/bytes.h"

namespace synod::mirror {

// The first joins without anything, the second behind 0x100000002 of the same ensemble.
inline std::vector<Bytes> conversations() {
  std::vector<Bytes> all;
  std::ifstream file("src/coordination/zkdata/testdata/observer/joins.txt");
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("connect ")) {
      all.emplace_back();
    }
    constexpr std::size_t begin = sizeof("hear ") - 1;
    for (std::size_t i = begin; line.starts_with("hear ") && i + 1 < line.size(); i += 2) {
      unsigned value = 0;
      std::from_chars(line.data() + i, line.data() + i + 2, value, 16);
      all.back().push_back(static_cast<char>(value));
    }
  }
  EXPECT_EQ(all.size(), 2U);
  return all;
}

inline std::vector<zkdata::ObserverEffect> heard_of(ByteView conversation, Zxid held) {
  zkdata::Observer observer(77, held);
  std::vector<zkdata::ObserverEffect> effects;
  EXPECT_TRUE(observer.step(conversation, effects));
  return effects;
}

}  // namespace synod::mirror
