// This program is linked with cmake/old_glibc.cc, as synod is.
#include <gtest/gtest.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <set>
#include <stdexcept>

namespace {

TEST(OldGlibc, AnExceptionPassesTheFramesOfASharedLibrary) {
  int numbers[] = {2, 1};
  const auto compare = [](const void*, const void*) -> int { throw std::runtime_error("stop"); };
  EXPECT_THROW(std::qsort(numbers, 2, sizeof(int), compare), std::runtime_error);
}

TEST(OldGlibc, RandomNumbersDiffer) {
  std::set<std::uint32_t> seen;
  for (int i = 0; i < 100; ++i) {
    seen.insert(::arc4random());
  }
  EXPECT_GT(seen.size(), 95U);
}

TEST(OldGlibc, EpollTimesOutAndReportsEventsAndErrors) {
  const int epoll = ::epoll_create1(0);
  const timespec timeout{0, 1000};
  epoll_event event{};
  const int count = ::epoll_pwait2(epoll, &event, 1, &timeout, nullptr);
  if (count < 0 && (errno == ENOSYS || errno == EPERM)) {
    GTEST_SKIP() << "this kernel has no epoll_pwait2";
  }
  EXPECT_EQ(count, 0);

  const int readable = ::eventfd(1, 0);
  epoll_event wanted{EPOLLIN, {.u64 = 7}};
  ASSERT_EQ(::epoll_ctl(epoll, EPOLL_CTL_ADD, readable, &wanted), 0);
  const sigset_t mask{};
  EXPECT_EQ(::epoll_pwait2(epoll, &event, 1, nullptr, &mask), 1);
  EXPECT_EQ(std::uint64_t{event.data.u64}, 7U);

  ::close(readable);
  ::close(epoll);
  EXPECT_EQ(::epoll_pwait2(epoll, &event, 1, &timeout, nullptr), -1);
  EXPECT_EQ(errno, EBADF);
}

}  // namespace
