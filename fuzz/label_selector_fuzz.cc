// The selectors of `synod get`.
#include "fuzz/fuzz.h"
#include "orchestration/conditions/condition.h"
#include "platform/base/check.h"

namespace synod::fuzz {
namespace {

void one(ByteView input) {
  const json::Value labels = json::Value::object({{"a", "b"}});
  const std::string selector(input);
  if (conditions::is_selector(selector)) {
    SYNOD_CHECK(conditions::selects(selector + ",a=b", labels) ==
                conditions::selects(selector, labels));
  }
}

std::vector<Bytes> seeds() { return {"a=b,c!=d,!f", "a == b, e"}; }

SYNOD_FUZZ_TARGET(label_selector, one, seeds);

}  // namespace
}  // namespace synod::fuzz
