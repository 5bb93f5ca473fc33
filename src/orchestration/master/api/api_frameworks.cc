// A framework keeps its stream only while its credential is valid and its roles are granted.

#include "orchestration/master/api/api_server.h"
#include "orchestration/master/model/framework_access.h"

namespace synod::master {

namespace {

// Credentials and grants expire without any event.
constexpr Duration framework_check_interval = Duration::seconds(1);

}  // namespace

void ApiServer::on(FrameworkStands message) {
  if (Subscriber* subscriber = subscribers_.find(message.stream)) {
    subscriber->info = std::move(message.info);
    subscriber->roles = std::move(message.roles);
  }
}

std::optional<std::string> ApiServer::why_not_stay(Subscriber& framework) {
  if (framework.pass.is_to_all()) {
    // Nobody asked who subscribed. The seal of our own scheduler is too old by now.
    if (framework.head.headers.has(access::sealed_header) && starts_apps(framework.info)) {
      return std::nullopt;
    }
    auto pass = doors_.guard()(framework.head, {access::Right::take_part, access::Where::behind});
    if (!pass) {
      return pass.error().body;
    }
    framework.pass = *std::move(pass);
  }
  return why_not_use_roles(doors_.renewed(framework.pass), framework.roles);
}

void ApiServer::check_frameworks() {
  lane_.cancel(std::exchange(framework_check_, ports::TimerId()));
  if (!doors_.are_on()) {
    return;
  }
  for (const core::Stream stream : subscribers_.frameworks()) {
    Subscriber& framework = *subscribers_.find(stream);
    if (const auto why = why_not_stay(framework); why && tell(Closed{stream, true})) {
      lane_.log().warning("master", "framework {} is disconnected: {}", framework.framework.value,
                          *why);
      framework.audit("ended", framework.framework.value, *why);
      subscribers_.close(stream);  // without ERROR, so that it comes back with a newer credential
    }
  }
  framework_check_ =
      lane_.after(framework_check_interval, scope_.wrap([this] { check_frameworks(); }));
}

}  // namespace synod::master
