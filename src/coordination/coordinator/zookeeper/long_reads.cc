#include "coordination/coordinator/zookeeper/long_reads.h"

namespace synod::coordinator {
namespace {

// In the time that copying a byte takes.
constexpr std::size_t long_read_cost = 2 << 20;
constexpr std::size_t large_reply_cost = 32 << 10;
constexpr std::size_t listed_child_cost = 256;

std::size_t read_cost(const znode::Tree& tree, zkwire::OpCode op, const std::string& path) {
  const znode::Node* node = tree.find(path);
  if (node != nullptr && op == zkwire::OpCode::get_data) {
    return node->data().size();
  }
  return node == nullptr || node->children() == nullptr
             ? 0
             : node->children()->size() * listed_child_cost;
}

}  // namespace

bool is_long_read(Edge& edge, const zkwire::RequestHeader& header, ByteView body) {
  using zkwire::OpCode;
  const auto op = static_cast<OpCode>(header.type);
  if (op != OpCode::get_children && op != OpCode::get_children2 && op != OpCode::multi_read &&
      !(op == OpCode::get_data && edge.is_output_full())) {
    return false;
  }
  if (body.size() > long_read_cost / 32) {
    return true;  // to decode it is long already
  }
  const Result<zkwire::Request> request = zkwire::decode_request_body(op, body);
  if (!request) {
    return false;
  }
  // Nothing of this reaches the client, so the inbox need not be empty.
  const ports::ReadHold hold(edge.shared().gate, edge.options().index);
  const znode::Tree& tree = edge.shared().state.tree();
  const std::size_t most = edge.is_output_full() ? large_reply_cost : long_read_cost;
  if (op != OpCode::multi_read) {
    return read_cost(tree, op, std::get<zkwire::PathWatchRequest>(*request).path) > most;
  }
  std::size_t cost = 0;
  for (const zkwire::MultiReadPart& part : std::get<zkwire::MultiReadRequest>(*request).parts) {
    cost += read_cost(tree, part.type, part.request.path);
  }
  return cost > most;
}

}  // namespace synod::coordinator
