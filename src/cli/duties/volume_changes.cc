#include "cli/duties/volume_changes.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "platform/base/checksum.h"

namespace synod::cli {
namespace {

constexpr std::uint64_t compared_block_size = 65'536;
constexpr std::size_t block_hash_size = 16;
constexpr std::size_t applied_piece_size = std::size_t{2} << 20U;

Error damaged_changes() { return {ErrorCode::corrupt, "the changes of a volume are damaged"}; }

Bytes word_of(std::uint64_t number) {
  Bytes word(sizeof(number), '\0');
  for (std::size_t i = 0; i < word.size(); ++i) {
    word[i] = static_cast<char>(number >> (56 - 8 * i));
  }
  return word;
}

Result<std::uint64_t> take_word(PieceReader& reader) {
  SYNOD_TRY_ASSIGN(const ByteView word, reader.take(sizeof(std::uint64_t)));
  std::uint64_t number = 0;
  for (const char byte : word) {
    number = (number << 8U) | static_cast<unsigned char>(byte);
  }
  return number;
}

// Its size and 96 bits of two unrelated hashes. SHA-256 would keep the app stopped several times as
// long. Only this machine reads an index, so std::hash need not be portable.
Bytes block_hash(ByteView block) {
  return word_of(std::hash<ByteView>()(block)) + word_of((block.size() << 32U) | crc32c(0, block));
}

// Calls `each` with the entry's header, and then with the blocks of its content.
Status for_each_block(PieceReader& archive, const TarEntry& entry, const PieceSink& each) {
  SYNOD_TRY(each(entry.header));
  for (std::uint64_t at = 0; at < entry.padded_size; at += compared_block_size) {
    SYNOD_TRY_ASSIGN(const ByteView block,
                     archive.take(std::min(compared_block_size, entry.padded_size - at)));
    SYNOD_TRY(each(block));
  }
  return {};
}

Result<TarEntry> read_sorted_entry(PieceReader& archive, const std::string& previous) {
  SYNOD_TRY_ASSIGN(TarEntry entry, read_tar_entry(archive));
  if (!entry.header.empty() && is_archived_before(entry.name, previous)) {
    return Error{ErrorCode::corrupt, "the archive is not sorted by name"};
  }
  return entry;
}

class IndexReader {
 public:
  explicit IndexReader(PieceSource index) : reader_(std::move(index)) {}

  // Afterwards `name` is empty at the end.
  Status next() {
    while (offset < end) {
      SYNOD_TRY(take_hash());
    }
    for (std::string* text : {&name, &stamp}) {
      SYNOD_TRY_ASSIGN(const std::uint64_t size, take_word(reader_));
      SYNOD_TRY_ASSIGN(*text, reader_.take(size));
    }
    SYNOD_TRY_ASSIGN(block_size_, take_word(reader_));
    SYNOD_TRY_ASSIGN(end, take_word(reader_));
    return {};
  }

  // Of the block at `offset`, which it passes.
  Result<ByteView> take_hash() {
    offset = std::min(end, offset + std::exchange(block_size_, compared_block_size));
    return reader_.take(block_hash_size);
  }

  std::string name;
  std::string stamp;
  std::uint64_t offset = 0;  // in the first archive
  std::uint64_t end = 0;

 private:
  PieceReader reader_;
  std::uint64_t block_size_ = 0;
};

class ChangesWriter {
 public:
  explicit ChangesWriter(const PieceSink& sink) : sink_(sink) {}

  Status copy(std::uint64_t offset, std::uint64_t size) {
    if (offset != offset_ + size_) {
      SYNOD_TRY(flush());
      offset_ = offset;
    }
    size_ += size;
    return {};
  }

  Status add(ByteView bytes) {
    SYNOD_TRY(flush());
    SYNOD_TRY(sink_("A" + word_of(bytes.size())));
    return sink_(bytes);
  }

 private:
  Status flush() {
    return size_ == 0 ? Status() : sink_("C" + word_of(std::exchange(size_, 0)) + word_of(offset_));
  }

  const PieceSink& sink_;
  std::uint64_t offset_ = 0;
  std::uint64_t size_ = 0;
};

class ChangesReader {
 public:
  ChangesReader(PieceSource first, PieceSource changes)
      : first_(std::move(first)), changes_(std::move(changes)) {}

  Result<Bytes> read() {
    if (changes_.position() == 0) {
      SYNOD_TRY_ASSIGN(const ByteView head, changes_.peek(changes_magic.size()));
      is_archive_ = head != changes_magic;
      left_ = is_archive_ ? UINT64_MAX : 0;
      SYNOD_TRY(changes_.take(is_archive_ ? 0 : head.size()));
    }
    Bytes piece;
    while (!has_ended_ && piece.size() < applied_piece_size) {
      if (left_ == 0) {
        SYNOD_TRY(next_instruction());
        continue;
      }
      SYNOD_TRY_ASSIGN(const ByteView some,
                       (copies_ ? first_ : changes_)
                           .take_some(std::min(left_, applied_piece_size - piece.size())));
      if (some.empty() && !is_archive_) {
        return damaged_changes();
      }
      has_ended_ = some.empty();
      left_ -= some.size();
      piece += some;
    }
    return piece;
  }

 private:
  Status next_instruction() {
    SYNOD_TRY_ASSIGN(const ByteView kind, changes_.take(1));
    copies_ = kind == "C";
    if (kind == "E") {
      has_ended_ = true;
      SYNOD_TRY(first_.drain());
      return changes_.drain();
    }
    if (!copies_ && kind != "A") {
      return damaged_changes();
    }
    SYNOD_TRY_ASSIGN(left_, take_word(changes_));
    SYNOD_TRY_ASSIGN(const std::uint64_t offset, copies_ ? take_word(changes_) : first_.position());
    while (first_.position() < offset) {
      SYNOD_TRY(first_.take(std::min(offset - first_.position(), compared_block_size)));
    }
    return offset == first_.position() ? Status() : damaged_changes();
  }

  PieceReader first_;
  PieceReader changes_;
  std::uint64_t left_ = 0;  // of the current instruction
  bool copies_ = false;
  bool is_archive_ = false;
  bool has_ended_ = false;
};

}  // namespace

Status index_archive(PieceSource archive, const StampOf& stamp_of, const PieceSink& index) {
  PieceReader reader(std::move(archive));
  for (TarEntry entry;;) {
    SYNOD_TRY_ASSIGN(entry, read_sorted_entry(reader, entry.name));
    for (const std::string& text : {entry.name, entry.is_regular ? stamp_of(entry) : ""}) {
      SYNOD_TRY(index(word_of(text.size()) + text));
    }
    SYNOD_TRY(index(word_of(entry.header.size()) + word_of(reader.position() + entry.padded_size)));
    if (entry.header.empty()) {
      return reader.drain();
    }
    SYNOD_TRY(
        for_each_block(reader, entry, [&](ByteView block) { return index(block_hash(block)); }));
  }
}

Result<std::vector<bool>> find_unchanged(
    PieceSource index,
    const std::function<bool(const std::string&, const std::string&)>& is_unchanged) {
  std::vector<bool> unchanged;
  for (IndexReader old(std::move(index));;) {
    SYNOD_TRY(old.next());
    if (old.name.empty()) {
      return unchanged;
    }
    unchanged.push_back(!old.stamp.empty() && is_unchanged(old.name, old.stamp));
  }
}

Status write_changes(PieceSource archive, PieceSource index, const std::vector<bool>& unchanged,
                     const PieceSink& changes) {
  PieceReader reader(std::move(archive));
  IndexReader old(std::move(index));
  ChangesWriter out(changes);
  SYNOD_TRY(changes(changes_magic));
  SYNOD_TRY(old.next());
  std::size_t number = 0;
  for (std::string previous;;) {
    SYNOD_TRY_ASSIGN(const TarEntry entry, read_sorted_entry(reader, previous));
    while (!old.name.empty() &&
           (entry.header.empty() || is_archived_before(old.name, entry.name))) {
      // A file also looks unchanged if a link has taken the place of its directory.
      const bool has_directory = previous.starts_with(old.name.substr(0, old.name.rfind('/') + 1));
      if (unchanged.at(number++) && has_directory && old.name != previous) {
        SYNOD_TRY(out.copy(old.offset, old.end - old.offset));
      }
      SYNOD_TRY(old.next());
    }
    if (entry.header.empty()) {
      break;
    }
    SYNOD_TRY(for_each_block(reader, entry, [&](ByteView block) -> Status {
      const std::uint64_t offset = old.offset;
      if (old.name.empty() || old.name != entry.name || offset == old.end) {
        return out.add(block);
      }
      SYNOD_TRY_ASSIGN(const ByteView hash, old.take_hash());
      return hash == block_hash(block) ? out.copy(offset, block.size()) : out.add(block);
    }));
    previous = entry.name;
  }
  SYNOD_TRY(reader.drain());
  SYNOD_TRY(out.add(Bytes(2 * tar_block_size, '\0')));
  return changes("E");
}

PieceSource apply_changes(PieceSource first, PieceSource changes) {
  return [reader = std::make_shared<ChangesReader>(std::move(first), std::move(changes))] {
    return reader->read();
  };
}

}  // namespace synod::cli
