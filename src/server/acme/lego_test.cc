#include "server/acme/lego.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "test/real/real.h"

namespace synod::cli {
namespace {

// NOLINTBEGIN(concurrency-mt-unsafe): no other thread reads the environment meanwhile
// Of an order by a lego of that version that rejects its flags.
std::string failure_with_lego(const std::string& version) {
  const test::TemporaryDirectory directory;
  const std::string program = directory.path() + "/lego";
  std::ofstream(program) << "#!/bin/sh\n[ $1 = --version ] && echo lego version " << version
                         << " linux/amd64\necho unknown flag >&2; exit 1\n";
  std::filesystem::permissions(program, std::filesystem::perms::owner_all);
  const char* const usual = std::getenv("PATH");
  const std::string path = usual == nullptr ? "" : usual;
  ::setenv("PATH", directory.path().c_str(), 1);
  machine::Machine machine({.log_path = "", .log_level = LogLevel::error});
  LegoOrder order{{}, "key", "a.test", directory.path() + "/order"};
  order.issuer.server = "https://localhost/directory";
  order.issuer.email = "ann@a.test";
  std::string failure;
  const auto running = start_lego(machine, order, [&](const Result<Bytes>& outcome) {
    failure = outcome.error().message;
    machine.stop();
  });
  if (running) {
    machine.run();
  }
  ::setenv("PATH", path.c_str(), 1);
  return failure;
}
// NOLINTEND(concurrency-mt-unsafe)

TEST(Lego, a_version_with_other_flags_is_named) {
  EXPECT_THAT(failure_with_lego("v5.0.1"), testing::HasSubstr("has lego 5, but"));
  EXPECT_EQ(failure_with_lego("4.25.2"), "unknown flag");
  EXPECT_EQ(failure_with_lego("dev"), "unknown flag");
}

}  // namespace
}  // namespace synod::cli
