#include "cli/data/volume_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "platform/base/checksum.h"

namespace synod::cli {
namespace {

constexpr std::size_t tar_name_size = 100;
constexpr std::size_t tar_size_at = 124;
constexpr std::size_t tar_number_size = 12;
constexpr std::size_t tar_checksum_at = 148;
constexpr std::size_t tar_checksum_size = 8;
constexpr std::size_t tar_user_at = 108;
constexpr std::size_t tar_group_at = 116;
constexpr std::size_t tar_id_size = 8;
constexpr std::size_t member_piece_size = 2 << 20;

std::uint64_t tar_checksum(ByteView block) {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < block.size(); ++i) {
    const bool is_own = i >= tar_checksum_at && i < tar_checksum_at + tar_checksum_size;
    sum += static_cast<unsigned char>(is_own ? ' ' : block[i]);
  }
  return sum;
}

// Octal, or with the top bit set binary, as GNU tar writes sizes from 8 GiB on.
std::uint64_t tar_number(ByteView field) {
  std::uint64_t number = 0;
  if (field.front() != '\x80') {
    std::from_chars(field.data(), field.data() + field.size(), number, 8);
    return number;
  }
  for (const char byte : field.substr(1)) {
    number = (number << 8U) | static_cast<unsigned char>(byte);
  }
  return number;
}

std::string tar_field(std::uint64_t number, std::size_t size) {
  std::string field = fmt::format("{:0{}o}", number, size - 1);
  if (field.size() >= size) {
    field = "\x80" + std::string(size - 1, '\0');
    for (std::size_t i = size - 1; i > 0; --i, number >>= 8U) {
      field[i] = static_cast<char>(number);
    }
  }
  return field;
}

std::size_t tar_padding(std::uint64_t size) {
  return (tar_block_size - size % tar_block_size) % tar_block_size;
}

Error not_a_volume_backup() {
  return {ErrorCode::corrupt,
          "it is incomplete, damaged, or was not made by `synod volume backup`"};
}

}  // namespace

Bytes tar_header(const std::string& name, std::uint64_t size, std::int64_t modified_s,
                 TarOwner owner) {
  Bytes block(tar_block_size, '\0');
  const auto put = [&block](std::size_t at, const std::string& field) {
    block.replace(at, field.size(), field);
  };
  const std::size_t slash = name.size() > 100 ? name.rfind('/') : std::string::npos;
  put(0, name.substr(slash + 1));
  put(345, slash == std::string::npos ? "" : name.substr(0, slash));
  put(100, "0000600");  // mode
  put(tar_user_at, tar_field(owner.user, tar_id_size));
  put(tar_group_at, tar_field(owner.group, tar_id_size));
  put(tar_size_at, tar_field(size, tar_number_size));
  put(136, fmt::format("{:011o}", modified_s));
  put(156, "0");  // a regular file
  put(257, "ustar");
  put(263, "00");
  put(tar_checksum_at, fmt::format("{:07o}", tar_checksum(block)));
  return block;
}

TarOwner tar_owner(ByteView block) {
  return {tar_number(block.substr(tar_user_at, tar_id_size)),
          tar_number(block.substr(tar_group_at, tar_id_size))};
}

Result<std::pair<std::string, std::uint64_t>> parse_tar_header(ByteView block) {
  if (block.size() != tar_block_size ||
      tar_number(block.substr(tar_checksum_at, tar_checksum_size)) != tar_checksum(block)) {
    return not_a_volume_backup();
  }
  const auto field = [block](std::size_t at, std::size_t size) {
    return std::string(block.substr(at, std::min(block.find('\0', at) - at, size)));
  };
  const std::string prefix = field(257, 6) == "ustar" ? field(345, 155) : "";
  return std::pair((prefix.empty() ? "" : prefix + "/") + field(0, tar_name_size),
                   tar_number(block.substr(tar_size_at, tar_number_size)));
}

Result<std::uint32_t> append_member(NewFile& file, const std::string& name, std::int64_t modified_s,
                                    const PieceSource& source) {
  const std::uint64_t header_at = file.size();
  SYNOD_TRY(file.append(Bytes(tar_block_size, '\0')));
  std::uint32_t checksum = 0;
  for (bool more = true; more;) {
    SYNOD_TRY_ASSIGN(const Bytes piece, source());
    SYNOD_TRY(file.append(piece));
    checksum = crc32c(checksum, piece);
    more = !piece.empty();
  }
  const std::uint64_t size = file.size() - header_at - tar_block_size;
  SYNOD_TRY(file.append(Bytes(tar_padding(size), '\0')));
  SYNOD_TRY(file.overwrite(header_at, tar_header(name, size, modified_s)));
  return checksum;
}

Result<std::map<std::string, TarMember>> list_members(ports::File& file) {
  SYNOD_TRY_ASSIGN(const std::uint64_t file_size, file.size());
  std::map<std::string, TarMember> members;
  for (std::uint64_t at = 0;;) {
    SYNOD_TRY_ASSIGN(const Bytes block, file.read_at(at, tar_block_size));
    if (block == Bytes(tar_block_size, '\0')) {
      return members;
    }
    SYNOD_TRY_ASSIGN(const auto header, parse_tar_header(block));
    if (header.second > file_size) {
      return not_a_volume_backup();
    }
    members[header.first] = {at + tar_block_size, header.second};
    at += tar_block_size + header.second + tar_padding(header.second);
  }
}

PieceSource read_member(ports::File& file, TarMember member, std::uint32_t checksum) {
  return [&file, member, checksum, seen = std::uint32_t{0}]() mutable -> Result<Bytes> {
    SYNOD_TRY_ASSIGN(Bytes piece, file.read_at(member.offset, std::min<std::uint64_t>(
                                                                  member.size, member_piece_size)));
    member.offset += piece.size();
    member.size -= piece.size();
    seen = crc32c(seen, piece);
    if (piece.empty() && (member.size != 0 || seen != checksum)) {
      return Error{ErrorCode::corrupt, "the backup is damaged: its checksum differs"};
    }
    return piece;
  };
}

}  // namespace synod::cli
