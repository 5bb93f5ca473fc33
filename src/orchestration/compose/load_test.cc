#include "orchestration/compose/load.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "orchestration/compose/env_file.h"
#include "orchestration/compose/project_for_tests.h"
#include "orchestration/compose/scalars.h"
#include "platform/base/prng.h"

namespace synod::compose {
namespace {

using testing::HasSubstr;
using Cases = std::vector<std::pair<std::string, std::string>>;

// One key of the service `a`, or the error.
std::string loaded(const TestProject& test, const std::string& key) {
  const auto project = test.load();
  return project ? flow(project->model["services"]["a"][key]) : project.error().message;
}

std::string random_text(Prng& prng, std::string_view alphabet) {
  std::string text;
  for (std::uint64_t n = prng.below(10); n > 0; --n) {
    text += alphabet[prng.below(alphabet.size())];
  }
  return text;
}

TEST(ComposeVariables, each_operator_tells_unset_empty_and_set_apart) {
  const Variables variables = {{"E", ""}, {"S", "v"}};
  for (const auto& [text, wanted] : Cases{{"$U|$E|$S|${S}x", "||v|vx"},
                                          {"${U:-x}${E:-x}${S:-x}", "xxv"},
                                          {"${U-x}|${E-x}|${S-x}", "x||v"},
                                          {"${U:+x}|${E:+x}|${S:+x}", "||x"},
                                          {"${U+x}|${E+x}|${S+x}", "|x|x"},
                                          {"${E?no}${S:?no}", "v"},
                                          {"${U:-${E:-{c}}}", "{c}"},
                                          {"$$S $1 $ $$$S", "$S $1 $ $v"},
                                          {"${E:?say it}", "the variable E is required: say it"}}) {
    const auto expanded = Interpolator().expand(text, lookup_in(variables));
    EXPECT_EQ(expanded ? *expanded : expanded.error().message, wanted) << text;
  }
  for (const char* text : {"${bad", "${}", "${1}", "${S:}", "${S/a/b}"}) {
    EXPECT_FALSE(Interpolator().expand(text, lookup_in(variables))) << text;
  }
}

TEST(ComposeProperties, escaped_text_and_inserted_values_come_out_as_they_went_in) {
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    Prng prng(seed);
    const Variables variables = {{"V", random_text(prng, "$V{}:-? a\\\"'#\n")}};
    const std::string& value = variables.at("V");
    std::string escaped;
    std::string in_quotes;
    std::string as_word;
    for (const char c : value) {
      escaped += c == '$' ? "$$" : std::string{c};
      in_quotes += c == '$' || c == '"' || c == '\\' ? std::string{'\\', c} : std::string{c};
      as_word += c == '\'' ? "'\\''" : std::string{c};
    }
    Interpolator interpolator;
    EXPECT_EQ(*interpolator.expand(escaped + " ${V}", lookup_in(variables)), value + " " + value);
    const auto read = parse_env_file("A=\"" + in_quotes + "\" # c\nB=$A\n", ".env",
                                     lookup_in(variables), &interpolator);
    EXPECT_EQ(*read, (Variables{{"A", value}, {"B", value}})) << seed;
    EXPECT_THAT(*split_command("x '" + as_word + "' \"" + in_quotes + "\""),
                testing::ElementsAre("x", value, value));
  }
}

TEST(ComposeProperties, durations_and_sizes_add_up) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    Prng prng(seed);
    const std::int64_t a = prng.between(0, 999);
    const std::int64_t b = prng.between(0, 999);
    EXPECT_EQ(read_milliseconds(fmt::format("{}h{}.{:03}s{}ms", a, b, a, b)),
              a * 3'600'000 + b * 1000 + a + b);
    EXPECT_EQ(read_bytes(fmt::format("{}.5 MiB", a)), a * 1'048'576 + 524'288);
  }
  for (const char* text : {"", "5", "s", "1.2.3s", "-1s", "99999999999999999999h"}) {
    EXPECT_FALSE(read_milliseconds(text)) << text;
  }
}

TEST(ComposeProperties, an_override_file_is_the_same_as_extends_and_as_a_model_of_maps) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    Prng prng(seed);
    Variables model;
    const auto service = [&] {
      const bool as_list = prng.chance(1, 2);
      std::vector<std::string> entries;
      for (const std::string name : {"A", "B", "C"}) {
        if (prng.chance(1, 2)) {
          model[name] = "v" + random_text(prng, "ab=");
          entries.push_back(name + (as_list ? "=" : ": ") + model[name]);
        }
      }
      return fmt::format("image: x, ports: ['{}:80'], volumes: ['/{}:/{}'], environment: {}{}{}",
                         1 + prng.below(3), prng.below(3), prng.below(2), as_list ? '[' : '{',
                         fmt::join(entries, ", "), as_list ? ']' : '}');
    };
    const std::string base = service();
    const std::string top = service();
    TestProject files("services: {a: {" + base + "}}");
    files.files.contents["/p/compose.override.yaml"] = "services: {a: {" + top + "}}";
    files.options.files = {"."};
    const TestProject extends("services: {b: {" + base + "}, a: {extends: b, " + top + "}}");
    for (const char* key : {"ports", "volumes", "environment"}) {
      EXPECT_EQ(loaded(files, key), loaded(extends, key)) << seed;
    }
    const auto project = files.load();
    Variables merged;
    for (const Node& variable : project->model["services"]["a"]["environment"].children) {
      merged[variable.key] = variable.text;
    }
    EXPECT_EQ(merged, model) << seed;
  }
}

TEST(ComposeLoad, short_forms_become_long_ones) {
  for (const auto& [written, wanted] : Cases{
           {"ports: ['127.0.0.1:1-2:3-4/udp']",
            "[{target: 3, protocol: udp, published: 1, host_ip: 127.0.0.1}, "
            "{target: 4, protocol: udp, published: 2, host_ip: 127.0.0.1}]"},
           {"volumes: ['../x:/y/:ro']",
            "[{type: bind, target: /y, source: /x, bind: {create_host_path: true}, read_only: "
            "true}]"},
           {"command: sh -c \"a && b\"", "[sh, -c, a && b]"},
           {"environment: {A: 012, B: 1.50, C: yes, D: '012', E: 1e6, F: 12:30}",
            "{A: 10, B: 1.5, C: yes, D: 012, E: 1e+06, F: 12:30}"},
           {"healthcheck: {test: up, interval: 1m30s}", "{test: [CMD-SHELL, up], interval: 90000}"},
           {"ulimits: {nofile: 5}", "{nofile: {soft: 5, hard: 5}}"}}) {
    const TestProject test("services:\n  a:\n    image: x\n    " + written);
    EXPECT_EQ(loaded(test, written.substr(0, written.find(':'))), wanted);
  }
}

TEST(ComposeLoad, a_file_with_an_unknown_option_of_a_volume_still_loads_for_down) {
  const TestProject test("services: {a: {image: x, volumes: ['v:/v:roz,nocopy']}}\nvolumes: {v: }");
  EXPECT_EQ(loaded(test, "volumes"),
            "[{type: volume, target: /v, source: v, options: unknown, volume: {nocopy: true}}]");
}

TEST(ComposeLoad, errors_name_file_line_and_key) {
  for (const auto& [written, wanted] : Cases{
           {"enviroment: []",
            "compose.yaml:4: services.a.enviroment: is not a key of Compose "
            "files; did you mean \"environment\"?"},
           {"command: a | b", "services.a.command: no shell runs this command"},
           {"stop_grace_period: 5", "must be a duration with a unit"},
           {"depends_on: [b]", "services.a.depends_on.b: there is no such service"},
           {"depends_on: [a]", "leads into a cycle"},
           {"extends: a", "leads back to itself"},
           {"volumes: ['d:/d']", "\"d\" is not defined under the top-level key volumes"},
           {"ports: ['1-60000']", "app_ports"},
           {"env_file: none", "services.a.env_file: none: no such file"},
           {"user: ${U:?who}", "compose.yaml:4: services.a.user: the variable U is required: who"},
           {"image: y", "line 4, column 5: image is defined twice"}}) {
    EXPECT_THAT(loaded(TestProject("services:\n  a:\n    image: x\n    " + written), "image"),
                HasSubstr(wanted));
  }
  EXPECT_THAT(loaded(TestProject("include: [compose.yaml]"), ""),
              HasSubstr("leads back to itself"));
}

TEST(ComposeLoad, tags_remove_and_replace) {
  TestProject test("services: {a: {image: x, dns: [a], cap_add: [A], environment: {A: a, B: b}}}");
  test.files.contents["/p/more.yaml"] =
      "services: {a: {dns: !override [b], cap_add: !reset [], environment: {A: !reset null}}}";
  test.options.files.emplace_back("more.yaml");
  EXPECT_EQ(loaded(test, "dns") + loaded(test, "cap_add") + loaded(test, "environment"),
            "[b]~{B: b}");
}

TEST(ComposeLoad, the_environment_wins_over_dot_env_and_included_projects_have_their_own) {
  TestProject test("include: [sub/c.yaml]\nservices: {b: {image: $A$B$C}}");
  test.files.contents["/p/.env"] =
      "\xef\xbb\xbf"
      "A=file\r\nexport B = 'two words' # c\r\n";
  test.files.contents["/p/sub/.env"] = "B=inner\rC=hunter2";
  test.files.contents["/p/sub/c.yaml"] = "services: {a: {image: $A/$B/$C, build: .}}";
  test.options.environment = {{"A", "outer"}};
  EXPECT_EQ(loaded(test, "image") + loaded(test, "build"),
            "outer/two words/hunter2{context: /p/sub}");
  const auto project = test.load();
  EXPECT_EQ(project->model["services"]["b"]["image"].text, "outertwo words");
  EXPECT_THAT(project->warnings, testing::ElementsAre(HasSubstr("C is not set")));
  EXPECT_EQ(without_values(*project, "a:hunter2@b hunter22"), "a:${C}@b hunter22");
  EXPECT_EQ(without_values(*project, "/p/hunter2 hunter2", {"/p/hunter2"}), "/p/hunter2 ${C}");
}

TEST(ComposeLoad, compose_file_lists_the_files_of_a_directory) {
  TestProject test("services: {a: {image: base}}");
  test.files.contents["/p/compose.override.yaml"] = "services: {a: {image: override}}";
  test.files.contents["/p/a:b.yaml"] = "services: {a: {image: colon}}";
  test.files.contents["/p/sub/prod.yaml"] = "services: {a: {image: prod$A$B}}";
  test.files.contents["/p/sub/.env"] = "A=-inner\nB=-inner";
  test.files.contents["/p/.env"] = "A=-outer\nCOMPOSE_FILE=compose.yaml:sub/prod.yaml";
  EXPECT_EQ(loaded(test, "image"), "base");
  EXPECT_THAT(test.load()->warnings, testing::ElementsAre(HasSubstr("COMPOSE_FILE is not used")));
  test.options.files = {"."};
  EXPECT_EQ(loaded(test, "image"), "prod-outer");
  test.options.environment = {{"COMPOSE_FILE", "sub/prod.yaml"}};
  EXPECT_EQ(loaded(test, "image"), "prod-outer-inner");
  EXPECT_EQ(test.load()->name, "sub");
  test.options.environment = {{"COMPOSE_FILE", "compose.yaml;a:b.yaml"},
                              {"COMPOSE_PATH_SEPARATOR", ";"}};
  EXPECT_EQ(loaded(test, "image"), "colon");
  // A directory that is named counts more than the environment.
  test.options = {{"/p"}, "/elsewhere", {{"COMPOSE_FILE", "/p/compose.yaml"}}};
  EXPECT_EQ(loaded(test, "image"), "prod-outer");
}

TEST(ComposeLoad, profiles_enable_services) {
  TestProject test("services: {a: {image: x, depends_on: [b]}, b: {image: x, profiles: [p]}}");
  EXPECT_THAT(loaded(test, "image"), HasSubstr("no chosen profile enables"));
  test.files.contents["/p/.env"] = "COMPOSE_PROFILES=o,p";
  EXPECT_EQ(loaded(test, "image"), "x");
}

TEST(ComposeLoad, a_few_lines_cannot_stand_for_gigabytes) {
  TestProject variables("services: {a: {image: x}}");
  std::string& dot_env = variables.files.contents["/p/.env"];
  dot_env = "A=" + std::string(1000, 'x') + "\n";
  for (int i = 0; i < 40; ++i) {
    dot_env += "A=$A$A\n";
  }
  EXPECT_THAT(loaded(variables, "image"), HasSubstr("limit document_size"));
  // Each level has other variables on each way to it.
  TestProject includes("include: [0]");
  for (int i = 0; i < 40; ++i) {
    includes.files.contents[fmt::format("/p/{}", i)] = fmt::format(
        "include: [{0}, {{path: {0}, env_file: {0}.env}}]\n#{1}", i + 1, std::string(100'000, 'x'));
    includes.files.contents[fmt::format("/p/{}.env", i + 1)] = fmt::format("V{}=1", i);
  }
  includes.files.contents["/p/40"] = "services: {}";
  EXPECT_THAT(loaded(includes, "image"), HasSubstr("document_size"));
}

TEST(ComposeLoad, a_file_that_is_included_twice_is_loaded_once) {
  TestProject test("include: [0]");
  for (int i = 0; i < 30; ++i) {
    test.files.contents[fmt::format("/p/{}", i)] = fmt::format("include: [{0}, {0}]", i + 1);
  }
  test.files.contents["/p/30"] = "services: {a: {image: x}}";
  EXPECT_EQ(loaded(test, "image"), "x");
}

TEST(ComposeLoad, a_file_is_included_again_with_other_variables) {
  TestProject test("include: [one/c.yaml, two/c.yaml]");
  test.files.contents["/p/one/c.yaml"] = "include: [../shared.yaml]";
  test.files.contents["/p/two/c.yaml"] = "include: [../shared.yaml]";
  test.files.contents["/p/one/.env"] = "V=one";
  test.files.contents["/p/two/.env"] = "V=two";
  test.files.contents["/p/shared.yaml"] = "services: {a: {image: x, dns: [$V]}}";
  EXPECT_EQ(loaded(test, "dns"), "[two, one]");
}

TEST(ComposeLoad, a_cycle_names_its_files) {
  TestProject test("include: [a.yaml]");
  test.files.contents["/p/a.yaml"] = "include: [sub/b.yaml]";
  test.files.contents["/p/sub/b.yaml"] = "include: [../a.yaml]";
  EXPECT_THAT(loaded(test, ""), HasSubstr("itself: a.yaml -> sub/b.yaml -> a.yaml"));
}

TEST(ComposeLoad, reading_a_file_of_variables_stops_at_the_limit) {
  for (const auto& [key, limit] : Cases{{"env_file: many", "app_variables"},
                                        {"env_file: [{path: many, format: raw}]", "app_variables"},
                                        {"label_file: many", "app_labels"}}) {
    TestProject test("services: {a: {image: x, " + key + "}}");
    std::string& many = test.files.contents["/p/many"];
    for (int i = 0; i <= 5000; ++i) {
      many += fmt::format("V{}=1\n", i);
    }
    many += "this line is not reached";
    EXPECT_THAT(loaded(test, "image"), HasSubstr(limit));
  }
}

TEST(ComposeLoad, app_files_are_not_taken_for_compose_files) {
  EXPECT_TRUE(is_compose_text("services: {}"));
  EXPECT_TRUE(is_compose_text("services:\n\tbroken"));
  EXPECT_FALSE(is_compose_text("id: web\nservices: 1"));
  EXPECT_FALSE(is_compose_text("[{\"id\": \"web\"}]"));
}

}  // namespace
}  // namespace synod::compose
