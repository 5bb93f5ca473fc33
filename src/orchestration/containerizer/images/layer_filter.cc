#include "orchestration/containerizer/images/layer_filter.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <istream>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

namespace synod::containerizer {
namespace {

constexpr std::uint64_t tar_block = 512;
constexpr std::uint64_t tar_piece_max = 1 << 20;
constexpr std::size_t tar_type_at = 156;

std::string read_piece(std::istream& in, std::uint64_t size) {
  std::string piece(size, '\0');
  in.read(piece.data(), static_cast<std::streamsize>(size));
  piece.resize(static_cast<std::size_t>(in.gcount()));
  return piece;
}

// Octal, or binary if its first bit is set.
std::uint64_t tar_number(std::string_view field) {
  std::uint64_t number = 0;
  if (static_cast<unsigned char>(field.front()) >= 0x80) {
    for (const char byte : field.substr(1)) {
      number = (number << 8U) | static_cast<unsigned char>(byte);
    }
    return number;
  }
  field.remove_prefix(std::min(field.find_first_not_of(' '), field.size()));
  std::from_chars(field.begin(), field.end(), number, 8);
  return number;
}

std::uint64_t padded(std::uint64_t size) { return (size + tar_block - 1) / tar_block * tar_block; }

// The extended headers before an entry.
struct TarExtensions {
  std::string bytes;
  std::vector<std::size_t> user_attributes;  // where their keys begin
  std::optional<std::uint64_t> size;

  // Each is "LENGTH KEY=VALUE\n".
  void read_records(std::size_t at) {
    while (at < bytes.size()) {
      const std::string_view rest = std::string_view(bytes).substr(at);
      std::size_t length = 0;
      std::from_chars(rest.begin(), rest.end(), length);
      const std::size_t space = rest.find(' ');
      if (length > rest.size() || space >= length) {
        return;
      }
      const std::string_view record = rest.substr(space + 1, length - space - 1);
      if (record.starts_with("SCHILY.xattr.user.")) {
        user_attributes.push_back(at + space + 1);
      } else if (record.starts_with("size=")) {
        std::from_chars(record.begin() + 5, record.end(), size.emplace());
      }
      at += length;
    }
  }
};

}  // namespace

Status filter_layer(std::istream& in, std::ostream& out) {
  TarExtensions extensions;
  for (std::string header = read_piece(in, tar_block); header.size() == tar_block;
       header = read_piece(in, tar_block)) {
    const char type = header[tar_type_at];
    const std::uint64_t size = tar_number(header.substr(124, 12));
    if (type == 'x' || type == 'L' || type == 'K') {
      if (size > tar_piece_max || extensions.bytes.size() > tar_piece_max) {
        return Error{ErrorCode::malformed, "the layer has an oversized header"};
      }
      const std::size_t records = extensions.bytes.size() + tar_block;
      extensions.bytes += header + read_piece(in, padded(size));
      if (type == 'x') {
        extensions.read_records(records);
      }
      continue;
    }
    if (type == '2' || type == '3' || type == '4' || type == '6') {
      for (const std::size_t key : extensions.user_attributes) {
        extensions.bytes[key] = 'X';  // readers ignore another vendor's keys
      }
    }
    if (type != '3' || tar_number(header.substr(329, 8)) != 0 ||
        tar_number(header.substr(337, 8)) != 0) {
      out << extensions.bytes << header;
    }
    const bool has_data = type < '1' || type > '6';
    for (std::uint64_t left = has_data ? padded(extensions.size.value_or(size)) : 0; left > 0 && in;
         left -= std::min(left, tar_piece_max)) {
      out << read_piece(in, std::min(left, tar_piece_max));
    }
    extensions = {};
  }
  return out.flush() && !in.bad() ? Status()
                                  : Error{ErrorCode::io, "the layer could not be copied"};
}

}  // namespace synod::containerizer
