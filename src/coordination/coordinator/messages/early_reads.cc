#include "coordination/coordinator/messages/early_reads.h"

#include <optional>
#include <utility>

#include "coordination/znode/quotas.h"
#include "platform/base/check.h"

namespace synod::coordinator {
namespace {

using zkwire::OpCode;

constexpr std::size_t data_size_bytes_max = 4096;
constexpr std::size_t children_max = 64;
// Header, stat and lengths.
constexpr std::size_t answer_overhead_bytes = 100;

// nullopt: it sets a watch, or is something else.
std::optional<std::string> path_of(const zkwire::RequestHeader& header, ByteView body) {
  const auto op = static_cast<OpCode>(header.type);
  if (op != OpCode::exists && op != OpCode::get_data && op != OpCode::get_children &&
      op != OpCode::get_children2) {
    return std::nullopt;
  }
  Result<zkwire::Request> request = zkwire::decode_request_body(op, body);
  if (!request) {
    return std::nullopt;
  }
  auto& read = std::get<zkwire::PathWatchRequest>(request.value());
  return read.watch ? std::nullopt : std::optional(std::move(read.path));
}

std::size_t size_of(const znode::Node* node, OpCode op) {
  if (node == nullptr || op == OpCode::exists) {
    return answer_overhead_bytes;
  }
  if (op == OpCode::get_data) {
    const std::size_t size = node->data().size();
    return size > data_size_bytes_max ? 0 : answer_overhead_bytes + size;
  }
  const znode::ChildList* children = node->children();
  if (children == nullptr) {
    return answer_overhead_bytes;
  }
  if (children->size() > children_max) {
    return 0;
  }
  std::size_t size = answer_overhead_bytes;
  for (auto place = children->lower_bound(""); const znode::Node* child = children->at(place);
       place = children->next(place)) {
    size += sizeof(std::int32_t) + child->name().size();
  }
  return size;
}

}  // namespace

std::size_t early_answer_size(const znode::State& state, const zkwire::RequestHeader& header,
                              ByteView body) {
  const std::optional<ByteView> plain = zkwire::plain_get_data_path(header, body);
  if (plain.has_value()) {
    return size_of(state.tree().find(*plain), OpCode::get_data);
  }
  const std::optional<std::string> path = path_of(header, body);
  return path.has_value() ? size_of(state.tree().find(*path), static_cast<OpCode>(header.type)) : 0;
}

Bytes answer_early(const znode::State& state, const zkwire::RequestHeader& header, ByteView body,
                   const znode::Reader& reader) {
  Bytes answer;
  if (!append_plain_read(answer, state, header, body, reader)) {
    const std::optional<std::string> path = path_of(header, body);
    SYNOD_CHECK(path.has_value());
    const znode::ReadResult result =
        read_path(state, static_cast<OpCode>(header.type), *path, reader);
    zkwire::append_reply(
        answer, {header.xid, state.last_zxid().value(), static_cast<std::int32_t>(result.code)},
        result.reply);
  }
  return answer;
}

std::vector<Bytes> answer_early(const znode::State& state, const EarlyReads& reads,
                                const znode::Reader& reader) {
  std::vector<Bytes> answers;
  answers.reserve(reads.reads.size());
  for (const EarlyRead& read : reads.reads) {
    answers.push_back(answer_early(state, read.header, read.body, reader));
    if (answers.back().size() > early_answer_size_bytes_max) {
      answers.back() = Bytes();
    }
  }
  return answers;
}

znode::ReadResult read_path(const znode::State& state, OpCode op, const std::string& path,
                            const znode::Reader& reader) {
  switch (op) {
    case OpCode::exists: return read_exists(state, path, reader);
    case OpCode::get_data: return read_data(state, path, reader);
    case OpCode::get_children: return read_children(state, path, reader);
    case OpCode::get_children2: return read_children2(state, path, reader);
    default: SYNOD_UNREACHABLE("no read of a path");
  }
}

bool append_plain_read(Bytes& out, const znode::State& state, const zkwire::RequestHeader& header,
                       ByteView body, const znode::Reader& reader) {
  const std::optional<ByteView> path = zkwire::plain_get_data_path(header, body);
  if (!path.has_value() || znode::says_usage(*path)) {
    return false;
  }
  const znode::DataView view = view_data(state, *path, reader);
  const zkwire::ReplyHeader reply{header.xid, state.last_zxid().value(),
                                  static_cast<std::int32_t>(view.code)};
  if (view.code == zkwire::Code::ok) {
    zkwire::append_data_reply(out, reply, view.data, view.stat);
  } else {
    zkwire::append_reply(out, reply, zkwire::EmptyReply{});
  }
  return true;
}

}  // namespace synod::coordinator
