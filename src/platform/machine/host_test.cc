#include "platform/machine/host.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include "platform/machine/disk.h"
#include "platform/machine/posix/cgroup.h"
#include "platform/machine/processes.h"
#include "test/real/real.h"

namespace synod::machine {
namespace {

TEST(Host, measures_what_is_there) {
  const auto host = make_host();
  EXPECT_FALSE(host->name().empty());
  EXPECT_EQ(host->boot_id().size(), 36U);
  EXPECT_GE(host->cpus_milli(), 1);
  EXPECT_LE(host->cpus_milli(), ::sysconf(_SC_NPROCESSORS_CONF) * 1000);
  EXPECT_GT(host->memory_bytes(), 1U << 20);
  EXPECT_GT(host->disk_space("/")->total_bytes, 0U);
  EXPECT_EQ(host->disk_space("/no/such").error().code, ErrorCode::not_found);
  const auto usage = host->usage();
  ASSERT_TRUE(usage);
  EXPECT_GT(usage->cpu_idle + usage->cpu_busy, Duration());
  EXPECT_GT(usage->memory_available_bytes, 0U);
  EXPECT_LE(usage->memory_available_bytes, host->memory_bytes());
}

TEST(Host, a_session_is_measured_whole) {
  test::Real real;
  real.on_lane([&] {
    ports::ProcessSpec spec;
    spec.argv = {"sh", "-c", "sleep 100 & sleep 100 & wait"};
    spec.env = {{"PATH", "/usr/bin:/bin"}};
    spec.new_session = true;
    auto child = real.machine().processes().spawn(real.lane(), spec);
    ASSERT_TRUE(child);
    const ports::ProcessId id = (*child)->id();
    const auto host = make_host();
    Result<ports::Usage> usage = host->usage_of(id);
    for (int i = 0; i < 10'000 && usage && usage->processes < 3; ++i) {
      usage = make_host()->usage_of(id);  // until the shell has forked twice
    }
    ASSERT_TRUE(usage);
    EXPECT_EQ(usage->processes, 3U);
    EXPECT_GT(usage->memory_bytes, 0U);
    ports::ProcessId other = id;
    other.start_time += 1;
    EXPECT_EQ(host->usage_of(other).error().code, ErrorCode::not_found);
    EXPECT_TRUE(real.machine().processes().signal_group(id, 9));
  });
}

TEST(Cgroup, fields_are_found_by_whole_name) {
  const std::string text = "user_usec 12\nsystem_usec 7\nMemTotal:   99 kB\nempty\n";
  EXPECT_EQ(field_of(text, "system_usec"), 7U);
  EXPECT_EQ(field_of(text, "MemTotal"), 99U);
  EXPECT_EQ(field_of(text, "usec"), std::nullopt);
  EXPECT_EQ(field_of(text, "user"), std::nullopt);
  EXPECT_EQ(field_of(text, "empty"), std::nullopt);
}

TEST(Cgroup, both_versions_of_the_files_are_read) {
  test::TemporaryDirectory directory;
  Machine machine({.log_path = "", .log_level = LogLevel::error});
  const auto put = [&](const std::string& name, const std::string& text) {
    ASSERT_TRUE(ports::write_file_atomically(machine.disk(), directory.path() + "/" + name, text));
  };
  EXPECT_FALSE(cgroup_usage(directory.path()));
  put("cgroup.procs", "");
  ASSERT_TRUE(machine.disk().make_directories(directory.path() + "/container"));
  put("container/cgroup.procs", std::to_string(::getpid()) + "\n99999999\n");  // the second is gone
  auto usage = cgroup_usage(directory.path());
  ASSERT_TRUE(usage);
  EXPECT_EQ(usage->processes, 1U);
  EXPECT_GT(usage->memory_bytes, 1U << 20);
  put("cpu.stat", "usage_usec 30\nuser_usec 20\nsystem_usec 10\n");
  usage = cgroup_usage(directory.path());
  EXPECT_EQ(usage->cpu_user, Duration::micros(20));
  EXPECT_EQ(usage->cpu_system, Duration::micros(10));
  put("memory.stat", "inactive_file 100\ntotal_inactive_file 300\n");
  put("memory.usage_in_bytes", "1000\n");
  EXPECT_EQ(cgroup_usage(directory.path())->memory_bytes, 700U);
  put("memory.current", "2000\n");
  EXPECT_EQ(cgroup_usage(directory.path())->memory_bytes, 1900U);
}

TEST(HostFiles, facts_of_what_lies_below_a_directory_are_told_and_of_nothing_else) {
  const test::TemporaryDirectory directory;
  const std::string box = directory.path() + "/box";
  const auto host = make_host();
  const auto disk = make_disk();
  ASSERT_TRUE(disk->make_directories(box + "/inner"));
  ASSERT_TRUE(ports::write_file_atomically(*disk, box + "/inner/b", "12345"));
  ASSERT_EQ(::symlink("b", (box + "/inner/a").c_str()), 0);
  ASSERT_EQ(::symlink("/etc", (box + "/out").c_str()), 0);
  const auto inner = host->list_beneath(box, "inner");
  ASSERT_TRUE(inner) << to_string(inner.error());
  ASSERT_EQ(inner->size(), 2U);
  EXPECT_EQ((*inner)[0].name, "a");  // a link is told as one
  EXPECT_EQ((*inner)[0].mode & 0170000U, 0120000U);
  EXPECT_EQ((*inner)[1].name, "b");
  EXPECT_EQ((*inner)[1].size_bytes, 5U);
  EXPECT_FALSE((*inner)[1].owner.empty());
  EXPECT_GT((*inner)[1].modified.millis, 1'000'000'000'000);
  const auto whole = host->list_beneath(box, "");
  ASSERT_TRUE(whole);
  EXPECT_TRUE(whole->front().is_directory());
  const auto file = host->list_beneath(box, "inner/b");
  ASSERT_TRUE(file);
  ASSERT_EQ(file->size(), 1U);
  EXPECT_EQ(file->front().name, "");
  EXPECT_EQ(host->list_beneath(box, "out").error().code, ErrorCode::permission_denied);
  EXPECT_EQ(host->list_beneath(box, "../f").error().code, ErrorCode::permission_denied);
  EXPECT_EQ(host->list_beneath(box, "none").error().code, ErrorCode::not_found);
}

}  // namespace
}  // namespace synod::machine
