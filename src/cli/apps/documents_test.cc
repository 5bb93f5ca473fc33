#include "cli/apps/documents.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "platform/yaml/yaml.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// All documents in one line, or what is wrong.
std::string read(const std::string& text, const std::string& name = "f.yaml") {
  const auto documents = parse_documents(text, name);
  if (!documents) {
    return documents.error().message;
  }
  std::string all;
  for (const Json& document : *documents) {
    all += (all.empty() ? "" : " ") + json::to_string(document);
  }
  return all;
}

std::string apps_of_text(const std::string& text) {
  const auto documents = parse_documents(text, "f.yaml");
  EXPECT_TRUE(documents) << documents.error().message;
  const auto apps = specs_in(std::make_shared<SpecFile>(SpecFile{"f.yaml", text, *documents}));
  std::string all;
  for (const Spec& app : apps ? *apps : std::vector<Spec>()) {
    all += (all.empty() ? "" : " ") + json::to_string(app.json);
  }
  return apps ? all : apps.error().message;
}

TEST(Yaml, plain_words_are_what_all_readers_take_them_for_or_refused) {
  const std::pair<const char*, const char*> cases[] = {
      {"a: 1", R"({"a":1})"},
      {"a: -7.50", R"({"a":-7.5})"},
      {"a: 1e3", R"({"a":1000.0})"},
      {"a: +5", R"({"a":5})"},
      {"a: 0x1F", R"({"a":31})"},
      {"a: 0", R"({"a":0})"},
      {"a: true", R"({"a":true})"},
      {"a: ~", R"({"a":null})"},
      {"a:", R"({"a":null})"},
      {"a: 1.2.3", R"({"a":"1.2.3"})"},
      {"a: 2026-12-21", R"({"a":"2026-12-21"})"},
      {"a: .inf", R"({"a":".inf"})"},
      {"a: -", "line 1, column 4: block sequence entries are not allowed in this context"},
      {"a: 'no'", R"({"a":"no"})"},
      {"a: !!str 8080", R"({"a":"8080"})"},
      {"a: !!int x", "line 1, column 4: x is no int"},
      {"a: !!binary eA==", "line 1, column 4: the tag tag:yaml.org,2002:binary is not supported"},
      {"a: no",
       "line 1, column 4: no is false to some readers of YAML and text to others: write false, or "
       "\"no\""},
      {"b: 1\na:  On",
       "line 2, column 5: On is true to some readers of YAML and text to others: write true, or "
       "\"On\""},
      {"a: 0777",
       "line 1, column 4: 0777 is octal to some readers of YAML and not to others: write the "
       "number in decimal, or \"0777\""},
      {"a: 12:30",
       "line 1, column 4: 12:30 is a number to some readers of YAML and text to others: write the "
       "number in decimal, or \"12:30\""},
      {"a: 1_000",
       "line 1, column 4: 1_000 is a number to some readers of YAML and text to others: write the "
       "number in decimal, or \"1_000\""},
      {"a: 8080:80", R"({"a":"8080:80"})"},
      {"a: 10.0.0.1:80", R"({"a":"10.0.0.1:80"})"},
  };
  for (const auto& [text, expected] : cases) {
    EXPECT_EQ(read(text), expected) << text;
  }
}

TEST(Yaml, what_holds_text_alone_is_taken_as_written) {
  EXPECT_EQ(read("env: {PORT: 8080, DEBUG: no, MODE: 0777, T: 12:30, V: 1.10, E: ''}\n"
                 "args: [--port, 80, yes]\nlabels:\n  a: 1e3\n"),
            R"({"env":{"PORT":"8080","DEBUG":"no","MODE":"0777","T":"12:30","V":"1.10","E":""},)"
            R"("args":["--port","80","yes"],"labels":{"a":"1e3"}})");
}

TEST(Yaml, aliases_merge_and_are_bounded) {
  EXPECT_EQ(read("x-base: &b {cpus: 1, mem: 32}\na: {<<: *b, mem: 64}\nb: *b"),
            R"({"x-base":{"cpus":1,"mem":32},"a":{"mem":64,"cpus":1},"b":{"cpus":1,"mem":32}})");
  std::string bomb = "a0: &a0 [x, x, x, x, x, x, x, x, x]\n";
  for (int i = 1; i < 12; ++i) {
    const std::string before = "*a" + std::to_string(i - 1);
    bomb += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [" + before;
    for (int j = 0; j < 8; ++j) {
      bomb += ", " + before;
    }
    bomb += "]\n";
  }
  EXPECT_NE(read(bomb).find("its aliases expand to too much"), std::string::npos);
  std::string tower = "a0: &a0 x\n";
  for (int i = 1; i < 1000; ++i) {
    tower += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [*a" + std::to_string(i - 1) +
             "]\n";
  }
  EXPECT_NE(read(tower).find("document_depth"), std::string::npos);
  EXPECT_NE(read(std::string(100'000, '[')).find("document_depth"), std::string::npos);
  EXPECT_EQ(read("a: &a [*a]"), "line 1, column 8: *a is not defined before it is used");
  EXPECT_EQ(read("a: {<<: [[]]}"), "line 1, column 10: << can only merge maps");
}

TEST(Yaml, mistakes_are_shown_where_they_are) {
  const std::pair<const char*, const char*> cases[] = {
      {"a: 1\nb: 2\na: 3", "line 3, column 1: a is defined twice"},
      {"a:\n\tb: 1", "line 2, column 1: a tab; YAML is indented by spaces"},
      {"cmd: echo a: b",
       "line 1, column 12: mapping values are not allowed in this context; text with such "
       "characters needs quotes"},
      {"? [1]\n: 2", "line 1, column 3: a name must be text"},
      {"a: 1\nb: \xe4", "line 2, column 4: not UTF-8; save the file as UTF-8"},
  };
  for (const auto& [text, expected] : cases) {
    EXPECT_EQ(read(text), expected) << text;
  }
}

TEST(Documents, forms_and_encodings_that_people_save) {
  const std::string app = R"({"id":"/web"})";
  EXPECT_EQ(read("id: /web\r\n# why\r\n"), app);
  EXPECT_EQ(read("\xef\xbb\xbfid: /web"), app);
  EXPECT_EQ(read("\xef\xbb\xbf" + app, "f.json"), app);
  EXPECT_EQ(read("id: /a\n---\n---\nid: /b\n...\n"), R"({"id":"/a"} {"id":"/b"})");
  EXPECT_EQ(read("{id: /web}", "-"), app);
  EXPECT_EQ(read("id: /web", "-"), app);
  EXPECT_EQ(read("id: /web", "F.JSON").substr(0, 14), "JSON at byte 0");
  std::string little = "\xff\xfe";
  std::string big = "\xfe\xff";
  for (const char c : app) {
    little += c;
    little += '\0';
    big += '\0';
    big += c;
  }
  EXPECT_EQ(read(little, "f.json"), app);
  EXPECT_EQ(read(big, "f.json"), app);
  const std::string face = std::string("\xff\xfe\"\0\x3d\xd8\0\xde\"\0", 10);
  const auto text = parse_documents(face, "f.json");
  ASSERT_TRUE(text) << text.error().message;
  EXPECT_EQ(text->front().as_string(), "\xf0\x9f\x98\x80");
  EXPECT_EQ(read(little.substr(2), "f.json"),
            "line 1, column 2: not UTF-8; save the file as UTF-8");
}

TEST(Documents, apps_are_found_wherever_marathon_puts_them) {
  EXPECT_EQ(apps_of_text("id: web"), R"({"id":"/web"})");
  EXPECT_EQ(apps_of_text("[{id: a}, {app: {id: b}}]"), R"({"id":"/a"} {"id":"/b"})");
  EXPECT_EQ(apps_of_text("x-note: 1\napps: [{id: a}]"), R"({"id":"/a"})");
  EXPECT_EQ(apps_of_text("id: /shop\n"
                         "groups:\n"
                         "- {id: web, dependencies: [../db], apps: [{id: front}]}\n"
                         "- {id: db, apps: [{id: mongo}]}\n"),
            R"({"id":"/shop/db/mongo"} {"id":"/shop/web/front","dependencies":["/shop/db"]})");
  EXPECT_EQ(apps_of_text("apps: [{id: a}]\npods: [{id: p}]"),
            "f.yaml:2: pods is not supported beside apps and groups");
  EXPECT_EQ(apps_of_text("id: 7"), "f.yaml:1: the \"id\" of an app must be text, not 7");
  EXPECT_EQ(apps_of_text("cmd: x"), "f.yaml:1: an app has no \"id\"");
  EXPECT_EQ(apps_of_text("id: a\n---\nid: /a"), "f.yaml:3: a is defined twice");
  EXPECT_EQ(apps_of_text(""), "f.yaml: contains no app");
  EXPECT_EQ(apps_of_text("just text"), "f.yaml:1: an app was expected, not \"just text\"");
}

Json random_value(std::mt19937& random, int depth) {
  const auto below = [&random](std::size_t n) { return static_cast<std::uint32_t>(random() % n); };
  switch (below(depth > 0 ? 8 : 6)) {
    case 0: return Json();
    case 1: return below(2) == 0;
    case 2: return static_cast<std::int64_t>(random()) - (std::int64_t{1} << 31);
    case 3: return static_cast<double>(random()) / 1024;
    case 6: {
      Json list = Json::array();
      for (std::uint32_t i = below(4); i > 0; --i) {
        list.push(random_value(random, depth - 1));
      }
      return list;
    }
    case 7: {
      Json object = Json::object();
      for (std::uint32_t i = below(4); i > 0; --i) {
        object.set("k" + std::to_string(i), random_value(random, depth - 1));
      }
      return object;
    }
    default: {
      std::string text;
      for (std::uint32_t i = below(6); i > 0; --i) {
        constexpr std::string_view some = "ab 0:#-{}[]'\"\\\n\t&*!|>%@,?~";
        text += some[below(some.size())];
      }
      return text;
    }
  }
}

// YAML holds all of JSON; and whatever else a file holds is read or refused.
TEST(Yaml, json_is_yaml_and_nonsense_is_survived) {
  std::mt19937 random(7);
  for (int i = 0; i < 300; ++i) {
    const Json value = Json::object({{"a", random_value(random, 4)}});
    for (std::string text : {json::to_string(value), json::to_pretty_string(value)}) {
      const auto read_back = parse_yaml(text);
      ASSERT_TRUE(read_back) << read_back.error().message << "\n" << text;
      ASSERT_EQ(read_back->front(), value) << text;
      for (int j = 0; j < 3; ++j) {
        constexpr std::string_view signs = "{}[]:,&*!|>-#\n \t\"'%?a0\x80";
        text[random() % text.size()] = signs[random() % signs.size()];
        (void)parse_documents(text, "f.yaml");
      }
    }
  }
}

TEST(Apps, know_their_lines_whatever_their_order) {
  const std::string text =
      "id: shop\napps:\n- id: web\n  dependencies: [db]\n  cpu: 1\n- id: db\n\n  memory: 1\n";
  const auto apps = specs_in(
      std::make_shared<SpecFile>(SpecFile{"f.yaml", text, *parse_documents(text, "f.yaml")}));
  ASSERT_EQ(apps->front().name(), "shop/db");
  EXPECT_EQ(apps->front().location_of({"memory"}), "f.yaml:8");
  EXPECT_EQ(apps->back().location_of({"cpu"}), "f.yaml:5");
  EXPECT_EQ(apps_of_text("id: shop\napps: []\ngrups: [1]"),
            "f.yaml:3: grups is not supported beside apps and groups; did you mean \"groups\"?");
}

Spec spec_of(const std::string& id, const std::vector<std::string>& dependencies) {
  Spec spec;
  spec.json = Json::object(
      {{"id", id}, {"dependencies", Json::Array(dependencies.begin(), dependencies.end())}});
  return spec;
}

TEST(Apps, the_first_that_waits_for_no_other_comes_next) {
  const std::vector<std::string> names = {"/a/1", "/a/2", "/a/b/1", "/a-1",
                                          "/b",   "/c/1", "/a",     "/c"};
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    std::vector<Spec> left;
    for (std::size_t i = 0; i < 6; ++i) {
      std::vector<std::string> dependencies(random() % 3);
      std::ranges::generate(dependencies, [&] { return names[random() % names.size()]; });
      left.push_back(spec_of(names[i], dependencies));
    }
    std::ranges::shuffle(left, random);
    const auto is_free = [&left](const Spec& spec) {
      return std::ranges::none_of(left, [&](const Spec& other) {
        return &other != &spec &&
               std::ranges::any_of(spec.json["dependencies"].items(), [&](const Json& id) {
                 return ("/" + other.name() + "/").starts_with(std::string(id.as_string()) + "/");
               });
      });
    };
    for (const Spec& spec : in_dependency_order(left)) {
      auto next = std::ranges::find_if(left, is_free);
      next = next == left.end() ? left.begin() : next;  // a circle
      ASSERT_EQ(spec.name(), next->name()) << "seed " << seed;
      left.erase(next);
    }
    EXPECT_TRUE(left.empty());
  }
}

TEST(Apps, a_long_chain_is_ordered_at_once) {
  std::vector<Spec> chain(20'000);
  for (std::size_t i = 0; i < chain.size(); ++i) {
    chain[i] = spec_of("/a" + std::to_string(i), {"/a" + std::to_string(i + 1)});
  }
  EXPECT_EQ(in_dependency_order(std::move(chain)).front().name(), "a19999");
}

TEST(Apps, sizes_may_have_units) {
  EXPECT_EQ(apps_of_text("id: /a\nmem: 1GB\ndisk: 512 MB\nresourceLimits: {mem: 2GiB}"),
            R"({"id":"/a","mem":1024.0,"disk":512.0,"resourceLimits":{"mem":2048.0}})");
  EXPECT_EQ(apps_of_text("id: /a\nmem: 64\nresourceLimits: {mem: unlimited}"),
            R"({"id":"/a","mem":64,"resourceLimits":{"mem":"unlimited"}})");
  EXPECT_EQ(apps_of_text("id: /a\nmem: 1XB"),
            "f.yaml:2: a: mem: \"1XB\" is not a size such as 128 (MiB), 512MB or 2GB");
}

}  // namespace
}  // namespace synod::cli
