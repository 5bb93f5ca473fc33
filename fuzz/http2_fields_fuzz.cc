// The fields of an HTTP/2 request, sent on as HTTP/1 and parsed again.
#include "fuzz/fuzz.h"
#include "network/proxy/http2_fields_for_tests.h"
#include "platform/base/text/strings.h"

namespace synod::fuzz {
namespace {

// The body, then names and values, each part ended by a bar.
void one(ByteView input) {
  const auto parts = text::split(input, '|');
  http::Headers fields;
  for (std::size_t i = 1; i + 1 < parts.size(); i += 2) {
    fields.add(std::string(parts[i]), std::string(parts[i + 1]));
  }
  proxy::check_http2_request(fields, parts.front());
  (void)proxy::response_of_fields(fields);
}

std::vector<Bytes> seeds() {
  return {"ab|:method|POST|:path|/a/../b?c|:authority|h:80|content-length|2|cookie|a|cookie|b",
          "ab|:method|PUT|:path|/|host|h|x-forwarded-for|a|te|trailers", "|:status|200|x|y"};
}

SYNOD_FUZZ_TARGET(http2_fields, one, seeds);

}  // namespace
}  // namespace synod::fuzz
