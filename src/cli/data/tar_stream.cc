#include "cli/data/tar_stream.h"

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

namespace synod::cli {
namespace {

constexpr std::size_t tar_type_at = 156;
constexpr std::uint64_t pax_header_size_max = std::uint64_t{16} << 20U;
constexpr std::uint64_t entry_size_max = std::uint64_t{1} << 62U;

Error damaged_archive() { return {ErrorCode::corrupt, "the archive is incomplete or damaged"}; }

std::uint64_t whole_blocks(std::uint64_t size) {
  return (size + tar_block_size - 1) / tar_block_size * tar_block_size;
}

std::uint64_t decimal_or(std::string_view text, std::uint64_t otherwise) {
  std::from_chars(text.data(), text.data() + text.size(), otherwise);
  return otherwise;
}

// Each is "LENGTH KEY=VALUE\n".
Status read_pax_records(ByteView text, std::map<std::string, std::string>* records) {
  while (!text.empty()) {
    const std::uint64_t length = decimal_or(text, 0);
    const std::size_t space = text.find(' ');
    const std::size_t equals = text.find('=');
    if (length > text.size() || equals >= length || equals + 1 == length || space > equals) {
      return damaged_archive();
    }
    (*records)[std::string(text.substr(space + 1, equals - space - 1))] =
        text.substr(equals + 1, length - equals - 2);
    text.remove_prefix(length);
  }
  return {};
}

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
  TarEntry entry;
  std::map<std::string, std::string> pax;
  for (;;) {
    SYNOD_TRY_ASSIGN(const ByteView block, archive.take(tar_block_size));
    if (entry.header.empty() && block.find_first_not_of('\0') == ByteView::npos) {
      return entry;
    }
    const auto header = parse_tar_header(block);
    const std::uint64_t size = header ? decimal_or(pax["size"], header->second) : UINT64_MAX;
    const bool is_extension = block[tar_type_at] == 'x' && entry.header.empty();
    if (size > (is_extension ? pax_header_size_max : entry_size_max)) {
      return damaged_archive();
    }
    entry.header += block;
    if (!is_extension) {
      entry.name = pax.contains("GNU.sparse.name") ? pax["GNU.sparse.name"]
                   : pax.contains("path")          ? pax["path"]
                                                   : header->first;
      entry.padded_size = whole_blocks(size);
      entry.is_regular = block[tar_type_at] == '0';
      entry.owner = {decimal_or(pax["uid"], tar_owner(block).user),
                     decimal_or(pax["gid"], tar_owner(block).group)};
      entry.changed_at = pax["ctime"];
      return entry;
    }
    SYNOD_TRY_ASSIGN(const ByteView records, archive.take(whole_blocks(size)));
    SYNOD_TRY(read_pax_records(records.substr(0, size), &pax));
    entry.header += records;
  }
}

bool is_archived_before(std::string_view one, std::string_view other) {
  const auto rank = [](char c) { return c == '/' ? 0 : static_cast<unsigned char>(c); };
  return std::ranges::lexicographical_compare(one, other, {}, rank, rank);
}

Status check_archive(PieceSource archive) {
  constexpr std::uint64_t step = 65'536;
  PieceReader reader(std::move(archive));
  for (;;) {
    SYNOD_TRY_ASSIGN(const TarEntry entry, read_tar_entry(reader));
    // As in a restore, a block of zeros is the end only if nothing else follows.
    SYNOD_TRY_ASSIGN(const ByteView rest, reader.peek(1));
    if (entry.header.empty() && rest.empty()) {
      return {};
    }
    for (std::uint64_t at = 0; at < entry.padded_size; at += step) {
      SYNOD_TRY(reader.take(std::min(step, entry.padded_size - at)));
    }
  }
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
  constexpr std::size_t prefix_size_max = 155;  // of a header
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
          if (entry.name == wanted && wanted.size() > prefix_size_max) {
            return Error{ErrorCode::unsupported, "the path " + wanted + " is too long"};
          }
          piece += entry.name == wanted ? tar_header(wanted + name, 0, 1, entry.owner) : Bytes();
        }
        if (!piece.empty()) {
          return piece;
        }
        SYNOD_TRY_ASSIGN(const ByteView rest, reader->take_some(UINT64_MAX));
        return Bytes(rest);
      };
}

PieceSource source_of(Bytes bytes) {
  return [bytes = std::move(bytes)]() mutable -> Result<Bytes> { return std::exchange(bytes, {}); };
}

}  // namespace synod::cli
