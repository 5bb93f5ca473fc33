#include "orchestration/compose/keys.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "orchestration/compose/build.h"
#include "orchestration/compose/deployed/containers.h"
#include "orchestration/compose/project_for_tests.h"
#include "orchestration/compose/support.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

// A service that has one item in each list, for single keys to be added to.
constexpr char base_project[] = R"(
services:
  k:
    image: x
    depends_on: {k2: {condition: service_started}}
    cpu_quota: 50000
    healthcheck: {test: up}
    x-primary-check: {test: up}
    deploy: {replicas: 8, restart_policy: {condition: on-failure}}
    networks: {k: {}}
    devices: [{source: /dev/a}]
    ports: [{target: 1, published: 2}]
    secrets: [{source: k}]
    configs: [{source: k}]
    ulimits: {k: 1}
    volumes: [{type: volume, source: k, target: /t}]
  k2: {image: x}
networks: {k: {}}
volumes: {k: {}}
secrets: {k: {file: a}}
configs: {k: {file: a}}
)";

// The loader's own keys, and those that need company: load_test.cc, translate_test.cc and
// test/system/compose_*.py have them.
bool is_tested_elsewhere(std::string_view path) {
  constexpr std::array parts = {"include",
                                ".extends",
                                ".env_file",
                                ".label_file",
                                ".profiles",
                                ".required",
                                ".bind.",
                                ".tmpfs.",
                                "build.context",
                                ".dockerfile",
                                "secrets.*.name",
                                "configs.*.name",
                                "networks.*.name",
                                "domainname",
                                "services.*.restart",
                                ".expose",
                                ".tty",
                                ".internal",
                                "services.*.attach",
                                "build.tags",
                                "enable_ipv4"};
  return std::ranges::any_of(
      parts, [path](const char* part) { return path.find(part) != std::string::npos; });
}

std::string sample_of(const Key& key) {
  switch (key.form) {
    case Form::pairs: return "{n: v}";
    case Form::boolean: return "true";
    case Form::duration: return "7s";
    case Form::size: return "77m";
    case Form::integer:
    case Form::decimal:
    case Form::mode: return "5";
    default:
      return key.path.ends_with("extra_hosts")    ? "[v=v]"
             : key.path.ends_with("volumes_from") ? "[k2]"
                                                  : "v";
  }
}

// An override file that sets this key alone.
std::string override_with(const Key& key) {
  const std::map<std::string, std::string> items = {
      {"secrets", "source: k"},
      {"configs", "source: k"},
      {"devices", "source: /dev/a"},
      {"ports", "target: 1, published: 2"},
      {"volumes", "type: volume, source: k, target: /t"}};
  std::string text = sample_of(key);
  const std::vector<std::string> steps = text::to_strings(text::split(key.path, '.'));
  for (std::size_t i = steps.size(); i-- > 0;) {
    if (steps[i] == "*" && i > 1 && items.contains(steps[i - 1])) {
      text = "!override [{<<: {" + items.at(steps[i - 1]) + "}, " + text.substr(1) + "]";
    } else {
      text = fmt::format("{{{}: {}}}",
                         steps[i] != "*"                ? steps[i]
                         : steps[i - 1] == "depends_on" ? "k2"
                                                        : "k",
                         text);
    }
  }
  return text;
}

// All that comes of the project.
std::string outcome_of(const std::string& override_file, bool is_built) {
  TestProject test(std::string(base_project) +
                   (is_built ? "---\nservices: {k: {build: {secrets: [{source: k}]}}}" : ""));
  test.files.contents["/p/a"] = "a";
  test.files.contents["/p/more.yaml"] = override_file;
  test.options.files.emplace_back("more.yaml");
  const auto translation = test.translate();
  if (!translation) {
    return "error: " + translation.error().message;
  }
  const auto project = test.load();
  return fmt::format(
      "{} {} {} ignored: {}, ", json::to_string(translation->apps.back().app),
      fmt::join(build_flags(*project, project->model["services"]["k"]["build"]), " "),
      restarted_with(*project, {"k2"}).size(), fmt::join(translation->ignored, ", "));
}

TEST(ComposeKeys, no_key_is_dropped_without_a_word) {
  const std::array plain = {outcome_of("{}", false), outcome_of("{}", true)};
  ASSERT_THAT(plain, testing::Each(testing::EndsWith("ignored: , ")));
  for (const Key& key : all_keys()) {
    if (key.form == Form::section || key.form == Form::named || key.form == Form::items) {
      continue;
    }
    const bool is_built = key.path.starts_with("services.*.build");
    const std::string outcome = outcome_of(override_with(key), is_built);
    const std::string name(key.path.substr(key.path.rfind('.') + 1));
    if (key.support == Support::ignored) {
      EXPECT_THAT(outcome, testing::EndsWith("ignored: " + short_key(key.path) + ", "));
    } else if (key.support == Support::rejected) {
      EXPECT_THAT(outcome,
                  testing::HasSubstr(name + ": is not supported. " + std::string(key.note)));
    } else if (!is_tested_elsewhere(key.path)) {
      EXPECT_NE(outcome, plain[is_built ? 1 : 0]) << key.path;
      EXPECT_THAT(outcome, testing::Not(testing::HasSubstr("column"))) << "the sample is no YAML";
    }
  }
}

std::string table_of_keys() {
  std::string table = "\n| Key | Support | Notes |\n| --- | --- | --- |\n";
  std::map<bool, std::vector<std::string>> of_services;  // by whether they are ignored
  std::map<bool, std::vector<std::string>> of_top_level;
  for (const Key& key : all_keys()) {
    if (key.path.ends_with("*")) {
      continue;
    }
    if (key.support != Support::rejected && key.note.empty()) {
      (key.path.starts_with("services.") ? of_services
                                         : of_top_level)[key.support == Support::ignored]
          .push_back(short_key(key.path));
      continue;
    }
    const bool is_rejected = key.support == Support::rejected;
    table += fmt::format("| `{}`{} | {} | {}{} |\n", short_key(key.path),
                         key.path.starts_with("services.") ? "" : " (top level)",
                         is_rejected                       ? "rejected"
                         : key.support == Support::ignored ? "ignored"
                                                           : "yes",
                         key.note, is_rejected ? "." : "");
  }
  return table + fmt::format(
                     "\nThese keys of a service work as under Docker: `{}`.\n\nSo do these at the "
                     "top level: `{}`.\n\nThese keys of a service are ignored too: `{}`.\n\nSo are "
                     "these at the top level: `{}`.\n",
                     fmt::join(of_services[false], "`, `"), fmt::join(of_top_level[false], "`, `"),
                     fmt::join(of_services[true], "`, `"), fmt::join(of_top_level[true], "`, `"));
}

TEST(ComposeKeys, the_manual_lists_them_all) {
  const std::string path = "docs/from-compose.md";
  const std::string mark = "by its test. -->\n";
  std::stringstream page;
  page << std::ifstream(path).rdbuf();
  const std::size_t at = page.str().find(mark);
  ASSERT_NE(at, std::string::npos);
  const std::string wanted = page.str().substr(0, at + mark.size()) + table_of_keys();
  if (std::getenv("SYNOD_REWRITE") != nullptr) {  // NOLINT(concurrency-mt-unsafe)
    std::ofstream(path) << wanted;
  } else {
    EXPECT_TRUE(page.str() == wanted) << "run this test with SYNOD_REWRITE=1";
  }
}

}  // namespace
}  // namespace synod::compose
