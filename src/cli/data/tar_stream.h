// A tar archive as a stream of entries whose bytes stay as they are. libarchive parses them.
//
// Errors  corrupt, or those of the source.
#pragma once

#include <cstdint>
#include <string>

#include "cli/data/volume_file.h"

namespace synod::cli {

// The last entry of a live copy may have this pax record, which extraction ignores.
inline constexpr std::string_view changed_files_keyword = "comment=changed";
inline constexpr std::size_t changed_files_size_max = 400;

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

Result<TarEntry> read_tar_entry(PieceReader& archive);
// The order of `tar --sort=name`.
bool is_archived_before(std::string_view one, std::string_view other);
// The archive and an empty file, which belongs to the owner of its top directory.
PieceSource with_empty_file(PieceSource archive, const std::string& name);
// Likewise, in a directory of the archive, such as "data/db". Without that it adds nothing.
PieceSource with_empty_file_in(PieceSource archive, const std::string& directory,
                               const std::string& name);
// Sets `files` at its end, to what a live copy says has changed meanwhile: "./a, ./b and 3 more".
PieceSource noting_changed_files(PieceSource archive, std::string* files);
PieceSource source_of(Bytes bytes);

}  // namespace synod::cli
