// An HTTPRoute, then a line feed and the target of a request.
#include "fuzz/fuzz.h"
#include "network/routing/paths.h"
#include "network/routing/rule_list.h"

namespace synod::fuzz {
namespace {

void one(ByteView input) {
  const std::size_t end = std::min(input.rfind('\n'), input.size());
  const json::Value object = json::parse(input.substr(0, end)).value_or({});
  routing::Problems problems;
  const routing::HttpRoute route = routing::read_http_route(object, &problems);
  if (!problems.empty()) {
    return;
  }
  SYNOD_CHECK(routing::read_http_route(routing::essence_of(object), &problems).name == route.name &&
              problems.empty());
  routing::RuleList list;
  for (const routing::Entry& entry : entries_of(route)) {
    list.add(entry);
  }
  const std::string_view target = input.substr(std::min(end + 1, input.size()));
  SYNOD_CHECK(routing::with_upper_case_escapes(target).size() == target.size() &&
              routing::lenient_path(target).find("//") == std::string::npos);
  if (const routing::Entry* found = list.find({target});
      found != nullptr && target.starts_with('/')) {
    const std::string changed = changed_target(found->rule->url, *found->match, target);
    SYNOD_CHECK(changed.starts_with('/') && changed.find('\n') == std::string::npos);
  }
}

std::vector<Bytes> seeds() {
  return {R"({"apiVersion":"gateway.networking.k8s.io/v1",
"kind":"HTTPRoute","metadata":{"name":"a"},
"spec":{"parentRefs":[{"name":"g"}],"hostnames":["*.a.b"],"rules":[{"timeouts":{"request":"1m5s"},
"matches":[{"path":{"value":"/a"},"queryParams":[{"name":"q","value":"1"}]}],"filters":[{"type":
"URLRewrite","urlRewrite":{"path":{"type":"ReplacePrefixMatch","replacePrefixMatch":"/"}}}],
"allowFrom":["10.0.0.0/8"],"fallbackRef":{"name":"/c/d","port":80},
"backendRefs":[{"name":"b","port":80,"weight":3}],"retry":{"codes":[503]}}]}}
/a/b?p&q=1)"};
}

SYNOD_FUZZ_TARGET(http_route, one, seeds);

}  // namespace
}  // namespace synod::fuzz
