#include "cli/data/tar_stream.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace synod::cli {
namespace {

// With its extended attributes, and the map of its holes.
constexpr std::size_t tar_header_size_max = std::size_t{256} << 20U;

Error damaged_archive() { return {ErrorCode::corrupt, "the archive is incomplete or damaged"}; }

}  // namespace

Result<ByteView> PieceReader::peek(std::size_t size) {
  while (buffer_.size() - used_ < size && !has_ended_) {
    SYNOD_TRY_ASSIGN(const Bytes piece, source_());
    has_ended_ = piece.empty();
    buffer_.erase(0, std::exchange(used_, 0)).append(piece);
  }
  return ByteView(buffer_).substr(used_, size);
}

Result<ByteView> PieceReader::take(std::size_t size) {
  SYNOD_TRY_ASSIGN(const ByteView bytes, peek(size));
  if (bytes.size() != size) {
    return damaged_archive();
  }
  used_ += size;
  position_ += size;
  return bytes;
}

Result<ByteView> PieceReader::take_some(std::uint64_t size) {
  SYNOD_TRY(peek(1));
  return take(std::min<std::uint64_t>(size, buffer_.size() - used_));
}

Status PieceReader::drain() {
  while (!has_ended_) {
    SYNOD_TRY(take_some(UINT64_MAX));
  }
  return {};
}

Result<TarEntry> read_tar_entry(PieceReader& archive) {
  for (std::size_t size = 4 * tar_block_size; size <= tar_header_size_max; size *= 2) {
    SYNOD_TRY_ASSIGN(const ByteView bytes, archive.peek(size));
    if (bytes.substr(0, tar_block_size).find_first_not_of('\0') == ByteView::npos) {
      SYNOD_TRY(archive.take(tar_block_size));
      return TarEntry();
    }
    Result<TarEntry> entry = parse_tar_header(bytes);
    if (entry && !entry->header.empty()) {
      SYNOD_TRY(archive.take(entry->header.size()));
      return entry;
    }
    if (!entry || bytes.size() < size) {
      break;
    }
  }
  return damaged_archive();
}

bool is_archived_before(std::string_view one, std::string_view other) {
  const auto rank = [](char c) { return c == '/' ? 0 : static_cast<unsigned char>(c); };
  return std::ranges::lexicographical_compare(one, other, {}, rank, rank);
}

PieceSource with_empty_file(PieceSource archive, const std::string& name) {
  return [reader = std::make_shared<PieceReader>(std::move(archive)), name]() -> Result<Bytes> {
    if (reader->position() == 0) {
      SYNOD_TRY_ASSIGN(const TarEntry top, read_tar_entry(*reader));
      if (top.header.empty() || top.padded_size != 0) {
        return damaged_archive();
      }
      SYNOD_TRY_ASSIGN(const TarEntry next, read_tar_entry(*reader));
      // That is how a bind mount of a single file travels, and it must stay alone.
      return top.header +
             (next.name == "./.synod-file" ? "" : tar_header("./" + name, 0, 1, top.owner)) +
             (next.header.empty() ? Bytes(tar_block_size, '\0') : next.header);
    }
    SYNOD_TRY_ASSIGN(const ByteView rest, reader->take_some(UINT64_MAX));
    return Bytes(rest);
  };
}

PieceSource with_empty_file_in(PieceSource archive, const std::string& directory,
                               const std::string& name) {
  static constexpr std::uint64_t piece_size = 262'144;
  return
      [reader = std::make_shared<PieceReader>(std::move(archive)), wanted = "./" + directory + "/",
       name, left = std::uint64_t{0}, is_searching = true]() mutable -> Result<Bytes> {
        Bytes piece;
        while (is_searching && piece.size() < piece_size) {
          if (left != 0) {
            SYNOD_TRY_ASSIGN(const ByteView content, reader->take(std::min(left, piece_size)));
            left -= content.size();
            piece += content;
            continue;
          }
          SYNOD_TRY_ASSIGN(const TarEntry entry, read_tar_entry(*reader));
          left = entry.padded_size;
          is_searching = !entry.header.empty() && entry.name != wanted;
          piece += entry.header.empty() ? Bytes(tar_block_size, '\0') : entry.header;
          piece += entry.name == wanted ? tar_header(wanted + name, 0, 1, entry.owner) : Bytes();
        }
        if (!piece.empty()) {
          return piece;
        }
        SYNOD_TRY_ASSIGN(const ByteView rest, reader->take_some(UINT64_MAX));
        return Bytes(rest);
      };
}

PieceSource noting_changed_files(PieceSource archive, std::string* files) {
  static constexpr std::size_t tail_size = 16 * tar_block_size;
  return [archive = std::move(archive), files, tail = Bytes()]() mutable -> Result<Bytes> {
    SYNOD_TRY_ASSIGN(Bytes piece, archive());
    tail.append(piece, piece.size() - std::min(piece.size(), tail_size));
    tail.erase(0, tail.size() - std::min(tail.size(), tail_size));
    const std::string record = " " + std::string(changed_files_keyword) + "=";
    if (const std::size_t at = tail.rfind(record); piece.empty() && at != Bytes::npos) {
      *files = tail.substr(at + record.size(), changed_files_size_max);
      files->erase(std::ranges::find_if(*files, [](char c) { return c < ' ' || c > '~'; }),
                   files->end());
    }
    return piece;
  };
}

PieceSource source_of(Bytes bytes) {
  return [bytes = std::move(bytes)]() mutable -> Result<Bytes> { return std::exchange(bytes, {}); };
}

}  // namespace synod::cli
