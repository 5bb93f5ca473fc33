#include "cli/zk/zk_words.h"

#include "orchestration/mesos/base64.h"
#include "platform/json/utf8.h"

namespace synod::cli {

using Json = json::Value;

Json to_json(const zkwire::Stat& s) {
  return Json::object({{"czxid", s.czxid},
                       {"mzxid", s.mzxid},
                       {"pzxid", s.pzxid},
                       {"ctime", s.ctime},
                       {"mtime", s.mtime},
                       {"version", s.version},
                       {"cversion", s.cversion},
                       {"aversion", s.aversion},
                       {"ephemeralOwner", s.ephemeral_owner},
                       {"dataLength", s.data_length},
                       {"numChildren", s.num_children}});
}

void add_data(Json& node, const Bytes& data) {
  bool text = true;
  for (std::size_t at = 0; text && at < data.size();) {
    text = json::decode_utf8(data, at).has_value();
  }
  if (text) {
    node.set("data", data);
  } else {
    node.set("data", Json()).set("data_base64", mesos::to_base64(data));
  }
}

Error to_error(const zkclient::Failure& failure, const std::string& path) {
  switch (failure.code) {
    case zkwire::Code::no_node: return {ErrorCode::not_found, "no node " + path};
    case zkwire::Code::node_exists: return {ErrorCode::already_exists, path + " exists already"};
    case zkwire::Code::not_empty:
      return {ErrorCode::invalid_argument, path + " has children; -r removes them too"};
    case zkwire::Code::bad_version:
      return {ErrorCode::internal, path + " has another version than --version says"};
    case zkwire::Code::connection_loss:
    case zkwire::Code::operation_timeout:
      return {ErrorCode::unreachable, zkclient::to_string(failure)};
    case zkwire::Code::reconfig_disabled:
      return {ErrorCode::internal, "the servers' zoo.cfg does not say reconfigEnabled=true"};
    case zkwire::Code::unimplemented:
      return {ErrorCode::internal,
              path +
                  ": not known to a server of the ensemble (one of an older release? its log "
                  "says more)"};
    case zkwire::Code::new_config_no_quorum:
      return {ErrorCode::internal,
              "no quorum of the new members is connected and has caught up: are the joiners "
              "running, with a zoo.cfg that lists the present servers and themselves?"};
    case zkwire::Code::reconfig_in_progress:
      return {ErrorCode::internal, "another change of members is under way"};
    default: return {ErrorCode::internal, path + ": " + zkclient::to_string(failure)};
  }
}

const char* word_for(zkwire::EventType type) {
  switch (type) {
    case zkwire::EventType::node_created: return "created";
    case zkwire::EventType::node_deleted: return "deleted";
    case zkwire::EventType::node_data_changed: return "data changed";
    case zkwire::EventType::node_children_changed: return "children changed";
    default: return "connection changed";
  }
}

}  // namespace synod::cli
