// Holds back merged logs, to print only the last lines of each instance.
#pragma once

#include <cstdint>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

namespace synod::cli {

class LastLines {
 public:
  LastLines();
  ~LastLines();
  LastLines(const LastLines&) = delete;
  LastLines& operator=(const LastLines&) = delete;

  // What is written there until the next call is that instance's.
  std::FILE* file_for(const std::string& instance);
  std::string last(std::uint64_t count);

 private:
  char* data_ = nullptr;
  std::size_t size_ = 0;
  std::FILE* file_;
  std::vector<std::pair<std::size_t, std::string>> pieces_;  // where each begins, and whose it is
};

}  // namespace synod::cli
