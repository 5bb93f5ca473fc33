#include "orchestration/services/records/quota_keeper.h"

#include <optional>
#include <utility>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/registry.pb.h"

namespace synod::services {
namespace {

constexpr Duration pause = Duration::seconds(1);

}  // namespace

QuotaKeeper::QuotaKeeper(ports::Lane& lane, zkclient::Client& client, const std::string& registry,
                         Told told)
    : lane_(lane), client_(client), path_(registry + "/quotas"), told_(std::move(told)) {}

void QuotaKeeper::look() {
  client_.exists(path_, scope_.wrap([this](const zkwire::WatcherEvent&) { look(); }),
                 scope_.wrap([this](const zkclient::Answer<std::optional<zkwire::Stat>>& there) {
                   if (!there) {
                     look_later();
                   } else if (there->has_value()) {
                     read();
                   } else {
                     told_({});
                   }
                 }));
}

void QuotaKeeper::read() {
  client_.get_data(path_, nullptr,
                   scope_.wrap([this](const zkclient::Answer<zkclient::Data>& data) {
                     mesos::registry::Quotas quotas;
                     if (!data || !mesos::decode_protobuf(data->data, quotas)) {
                       look_later();
                       return;
                     }
                     core::SetQuotas read;
                     for (const auto& quota : quotas.quotas()) {
                       for (const auto& limit : quota.limits()) {
                         read.limits[quota.role()][limit.name()] = limit.milli();
                       }
                       if (!quota.guarantees().empty()) {
                         read.guaranteed.insert(quota.role());
                       }
                     }
                     told_(std::move(read));
                   }));
}

void QuotaKeeper::look_later() {
  lane_.after(pause, scope_.wrap([this] { look(); }));
}

}  // namespace synod::services
