#include "cli/tasks/last_lines.h"

#include <algorithm>
#include <cstdlib>
#include <map>

#include "cli/client/logs.h"

namespace synod::cli {

LastLines::LastLines() : file_(::open_memstream(&data_, &size_)) {}

LastLines::~LastLines() {
  std::fclose(file_);
  std::free(data_);
}

std::FILE* LastLines::file_for(const std::string& instance) {
  if (pieces_.empty() || pieces_.back().second != instance) {
    std::fflush(file_);
    pieces_.emplace_back(size_, instance);
  }
  return file_;
}

std::string LastLines::last(std::uint64_t count) {
  std::fflush(file_);
  std::string_view rest(data_, size_);
  std::map<std::string, std::uint64_t> left;
  std::string reversed;
  for (std::size_t i = pieces_.size(); i-- > 0;) {
    std::string_view piece = rest.substr(pieces_[i].first);
    rest.remove_suffix(piece.size());
    std::uint64_t& lines = left.try_emplace(pieces_[i].second, count).first->second;
    if (lines == 0 || piece.empty()) {
      continue;
    }
    if (const auto start = start_of_last_lines(piece.substr(0, piece.size() - 1), &lines)) {
      piece.remove_prefix(*start);
    } else {
      --lines;  // its first line
    }
    reversed.append(piece.rbegin(), piece.rend());
  }
  std::ranges::reverse(reversed);
  return reversed;
}

}  // namespace synod::cli
