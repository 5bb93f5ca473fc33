#include "coordination/coordinator/zookeeper/client_lines.h"

#include <fmt/format.h>

#include "coordination/zkwire/records.h"

namespace synod::coordinator {
namespace {

std::string begin_line(const ClientFacts& client) {
  return fmt::format(" /{}[1](queued={},recved={},sent={}", ports::to_string(client.address),
                     client.outstanding, client.received, client.sent);
}

}  // namespace

const char* operation_tag(std::int32_t op) {
  using zkwire::OpCode;
  switch (static_cast<OpCode>(op)) {
    case OpCode::ping: return "PING";
    case OpCode::create_session: return "SESS";
    case OpCode::close_session: return "CLOS";
    case OpCode::create:
    case OpCode::create2:
    case OpCode::create_container:
    case OpCode::create_ttl: return "CREA";
    case OpCode::remove: return "DELE";
    case OpCode::exists: return "EXIS";
    case OpCode::get_data: return "GETD";
    case OpCode::set_data: return "SETD";
    case OpCode::get_acl: return "GETA";
    case OpCode::set_acl: return "SETA";
    case OpCode::get_children:
    case OpCode::get_children2: return "GETC";
    case OpCode::get_all_children_number: return "GETACN";
    case OpCode::get_ephemerals: return "GETE";
    case OpCode::sync: return "SYNC";
    case OpCode::multi: return "MULT";
    case OpCode::multi_read: return "MLTR";
    case OpCode::check: return "CHEC";
    case OpCode::reconfig: return "RECO";
    case OpCode::set_watches: return "SETW";
    case OpCode::set_watches2: return "STW2";
    case OpCode::add_watch: return "ADDW";
    case OpCode::check_watches: return "CHKW";
    case OpCode::remove_watches: return "REMW";
    case OpCode::who_am_i: return "HOMI";
    default: return "NA";
  }
}

std::string stat_line(const ClientFacts& client) { return begin_line(client) + ")"; }

std::string cons_line(const ClientFacts& client) {
  std::string text = begin_line(client);
  if (client.session != SessionId()) {
    text += fmt::format(",sid=0x{:x},lop={},est={},to={}",
                        static_cast<std::uint64_t>(client.session.value()),
                        operation_tag(client.last_op), client.established_at_ms, client.timeout_ms);
    if (client.last_xid >= 0) {
      text += fmt::format(",lcxid=0x{:x}", client.last_xid);
    }
    const ClientLatency& latency = client.latency;
    text += fmt::format(",lzxid=0x{:x},lresp={},llat={},minlat={},avglat={},maxlat={}",
                        static_cast<std::uint64_t>(client.last_zxid), client.last_response_ms,
                        latency.last, client.latency_min(), client.latency_average(), latency.max);
  }
  return text + ")";
}

}  // namespace synod::coordinator
