#include "cli/duties/volume_changes.h"

#include <gtest/gtest.h>

#include "cli/duties/repository.h"
#include "platform/base/prng.h"

namespace synod::cli {
namespace {

using Files = std::map<std::string, Bytes>;

Bytes archive_of(const Files& files) {
  Bytes archive = tar_header("./", 0, 1, {3'000'000, 7});
  for (const auto& [name, content] : files) {
    archive.append(tar_header(name, content.size(), 1)).append(content);
    archive.append((tar_block_size - archive.size() % tar_block_size) % tar_block_size, '\0');
  }
  return archive + Bytes(2 * tar_block_size, '\0');
}

PieceSink appending_to(Bytes* all) {
  return [all](ByteView bytes) {
    all->append(bytes);
    return Status();
  };
}

// The archive of archive_of(). `read` gets the names of the files that are wanted.
Archiver archiver_of(const Files& files, std::string* read) {
  return [&files, read](const EntrySink& sink) -> Status {
    const Bytes empty = archive_of({});
    SYNOD_TRY(sink.begin(".", ""));
    SYNOD_TRY(sink.block(empty.substr(0, tar_block_size)));
    for (const auto& [name, content] : files) {
      SYNOD_TRY_ASSIGN(const bool is_wanted,
                       sink.begin(name, std::to_string(std::hash<Bytes>()(content))));
      const Bytes whole = archive_of({{name, content}});
      const Bytes entry = whole.substr(tar_block_size, whole.size() - empty.size());
      read->append(is_wanted ? name : "");
      for (std::size_t at = 0, size = tar_block_size; is_wanted && at < entry.size();
           at += std::exchange(size, 65'536)) {
        SYNOD_TRY(sink.block(ByteView(entry).substr(at, size)));
      }
    }
    SYNOD_TRY(sink.begin(archive_end_name, ""));
    return sink.block(empty.substr(tar_block_size));
  };
}

Bytes index_of(const Files& files) {
  Bytes first;
  Bytes index;
  std::string read;
  EXPECT_TRUE(index_archive(archiver_of(files, &read), appending_to(&first), appending_to(&index)));
  EXPECT_TRUE(first == archive_of(files));
  return index;
}

Bytes changes_between(const Files& before, const Files& after) {
  Bytes changes;
  std::string read;
  EXPECT_TRUE(write_changes(archiver_of(after, &read), source_of(index_of(before)),
                            appending_to(&changes)));
  return changes;
}

TEST(VolumeChanges, GiveTheLaterArchiveAndNoPartOfThemDoes) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    Prng random(seed);
    const auto changed = [&random](Files files) {
      for (int i = 0; i < 6; ++i) {
        Bytes& content = files["./" + std::to_string(random.below(12))];
        content.resize(1 + random.below(200'000), static_cast<char>(random.below(256)));
        ++content[random.below(content.size())];
      }
      files.erase("./" + std::to_string(random.below(12)));
      return files;
    };
    const Files before = changed({});
    const Files after = changed(before);
    const Bytes changes = changes_between(before, after);
    const auto applied = [&](std::size_t size) {
      return read_all(
          apply_changes(source_of(archive_of(before)), source_of(changes.substr(0, size))));
    };
    ASSERT_TRUE(applied(changes.size()).value_or("") == archive_of(after)) << seed;
    ASSERT_FALSE(
        applied(changes_magic.size() + random.below(changes.size() - changes_magic.size())))
        << seed;
  }
}

TEST(VolumeChanges, HoldOnlyTheChangedBlockOfALargeFile) {
  const Files before = {{"./db", Bytes(5'000'000, 'a')}};
  Files after = before;
  after["./db"][3'000'000] = 'b';
  EXPECT_LT(changes_between(before, after).size(), 70'000U);
}

TEST(VolumeChanges, NeedOnlyTheChangedFilesButAllOfTheIndex) {
  const Bytes index = index_of({{"./a", "same"}, {"./b", "old"}, {"./d", "same"}});
  const Files after = {{"./a", "same"}, {"./b", "new"}, {"./c", "new"}, {"./d", "same"}};
  Bytes changes;
  std::string read;
  ASSERT_TRUE(write_changes(archiver_of(after, &read), source_of(index), appending_to(&changes)));
  EXPECT_EQ(read, "./b./c");
  for (std::size_t size = 0; size < index.size(); ++size) {
    ASSERT_FALSE(write_changes(archiver_of(after, &read), source_of(index.substr(0, size)),
                               appending_to(&changes)))
        << size;
  }
}

TEST(VolumeChanges, AnEarlierAgentSendsAWholeArchive) {
  const Bytes archive = archive_of({{"./a", "b"}});
  EXPECT_EQ(read_all(apply_changes(nullptr, source_of(archive))).value_or(""), archive);
}

TEST(VolumeChanges, AMarkerBelongsToTheOwnerOfTheVolume) {
  PieceReader reader(with_empty_file(source_of(archive_of({{"./a", "b"}})), "marker"));
  EXPECT_EQ(read_tar_entry(reader)->name, "./");
  EXPECT_EQ(read_tar_entry(reader)->owner.user, 3'000'000U);
  EXPECT_EQ(read_tar_entry(reader)->name, "./a");
}

TEST(VolumeChanges, ANestedMarkerFollowsItsDirectory) {
  const Files files = {{"./a", Bytes(600'000, 'a')}, {"./db/", ""}, {"./z", "z"}};
  const auto marked = [&files](const std::string& directory) {
    return read_all(with_empty_file_in(source_of(archive_of(files)), directory, "marker"))
        .value_or("");
  };
  Files wanted = files;
  wanted["./db/marker"];
  EXPECT_EQ(marked("db"), archive_of(wanted));
  EXPECT_EQ(marked("z"), archive_of(files));
}

TEST(ProgramErrors, KeepTheCauseAndDropTheStack) {
  EXPECT_EQ(cause_in("Save(<lock/1>): Access Denied\nmain.main\n\tmain.go:98\nruntime.goexit\n"
                     "\tasm.s:1594\nunable to create lock\n"),
            "Save(<lock/1>): Access Denied; unable to create lock");
}

}  // namespace
}  // namespace synod::cli
