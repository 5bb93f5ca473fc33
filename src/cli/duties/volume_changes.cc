#include "cli/duties/volume_changes.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <utility>

#include "platform/base/checksum.h"

namespace synod::cli {
namespace {

constexpr std::size_t block_hash_size = 16;
constexpr std::size_t applied_piece_size = std::size_t{2} << 20U;

Error damaged_changes() { return {ErrorCode::corrupt, "the changes of a volume are damaged"}; }

Bytes word_of(std::uint64_t number) {
  ByteWriter word;
  word.u64(std::byteswap(number));
  return word.take();
}

Result<std::uint64_t> take_word(PieceReader& reader) {
  SYNOD_TRY_ASSIGN(const ByteView word, reader.take(sizeof(std::uint64_t)));
  return std::byteswap(ByteReader(word).u64());
}

// Its size and 96 bits of two unrelated hashes. SHA-256 would keep the app stopped several times as
// long. Only this machine reads an index, so std::hash need not be portable.
Bytes block_hash(ByteView block) {
  return word_of(std::hash<ByteView>()(block)) + word_of((block.size() << 32U) | crc32c(0, block));
}

// One for each block. The label of an entry's first block is its name, a zero byte and its stamp.
// That of the others is empty.
Bytes index_record(const std::string& label, ByteView block) {
  return word_of(label.size()) + label + word_of(block.size()) + block_hash(block);
}

class ChangesWriter {
 public:
  ChangesWriter(PieceSource index, const PieceSink& sink) : index_(std::move(index)), sink_(sink) {}

  Result<bool> begin(const std::string& name, const std::string& stamp) {
    name_ = name;
    while (is_archived_before(old_.name, name)) {
      SYNOD_TRY(read_record());
    }
    const bool is_unchanged = old_.name == name && !stamp.empty() && old_.stamp == stamp;
    while (is_unchanged && old_.name == name) {
      SYNOD_TRY(copy_old_block());
    }
    return !is_unchanged;
  }

  Status add(ByteView block) {
    if (old_.name == name_ && old_.hash == block_hash(block)) {
      return copy_old_block();
    }
    SYNOD_TRY(flush());
    SYNOD_TRY(sink_("A" + word_of(block.size())));
    SYNOD_TRY(sink_(block));
    return old_.name == name_ ? read_record() : Status();
  }

  Status flush() {
    return size_ == 0 ? Status() : sink_("C" + word_of(std::exchange(size_, 0)) + word_of(offset_));
  }

 private:
  Status read_record() {
    old_.offset += old_.size;
    SYNOD_TRY_ASSIGN(const std::uint64_t label_size, take_word(index_));
    SYNOD_TRY_ASSIGN(const ByteView label, index_.take(label_size));
    if (!label.empty()) {
      old_.name = label.substr(0, label.find('\0'));
      old_.stamp = label.substr(label.find('\0') + 1);
    }
    SYNOD_TRY_ASSIGN(old_.size, take_word(index_));
    SYNOD_TRY_ASSIGN(old_.hash, index_.take(block_hash_size));
    return {};
  }

  Status copy_old_block() {
    if (old_.offset != offset_ + size_) {
      SYNOD_TRY(flush());
      offset_ = old_.offset;
    }
    size_ += old_.size;
    return read_record();
  }

  PieceReader index_;
  const PieceSink& sink_;
  std::string name_;  // of the current entry
  struct {
    std::string name;
    std::string stamp;
    std::uint64_t offset = 0;
    std::uint64_t size = 0;
    Bytes hash;
  } old_;                     // the next block of the first archive
  std::uint64_t offset_ = 0;  // of what is copied, and not flushed yet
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
      SYNOD_TRY(first_.take(std::min(offset - first_.position(), applied_piece_size)));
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

Status index_archive(const Archiver& archiver, const PieceSink& archive, const PieceSink& index) {
  std::string label;
  const auto begin = [&label](const std::string& name, const std::string& stamp) {
    label = name + '\0' + stamp;
    return true;
  };
  const auto add = [&](ByteView block) -> Status {
    SYNOD_TRY(archive(block));
    return index(index_record(std::exchange(label, {}), block));
  };
  SYNOD_TRY(archiver({begin, add}));
  return index(index_record("~", ""));  // after all names, so no reader passes it
}

Status write_changes(const Archiver& archiver, PieceSource index, const PieceSink& changes) {
  ChangesWriter out(std::move(index), changes);
  SYNOD_TRY(changes(changes_magic));
  SYNOD_TRY(archiver(
      {std::bind_front(&ChangesWriter::begin, &out), std::bind_front(&ChangesWriter::add, &out)}));
  SYNOD_TRY(out.flush());
  return changes("E");
}

PieceSource apply_changes(PieceSource first, PieceSource changes) {
  return [reader = std::make_shared<ChangesReader>(std::move(first), std::move(changes))] {
    return reader->read();
  };
}

}  // namespace synod::cli
