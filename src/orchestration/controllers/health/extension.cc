#include "orchestration/controllers/health/extension.h"

#include <utility>

#include "orchestration/controllers/health/cpu_usage.h"
#include "orchestration/controllers/health/objects.h"
#include "orchestration/controllers/health/targets.h"
#include "orchestration/controllers/health/watch.h"
#include "orchestration/controllers/health/webhook.h"
#include "orchestration/controllers/nodes/node_routes.h"
#include "orchestration/master/views/coordinators.h"

namespace synod::health {
namespace {

class HealthExtension final : public master::Extension {
 public:
  HealthExtension(const master::ExtensionHost& host, ports::Network& network,
                  const master::Options& options, KeptFile kept)
      : host_(host),
        sources_(host),
        watch_(host, network, sources_),
        webhook_(host, network, options),
        coordinators_(host.lane, network, options.zk),
        alarm_(host, network, options, coordinators_, std::move(kept)) {
    serve_objects(host_, sources_);
    serve_targets(host_);
    serve_cpu_usage(host_);
    host.router.add("GET", "/synod/v1/quorum", {access::Right::see, access::Where::behind},
                    [this](const http::Request&, http::Responder to) {
                      coordinators_.look(
                          Duration::seconds(1), [this, reply = nodes::reply_to(std::move(to))] {
                            reply(http::json_response(
                                200, json::to_string(json::Value::object(
                                         {{"trouble", quorum_trouble(coordinators_.last())}}))));
                          });
                    });
  }

  std::vector<Warning> warnings() const override { return {}; }
  std::string metrics() const override { return ""; }
  std::vector<master::Problem> problems() const override {
    std::vector<master::Problem> all = watch_.problems();
    if (!webhook_.failure().empty()) {
      all.push_back({"WebhookFailing", "the webhook accepts no notifications", "", "/"});
    }
    return all;
  }

 private:
  const master::ExtensionHost host_;
  Sources sources_;
  Watch watch_;
  Webhook webhook_;
  master::Coordinators coordinators_;
  QuorumAlarm alarm_;
};

}  // namespace

std::shared_ptr<master::Extension> make_extension(const master::ExtensionHost& host,
                                                  ports::Network& network,
                                                  const master::Options& options, KeptFile kept) {
  return std::make_shared<HealthExtension>(host, network, options, std::move(kept));
}

}  // namespace synod::health
