#include "orchestration/operations/znode_store.h"

#include <utility>

namespace synod::operations {
namespace {

using DataAnswer = zkclient::Answer<zkclient::Data>;
using DataDone = zkclient::Done<zkclient::Data>;

Error error_of(const zkclient::Failure& failure) {
  return {ErrorCode::io, zkclient::to_string(failure)};
}

zkwire::MultiPart part_of(const Write& write, const ZnodeStore::Options& options) {
  const std::string path = options.parent + "/" + write.name;
  if (!write.data) {
    return zkclient::remove_part(path, write.version.value_or(-1));
  }
  return write.version ? zkclient::set_data_part(path, *write.data, *write.version)
                       : zkclient::create_part(path, *write.data, zkclient::CreateMode::persistent,
                                               options.acl);
}

}  // namespace

DataDone ZnodeStore::on_own_lane(DataDone done) {
  // Shared, so that no copy of `done` is left to be destroyed on the other Lane.
  auto once = std::make_shared<DataDone>(
      scope_.wrap([this, done = std::move(done)](const DataAnswer& answer) {
        needs_sync_ |= !answer && answer.error().certainty == zkclient::Certainty::unknown;
        done(answer);
      }));
  return [&lane = lane_, once](DataAnswer answer) {
    lane.post([then = std::exchange(*once, nullptr), answer = std::move(answer)] { then(answer); });
  };
}

void ZnodeStore::read(const std::string& path, DataDone done) {
  session_([path, syncs = std::exchange(needs_sync_, false), done = on_own_lane(std::move(done))](
               zkclient::Client& client, const std::string&) {
    if (syncs) {
      client.sync(path, [](const auto&) {});
    }
    client.get_data(path, nullptr, done);
  });
}

void ZnodeStore::get(const std::string& name, std::function<void(Result<Record>)> done) {
  read(options_.parent + "/" + name, [done = std::move(done)](const DataAnswer& answer) {
    done(answer ? Result<Record>(Record{answer->data, answer->stat.version})
         : answer.error().code == zkwire::Code::no_node ? Result<Record>(Record())
                                                        : error_of(answer.error()));
  });
}

void ZnodeStore::put(Write write, std::function<void(Status)> done) {
  const DataDone written = on_own_lane([done = std::move(done)](const DataAnswer& answer) {
    done(answer ? Status() : error_of(answer.error()));
  });
  session_([options = options_, write = std::move(write), written](zkclient::Client& client,
                                                                   const std::string& candidate) {
    if (!write.version) {
      client.create_path(
          options.parent, [](const auto&) {}, options.acl);
    }
    std::vector<zkwire::MultiPart> parts = {part_of(write, options)};
    if (options.planted != PlantedBug::deposed_leader_writes) {
      parts.push_back(zkclient::check_part(candidate, -1));
    }
    client.multi(std::move(parts), [written](const auto& answer) {
      written(answer ? DataAnswer(zkclient::Data()) : answer.error());
    });
  });
}

void ZnodeStore::get_members(DataDone done) { read("/zookeeper/config", std::move(done)); }

void ZnodeStore::reconfigure(const std::string& joining, const std::string& leaving,
                             std::int64_t version, DataDone done) {
  session_([=, done = on_own_lane(std::move(done))](zkclient::Client& client,
                                                    const std::string& candidate) {
    client.multi({zkclient::check_part(candidate, -1)}, [=, &client](const auto& leads) {
      leads ? client.reconfig(joining, leaving, "", version, done) : done(leads.error());
    });
  });
}

}  // namespace synod::operations
