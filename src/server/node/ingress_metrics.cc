#include "server/node/ingress_metrics.h"

#include <algorithm>

#include "platform/http/prometheus.h"
#include "platform/http/router.h"

namespace synod::cli {
namespace {

// The directory is another user's, so no link is followed.
Result<Bytes> read_ingress_metrics(ports::Disk& disk) {
  constexpr std::uint64_t size_max = 16 << 20;
  SYNOD_TRY_ASSIGN(const auto file, disk.open_beneath("/run/synod-ingress", "metrics"));
  SYNOD_TRY_ASSIGN(const std::uint64_t size, file->size());
  return file->read_at(0, std::min(size, size_max));
}

}  // namespace

void add_ingress_metrics(ports::Disk& disk, agent::Options* options) {
  options->also_serves = [&disk, others = options->also_serves](
                             ports::Lane& lane, http::Router& router) -> std::shared_ptr<void> {
    router.add("GET", "/metrics/ingress", {access::Right::see, access::Where::root},
               [&disk](const http::Request& request, http::Responder to) {
                 to.respond(request.pass.passes(access::Action::get_endpoints, "/metrics/snapshot")
                                ? http::metrics_response(read_ingress_metrics(disk).value_or(""))
                                : http::text_response(
                                      403, "--acls of this agent deny /metrics/snapshot\n"));
               });
    return others ? others(lane, router) : nullptr;
  };
}

}  // namespace synod::cli
