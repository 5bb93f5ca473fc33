// ignored_input.txt lists all input that Synod accepts without effect. Nothing rewrites it: a name
// may join only if ignoring it changes no data, image, exposure, schedule or placement.
#include <gmock/gmock.h>

#include <fstream>
#include <map>
#include <set>

#include "coordination/coordinator/config/keys.h"
#include "orchestration/compose/keys.h"
#include "platform/base/text/strings.h"
#include "server/config/flags.h"
#include "server/config/help.h"
#include "server/etcd/flag_table.h"

namespace synod {
namespace {

using Names = std::map<std::string, std::set<std::string>>;  // by the kind of input

Names listed() {
  Names names;
  std::string kind;
  std::ifstream file("test/ignored/ignored_input.txt");
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('[')) {
      kind = text::trim(line, "[]");
    } else if (!line.starts_with('#')) {
      for (const std::string_view name : text::fields(line)) {
        names[kind].emplace(name);
      }
    }
  }
  return names;
}

Names in_the_program() {
  Names names;
  for (const compose::Key& key : compose::all_keys()) {
    if (key.support == compose::Support::ignored) {
      names["compose"].emplace(key.path);
    }
  }
  for (const coordinator::KeyGroup& group : coordinator::key_groups()) {
    for (const std::string_view name : text::fields(group.names)) {
      if (group.fate == coordinator::KeyFate::without_effect) {
        names["zoo.cfg"].emplace(name);
      }
    }
  }
  for (const char* kind : {"master", "agent"}) {
    for (const cli::FlagInfo& flag : cli::usage_of(cli::find_main(kind)).flags) {
      if (flag.ignored) {
        names[kind].insert(flag.name);
      }
    }
  }
  for (const std::string_view name : cli::ignored_etcd_flags()) {
    names["etcd"].emplace(name);
  }
  return names;
}

TEST(IgnoredInput, is_what_the_list_says) {
  Names wanted = listed();
  for (const auto& [kind, names] : in_the_program()) {
    EXPECT_THAT(names, testing::ContainerEq(wanted[kind])) << kind;
  }
}

}  // namespace
}  // namespace synod
