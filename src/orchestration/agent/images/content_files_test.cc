#include "orchestration/agent/images/content_files.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "platform/access/digest.h"
#include "sim/disk.h"

namespace synod::agent {
namespace {

struct StoredContent : testing::Test {
  static constexpr std::uint64_t quota = 1 << 20;

  std::size_t missing(const std::string& team = "shop") {
    return files.put_index({team, object.digest}, index, quota, {})->size();
  }
  void upload() {
    ASSERT_TRUE(files.put_chunk("shop", data, quota, {}));
    ASSERT_EQ(missing(), 0U);
  }

  sim::ManualDiskClock clock;
  sim::SimDisk disk{clock, 1};
  ContentFiles files{disk, "/content"};
  Bytes data = Bytes(600'000, 'x');
  std::string chunk = access::to_hex(access::sha256(data));
  std::string index = content::to_text({{chunk, data.size()}});
  content::Reference object{"shop", access::to_hex(access::sha256(index))};
};

TEST_F(StoredContent, an_object_exists_once_it_is_complete_and_only_in_its_namespace) {
  EXPECT_EQ(missing(), 1U);
  EXPECT_TRUE(files.list().empty());
  upload();
  disk.power_cut(clock.now());
  files.sweep(Instant() + Duration::seconds(7200));
  EXPECT_EQ(missing("pay"), 1U);
  EXPECT_FALSE(files.put_index({"shop", chunk}, index, quota, {}));
  EXPECT_EQ(files.list(), std::vector{object});
  EXPECT_TRUE(files.read(object, chunk).value_or({}) == data);
}

TEST_F(StoredContent, an_abandoned_upload_counts_for_an_hour) {
  ASSERT_TRUE(files.put_chunk("shop", Bytes(data.size(), 'y'), quota, {}));
  files.sweep(Instant() + Duration::seconds(3599));
  EXPECT_EQ(files.put_chunk("shop", data, quota, {}).error().code, ErrorCode::too_large);
  EXPECT_EQ(files.put_index(object, index, quota, {}).error().code, ErrorCode::too_large);
  EXPECT_TRUE(files.put_chunk("pay", data, quota, {}));
  files.sweep(Instant() + Duration::seconds(3600));
  upload();
}

TEST_F(StoredContent, the_fewest_spare_objects_give_way_and_none_in_vain) {
  std::vector<std::string> kept;  // the oldest first
  const auto release = [&](char letter, std::size_t size) {
    const Bytes own(size, letter);
    const std::string text = content::to_text({{access::to_hex(access::sha256(own)), size}});
    const content::Reference made{"shop", access::to_hex(access::sha256(text))};
    ContentFiles::Spare spare{{kept.begin(), kept.end() - (kept.empty() ? 0 : 1)}};
    const bool fits = files.put_index(made, text, quota, {}, false, {}, &spare) &&
                      files.put_chunk("shop", own, quota, {}) &&
                      files.put_index(made, text, quota, {});
    EXPECT_TRUE(spare.removed.size() <= kept.size() &&
                std::equal(spare.removed.begin(), spare.removed.end(), kept.begin()));
    std::erase_if(kept, [&](const auto& one) { return std::ranges::contains(spare.removed, one); });
    kept.insert(kept.end(), fits ? 1 : 0, made.digest);
    return fits;
  };
  for (std::size_t i = 0; i < 20; ++i) {
    ASSERT_TRUE(release(static_cast<char>('a' + i), 200'000));
    EXPECT_EQ(files.list().size(), std::min<std::size_t>(i + 1, 4));
  }
  EXPECT_FALSE(release('y', 900'000));
  EXPECT_EQ(files.list().size(), 4U);
  EXPECT_TRUE(release('z', 700'000));
  EXPECT_EQ(files.list().size(), 2U);
}

TEST_F(StoredContent, a_damaged_chunk_is_not_served_and_is_asked_for_again) {
  upload();
  ASSERT_TRUE(
      ports::write_file_atomically(disk, "/content/shop/chunks/" + chunk, Bytes(data.size(), 'y')));
  EXPECT_FALSE(files.read(object, chunk));
  EXPECT_FALSE(files.has(object));
  EXPECT_EQ(files.put_index(object, index, UINT64_MAX, {}).value_or({}), std::set{chunk});
}

}  // namespace
}  // namespace synod::agent
