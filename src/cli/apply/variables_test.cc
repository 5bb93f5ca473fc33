#include "cli/apply/variables.h"

#include <gtest/gtest.h>

#include "platform/base/prng.h"

namespace synod::cli {
namespace {

TEST(FileVariables, any_sequence_of_pieces_is_replaced_piece_by_piece) {
  const FileVariables variables = *parse_variables({"a=0", "a=x=$", "b=${var.a}", "c="});
  const std::vector<std::pair<std::string, std::string>> pieces = {
      {"${var.a}", "x=$"},    {"${var.b}", "${var.a}"},
      {"${var.c}", ""},       {"$${var.d}", "${var.d}"},
      {"${a}", "${a}"},       {"$$ ", "$$ "},
      {"{var.a}", "{var.a}"}, {"\n", "\n"}};
  Prng prng(1);
  for (int round = 0; round < 1000; ++round) {
    std::string text;
    std::string wanted;
    while (prng.below(8) != 0) {
      const auto& [from, to] = pieces[prng.below(pieces.size())];
      text += from;
      wanted += to;
    }
    EXPECT_EQ(substitute_variables(text, variables).value_or("failed"), wanted) << text;
  }
}

TEST(FileVariables, mistakes_are_rejected) {
  for (const char* text : {"\n${var.b}", "\n${var.", "\n${var.a", "\n${var.}", "\n${var.a:-1}"}) {
    const auto result = substitute_variables(text, {{"a", "1"}});
    EXPECT_TRUE(!result && result.error().message.starts_with("line 2: ")) << text;
  }
  for (const char* assignment : {"", "a", "=1", "a b=1", "a=1\nb: 2"}) {
    EXPECT_FALSE(parse_variables({assignment})) << assignment;
  }
}

}  // namespace
}  // namespace synod::cli
