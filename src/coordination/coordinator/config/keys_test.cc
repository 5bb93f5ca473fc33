// testdata/zookeeper_keys.txt has every name that the sources of Apache ZooKeeper read from zoo.cfg
// or from a property of the JVM, taken from its main branch of July 2026.
#include "coordination/coordinator/config/keys.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <sstream>

#include "coordination/coordinator/config/zoo_config.h"

namespace synod::coordinator {
namespace {

constexpr char document[] = "docs/compatibility.md";

std::string read(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

std::vector<std::string> names_in(const KeyGroup& group) {
  std::istringstream words{std::string(group.names)};
  return {std::istream_iterator<std::string>(words), {}};
}

TEST(ZooKeys, every_name_that_zookeeper_knows_has_its_row) {
  std::istringstream names(read(std::string(SYNOD_SOURCE_DIR) + "/testdata/zookeeper_keys.txt"));
  int count = 0;
  for (std::string name; std::getline(names, name); ++count) {
    EXPECT_NE(find_key(name), nullptr) << name;
  }
  EXPECT_GT(count, 166);
}

// The parser takes what the table calls obeyed, whatever it thinks of the value.
TEST(ZooKeys, what_is_obeyed_has_somebody_who_does_it) {
  for (const KeyGroup& group : key_groups()) {
    for (std::string name : names_in(group)) {
      name = name.ends_with(".N") ? name.substr(0, name.size() - 1) + "1" : name;
      EXPECT_EQ(find_key(name), &group) << name << " is there twice";
      const Result<ZooConfig> config = parse_zoo_config("dataDir=/d\n" + name + "=\n");
      const std::string said = config ? config->warning : "";
      EXPECT_EQ(said.find("not known"), std::string::npos) << name;
      EXPECT_EQ(said.find("no effect here: " + name) != std::string::npos,
                group.fate == KeyFate::without_effect)
          << name;
    }
  }
}

// SYNOD_REWRITE=1 writes the rows into the document.
TEST(ZooKeys, the_document_has_the_same_rows) {
  std::string text = read(document);
  for (const KeyFate fate : {KeyFate::obeyed, KeyFate::without_effect, KeyFate::refused}) {
    const std::string rows = key_rows(fate);
    // A table begins behind its head, and ends at the first empty line.
    const std::string head = std::string("<!-- keys ") + "onr"[static_cast<int>(fate)] + " -->\n";
    const std::size_t mark = text.find(head);
    ASSERT_NE(mark, std::string::npos) << document << " lacks " << head;
    const std::size_t rule = text.find("| --- | --- |\n", mark);
    ASSERT_NE(rule, std::string::npos);
    const std::size_t begin = rule + std::string("| --- | --- |\n").size();
    const std::size_t end = text.find("\n\n", begin) + 1;
    if (std::getenv("SYNOD_REWRITE") != nullptr) {
      text.replace(begin, end - begin, rows);
    } else {
      EXPECT_EQ(text.substr(begin, end - begin), rows);
    }
  }
  if (std::getenv("SYNOD_REWRITE") != nullptr) {
    std::ofstream(document) << text;
  }
}

TEST(ZooKeys, a_typing_error_names_what_was_meant) {
  const auto warned = [](const std::string& line) {
    return parse_zoo_config("dataDir=/d\n" + line + "\n").value().warning;
  };
  EXPECT_EQ(warned("maxClientCnxn=7"),
            "these keys are unknown and have no effect: maxClientCnxn (maxClientCnxns?)");
  EXPECT_EQ(warned("zookeeper.letAnySaslUserDoXY=7\nwhatever=1\nleaderServes=no"),
            "these keys are unknown and have no effect: zookeeper.letAnySaslUserDoXY "
            "(letAnySaslUserDoX?), whatever; these keys have no effect here: leaderServes");
  // It may ask for a protection.
  EXPECT_EQ(parse_zoo_config("dataDir=/d\nssl.keystore.location=/k\n").error().message,
            "line 2: ssl.keystore.location: not supported (ssl.keyStore.location?)");
}

TEST(ZooKeys, a_protection_that_is_not_enforced_is_rejected_unless_it_is_off) {
  for (const std::string key :
       {"letAnySaslUserDoX", "ensembleAuthName", "IPAuthenticationProvider.usexforwardedfor",
        "metricsProvider.httpsPort"}) {
    const Result<ZooConfig> config = parse_zoo_config("dataDir=/d\nzookeeper." + key + "=7\n");
    ASSERT_FALSE(config) << key;
    EXPECT_TRUE(config.error().message.starts_with("line 2: " + key + ": not supported: "));
  }
  EXPECT_EQ(parse_zoo_config("dataDir=/d\nmetricsProvider.httpsPort=-1\n").value().warning, "");
}

}  // namespace
}  // namespace synod::coordinator
