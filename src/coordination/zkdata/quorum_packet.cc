#include "coordination/zkdata/quorum_packet.h"

#include <string>
#include <utility>

#include "coordination/zkdata/file_format.h"
#include "coordination/zkwire/jute.h"
#include "platform/base/limits.h"

namespace synod::zkdata {
namespace {

constexpr std::int32_t null_list = -1;
constexpr std::size_t number_size = sizeof(std::int64_t);
constexpr std::size_t session_size = number_size + sizeof(std::int32_t);
constexpr std::size_t node_numbers_size = 60;
constexpr std::string_view tree_signature = "BenWasHere";
constexpr std::size_t list_length_max = 1 << 20;

// How far something reaches whose end only its own lengths tell.
class Extent {
 public:
  explicit Extent(ByteView bytes) : bytes_(bytes) {}

  void skip(std::size_t size) { end_ += size; }
  std::int32_t i32() {
    const std::size_t at = end_;
    end_ += sizeof(std::int32_t);
    return is_whole() ? zkwire::JuteReader(bytes_.substr(at, sizeof(std::int32_t))).i32() : 0;
  }
  // Gives what it holds, as far as that is there.
  ByteView sized() {
    const std::int32_t size = i32();
    const std::size_t at = end_;
    if (size < -1 || size > static_cast<std::int64_t>(limits::zk_field_size_bytes_max)) {
      fail(size);
    } else if (size > 0) {
      end_ += static_cast<std::size_t>(size);
    }
    return is_whole() ? bytes_.substr(at, end_ - at) : ByteView();
  }
  // So many times `strings` strings behind `fixed` bytes each.
  void list(std::size_t fixed, int strings) {
    const std::int32_t length = i32();
    if (length > static_cast<std::int32_t>(list_length_max)) {
      fail(length);
    }
    for (std::int32_t i = 0; i < length && is_whole() && wrong_size_ == 0; ++i) {
      skip(fixed);
      for (int s = 0; s < strings; ++s) {
        sized();
      }
    }
  }

  bool is_whole() const { return end_ <= bytes_.size(); }
  // Its size; 0: more must come.
  Result<std::size_t> size() const {
    if (wrong_size_ != 0) {
      return Error{ErrorCode::malformed, "a length of " + std::to_string(wrong_size_) +
                                             "; no field may have more than " +
                                             std::to_string(limits::zk_field_size_bytes_max)};
    }
    return is_whole() ? end_ : 0;
  }

 private:
  // What stands behind a wrong length means nothing: the first one counts.
  void fail(std::int32_t size) { wrong_size_ = wrong_size_ == 0 ? size : wrong_size_; }

  ByteView bytes_;
  std::size_t end_ = 0;
  std::int32_t wrong_size_ = 0;
};

}  // namespace

Bytes encode(const Packet& packet) {
  zkwire::JuteWriter out;
  out.i32(static_cast<std::int32_t>(packet.type));
  out.i64(packet.zxid.value());
  out.buffer(packet.data);
  out.i32(null_list);  // identities, of a client's request only
  return out.take();
}

void PacketReader::feed(ByteView bytes) {
  waiting_.erase(0, std::exchange(at_, 0));
  waiting_ += bytes;
}

Result<std::optional<Arrival>> PacketReader::next() {
  return part_ == Part::packets ? next_packet() : next_of_tree();
}

Result<std::optional<Arrival>> PacketReader::next_packet() {
  Extent extent(rest());
  extent.skip(sizeof(std::int32_t) + number_size);
  extent.sized();
  extent.list(0, 2);
  SYNOD_TRY_ASSIGN(const std::size_t size, extent.size());
  if (size == 0) {
    return std::optional<Arrival>();
  }
  zkwire::JuteReader in(rest().substr(0, size));
  Packet packet;
  packet.type = static_cast<PacketType>(in.i32());
  packet.zxid = Zxid(in.i64());
  packet.data = in.buffer();
  at_ += size;
  if (packet.type == PacketType::snap) {
    part_ = Part::session_count;
  }
  return std::optional<Arrival>(std::move(packet));
}

Result<std::size_t> PacketReader::item_size(ByteView rest) {
  Extent extent(rest);
  switch (part_) {
    case Part::session_count:
    case Part::list_count: {
      left_ = extent.i32();
      if (left_ < 0) {
        return Error{ErrorCode::malformed, "a tree with a negative number of sessions or ACLs"};
      }
      break;
    }
    case Part::sessions: extent.skip(session_size); break;
    case Part::lists:
      extent.skip(number_size);
      extent.list(sizeof(std::int32_t), 2);
      break;
    case Part::nodes:
      if (extent.sized() == end_of_part) {
        break;
      }
      extent.sized();
      extent.skip(number_size + node_numbers_size);
      break;
    case Part::packets:
    case Part::signature: break;
  }
  return extent.size();
}

// As many items as are there in one piece.
Result<std::optional<Arrival>> PacketReader::next_of_tree() {
  const std::size_t begin = at_;
  while (part_ != Part::signature) {
    SYNOD_TRY_ASSIGN(const std::size_t size, item_size(rest()));
    if (size == 0) {
      break;
    }
    const bool counts = part_ == Part::session_count || part_ == Part::list_count;
    if (part_ == Part::nodes && size == sizeof(std::int32_t) + 1) {  // the end, of one character
      part_ = Part::signature;
      const Bytes bytes = waiting_.substr(begin, at_ - begin);
      at_ += size;
      if (!bytes.empty()) {
        return std::optional<Arrival>(TreeBytes{bytes});
      }
      break;
    }
    at_ += size;
    left_ -= counts || part_ == Part::nodes ? 0 : 1;
    if (part_ != Part::nodes && left_ == 0) {
      part_ = part_ <= Part::sessions ? Part::list_count : Part::nodes;
    } else if (counts) {
      part_ = part_ == Part::session_count ? Part::sessions : Part::lists;
    }
  }
  if (part_ != Part::signature) {
    return at_ == begin ? std::optional<Arrival>()
                        : std::optional<Arrival>(TreeBytes{waiting_.substr(begin, at_ - begin)});
  }
  Extent extent(rest());
  const ByteView signature = extent.sized();
  SYNOD_TRY_ASSIGN(const std::size_t size, extent.size());
  if (size == 0) {
    return std::optional<Arrival>();
  }
  if (signature != tree_signature) {
    return Error{ErrorCode::malformed, "a tree without ZooKeeper's end marker"};
  }
  at_ += size;
  part_ = Part::packets;
  return std::optional<Arrival>(TreeEnd{});
}

}  // namespace synod::zkdata
