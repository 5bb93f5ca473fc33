// The catalog against what the commands really declare.
#include "server/config/catalog.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "platform/base/text/strings.h"
#include "server/config/flags.h"
#include "server/config/help.h"
#include "server/config/verbs.h"

namespace synod::cli {
namespace {

std::vector<const CommandInfo*> listed_commands() {
  std::vector<const CommandInfo*> all;
  for (const CommandGroup& group : command_groups()) {
    for (const CommandInfo& command : group.commands) {
      all.push_back(&command);
    }
  }
  return all;
}

TEST(Catalog, each_name_leads_to_one_command_and_each_command_is_listed) {
  std::set<std::string> names = {
      "bind",        "userns",         "filter-layer",  "complete",        "dataplane",
      "executor",    "keep",           "node-role",     "sentinel",        "shim",
      "supervise",   "exchange-paths", "export-volume", "restart-in-turn", "node-backup",
      "mount-share", "restore-marker", "connect-port",  "debug-config",    "move-command"};
  for (const CommandInfo* command : listed_commands()) {
    for (const std::string& name : split_words(command->names)) {
      EXPECT_TRUE(names.insert(name).second) << name;
      ASSERT_NE(find_main(name), nullptr) << name;
      EXPECT_EQ(usage_of(find_main(name)).command, command) << name;
    }
  }
  for (const Command& command : commands()) {
    EXPECT_TRUE(names.contains(std::string(command.name))) << command.name;
  }
}

void expect_flags_exist(std::string_view examples, const Usage& usage) {
  EXPECT_FALSE(examples.empty()) << usage.name;
  for (const std::string_view line : text::split(examples, '\n')) {
    for (const std::string_view word : text::fields(line.substr(0, line.find(" -- ")))) {
      const auto is_it = [word](const FlagInfo& flag) { return flag.name == word; };
      EXPECT_TRUE(!word.starts_with("--") || std::ranges::any_of(usage.flags, is_it)) << line;
    }
  }
}

TEST(Catalog, examples_use_flags_that_exist) {
  for (const CommandInfo* command : listed_commands()) {
    const CommandMain main = find_main(first_name(command->names));
    expect_flags_exist(command->example, usage_of(main));
    for (const VerbInfo& verb : command->verbs) {
      const Usage usage = usage_of(main, first_name(verb.names));
      EXPECT_EQ(usage.verb, &verb) << command->names << " " << verb.names;
      expect_flags_exist(verb.example, usage);
    }
  }
}

TEST(Catalog, ls_and_list_and_rm_and_remove_come_in_pairs) {
  for (const CommandInfo* command : listed_commands()) {
    EXPECT_EQ(find_verb(*command, "ls"), find_verb(*command, "list")) << command->names;
    EXPECT_EQ(find_verb(*command, "rm"), find_verb(*command, "remove")) << command->names;
  }
}

TEST(Catalog, the_help_of_a_verb_has_its_own_flags_with_their_types) {
  const std::string run = help_text(usage_of(find_main("job"), "run"));
  EXPECT_NE(run.find("Usage: synod job run [FLAGS] NAME"), std::string::npos) << run;
  EXPECT_NE(run.find("--cron SCHEDULE"), std::string::npos) << run;
  EXPECT_NE(run.find("-o, --output text|json"), std::string::npos) << run;
  EXPECT_EQ(run.find("--stop "), std::string::npos) << run;
  EXPECT_NE(help_text(usage_of(find_main("job"), "remove")).find("--stop"), std::string::npos);
}

// The words that the command then sees, or the error.
std::string resolved(std::string_view command, std::string_view typed) {
  std::vector<std::string> words = split_words(typed);
  if (const auto error = resolve_verb(*find_command(command), &words)) {
    return error->message;
  }
  std::string all;
  for (const std::string& word : words) {
    all += "<" + word + ">";
  }
  return all;
}

TEST(Verbs, aliases_become_the_first_name) {
  EXPECT_EQ(resolved("token", "revoke 7"), "<end><7>");
  EXPECT_EQ(resolved("secret", "rollback /a/b"), "<back></a/b>");
  EXPECT_EQ(resolved("zk", "list /"), "<ls></>");
  EXPECT_EQ(resolved("acl", "ls"), "");
  EXPECT_EQ(resolved("acl", ""), "");
}

TEST(Verbs, arguments_are_counted) {
  EXPECT_EQ(resolved("token", ""), "a verb is required");
  EXPECT_EQ(resolved("token", "revok"), "unknown verb \"revok\"; did you mean \"revoke\"?");
  EXPECT_EQ(resolved("acl", "grant ann see"), "missing argument PATH");
  EXPECT_EQ(resolved("zk", "create /a"), "<create></a>");
  EXPECT_EQ(resolved("zk", "create /a b c"), "unexpected argument \"c\"");
  EXPECT_EQ(resolved("job", "rm a b c"), "<rm><a><b><c>");
  EXPECT_EQ(resolved("job", "run a"), "<run><a>");
  EXPECT_EQ(resolved("job", "run a true"), "unexpected argument \"true\"");
}

}  // namespace
}  // namespace synod::cli
