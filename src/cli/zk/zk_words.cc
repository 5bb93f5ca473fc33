#include "cli/zk/zk_words.h"

#include "platform/base/text/base64.h"
#include "platform/json/utf8.h"

namespace synod::cli {

json::Value to_json(const zkwire::Stat& s) {
  return json::Value::object({{"czxid", s.czxid},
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

void add_data(json::Value& node, const Bytes& data) {
  bool text = true;
  for (std::size_t at = 0; text && at < data.size();) {
    text = json::decode_utf8(data, at).has_value();
  }
  if (text) {
    node.set("data", data);
  } else {
    node.set("data", json::Value()).set("data_base64", text::to_base64(data));
  }
}

Error to_error(const zkclient::Failure& failure, const std::string& path) {
  switch (failure.code) {
    case zkwire::Code::no_node: return {ErrorCode::not_found, "no node " + path};
    case zkwire::Code::node_exists: return {ErrorCode::already_exists, path + " already exists"};
    case zkwire::Code::not_empty:
      return {ErrorCode::invalid_argument, path + " has children; -r removes them too"};
    case zkwire::Code::bad_version:
      return {ErrorCode::internal, path + " is not at the version given with --version"};
    case zkwire::Code::connection_loss:
    case zkwire::Code::operation_timeout:
      return {ErrorCode::unreachable, zkclient::to_string(failure)};
    case zkwire::Code::system_error:
      return {ErrorCode::internal,
              path + ": " + zkclient::to_string(failure) +
                  "; its namespace or the coordinators may be full: see synod status"};
    case zkwire::Code::reconfig_disabled:
      return {ErrorCode::internal,
              "reconfiguration is disabled: set reconfigEnabled=true in the servers' zoo.cfg"};
    case zkwire::Code::unimplemented:
      return {ErrorCode::internal,
              path + ": not supported by a server of the ensemble; see its log"};
    case zkwire::Code::new_config_no_quorum:
      return {ErrorCode::internal,
              "no quorum of the new members is connected and up to date: check that the joining "
              "servers are running, with a zoo.cfg that lists the current servers and themselves"};
    case zkwire::Code::reconfig_in_progress:
      return {ErrorCode::internal, "another reconfiguration is in progress"};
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
