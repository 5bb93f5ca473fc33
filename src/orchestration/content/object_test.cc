#include "orchestration/content/object.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace synod::content {
namespace {

TEST(ContentObject, an_index_has_one_spelling) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    Index index(1 + random() % 4);
    for (Chunk& chunk : index) {
      chunk = {std::string(64, "09af"[random() % 4]),
               chunk_size_min + random() % (chunk_size_max - chunk_size_min)};
    }
    std::string text = to_text(index);
    ASSERT_EQ(parse_index(text).value_or({}), index);
    text.insert(random() % text.size(), 1, "0 \n/.-"[random() % 6]);
    ASSERT_NE(parse_index(text).value_or({}), index) << text;
  }
}

TEST(ContentObject, sizes_and_names_are_bounded) {
  const std::string digest(64, 'a');
  EXPECT_TRUE(parse_index(to_text(Index(8192, {digest, chunk_size_max}))));
  for (const Index& bad :
       {Index(8193, {digest, chunk_size_max}), Index(), Index(2, {digest, 1}),
        Index(1, {digest, chunk_size_max + 1}), Index(1, {"../" + digest.substr(3), 1})}) {
    EXPECT_FALSE(parse_index(to_text(bad)));
  }
  for (const char* bad : {"", "..", "a/b", "-a"}) {
    EXPECT_FALSE(parse_reference(Reference{bad, digest}.text())) << bad;
  }
  const Reference own{"shop", digest};
  EXPECT_EQ(references_in(Reference{"pay", digest}.text() + "," + own.text(), "shop"),
            std::set{own});
}

TEST(ContentObject, a_file_that_grows_changes_only_the_chunks_near_it) {
  const auto chunks_of = [](ByteView rest) {
    std::set<ByteView> chunks;
    while (!rest.empty()) {
      rest.remove_prefix(chunks.insert(rest.substr(0, first_chunk_size(rest))).first->size());
    }
    return chunks;
  };
  Bytes before(16 << 20, '\0');
  std::ranges::generate(before, [random = std::minstd_rand(before.size())]() mutable {
    return static_cast<char>(random());
  });
  const Bytes after = Bytes(1024, 'x') + before;
  std::set<ByteView> added = chunks_of(after);
  EXPECT_GE(added.size(), 8U);
  std::erase_if(added, [known = chunks_of(before)](ByteView one) { return known.contains(one); });
  EXPECT_LE(added.size(), 3U);
}

}  // namespace
}  // namespace synod::content
