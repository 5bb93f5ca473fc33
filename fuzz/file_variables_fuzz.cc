// ${var.NAME} in the files of `synod apply`.
#include <algorithm>

#include "cli/apply/variables.h"
#include "fuzz/fuzz.h"
#include "platform/base/check.h"

namespace synod::fuzz {
namespace {

void one(ByteView input) {
  const auto text = cli::substitute_variables(input, {{"a", "${var.a}"}});
  SYNOD_CHECK(!text || std::ranges::count(*text, '\n') == std::ranges::count(input, '\n'));
  SYNOD_CHECK(!text || *text == input || input.find("$${var.") != ByteView::npos);
}

std::vector<Bytes> seeds() { return {"a: ${var.a}\nb: $${var.b}", "${a} ${var.a"}; }

SYNOD_FUZZ_TARGET(file_variables, one, seeds);

}  // namespace
}  // namespace synod::fuzz
