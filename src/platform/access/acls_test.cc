#include "platform/access/acls.h"

#include <gmock/gmock.h>

#include "platform/base/prng.h"

namespace synod::access {
namespace {

using testing::HasSubstr;

Acls read(const std::string& text) {
  auto acls = Acls::from(text);
  EXPECT_TRUE(acls) << (acls ? "" : acls.error().message);
  return acls ? *std::move(acls) : Acls();
}

// The example of Mesos' documents, and what follows from it.
TEST(Acls, the_first_rule_that_matches_decides) {
  const Acls acls = read(R"({
    "permissive": false,
    "register_frameworks": [{"principals": {"values": ["ci"]},
                             "roles": {"values": ["dev", "dev/%"]}}],
    "run_tasks": [{"principals": {"values": ["ci"]}, "users": {"values": ["nobody"]}},
                  {"principals": {"type": "NONE"}, "users": {"values": ["root"]}},
                  {"principals": {"type": "ANY"}, "users": {"type": "ANY"}}],
    "view_frameworks": [{"principals": {"type": "ANY"}, "users": {"type": "ANY"}}]})");
  const struct {
    Action action;
    const char* principal;
    const char* object;
    bool may;
  } cases[] = {
      {Action::register_frameworks, "ci", "dev", true},
      {Action::register_frameworks, "ci", "dev/a/b", true},
      {Action::register_frameworks, "ci", "developers", false},
      {Action::register_frameworks, "ci", "dev/", false},
      {Action::register_frameworks, "ann", "dev", false},
      {Action::register_frameworks, "", "dev", false},
      {Action::run_tasks, "ci", "nobody", true},
      {Action::run_tasks, "ci", "root", false},
      {Action::run_tasks, "", "root", false},
      {Action::run_tasks, "ann", "ann", true},
      {Action::view_frameworks, "", "root", true},
      {Action::view_tasks, "ci", "nobody", false},
  };
  for (const auto& one : cases) {
    EXPECT_EQ(acls.allows(one.action, one.principal, one.object), one.may)
        << to_string(one.action) << " " << one.principal << " " << one.object;
  }
}

TEST(Acls, without_a_rule_all_is_allowed_but_what_the_file_forbids) {
  EXPECT_TRUE(Acls().allows(Action::run_tasks, "", "root"));
  EXPECT_TRUE(read("{}").allows_all(Action::view_tasks));
  const Acls strict = read(R"({"permissive": false})");
  EXPECT_FALSE(strict.allows(Action::view_tasks, "ci", "root"));
  EXPECT_FALSE(strict.allows_all(Action::view_tasks));
  // Only roles have folders.
  EXPECT_FALSE(read(R"({"permissive": false, "run_tasks": [
      {"principals": {"type": "ANY"}, "users": {"values": ["a/%"]}}]})")
                   .allows(Action::run_tasks, "ci", "a/b"));
}

TEST(Acls, that_cannot_be_honoured_are_refused_by_name) {
  const struct {
    const char* text;
    const char* why;
  } cases[] = {
      {"[]", "not a JSON object"},
      {R"({"run_task": []})", "unknown action \"run_task\"; \"run_tasks\"?"},
      {R"({"permissive": "no"})", "\"permissive\" must be true or false"},
      {R"({"run_tasks": {}})", "run_tasks must be a list"},
      {R"({"run_tasks": [{"principals": {"type": "ANY"}}]})", "run_tasks: \"users\" must be there"},
      {R"({"run_tasks": [{"users": {"type": "ANY"}, "principals": {"type": "ALL"}}]})",
       "run_tasks: \"principals\": \"type\" must be SOME, ANY or NONE"},
      {R"({"run_tasks": [{"principals": {"type": "ANY"}, "roles": {"type": "ANY"}}]})",
       "not \"roles\""},
      {R"({"run_tasks": [{"principals": {"value": ["a"]}, "users": {"type": "ANY"}}]})",
       "contains \"value\""},
      {R"({"drain_agents": [{"principals": {"type": "ANY"}, "agents": {"values": ["a"]}}]})",
       "drain_agents: \"agents\" may only be ANY or NONE"},
      {R"({"get_endpoints": [{"principals": {"type": "ANY"}, "paths": {"values": ["/state"]}}]})",
       "not /state"},
  };
  for (const auto& one : cases) {
    const auto acls = Acls::from(one.text);
    ASSERT_FALSE(acls) << one.text;
    EXPECT_THAT(acls.error().message, HasSubstr(one.why)) << one.text;
  }
}

// ---- against the two tables of Mesos' authorizer, read as they stand there

enum class Entity { some, none, any };

struct Written {
  Entity type;
  std::string value;  // of SOME

  std::string json() const {
    return type == Entity::some   ? R"({"values": [")" + value + R"("]})"
           : type == Entity::none ? R"({"type": "NONE"})"
                                  : R"({"type": "ANY"})";
  }
  // A request has a value, or is ANY.
  bool matches(const std::string& asked) const {
    if (type == Entity::some && value.ends_with("%") && !asked.empty()) {
      return asked.find(value.substr(0, value.size() - 1)) == 0;
    }
    return type == Entity::some ? !asked.empty() && value == asked : true;
  }
  bool allows() const { return type != Entity::none; }
};

TEST(Acls, decide_as_the_tables_of_mesos_do) {
  const std::vector<std::string> principals{"p", "q", "r"};
  const std::vector<std::string> roles{"a", "a/b", "a/%", "a/b/%", "c"};
  const std::vector<std::string> asked_roles{"", "a", "a/b", "a/b/c", "ab", "c"};
  for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
    Prng prng(seed);
    const auto one_of = [&prng](const std::vector<std::string>& all) {
      return all[prng.below(all.size())];
    };
    const auto entity = [&](const std::vector<std::string>& all) {
      const auto type = static_cast<Entity>(std::min<std::uint64_t>(prng.below(6), 3) % 3);
      return Written{type, one_of(all)};
    };
    std::vector<std::pair<Written, Written>> rules;
    std::string text;
    for (std::uint64_t i = prng.below(6); i > 0; --i) {
      rules.emplace_back(entity(principals), entity(roles));
      text += (text.empty() ? "" : ", ") + (R"({"principals": )" + rules.back().first.json()) +
              R"(, "roles": )" + rules.back().second.json() + "}";
    }
    const bool permissive = prng.below(2) == 0;
    const Acls acls = read(std::string(R"({"permissive": )") + (permissive ? "true" : "false") +
                           R"(, "view_roles": [)" + text + "]}");
    for (const std::string& principal : {std::string(), principals[0], principals[1]}) {
      for (const std::string& role : asked_roles) {
        bool expected = permissive;
        for (const auto& [who, where] : rules) {
          if (who.matches(principal) && where.matches(role)) {
            expected = who.allows() && where.allows();
            break;
          }
        }
        ASSERT_EQ(acls.allows(Action::view_roles, principal, role), expected)
            << "seed " << seed << ": \"" << principal << "\" \"" << role << "\" by " << text;
      }
    }
  }
}

}  // namespace
}  // namespace synod::access
