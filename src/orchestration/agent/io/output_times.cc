#include "orchestration/agent/io/output_times.h"

#include <algorithm>
#include <sstream>

namespace synod::agent {
namespace {

constexpr std::size_t times_read_max = 1 << 20;

struct Noted {
  std::int64_t at_ms = 0;
  std::uint64_t offset = 0;  // of the stream that is asked about
  std::uint64_t before = 0;
};

std::vector<Noted> noted_in(ports::Disk& disk, const std::string& sandbox, bool errors) {
  const auto file = disk.open_beneath(sandbox, ".times");
  const auto text = file ? (*file)->read_at(0, times_read_max) : Result<Bytes>(Bytes());
  std::istringstream words(text ? *text : "");
  std::vector<Noted> all;
  std::int64_t at_ms = 0;
  std::uint64_t output = 0;
  std::uint64_t complaints = 0;
  while (words >> at_ms >> output >> complaints) {
    all.push_back({at_ms, errors ? complaints : output, output + complaints});
  }
  // The task may have written it.
  const bool in_order = std::is_sorted(all.begin(), all.end(), [](const auto& a, const auto& b) {
    return a.offset < b.offset || a.before < b.before;
  });
  return in_order ? all : std::vector<Noted>();
}

}  // namespace

std::vector<LineTime> times_of(ports::Disk& disk, const std::string& sandbox,
                               const std::string& stream, const Piece& piece) {
  std::vector<LineTime> times;
  if (piece.data.empty()) {
    return times;
  }
  const std::vector<Noted> noted = noted_in(disk, sandbox, stream == "stderr");
  auto next = noted.begin();
  const Noted* holds = nullptr;
  std::uint64_t line = 0;
  for (std::size_t at = 0; at < piece.data.size(); ++line) {
    const Noted* before = holds;
    // Where only the other stream went on, the last note at this offset is the one that it follows.
    for (; next != noted.end() && next->offset <= piece.offset + at; ++next) {
      holds = &*next;
    }
    if (holds != before) {
      times.push_back({line, holds->at_ms, holds->before});
    }
    const std::size_t end = piece.data.find('\n', at);
    at = end == Bytes::npos ? piece.data.size() : end + 1;
  }
  return times;
}

}  // namespace synod::agent
