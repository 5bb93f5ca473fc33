// The file of `synod volume backup`: a tar archive that holds one tar archive for each volume, and
// manifest.json. So tar alone gets the data out of it.
//
// Source  docs/formats/volumes.md; POSIX, "ustar Interchange Format".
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

// Precondition: the name has fewer than 100 bytes.
Bytes tar_header(const std::string& name, std::uint64_t size, std::int64_t modified_s,
                 TarOwner owner = {});
TarOwner tar_owner(ByteView block);
// The name and size; corrupt if the checksum is wrong.
Result<std::pair<std::string, std::uint64_t>> parse_tar_header(ByteView block);

// Returns the CRC-32C of the content.
Result<std::uint32_t> append_member(NewFile& file, const std::string& name, std::int64_t modified_s,
                                    const PieceSource& source);
Result<std::map<std::string, TarMember>> list_members(ports::File& file);
// Fails in place of its end if the checksum differs. Borrows the file.
PieceSource read_member(ports::File& file, TarMember member, std::uint32_t checksum);

}  // namespace synod::cli
