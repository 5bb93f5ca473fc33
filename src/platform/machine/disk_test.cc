#include "platform/machine/disk.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "test/real/real.h"

namespace synod::machine {
namespace {

class DiskTest : public testing::Test {
 protected:
  std::string in(const std::string& name) const { return directory.path() + "/" + name; }
  std::unique_ptr<ports::File> open(const std::string& name, ports::OpenMode mode) {
    auto file = disk->open(in(name), mode);
    EXPECT_TRUE(file) << to_string(file.error());
    return std::move(file).value();
  }

  test::TemporaryDirectory directory;
  std::unique_ptr<ports::Disk> disk = make_disk();
};

TEST_F(DiskTest, a_file_reads_back_what_was_written_anywhere) {
  auto file = open("f", ports::OpenMode::create_new);
  ASSERT_TRUE(file->write_at(10'000, "tail"));
  ASSERT_TRUE(file->write_at(0, "head"));
  ASSERT_TRUE(file->flush());
  EXPECT_EQ(*file->size(), 10'004U);
  EXPECT_EQ(*file->read_at(0, 4), "head");
  EXPECT_EQ(*file->read_at(4, 2), std::string(2, '\0'));
  EXPECT_EQ(*file->read_at(10'000, 100), "tail");  // shorter at the end
  EXPECT_EQ(*file->read_at(20'000, 100), "");
  ASSERT_TRUE(file->truncate(2));
  EXPECT_EQ(*file->read_at(0, 100), "he");
}

unsigned mode_of(const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 ? status.st_mode & 07777 : 0;
}

TEST_F(DiskTest, what_servers_keep_is_for_nobody_else) {
  const std::unique_ptr<ports::Disk> closed = make_disk(Others::nothing);
  ASSERT_TRUE(closed->make_directories(in("data/log")));
  ASSERT_TRUE(ports::write_file_atomically(*closed, in("data/log/f"), "secret"));
  EXPECT_EQ(mode_of(in("data")), 0700U);
  EXPECT_EQ(mode_of(in("data/log")), 0700U);
  EXPECT_EQ(mode_of(in("data/log/f")), 0600U);
}

TEST_F(DiskTest, what_was_open_is_closed_and_never_opened) {
  ASSERT_TRUE(disk->make_directories(in("log")));
  EXPECT_EQ(mode_of(in("log")), 0755U);
  ASSERT_TRUE(narrow(in("log"), 0711));
  EXPECT_EQ(mode_of(in("log")), 0711U);
  ASSERT_TRUE(narrow(in("log"), 0700));
  ASSERT_TRUE(narrow(in("log"), 0755));
  EXPECT_EQ(mode_of(in("log")), 0700U);
  EXPECT_TRUE(narrow(in("absent"), 0700));
  // The log may have been moved to a faster disk and linked.
  ASSERT_TRUE(disk->make_directories(in("fast")));
  ASSERT_EQ(::symlink(in("fast").c_str(), in("linked").c_str()), 0);
  ASSERT_TRUE(narrow(in("linked"), 0700));
  EXPECT_EQ(mode_of(in("fast")), 0700U);
}

// Where strangers may write, as in /dev/shm.
TEST_F(DiskTest, a_directory_of_our_own_is_made_by_nobody_else) {
  using Passage = ports::Disk::Passage;
  ASSERT_TRUE(disk->make_own_directory(in("own"), Passage::open));
  EXPECT_EQ(mode_of(in("own")), 0711U);
  ASSERT_TRUE(disk->make_own_directory(in("own"), Passage::closed));
  EXPECT_EQ(mode_of(in("own")), 0700U);
  ASSERT_TRUE(disk->make_link(in("own"), in("link")));
  EXPECT_FALSE(disk->make_own_directory(in("link"), Passage::open));
  ASSERT_EQ(::chmod(in("own").c_str(), 0777), 0);
  EXPECT_FALSE(disk->make_own_directory(in("own"), Passage::open));
}

TEST_F(DiskTest, a_private_file_is_replaced_in_one_step) {
  const std::string us;
  const std::string path = in("pw");
  ASSERT_TRUE(disk->write_private(path, &us, "one"));
  EXPECT_EQ(mode_of(path), 0400U);
  const auto before = disk->open(path, ports::OpenMode::read);
  ASSERT_TRUE(before);
  ASSERT_TRUE(disk->write_private(path, nullptr, "another"));
  EXPECT_EQ(mode_of(path), 0444U);
  EXPECT_EQ(*(*before)->read_at(0, 10), "one") << "who reads it reads one value to its end";
  EXPECT_EQ(*ports::read_file(*disk, path, 10), "another");
}

TEST_F(DiskTest, the_medium_shows_what_was_flushed) {
  auto file = open("f", ports::OpenMode::create);
  ASSERT_TRUE(file->write_at(0, Bytes(5000, 'a') + Bytes(5000, 'b')));
  ASSERT_TRUE(file->flush());
  const auto read = file->read_medium_at(4998, 4);
  if (!read) {
    EXPECT_EQ(read.error().code, ErrorCode::unsupported);
    GTEST_SKIP() << "this file system has no direct reads";
  }
  EXPECT_EQ(*read, "aabb");
  EXPECT_EQ(file->read_medium_at(9999, 100).value(), "b");
  EXPECT_EQ(file->read_medium_at(50'000, 10).value(), "");
}

TEST_F(DiskTest, the_medium_is_read_whatever_the_file_is_called_by_now) {
  const auto file = open("spare", ports::OpenMode::create);
  ASSERT_TRUE(file->write_at(0, "kept"));
  ASSERT_TRUE(file->flush());
  if (!file->read_medium_at(0, 4)) {
    GTEST_SKIP() << "this file system has no direct reads";
  }
  ASSERT_TRUE(disk->rename(in("spare"), in("segment")));
  EXPECT_EQ(file->read_medium_at(0, 4).value(), "kept");
  const auto next = open("spare", ports::OpenMode::create);
  ASSERT_TRUE(next->write_at(0, "other"));
  EXPECT_EQ(file->read_medium_at(0, 4).value(), "kept");
}

TEST_F(DiskTest, modes_mean_what_they_say) {
  EXPECT_EQ(disk->open(in("f"), ports::OpenMode::read).error().code, ErrorCode::not_found);
  EXPECT_EQ(disk->open(in("f"), ports::OpenMode::write).error().code, ErrorCode::not_found);
  (void)open("f", ports::OpenMode::create_new);
  EXPECT_EQ(disk->open(in("f"), ports::OpenMode::create_new).error().code,
            ErrorCode::already_exists);
  (void)open("f", ports::OpenMode::create);
  (void)open("f", ports::OpenMode::write);
}

TEST_F(DiskTest, directories_are_made_listed_and_removed_whole) {
  const std::string deep = in("a/b/c");
  ASSERT_TRUE(disk->make_directories(deep));
  ASSERT_TRUE(disk->make_directories(deep + "/"));
  (void)open("a/b/z", ports::OpenMode::create);
  (void)open("a/b/m", ports::OpenMode::create);
  ASSERT_EQ(::symlink("/etc", in("a/link").c_str()), 0);
  EXPECT_EQ(*disk->list(in("a/b")), (std::vector<std::string>{"c", "m", "z"}));
  EXPECT_TRUE(disk->sync_directory(in("a/b")));
  EXPECT_FALSE(disk->make_directories(in("a/b/m")));
  EXPECT_FALSE(disk->make_directories(in("a/b/m/below")));
  EXPECT_FALSE(disk->make_directories(""));
  EXPECT_TRUE(disk->make_passing_directories(in("a/b/passing/by")));
  EXPECT_TRUE(*disk->exists(in("a/b/passing/by")));
  EXPECT_TRUE(*disk->exists(in("a/b/m")));
  ASSERT_TRUE(disk->remove_tree(in("a")));
  EXPECT_FALSE(*disk->exists(in("a")));
  EXPECT_TRUE(*disk->exists("/etc/passwd"));  // a link is removed, not followed
  EXPECT_TRUE(disk->remove_tree(in("a")));
  EXPECT_EQ(disk->list(in("a")).error().code, ErrorCode::not_found);
}

TEST_F(DiskTest, an_atomic_write_replaces_the_whole_file) {
  ASSERT_TRUE(ports::write_file_atomically(*disk, in("f"), "first version"));
  ASSERT_TRUE(ports::write_file_atomically(*disk, in("f"), "second"));
  EXPECT_EQ(*ports::read_file(*disk, in("f"), 100), "second");
  EXPECT_EQ(*disk->list(directory.path()), std::vector<std::string>{"f"});
}

TEST_F(DiskTest, a_lock_keeps_other_processes_out_until_it_is_dropped) {
  auto lock = disk->lock(directory.path());
  ASSERT_TRUE(lock);
  EXPECT_EQ(disk->lock(directory.path()).error().code, ErrorCode::busy);
  const pid_t child = ::fork();
  if (child == 0) {
    const auto other = make_disk()->lock(directory.path());
    ::_exit(!other && other.error().code == ErrorCode::busy ? 0 : 1);
  }
  int status = -1;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
  lock->reset();
  EXPECT_TRUE(disk->lock(directory.path()));
}

TEST_F(DiskTest, space_is_told) {
  const auto space = disk->space(directory.path());
  ASSERT_TRUE(space);
  EXPECT_GT(space->total_bytes, space->available_bytes);
}

}  // namespace
}  // namespace synod::machine
