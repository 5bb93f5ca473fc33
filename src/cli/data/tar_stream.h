// Reads the pax archives of libarchive and GNU tar, entry by entry.
//
// Source  POSIX, "pax Interchange Format".
// Errors  corrupt, or those of the source.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "cli/data/volume_file.h"

namespace synod::cli {

using PieceSink = std::function<Status(ByteView)>;

class PieceReader {
 public:
  explicit PieceReader(PieceSource source) : source_(std::move(source)) {}

  // Fewer bytes only at the end. The view lasts until the next call.
  Result<ByteView> peek(std::size_t size);
  Result<ByteView> take(std::size_t size);
  // Between one and `size` bytes; none at the end.
  Result<ByteView> take_some(std::uint64_t size);
  // To the end, so that the source can report a failure.
  Status drain();
  std::uint64_t position() const { return position_; }

 private:
  PieceSource source_;
  Bytes buffer_;
  std::size_t used_ = 0;
  std::uint64_t position_ = 0;
  bool has_ended_ = false;
};

struct TarEntry {
  Bytes header;  // with its extended header; empty at the end of the archive
  std::string name;
  std::uint64_t padded_size = 0;  // of the content that follows
  bool is_regular = false;
  TarOwner owner;
  std::string changed_at;  // its ctime, as "1700000000.25"
};

Result<TarEntry> read_tar_entry(PieceReader& archive);
// The order of `tar --sort=name`.
bool is_archived_before(std::string_view one, std::string_view other);
// Reads all of it.
Status check_archive(PieceSource archive);
// The archive and an empty file, which belongs to the owner of its top directory.
PieceSource with_empty_file(PieceSource archive, const std::string& name);
// Likewise, in a directory of the archive, such as "data/db". Without that it adds nothing.
PieceSource with_empty_file_in(PieceSource archive, const std::string& directory,
                               const std::string& name);
PieceSource source_of(Bytes bytes);

}  // namespace synod::cli
