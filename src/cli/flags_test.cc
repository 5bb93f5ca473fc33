#include "server/config/flags.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "server/config/commands.h"

namespace synod::cli {
namespace {

struct Parsed {
  std::string zk = "default";
  std::int64_t port = 5050;
  bool detach = false;
  std::vector<std::string> attributes;
  Duration timeout = Duration::seconds(10);
  std::vector<std::string> rest;
  std::optional<int> exit;
};

Parsed parse(const std::vector<std::string>& arguments) {
  Parsed p;
  Flags flags("probe", "for this test");
  flags.text("zk", &p.zk, "servers");
  flags.number("port", &p.port, "port");
  flags.toggle("detach", &p.detach, "detach");
  flags.list("attributes", &p.attributes, "attributes");
  flags.duration("timeout", &p.timeout, "how long");
  flags.without_meaning("quorum", "the registry lies in the coordination service");
  flags.command_line("command", &p.rest, "what to run");
  flags.environment_prefix("PROBE_");
  p.exit = flags.parse(arguments);
  return p;
}

TEST(Flags, both_spellings_are_taken) {
  const Parsed p = parse({"--zk=a", "--port", "7", "--detach", "--timeout=2mins"});
  EXPECT_FALSE(p.exit);
  EXPECT_EQ(p.zk, "a");
  EXPECT_EQ(p.port, 7);
  EXPECT_TRUE(p.detach);
  EXPECT_EQ(p.timeout, Duration::seconds(120));
}

TEST(Flags, lists_gather) {
  EXPECT_EQ(parse({"--attributes=a", "--attributes=b"}).attributes,
            (std::vector<std::string>{"a", "b"}));
}

TEST(Flags, everything_after_two_dashes_is_taken_as_it_is) {
  const Parsed p = parse({"--port=7", "--", "sh", "-c", "exit 3", "--detach"});
  EXPECT_FALSE(p.exit);
  EXPECT_EQ(p.rest, (std::vector<std::string>{"sh", "-c", "exit 3", "--detach"}));
  EXPECT_FALSE(p.detach);
}

TEST(Flags, a_command_keeps_its_own_flags) {
  const Parsed p = parse({"--port=7", "sleep", "--detach", "5"});
  EXPECT_FALSE(p.exit);
  EXPECT_EQ(p.rest, (std::vector<std::string>{"sleep", "--detach", "5"}));
}

TEST(Flags, other_words_stand_among_the_flags) {
  Flags flags("probe", "for this test");
  std::vector<std::string> words;
  std::string output;
  bool create = false;
  flags.rest("words", &words, "words");
  flags.text("output", &output, "form");
  flags.toggle("parents,-c", &create, "parents");
  EXPECT_FALSE(flags.parse({"set", "-c", "/x", "--output=json", "-", "--", "-5"}));
  EXPECT_EQ(words, (std::vector<std::string>{"set", "/x", "-", "-5"}));
  EXPECT_EQ(output, "json");
  EXPECT_TRUE(create);
}

// Set for as long as it lives.
class Variable {
 public:
  Variable(const char* name, const char* value) : name_(name) { ::setenv(name, value, 1); }
  ~Variable() { ::unsetenv(name_); }
  Variable(const Variable&) = delete;
  Variable& operator=(const Variable&) = delete;

 private:
  const char* name_;
};

TEST(Flags, the_environment_fills_what_is_absent) {
  const Variable port("PROBE_PORT", "8");
  const Variable detach("PROBE_DETACH", "true");
  const Variable timeout("PROBE_TIMEOUT", "3mins");
  const Variable attributes("PROBE_ATTRIBUTES", "a:b");
  const Variable empty("PROBE_ZK", "");
  const Variable unknown("PROBE_NATIVE_LIBRARY", "/usr/lib/x.so");
  const Parsed p = parse({});
  EXPECT_FALSE(p.exit);
  EXPECT_EQ(p.port, 8);
  EXPECT_TRUE(p.detach);
  EXPECT_EQ(p.timeout, Duration::seconds(180));
  EXPECT_EQ(p.attributes, std::vector<std::string>{"a:b"});
  EXPECT_EQ(p.zk, "default");
  EXPECT_EQ(parse({"--port=9"}).port, 9);
  EXPECT_FALSE(parse({"--detach=false"}).detach);
}

// What `synod NAME` without arguments says before it ends as wrongly used.
std::string complaint_of(std::string_view name) {
  testing::internal::CaptureStderr();
  for (const Command& command : commands()) {
    if (command.name == name) {
      EXPECT_EQ(command.main({}), exit_usage);
    }
  }
  return testing::internal::GetCapturedStderr();
}

TEST(Flags, a_wrong_value_of_the_environment_names_the_variable) {
  const Variable port("PROBE_PORT", "tcp://10.0.0.1:5050");  // as container links set it
  testing::internal::CaptureStderr();
  EXPECT_EQ(parse({}).exit, exit_usage);
  EXPECT_NE(testing::internal::GetCapturedStderr().find(
                "PROBE_PORT: invalid value \"tcp://10.0.0.1:5050\""),
            std::string::npos);
}

TEST(Flags, masters_and_agents_take_what_mesos_takes_from_the_environment) {
  {
    const Variable zk("MESOS_ZK", "zk://127.0.0.1:1");
    EXPECT_EQ(complaint_of("master"),
              "synod master: MESOS_ZK must end with a path, such as /mesos\n");
  }
  const Variable master("MESOS_MASTER", "127.0.0.1:1");
  const Variable work_dir("MESOS_WORK_DIR", "/nowhere");
  const Variable port("MESOS_PORT", "70000");
  EXPECT_EQ(complaint_of("agent"), "synod agent: MESOS_PORT must be between 0 and 65535\n");
}

TEST(Flags, an_unknown_flag_names_the_nearest) {
  testing::internal::CaptureStderr();
  const Parsed p = parse({"--prot=7"});
  EXPECT_EQ(p.exit, exit_usage);
  EXPECT_NE(testing::internal::GetCapturedStderr().find("did you mean --port?"), std::string::npos);
}

TEST(Flags, a_bad_value_is_a_usage_error) {
  EXPECT_EQ(parse({"--port=seven"}).exit, exit_usage);
  EXPECT_EQ(parse({"--timeout=10parsecs"}).exit, exit_usage);
}

// The command's own flags are none of ours.
TEST(Flags, a_bad_value_is_blamed_on_its_own_flag) {
  testing::internal::CaptureStderr();
  EXPECT_EQ(parse({"--port=seven", "python3", "--version"}).exit, exit_usage);
  const std::string said = testing::internal::GetCapturedStderr();
  EXPECT_NE(said.find("--port: invalid value \"seven\""), std::string::npos) << said;
  EXPECT_EQ(said.find("--version"), std::string::npos) << said;
}

TEST(Flags, a_value_may_lie_in_a_file) {
  const std::string path = testing::TempDir() + "flag_value.txt";
  std::ofstream(path) << "\xef\xbb\xbf"
                      << "cpus:2;mem:1024\r\n";
  EXPECT_EQ(parse({"--zk=file://" + path}).zk, "cpus:2;mem:1024");
  testing::internal::CaptureStderr();
  EXPECT_EQ(parse({"--zk", "file:///no/such/file"}).exit, exit_usage);
  const std::string said = testing::internal::GetCapturedStderr();
  EXPECT_NE(said.find("--zk: /no/such/file cannot be read"), std::string::npos) << said;
}

TEST(Flags, sizes_have_units_as_people_type_them) {
  const auto mib = [](const std::string& text) { return parse_mebibytes(text).value_or(-1); };
  EXPECT_EQ(mib("128"), 128);
  EXPECT_EQ(mib("1GB"), 1024);
  EXPECT_EQ(mib("128Mi"), 128);
  EXPECT_EQ(mib("1.5g"), 1536);
  EXPECT_EQ(mib("512 MiB"), 512);
  EXPECT_EQ(mib("512kb"), 0.5);
  EXPECT_EQ(mib("1048576B"), 1);
  for (const char* wrong : {"", "GB", "-1", "1parsec", "nan", "1,5GB", "infinity"}) {
    EXPECT_EQ(mib(wrong), -1) << wrong;
  }
}

TEST(Flags, a_flag_without_meaning_warns_and_goes_on) {
  testing::internal::CaptureStderr();
  EXPECT_FALSE(parse({"--quorum=2"}).exit);
  EXPECT_NE(testing::internal::GetCapturedStderr().find("no effect"), std::string::npos);
}

}  // namespace
}  // namespace synod::cli
