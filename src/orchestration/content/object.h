// An object of the content store: a tar archive, cut into chunks. Its digest is that of its index.
//
// Format  docs/formats/content.md.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::content {

inline constexpr std::string_view store_host = "store.synod";
inline constexpr std::size_t chunk_size_min = 256 << 10;  // except for an object's last
inline constexpr std::size_t chunk_size_max = 2 << 20;
inline constexpr std::uint64_t object_size_max = 16ULL << 30;

struct Reference {
  std::string name_space;  // "shop"
  std::string digest;      // 64 hexadecimal digits

  // "store.synod/shop@sha256:...", which is also a valid name of an image.
  std::string text() const;
  friend auto operator<=>(const Reference&, const Reference&) = default;
};

bool is_digest(std::string_view text);
std::optional<Reference> parse_reference(std::string_view text);
// "shop" of "/shop/web".
std::string namespace_of(std::string_view place);
// Those of this namespace that occur anywhere in the text.
std::set<Reference> references_in(std::string_view text, const std::string& name_space);

struct Chunk {
  std::string digest;
  std::uint64_t size = 0;

  friend bool operator==(const Chunk&, const Chunk&) = default;
};
using Index = std::vector<Chunk>;

std::string to_text(const Index& index);
// Accepts only what to_text() writes. too_large: above object_size_max.
Result<Index> parse_index(std::string_view text);

// The size of the first chunk. The data decides where it ends, so a change in one file of an
// archive changes only the chunks near it.
// Precondition: `rest` has at least chunk_size_max bytes, or is all that is left.
std::size_t first_chunk_size(ByteView rest);

}  // namespace synod::content
