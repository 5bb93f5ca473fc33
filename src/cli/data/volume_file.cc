#include "cli/data/volume_file.h"

#include <archive.h>
#include <archive_entry.h>
#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "platform/base/checksum.h"

namespace synod::cli {
namespace {

constexpr std::size_t member_piece_size = 2 << 20;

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
  const std::unique_ptr<archive_entry, decltype(&archive_entry_free)> entry(archive_entry_new(),
                                                                            archive_entry_free);
  archive_entry_copy_pathname(entry.get(), name.c_str());
  archive_entry_set_mode(entry.get(), AE_IFREG | 0600U);
  archive_entry_set_size(entry.get(), static_cast<la_int64_t>(size));
  archive_entry_set_mtime(entry.get(), modified_s, 0);
  archive_entry_set_uid(entry.get(), static_cast<la_int64_t>(owner.user));
  archive_entry_set_gid(entry.get(), static_cast<la_int64_t>(owner.group));
  Bytes header(4 * tar_block_size + name.size(), '\0');
  std::size_t used = 0;
  const std::unique_ptr<archive, decltype(&archive_write_free)> out(archive_write_new(),
                                                                    archive_write_free);
  archive_write_set_format_gnutar(out.get());  // which needs no extension for a large size
  archive_write_set_bytes_per_block(out.get(), 0);
  archive_write_open_memory(out.get(), header.data(), header.size(), &used);
  archive_write_header(out.get(), entry.get());
  return header.substr(0, used);  // closing adds the content, but stops at the buffer's end
}

Result<TarEntry> parse_tar_header(ByteView bytes) {
  const std::unique_ptr<archive, decltype(&archive_read_free)> in(archive_read_new(),
                                                                  archive_read_free);
  archive_read_support_format_tar(in.get());
  if (archive_read_open_memory(in.get(), bytes.data(), bytes.size()) != ARCHIVE_OK) {
    return not_a_volume_backup();
  }
  archive_entry* entry = nullptr;
  TarEntry parsed;
  // It warns of names that are not ASCII, and keeps their bytes.
  if (const int code = archive_read_next_header(in.get(), &entry);
      (code != ARCHIVE_OK && code != ARCHIVE_WARN) || archive_entry_pathname(entry) == nullptr ||
      archive_entry_size(entry) < 0) {
    return parsed;
  }
  parsed.header = bytes.substr(0, static_cast<std::size_t>(archive_filter_bytes(in.get(), 0)));
  parsed.name = archive_entry_pathname(entry);
  parsed.size = static_cast<std::uint64_t>(archive_entry_size(entry));
  std::uint64_t stored = archive_entry_sparse_reset(entry) == 0 ? parsed.size : 0;
  for (la_int64_t at = 0, length = 0;
       archive_entry_sparse_next(entry, &at, &length) == ARCHIVE_OK;) {
    stored += static_cast<std::uint64_t>(length);
  }
  parsed.padded_size = stored + tar_padding(stored);
  parsed.owner = {static_cast<std::uint64_t>(archive_entry_uid(entry)),
                  static_cast<std::uint64_t>(archive_entry_gid(entry))};
  return parsed;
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
    SYNOD_TRY_ASSIGN(const TarEntry entry, parse_tar_header(block));
    if (entry.header.empty() || entry.size > file_size) {
      return not_a_volume_backup();
    }
    members[entry.name] = {at + tar_block_size, entry.size};
    at += tar_block_size + entry.padded_size;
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
