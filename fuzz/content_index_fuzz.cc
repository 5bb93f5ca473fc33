// The indexes and references of the content store, whose parts become the names of files.
#include "fuzz/fuzz.h"
#include "orchestration/content/object.h"
#include "platform/base/check.h"

namespace synod::fuzz {
namespace {

void one(ByteView input) {
  for (const content::Chunk& chunk : content::parse_index(input).value_or({})) {
    SYNOD_CHECK(content::is_digest(chunk.digest) && chunk.size <= content::chunk_size_max);
  }
  if (const auto object = content::parse_reference(input)) {
    SYNOD_CHECK(object->name_space.find('/') == std::string::npos && object->name_space != "..");
    SYNOD_CHECK(content::references_in(input, object->name_space).contains(*object));
  }
}

std::vector<Bytes> seeds() {
  const std::string digest(64, 'a');
  return {content::to_text({{digest, 512}}), content::Reference{"shop", digest}.text()};
}

SYNOD_FUZZ_TARGET(content_index, one, seeds);

}  // namespace
}  // namespace synod::fuzz
