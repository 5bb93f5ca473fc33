#include "cli/apply/line_diff.h"

#include <algorithm>
#include <cstdint>
#include <span>

namespace synod::cli {
namespace {

using Lines = std::span<const std::string_view>;

struct Edit {
  char sign = ' ';
  std::string_view line;
};

// Each with its line break.
std::vector<std::string_view> split_lines(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    lines.push_back(text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1));
    text.remove_prefix(lines.back().size());
  }
  return lines;
}

// By the longest common subsequence. Where that would take too long, all lines count as replaced.
void add_edits(Lines a, Lines b, std::vector<Edit>* edits) {
  constexpr std::size_t cells_max = 16'000'000;
  const std::size_t width = b.size() + 1;
  const bool compares = (a.size() + 1) * width <= cells_max;
  std::vector<std::uint32_t> common(compares ? (a.size() + 1) * width : 0);
  for (std::size_t i = compares ? a.size() : 0; i-- > 0;) {
    for (std::size_t j = b.size(); j-- > 0;) {
      const std::size_t at = i * width + j;
      common[at] =
          a[i] == b[j] ? common[at + width + 1] + 1 : std::max(common[at + width], common[at + 1]);
    }
  }
  for (std::size_t i = 0, j = 0; i < a.size() || j < b.size();) {
    const std::size_t at = i * width + j;
    if (compares && i < a.size() && j < b.size() && a[i] == b[j]) {
      edits->push_back({' ', a[i++]});
      ++j;
    } else if (i < a.size() &&
               (!compares || j == b.size() || common[at + width] >= common[at + 1])) {
      edits->push_back({'-', a[i++]});
    } else {
      edits->push_back({'+', b[j++]});
    }
  }
}

std::vector<Edit> edits_between(Lines a, Lines b) {
  std::vector<Edit> edits;
  for (; !a.empty() && !b.empty() && a.front() == b.front(); a = a.subspan(1), b = b.subspan(1)) {
    edits.push_back({' ', a.front()});
  }
  std::size_t tail = 0;
  while (tail < std::min(a.size(), b.size()) && a[a.size() - 1 - tail] == b[b.size() - 1 - tail]) {
    ++tail;
  }
  add_edits(a.first(a.size() - tail), b.first(b.size() - tail), &edits);
  for (const std::string_view line : a.last(tail)) {
    edits.push_back({' ', line});
  }
  return edits;
}

}  // namespace

std::vector<std::string> line_diff(std::string_view before, std::string_view after) {
  constexpr std::size_t context = 2;
  const std::vector<Edit> edits = edits_between(split_lines(before), split_lines(after));
  std::vector<std::string> shown;
  std::size_t number = 1;
  bool is_in_run = false;
  for (std::size_t i = 0; i < edits.size(); ++i) {
    const std::size_t first = i - std::min(i, context);
    const auto near =
        std::span(edits).subspan(first, std::min(i + context + 1, edits.size()) - first);
    const bool is_shown =
        std::ranges::any_of(near, [](const Edit& one) { return one.sign != ' '; });
    if (is_shown && !is_in_run) {
      shown.push_back("@@ line " + std::to_string(number));
    }
    if (is_shown) {
      const std::string_view line = edits[i].line;
      const bool ends = line.ends_with('\n');
      shown.push_back(
          std::string{edits[i].sign, ' '}.append(line.substr(0, line.size() - (ends ? 1 : 0))) +
          (ends || edits[i].sign == ' ' ? "" : " (no line break at the end)"));
    }
    is_in_run = is_shown;
    number += edits[i].sign == '-' ? 0 : 1;
  }
  return shown;
}

}  // namespace synod::cli
