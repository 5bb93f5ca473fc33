#include "platform/machine/posix/untrusted_paths.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "platform/machine/disk.h"
#include "platform/machine/posix/mounts.h"
#include "platform/machine/spawn.h"

namespace synod::machine {
namespace {

namespace fs = std::filesystem;

// A sandbox in which `dir` and `file` are links to what lies beside it.
class UntrustedPaths : public testing::Test {
 protected:
  UntrustedPaths()
      : root(fs::canonical(fs::temp_directory_path()).string() + "/untrusted_" +
             std::to_string(::getpid()) +
             testing::UnitTest::GetInstance()->current_test_info()->name()),
        sandbox(root + "/sandbox"),
        outside(root + "/outside") {
    fs::create_directories(sandbox + "/real");
    fs::create_directories(outside + "/below");
    std::ofstream(outside + "/file") << "outside";
    fs::create_directory_symlink(outside, sandbox + "/dir");
    fs::create_symlink(outside + "/file", sandbox + "/file");
    distrust_below(sandbox);
  }
  ~UntrustedPaths() override { fs::remove_all(root); }

  void expect_untouched() const {
    EXPECT_EQ(std::distance(fs::directory_iterator(outside), fs::directory_iterator()), 2);
    EXPECT_EQ(ports::read_file(*disk, outside + "/file", 100).value_or(""), "outside");
  }

  const std::string root;
  const std::string sandbox;
  const std::string outside;
  const std::unique_ptr<ports::Disk> disk = make_disk();
};

TEST_F(UntrustedPaths, no_call_of_a_disk_follows_a_link) {
  const std::string dir = sandbox + "/dir";
  EXPECT_FALSE(disk->open(sandbox + "/file", ports::OpenMode::create));
  EXPECT_FALSE(disk->open(dir + "/file", ports::OpenMode::read));
  EXPECT_FALSE(disk->open(sandbox + "/../outside/file", ports::OpenMode::read));
  EXPECT_FALSE(disk->open_beneath(dir, "file"));
  EXPECT_FALSE(ports::write_file_atomically(*disk, dir + "/end", "x"));
  EXPECT_FALSE(disk->create_for(dir + "/new", ""));
  EXPECT_FALSE(disk->make_directories(dir + "/a/b"));
  EXPECT_FALSE(disk->make_link("x", dir + "/link"));
  EXPECT_FALSE(disk->link(dir + "/file", sandbox + "/second"));
  EXPECT_FALSE(disk->rename(dir + "/file", sandbox + "/taken"));
  EXPECT_FALSE(disk->set_owner(dir, ""));
  EXPECT_FALSE(disk->list(dir));
  EXPECT_FALSE(disk->exists(dir + "/file").value_or(false));
  EXPECT_FALSE(disk->remove(dir + "/file"));
  EXPECT_FALSE(disk->remove_tree(dir + "/below"));
  EXPECT_TRUE(disk->remove_tree(dir)) << "the link itself";
  expect_untouched();
}

TEST_F(UntrustedPaths, plain_files_work_as_elsewhere) {
  ASSERT_TRUE(disk->make_directories(sandbox + "/a//b/./c/"));
  ASSERT_TRUE(ports::write_file_atomically(*disk, sandbox + "/a/b/c/end", "x"));
  EXPECT_EQ(ports::read_file(*disk, sandbox + "/a/b/c/end", 10).value_or(""), "x");
  EXPECT_FALSE(disk->exists(sandbox + "/a/none/end").value_or(true));
  EXPECT_TRUE(disk->remove_tree(sandbox + "/a"));
  EXPECT_FALSE(fs::exists(sandbox + "/a"));
}

TEST_F(UntrustedPaths, a_fifo_blocks_nobody) {
  ASSERT_EQ(::mkfifo((sandbox + "/end").c_str(), 0600), 0);
  EXPECT_FALSE(disk->open(sandbox + "/end", ports::OpenMode::read));
}

TEST_F(UntrustedPaths, a_child_gets_no_file_or_directory_through_a_link) {
  ports::ProcessSpec spec;
  spec.argv = {"/bin/sh", "-c", "echo more; : >made"};
  spec.directory = sandbox + "/dir";
  EXPECT_FALSE(spawn_process(spec));
  spec.directory = sandbox + "/real";
  spec.descriptors = {{1, ports::Descriptor::Kind::append_file, sandbox + "/file"}};
  EXPECT_FALSE(spawn_process(spec));
  expect_untouched();
}

TEST_F(UntrustedPaths, a_confined_path_follows_links_only_within_its_root) {
  fs::create_directory_symlink(sandbox + "/real", sandbox + "/absolute");
  fs::create_directory_symlink("../outside", sandbox + "/relative");
  EXPECT_TRUE(open_confined({sandbox, "absolute/new/deep", false, true}));
  EXPECT_TRUE(fs::is_directory(sandbox + "/real/new/deep"));
  EXPECT_FALSE(open_confined({sandbox, "absent", false, false}));
  for (const char* path : {"dir", "file", "relative", "dir/new", "../outside", "real/../.."}) {
    const auto found = open_confined({sandbox, path, false, true});
    ASSERT_FALSE(found) << path;
    EXPECT_EQ(found.error().code, ErrorCode::permission_denied) << path;
  }
  expect_untouched();
}

TEST_F(UntrustedPaths, a_root_behind_a_link_of_another_user_is_refused) {
  fs::permissions(sandbox, fs::perms::all);
  EXPECT_TRUE(open_confined({sandbox + "/dir", "file", false, false}));
  EXPECT_FALSE(open_confined({sandbox + "/dir", "file", true, false}));
}

}  // namespace
}  // namespace synod::machine
