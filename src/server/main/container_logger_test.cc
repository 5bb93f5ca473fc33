#include "server/main/container_logger.h"

#include <gtest/gtest.h>

namespace synod::cli {
namespace {

constexpr char logger[] = "org_apache_mesos_LogrotateContainerLogger";

TEST(ContainerLogger, parameters_are_those_of_the_module_of_mesos) {
  const auto options = rotation_from(logger, R"({"libraries":[
      {"file":"/usr/lib/other.so","modules":[{"name":"com_example_Other"}]},
      {"file":"/usr/lib/mesos/modules/liblogrotate_container_logger.so","modules":[
        {"name":"org_apache_mesos_LogrotateContainerLogger","parameters":[
          {"key":"launcher_dir","value":"/usr/libexec/mesos"},
          {"key":"max_stdout_size","value":"1GB"},
          {"key":"logrotate_stderr_options","value":"rotate 3\ncompress"}]}]}]})");
  ASSERT_TRUE(options) << options.error().message;
  EXPECT_TRUE(options->enabled);
  EXPECT_EQ(options->output.size_max, 1ULL << 30);
  EXPECT_EQ(options->errors.size_max, 10ULL << 20);
  EXPECT_EQ(options->errors.options, "rotate 3\ncompress");
}

TEST(ContainerLogger, nothing_is_moved_aside_unless_it_is_asked_for) {
  EXPECT_FALSE(rotation_from("", "")->enabled);
  EXPECT_FALSE(rotation_from("com_example_Logger", ""));
  EXPECT_FALSE(rotation_from(logger, "no json"));
  const auto wrong = rotation_from(logger, R"({"libraries":[{"modules":[
      {"name":"org_apache_mesos_LogrotateContainerLogger","parameters":[
        {"key":"max_stdout_size","value":"much"}]}]}]})");
  ASSERT_FALSE(wrong);
  EXPECT_EQ(wrong.error().message,
            "--modules: max_stdout_size: \"much\" is not a size such as 10MB");
}

}  // namespace
}  // namespace synod::cli
