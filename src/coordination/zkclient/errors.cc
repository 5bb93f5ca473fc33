#include "coordination/zkclient/errors.h"

namespace synod::zkclient {

ErrorKind classify(const Failure& failure) {
  using zkwire::Code;
  switch (failure.code) {
    case Code::connection_loss:
    case Code::operation_timeout:
    case Code::session_moved:
    case Code::throttled_op:
    case Code::not_read_only:
    case Code::new_config_no_quorum:
    case Code::reconfig_in_progress: return ErrorKind::transient;
    case Code::no_node:
    case Code::node_exists:
    case Code::bad_version:
    case Code::not_empty: return ErrorKind::conflict;
    case Code::session_expired: return ErrorKind::session_expired;
    default: return ErrorKind::permanent;
  }
}

}  // namespace synod::zkclient
