// The file of `synod volume backup`: a tar archive that holds one tar archive for each volume, and
// manifest.json. So tar alone gets the data out of it.
//
// Source  docs/formats/volumes.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "cli/data/new_file.h"

namespace synod::cli {

inline constexpr std::size_t tar_block_size = 512;

// The next piece of a stream; empty at its end.
using PieceSource = std::function<Result<Bytes>()>;

struct TarMember {
  std::uint64_t offset = 0;  // of its content
  std::uint64_t size = 0;
};

struct TarOwner {
  std::uint64_t user = 0;
  std::uint64_t group = 0;
};

struct TarEntry {
  Bytes header;  // with its extensions; empty at the end of the archive
  std::string name;
  std::uint64_t size = 0;
  std::uint64_t padded_size = 0;  // of the content that follows, which has no holes
  TarOwner owner;
};

// Of a regular file. It is one block if the name has at most 100 bytes.
Bytes tar_header(const std::string& name, std::uint64_t size, std::int64_t modified_s,
                 TarOwner owner = {});
// The entry with which the bytes begin; one without a header if they end within that. corrupt if
// they are no tar archive.
Result<TarEntry> parse_tar_header(ByteView bytes);

// Returns the CRC-32C of the content.
Result<std::uint32_t> append_member(NewFile& file, const std::string& name, std::int64_t modified_s,
                                    const PieceSource& source);
Result<std::map<std::string, TarMember>> list_members(ports::File& file);
// Fails in place of its end if the checksum differs. Borrows the file.
PieceSource read_member(ports::File& file, TarMember member, std::uint32_t checksum);

}  // namespace synod::cli
